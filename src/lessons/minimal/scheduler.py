"""A cluster scheduler with dominant resource fairness (Ghodsi et al. 2011).

It survives failed workers, and preempts tasks for more urgent ones.
``lessons.operations.scheduler`` adds dependencies, quotas, ageing, reservations,
failover and cron.
"""

from collections.abc import Iterable

from lessons.node import Node, message

Resources = dict[str, float]  # For example, {"cores": 1, "memory": 4}.
RESOURCES = ("cores", "memory")


@message
class Task:
    """A unit of work. Memory is in GB, and a higher priority is more urgent."""

    id: str
    owner: str
    cores: int
    memory: int
    seconds: float  # Simulates the work. The scheduler never reads it.
    priority: int = 0

    @property
    def demand(self) -> Resources:
        """The resources that the task holds while it runs."""
        return {"cores": self.cores, "memory": self.memory}


def total(vectors: Iterable[Resources]) -> Resources:
    """Add resource vectors."""
    listed = list(vectors)
    return {name: sum(vector[name] for vector in listed) for name in RESOURCES}


def fits(tasks: Iterable[Task], capacity: Resources) -> bool:
    """Return whether the tasks can run together on a worker with this capacity."""
    used = total(task.demand for task in tasks)
    return all(used[name] <= capacity[name] for name in RESOURCES)


HEARTBEAT_INTERVAL = 0.25  # All times are in seconds.
SCHEDULING_INTERVAL = 0.1
WORKER_TIMEOUT = 1.0


@message
class Attempt:
    """One execution of the task ``spec``. Attempt numbers are never reused."""

    number: int
    spec: Task
    worker: str


@message
class Heartbeat:
    """A worker's capacity, and the numbers of the attempts that it has finished."""

    cores: int
    memory: int
    finished: tuple[int, ...]


@message
class Assignments:
    """The complete list of attempts that a worker should be running."""

    version: int
    attempts: tuple[Attempt, ...]


