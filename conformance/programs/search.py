"""Plays the same random programs against two brokers, and shortens those that they answer differently."""

import concurrent.futures
import functools

from conformance.tap import Check

from .differences import comparable, is_order_of_requeue
from .player import play
from .program import program

PAUSES = (0, 0.02, 0.1, 0.4)  # Seconds. On a busy machine, work that no answer waits for can take long.


def first_difference(targets, steps, pause):
    """The steps up to it, and what each has answered to the last one; None: there is none."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        plays = list(pool.map(lambda target: play(target, steps, pause), targets))
    kinds = [target.kind for target in targets]
    for count, both in enumerate(zip(*plays, strict=True), 1):
        one, other = (comparable(answers, kinds) for answers in both)
        if one != other:
            return steps[:count], one, other
    return None


def lasting_difference(compare, steps):
    """A difference counts if it stays when the player waits longer for the brokers to come to rest. `compare` takes
    the steps and a pause, and answers as first_difference()."""
    for pause in PAUSES:
        if not (found := compare(steps, pause)):
            return None
        if pause:
            steps = found[0]
    return found


def shortest(found, differs):
    """Leaves steps out, many at first, until each of them is needed. `differs` is as first_difference()."""
    size = len(found[0])
    while size := size // 2:
        end = len(found[0]) - 1
        while end > 0:
            begin = max(end - size, 0)
            found = differs(found[0][:begin] + found[0][end:]) or found
            end = min(begin, len(found[0]) - 1)
    return found


def run(targets, seeds):
    """Yields a Check for each program."""
    def differs(steps):
        found = lasting_difference(functools.partial(first_difference, targets), steps)
        return None if not found or is_order_of_requeue(*found) else found

    for seed in seeds:
        name = f"program {seed} is answered as by {targets[1].title}"
        if not (found := differs(program(seed))):
            yield Check(name, "passed")
            continue
        steps, *answers = shortest(found, differs)
        lines = [f"{target.title}: {[each for each in own if each not in other] or own}"
                 for target, own, other in zip(targets, answers, reversed(answers), strict=True)]
        yield Check(name, "failed", "\n".join([*map(str, steps), *lines]))
