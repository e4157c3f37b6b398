"""Run a page's notebook cells in the reader's browser.

A web worker starts Pyodide, imports this package and passes it JSON requests, one at a
time. The same code runs in ordinary CPython:

>>> import asyncio, json, sys
>>> from lessons.page import create_handler
>>> main = sys.modules["__main__"]  # create_handler() replaces this module.
>>> answer = create_handler()
>>> request = {"kind": "run", "payload": {"cell": 1, "source": "1 + 1"}}
>>> reply = asyncio.run(answer(json.dumps(request), lambda update: None))
>>> json.loads(reply)["answer"]["outputs"]
[{'output_type': 'execute_result', 'data': {'text/plain': '2'}}]
>>> sys.modules["__main__"] = main

The front end is in ``static``: ``python.js`` manages the worker, ``python-worker.js``
is the worker itself, and the modules in ``js`` (``run.js``) make cells editable.
"""

from lessons.page.cells import Cells
from lessons.page.requests import BadRequest, create_handler

__all__ = ["BadRequest", "Cells", "create_handler"]
