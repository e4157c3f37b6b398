"""Wrong versions of the minimal tracer, each with a run that exposes it."""

from dataclasses import replace

from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.tracing import Context, Span, TailCollector, Tracer
from lessons.operations.tracing.study.checks.naive import (
    ForgetfulCollector,
    IndependentTracer,
)
from lessons.operations.tracing.study.minimal_scenarios import (
    OPENING_SEED,
    OneRequestPerTrace,
    late_email,
    shop,
)


class ClockAsTraceId(Tracer):
    """Uses the time in milliseconds as the ID of a new trace."""

    def start(self, parent: Context | None, request: int) -> Span:
        span_id = self.node.rng.getrandbits(48)
        trace_id = parent.trace_id if parent else round(1000 * self.node.now)
        context = Context(trace_id, span_id, self.sample(trace_id, parent))
        parent_id = parent.span_id if parent else None
        self.began[span_id] = self.node.monotonic
        return Span(context, parent_id, self.node.name, request, self.node.now)


class KeepsOnlyErrorSpans(Tracer):
    """Exports a failed span even if its trace is not sampled."""

    def end(self, span: Span, ok: bool) -> Span:
        duration = self.node.monotonic - self.began.pop(span.context.span_id)
        finished = replace(span, duration=duration, ok=ok)
        if span.context.sampled or not ok:
            self.exporter.add(finished)
        return finished


SHOWN = (
    Counterexample(
        "let each service decide",
        IndependentTracer,
        Tracer,
        "StoredTracesAreComplete",
        SimulationCheck(
            lambda design: shop(
                "0 alice order 1", OPENING_SEED, percent=10, tracer=design
            ),
            1.5,
        ),
        "Only orders keeps its span, so the cause of the failure is lost.",
        "",
    ),
    Counterexample(
        "export failed spans of unsampled traces",
        KeepsOnlyErrorSpans,
        Tracer,
        "StoredTracesAreComplete",
        SimulationCheck(
            lambda design: shop("0 alice order 1", percent=0, mail=True, tracer=design),
            4.5,
        ),
        "This looks like cheap tail sampling, but the successful mail span of the "
        "failed request is never sent.",
        "",
    ),
    Counterexample(
        "forget each tail-sampling decision",
        ForgetfulCollector,
        TailCollector,
        "StoredTracesAreComplete",
        SimulationCheck(late_email, 6.1),
        "The mail span arrives late, has no error, and is dropped.",
        "opentelemetry-collector-contrib#14760",
    ),
    Counterexample(
        "use the time as the trace ID",
        ClockAsTraceId,
        Tracer,
        "OneRequestPerTrace",
        SimulationCheck(
            lambda design: shop("0 alice order; 0 alice order", tracer=design),
            1.5,
            OneRequestPerTrace,
        ),
        "Two requests arrive in the same millisecond, and become one trace.",
        "",
    ),
)
