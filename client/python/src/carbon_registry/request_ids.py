"""Stores request ids on disk, so that a restarted program retries its writes instead of
booking them again."""

import os
import re
import secrets
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from os import PathLike
from pathlib import Path
from typing import BinaryIO

from carbon_registry.errors import OutcomeUnknownError, RejectedError, SetupError
from carbon_registry.file_lock import locked

# The ledger forgets a request id after 30 days. One day allows for clocks that differ.
_MAX_AGE_DAYS = 29
_KEY = re.compile(r"[^\s#\ufeff]\S*")
_LINE = re.compile(rf"({_KEY.pattern}) ([A-Za-z0-9._:-]{{1,64}})\r?")
_DATED_ID = re.compile(r"t([0-9]+)-[0-9a-f]{32}")
_INCOMPLETE_DATED_ID = re.compile(r"t[0-9]+-[0-9a-f]{0,31}")
_MIN_RANDOM_ID_LENGTH = 32


def new_request_id() -> str:
    """Returns a random request id that contains the time of its creation."""
    return f"t{int(time.time())}-{secrets.token_hex(16)}"


class RequestIds:
    """A file that maps the caller's own names for its writes (keys) to request ids.

    Threads and processes on one machine may share the file.
    """

    def __init__(self, path: str | PathLike[str]) -> None:
        self._path = Path(path).resolve()
        self._ids: dict[str, str] = {}
        self._bytes_read = 0
        self._last_line = b""
        # Read the ids now, to notice if the file is lost before its first use. That use reports
        # any error.
        with suppress(OSError, SetupError):
            if self._path.exists():
                with self._open():
                    pass

    def get(self, key: str) -> str:
        """Returns the request id of the write named `key`. A new id is first flushed to disk.

        A key, such as a payment's reference, must name one write only and contain no spaces.
        Raises `OutcomeUnknownError` if the id is too old to be repeated safely.
        """
        return self.get_many([key])[0]

    def get_many(self, keys: Iterable[str]) -> list[str]:
        """Returns the request id of each key, like `get`, but flushes the file only once."""
        if isinstance(keys, str):
            raise TypeError(f"get_many takes a list of keys: use get({keys!r}) for one key")
        keys = list(keys)
        for key in keys:
            if not _KEY.fullmatch(key):
                raise ValueError(f"the key {key!r} is empty, contains a space or begins with #")
        with self._open() as file:
            self._append(file, {key: new_request_id() for key in keys if key not in self._ids})
            return [_unless_too_old(key, self._ids[key]) for key in keys]

    def renew(self, key: str, rejection: RejectedError) -> bool:
        """Gives `key` a new request id, so that its write can be corrected and sent again.

        Returns false and keeps the id, unless the rejection proves that this id was never
        applied. If two processes report the same rejection, the id changes only once.
        """
        with self._open() as file:
            if not rejection.is_stored or self._ids.get(key) != rejection.request_id:
                return False
            self._append(file, {key: new_request_id()})
            return True

    @contextmanager
    def _open(self) -> Iterator[BinaryIO]:
        try:
            # A new, empty file would hide from an operator that the file is gone.
            if self._ids and not self._path.exists():
                raise self._lost()
            with locked(Path(f"{self._path}.lock")), self._path.open("a+b") as file:
                self._read_new_lines(file)
                yield file
        except OSError as error:
            raise SetupError(f"cannot store request ids in {self._path}: {error}") from error

    def _lost(self) -> SetupError:
        return SetupError(
            f"{self._path} was deleted or rewritten while it was in use. Restore the file: "
            "without its request ids, a repeated write is booked twice"
        )

    def _append(self, file: BinaryIO, ids: dict[str, str]) -> None:
        if ids:
            file.write("".join(f"{key} {id}\n" for key, id in ids.items()).encode())
            file.flush()
            self._read_new_lines(file)

    def _read_new_lines(self, file: BinaryIO) -> None:
        file.seek(self._bytes_read - len(self._last_line))
        if file.read(len(self._last_line)) != self._last_line:
            raise self._lost()
        content = file.read()
        if not content:
            return
        *lines, rest = content.split(b"\n")
        if rest:
            # A crash interrupted the last write, so no request has used that id. An id that looks
            # complete is kept anyway, because an editor may have removed only the line feed.
            entry = _parse(rest)
            if entry and _looks_complete(entry[1]):
                file.write(b"\n")
                lines.append(rest)
            else:
                file.truncate(file.tell() - len(rest))
        # Flush other processes' lines too, because their writer may have crashed before its flush.
        file.flush()
        os.fsync(file.fileno())
        if self._bytes_read == 0:
            _sync_folder(self._path.parent)
        for line in lines:
            entry = _parse(line)
            if entry is None:
                raise SetupError(
                    f"{self._path} is damaged or has a newer format: the line at byte "
                    f"{self._bytes_read} is not a key and a request id. Repair that line. Do not "
                    "delete the file, because a repeated write would then be booked twice"
                )
            self._ids[entry[0]] = entry[1]
            self._last_line = line + b"\n"
            self._bytes_read += len(self._last_line)


def _parse(line: bytes) -> tuple[str, str] | None:
    try:
        found = _LINE.fullmatch(line.decode("utf-8-sig"))
    except UnicodeDecodeError:
        return None
    return (found[1], found[2]) if found else None


def _looks_complete(request_id: str) -> bool:
    is_long = len(request_id) >= _MIN_RANDOM_ID_LENGTH
    return is_long and not _INCOMPLETE_DATED_ID.fullmatch(request_id)


def _unless_too_old(key: str, request_id: str) -> str:
    dated = _DATED_ID.fullmatch(request_id)
    if dated and time.time() - int(dated[1]) > _MAX_AGE_DAYS * 86_400:
        raise OutcomeUnknownError(
            f"request id {request_id} of {key} is more than {_MAX_AGE_DAYS} days old, so the "
            "registry may have forgotten it and would book the write again. Check whether the "
            "write was booked. Only if it was not, send it under a new key",
            [request_id],
        )
    return request_id


def _sync_folder(folder: Path) -> None:
    # Windows cannot open a folder in this way. NTFS flushes a new file's name with the file.
    if sys.platform != "win32":
        descriptor = os.open(folder, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