class Scheduler(Node):
    """Decides which of the submitted tasks run, and on which workers."""

    def __init__(self, tasks: Iterable[Task] = ()) -> None:
        self.tasks = {task.id: task for task in tasks}  # In order of submission.
        self.capacity: dict[str, Resources] = {}  # Of each live worker.
        self.last_heard: dict[str, float] = {}
        self.running: dict[int, Attempt] = {}  # By attempt number.
        self.results: dict[str, int] = {}  # The attempt that completed each task.
        self.attempts = 0
        self.version = 0

    def on_task(self, sender: str, task: Task) -> None:
        """Accept a task, unless the message is a duplicate."""
        self.tasks.setdefault(task.id, task)

    def pending(self) -> list[Task]:
        """Return the tasks that are neither running nor complete, oldest first."""
        busy = {attempt.spec.id for attempt in self.running.values()}
        taken = busy | self.results.keys()
        return [task for task in self.tasks.values() if task.id not in taken]

    def attempts_on(self, worker: str) -> list[Attempt]:
        """Return the attempts assigned to a worker, oldest first."""
        return [each for each in self.running.values() if each.worker == worker]

    def tasks_on(self, worker: str) -> list[Task]:
        """Return the tasks assigned to a worker."""
        return [attempt.spec for attempt in self.attempts_on(worker)]

    def feasible(self, task: Task, worker: str) -> bool:
        """Filter: return whether the worker has room for the task."""
        return fits([*self.tasks_on(worker), task], self.capacity[worker])

    def score(self, task: Task, worker: str) -> float:
        """Score: return how full the worker would be, averaged over the resources."""
        used = total(each.demand for each in [*self.tasks_on(worker), task])
        capacity = self.capacity[worker]
        fractions = [used[name] / capacity[name] for name in RESOURCES if used[name]]
        return sum(fractions) / len(RESOURCES)

    def place(self, task: Task, workers: Iterable[str]) -> str | None:
        """Return the feasible worker with the highest score. The first wins a tie."""
        feasible = [worker for worker in workers if self.feasible(task, worker)]
        return max(feasible, key=lambda worker: self.score(task, worker), default=None)

    def choose(self) -> tuple[Task, str, list[Attempt]] | None:
        """Return the next task, its worker and the attempts to preempt, if any."""
        workers = sorted(self.capacity)
        for task in self.queue():
            if worker := self.place(task, workers):
                return task, worker, []
            for worker in workers:
                if victims := self.victims(task, worker):
                    return task, worker, victims
            # The task fits nowhere. Skip it, so that it does not block the others.
        return None

    def schedule(self) -> None:
        """Start tasks until no pending task can be placed."""
        while placement := self.choose():
            task, worker, victims = placement
            for victim in victims:
                del self.running[victim.number]  # Its task becomes pending again.
            self.attempts += 1
            self.running[self.attempts] = Attempt(self.attempts, task, worker)

    def fractions(self, user: str) -> list[float]:
        """Return the fraction of each of the cluster's resources that a user holds."""
        cluster = total(self.capacity.values())  # It changes as workers come and go.
        tasks = [attempt.spec for attempt in self.running.values()]
        held = total(task.demand for task in tasks if task.owner == user)
        return [held[name] / cluster[name] for name in RESOURCES if cluster[name]]

    def share(self, user: str) -> float:
        """Return a user's dominant share."""
        return max(self.fractions(user), default=0.0)

    def queue(self) -> list[Task]:
        """Order the pending tasks by priority, then by their owner's share."""
        pending = self.pending()
        shares = {user: self.share(user) for user in {task.owner for task in pending}}
        # The sort is stable, so the oldest task wins a tie.
        return sorted(pending, key=lambda task: (-task.priority, shares[task.owner]))

    def start(self) -> None:
        self.every(SCHEDULING_INTERVAL, self.check_workers)
        self.every(SCHEDULING_INTERVAL, self.schedule)

    def on_heartbeat(self, sender: str, heartbeat: Heartbeat) -> None:
        """Record finished attempts, and tell the worker what it should be running."""
        self.last_heard[sender] = self.monotonic
        self.capacity[sender] = {"cores": heartbeat.cores, "memory": heartbeat.memory}
        for number in heartbeat.finished:
            self.finish(number)
        self.version += 1
        self.reply(Assignments(self.version, tuple(self.attempts_on(sender))))

    def finish(self, number: int) -> None:
        """Accept an attempt's result, unless the attempt has been abandoned."""
        if attempt := self.running.pop(number, None):
            self.results[attempt.spec.id] = number

    def check_workers(self) -> None:
        """Remove silent workers from the cluster, and abandon their attempts."""
        for worker in list(self.capacity):
            if self.monotonic - self.last_heard[worker] > WORKER_TIMEOUT:
                del self.capacity[worker]
                for attempt in self.attempts_on(worker):
                    del self.running[attempt.number]

    def victims(self, task: Task, worker: str) -> list[Attempt]:
        """Return attempts whose preemption makes room, or [] if that is impossible."""
        attempts = self.attempts_on(worker)
        lower = [each for each in attempts if each.spec.priority < task.priority]
        staying = [task, *(each.spec for each in attempts if each not in lower)]
        if not fits(staying, self.capacity[worker]):
            return []
        # Spare the most urgent first. Among equals, the oldest has most to lose.
        lower.sort(key=lambda each: (-each.spec.priority, each.number))
        victims = []
        for attempt in lower:
            if fits([*staying, attempt.spec], self.capacity[worker]):
                staying.append(attempt.spec)
            else:
                victims.append(attempt)
        return victims[::-1]  # The least urgent comes first.


class Worker(Node):
    """Runs the attempts in the newest list that it has received."""

    def __init__(self, cores: int, memory: int) -> None:
        self.capacity = {"cores": cores, "memory": memory}
        self.version = 0
        self.executions: dict[int, Attempt] = {}
        self.finished: set[int] = set()

    def start(self) -> None:
        self.send_heartbeat()
        self.every(HEARTBEAT_INTERVAL, self.send_heartbeat)

    def send_heartbeat(self) -> None:
        """Report to the scheduler, which replies with this worker's assignments."""
        finished = tuple(sorted(self.finished))
        self.send("master", Heartbeat(**self.capacity, finished=finished))

    def on_assignments(self, sender: str, assignments: Assignments) -> None:
        """Stop the attempts that are no longer listed, and start the new ones."""
        if assignments.version <= self.version:
            return  # A duplicate, or overtaken by a newer list.
        self.version = assignments.version
        listed = {attempt.number: attempt for attempt in assignments.attempts}
        self.finished &= listed.keys()  # Reports on the others are no longer needed.
        previous = self.executions
        self.executions = {n: listed[n] for n in listed if n not in self.finished}
        for number, attempt in self.executions.items():
            if number not in previous:
                self.after(attempt.spec.seconds, self.complete, number)

    def complete(self, number: int) -> None:
        """Finish an attempt, unless it has been stopped."""
        if self.executions.pop(number, None):
            self.finished.add(number)
