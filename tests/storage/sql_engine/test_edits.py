"""The chapter's checks follow a reader's edit of the listing."""

import pytest

from tests.edits import verdict_on


@pytest.mark.extended
@pytest.mark.parametrize(
    ("definition", "old", "new", "outcome"),
    [
        ("parse_expression", "> minimum", ">= max(minimum, 1)", "violated"),
        ("NOT_PRECEDENCE", "3", "1", "violated"),
        ("parse_operand", "[1:-1]", "[1:]", "violated"),
        ("STRICT", "operator.le", "operator.lt", "violated"),
        ("evaluate", "None if None in values else False", "False", "violated"),
        ("join_row", "matched = True", "pass", "violated"),
        ("execute", "is True", "is not False", "violated"),
        ("conjuncts", '== "AND"', 'in ("AND", "OR")', "violated"),
        ("parse_operand", 'tokens.expect(")")', "pass", "raised"),
    ],
)
def test_a_harmful_edit_is_exposed(
    definition: str, old: str, new: str, outcome: str
) -> None:
    report = verdict_on("sql_engine", definition, old, new)
    assert report.outcome == outcome, report
