"""Modules that the container tests `test` and `test-kubernetes` are built from."""
