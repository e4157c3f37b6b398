# The tasks are defined in make.py, which also works without make: python make.py book
# Variables such as BOOK_PORT=8080 reach it through the environment.
PYTHON ?= python3
TASKS := help venv book site slides lab test test-extended test-all lint format notebooks chapter \
	bench sweep detection mutation soak lock platforms smoke portability vendor clean

.PHONY: $(TASKS)
.NOTPARALLEL:

$(TASKS):
	@command -v $(PYTHON) >/dev/null || { echo 'The book needs Python 3.11 to 3.15, but $(PYTHON) was not found.'; exit 1; }
	@$(PYTHON) make.py $@
