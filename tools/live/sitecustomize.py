"""Start Python faster in the browser. The build adds this file to Pyodide's library.

Pyodide ships the standard library as a ZIP archive of source files. zipimport compiles
such a module twice in a row: once to find its file name, and again to run it.
Remembering the last result avoids the second compilation.
"""

import zipimport
from functools import lru_cache

zipimport._compile_source = lru_cache(maxsize=1)(zipimport._compile_source)  # type: ignore[attr-defined]
