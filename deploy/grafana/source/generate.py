"""Writes the dashboards' JSON files. With --check, fails if a file is out of date instead."""

import sys
from pathlib import Path
from typing import get_args

import capacity
import day
import service
from model import Language
from render import render

FOLDER = Path(__file__).resolve().parent.parent / "dashboards"


def main() -> None:
    for language in get_args(Language):
        for board in (service.DASHBOARD, day.DASHBOARD, capacity.DASHBOARD):
            path = FOLDER / language / f"{board.name}.json"
            text = render(board, language)
            if "--check" not in sys.argv:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text, encoding="utf-8")
            elif not path.exists() or path.read_text(encoding="utf-8") != text:
                sys.exit(f"{path} differs from its source: run `make dashboards`")


if __name__ == "__main__":
    main()
