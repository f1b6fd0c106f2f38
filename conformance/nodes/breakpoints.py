"""Pauses a node at a chosen function, in the middle of a shard's turn. SIGSTOP hits such a moment only by chance."""

import contextlib
import os
import subprocess
from collections.abc import Callable, Iterator

IS_ALLOWED = os.geteuid() == 0  # Other users may be forbidden to attach to a process.


@contextlib.contextmanager
def breakpoint_in(pid: int, function: str, *, at_return: bool = False) -> Iterator[Callable[[], None]]:
    """Yields a function that waits until all threads have stopped there. They go on when the body ends."""
    words = ["timeout", "120", "gdb", "--quiet", "--nx", "--readnever", f"--pid={pid}"]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, bufsize=1) as gdb:
        commands, answers = gdb.stdin, gdb.stdout
        assert commands and answers

        def await_line(text: str) -> None:
            assert any(text in line for line in answers), f"gdb has ended without printing {text!r}"

        def await_stop() -> None:
            await_line("hit Breakpoint 1")
            if at_return:
                commands.write("set scheduler-locking on\nfinish\necho returned\\n\n")
                await_line("returned")

        commands.write(f"break {function}\ncontinue\n")
        await_line("Continuing")
        try:
            yield await_stop
        finally:
            gdb.terminate()  # It removes its breakpoint and detaches.
