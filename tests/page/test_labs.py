"""Labs give byte-identical replies in Pyodide and CPython."""

from __future__ import annotations

import pytest

from tests.lab.scripted_session import session_digest
from tests.page.inside import AT_HOME, Inside


@pytest.mark.long
def test_lab_replies_in_pyodide_match_cpython(inside: Inside) -> None:
    done = inside.run(
        f"{AT_HOME}\nfrom tests.lab.scripted_session import session_digest\n"
        "print(session_digest())\n0"
    )
    assert done.returncode == 0, f"{done.stdout[-3000:]}{done.stderr[-1000:]}"
    assert done.stdout.strip() == session_digest()
