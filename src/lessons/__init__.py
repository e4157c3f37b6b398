"""The code of the book *Distributed Systems from Scratch, in Python*.

The algorithms:

- ``minimal``: the core of each chapter, as one small module. Start here.
- ``foundations``, ``partitioning``, ``replication``, ``agreement``, ``storage``,
  ``dataflow``, ``operations``, ``capstone``: the full implementations, with one package
  per chapter. Its ``study`` subpackage has the scenarios, naive designs and figures.
- ``cases``: the case studies, each of which compares several designs.

Writing, running and checking a protocol:

- ``node``: the programming model, with messages, timers, tasks and disks.
- ``sim``, ``trace``: the deterministic simulator, and the record of a run.
- ``simulated``: starts a whole cluster in the simulator with one call.
- ``check``: invariants, consistency checkers, sweeps and exhaustive exploration.
- ``net``, ``chaos``: the same nodes as processes, and fault injection for them.
- ``serve``: standard wire protocols in front of a cluster.
- ``dashboard``: a web page that shows a running cluster, and injects faults.
- ``notebook``: pictures of your own rings, CRDTs, logs and simulations.
- ``cli``: the ``lessons`` command.

The book itself:

- ``viz``, ``lab``, ``page``: figures, labs, and Python in the browser.
- ``classroom``, ``projects``: exercises, editable listings and projects.
- ``real``: third-party servers, for comparisons.
"""

#: The version of the book and of this package.
__version__ = "1.6.1"
