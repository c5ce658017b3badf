"""Lets the conformance suite test the asyncio client."""

import runpy
from pathlib import Path

from asyncio_adapter import connect_with_asyncio

if __name__ == "__main__":
    driver = runpy.run_path(str(Path(__file__).parents[1] / "conformance_driver.py"))
    driver["main"](connect_with_asyncio)
