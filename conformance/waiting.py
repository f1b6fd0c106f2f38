"""Waits for conditions."""

import time
from collections.abc import Callable

from .broker import SLOWDOWN

PATIENCE = 20.0 * SLOWDOWN


def until(what: str, condition: Callable[[], object], pause: float = 0.02, patience: float = PATIENCE) -> None:
    deadline = time.monotonic() + patience
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(pause)
