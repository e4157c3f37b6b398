# Optional checks before each commit: pipx install pre-commit && pre-commit install
# They use the locked tools in .venv, which `make format` or `make test` installs.
# On Windows, replace .venv/bin with .venv/Scripts.
repos:
  - repo: local
    hooks:
      - id: ruff-check
        name: ruff check
        entry: .venv/bin/ruff check --fix --force-exclude
        language: system
        types_or: [python, jupyter]
        require_serial: true
      - id: ruff-format
        name: ruff format
        entry: .venv/bin/ruff format --force-exclude
        language: system
        types_or: [python, jupyter]
        require_serial: true
      - id: notebooks
        name: notebook check
        entry: .venv/bin/python -m tools.notebooks check
        language: system
        files: ^notebooks/.*\.ipynb$
        require_serial: true
