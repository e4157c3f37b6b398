"""Settings for the test processes, and for the notebook kernels that they start."""

import gc

# Collection and simulation allocate millions of long-lived objects, which the garbage
# collector would rescan too often at its default threshold.
gc.set_threshold(50_000)

del gc  # A kernel runs this file in the notebook's namespace.
