"""Waits for conditions, and the time limits of all waits."""

import os
import signal
import subprocess
import time
from collections.abc import Callable

# How many times slower the broker is than a release build; `./dev test` sets it for the sanitizers' builds. Time limits
# grow by this factor, and the load of the kill test shrinks by it.
SLOWDOWN = int(os.environ.get("CONEY_SLOWDOWN", "1"))
PATIENCE = 20.0 * SLOWDOWN  # seconds for a condition, or for an answer to a client
LONG_PATIENCE = 60.0 * SLOWDOWN  # seconds for a command of coneyctl, or for a request to the HTTP API


def until(what: str, condition: Callable[[], object], pause: float = 0.02, patience: float = PATIENCE) -> None:
    deadline = time.monotonic() + patience
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(pause)


def freeze(process: subprocess.Popen[bytes]) -> None:
    """Stops a child until SIGCONT. Waits for all its threads, which can still answer just after the signal."""
    process.send_signal(signal.SIGSTOP)
    assert process.returncode is None, f"process {process.pid} has ended with {process.returncode}"
    change = os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
    assert change and change.si_code == os.CLD_STOPPED, f"process {process.pid} has ended with {process.wait()}"
