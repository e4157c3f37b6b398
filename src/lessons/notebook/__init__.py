"""Pictures of your own rings, CRDTs, Raft logs and simulations, in any notebook.

After this package is imported, such an object draws itself when it ends a cell.
:func:`draw` returns the picture, so that you can give it options or save it, and
:func:`draw_merge` shows what a merge keeps and drops:

>>> from lessons.minimal.crdts import GCounter
>>> from lessons.notebook import draw
>>> draw(GCounter().increment("alice", 2).increment("bob")).alt
'GCounter: value 3; counts alice: 2, bob: 1.'

Drawing never changes the object. The picture of a large one says what it leaves out.
"""

from lessons.notebook.display import register_with_running_shell
from lessons.notebook.drawing import draw, draw_merge

__all__ = ["draw", "draw_merge"]

register_with_running_shell()
