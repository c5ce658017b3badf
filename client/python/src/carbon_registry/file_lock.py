"""An exclusive lock between threads and processes, which the system releases after a crash."""

import errno
import os
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

LOCK_TIMEOUT = 60.0
_POLL_INTERVAL = 0.005

# A POSIX lock belongs to the whole process, so it does not exclude the process's other threads.
_thread_lock = threading.Lock()

if sys.platform == "win32":
    import msvcrt

    def _try_lock(descriptor: int) -> None:
        msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)

    def _unlock(descriptor: int) -> None:
        msvcrt.locking(descriptor, msvcrt.LK_UNLCK, 1)
else:
    import fcntl

    # A fork waits until no thread is using a file. The child would otherwise inherit the lock, and a
    # half-updated `RequestIds`, from a thread that does not exist in the child.
    os.register_at_fork(
        before=_thread_lock.acquire,
        after_in_parent=_thread_lock.release,
        after_in_child=_thread_lock.release,
    )

    def _try_lock(descriptor: int) -> None:
        fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, 1)

    def _unlock(descriptor: int) -> None:
        fcntl.lockf(descriptor, fcntl.LOCK_UN, 1)


@contextmanager
def locked(path: Path) -> Iterator[None]:
    """Locks the first byte of the file `path`, which is created if it is missing."""
    with _thread_lock, path.open("ab", buffering=0) as file:
        file.seek(0)
        deadline = time.monotonic() + LOCK_TIMEOUT
        while True:
            try:
                _try_lock(file.fileno())
                break
            except OSError as error:
                # Wine reports a lock that another process holds without an error number.
                if error.errno not in (errno.EACCES, errno.EAGAIN, 0):
                    raise
                if time.monotonic() > deadline:
                    held = f"another process has held {path} for {LOCK_TIMEOUT:g} s"
                    raise TimeoutError(held) from error
                time.sleep(_POLL_INTERVAL)
        try:
            yield
        finally:
            _unlock(file.fileno())
