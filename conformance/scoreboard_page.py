"""A Scoreboard as Markdown."""

import collections

from .scoreboard import Scoreboard

MARK = "<!-- From here on this page is written by conformance/run --write. -->\n"
_SIGNS = {"passed": "✓", "failed": "**✗**", "skipped": "", "cannot": "-", "expected": "≠"}


def _table(head, rows):
    return ["| " + " | ".join(cells) + " |" for cells in [head, ["---"] * len(head), *rows]] + [""]


def _sum_of(checks):
    counts = collections.Counter(check.outcome for check in checks)
    return ", ".join(f"{counts[outcome]:,} {_SIGNS[outcome]}" for outcome in ("passed", "expected", "failed")
                     if counts[outcome])


def overview(board):
    """A column for each broker, and a row for everything but the clients."""
    rows = dict.fromkeys(row for rows in board.brokers.values() for row in rows if row not in board.versions)
    if not rows:
        return []
    return _table(["", *board.brokers], [[row, *(_sum_of(each.get(row, [])) for each in board.brokers.values())]
                                         for row in rows])


def _cell(outcomes: list[str]) -> str:
    """One sign if the brokers agree, and otherwise a sign for each broker."""
    if len(set(outcomes)) > 1:
        return " / ".join(_SIGNS[outcome] or "not run" for outcome in outcomes)
    return _SIGNS[outcomes[0]] if outcomes else ""


def clients(board: Scoreboard) -> list[str]:
    """One table for all brokers. Sentences name the checks that all pass, and those that a broker did not run."""
    outcomes = {(title, row, check.name): check.outcome for title, rows in board.brokers.items()
                for row, checks in rows.items() if row in board.versions for check in checks}
    if not outcomes:
        return []
    rows = dict.fromkeys(row for _, row, _ in outcomes)
    names = dict.fromkeys(name for _, _, name in outcomes)
    ran = {(title, name) for (title, _, name), outcome in outcomes.items() if outcome != "skipped"}

    def cell(row: str, name: str) -> str:
        return _cell([outcomes.get((title, row, name), "skipped") for title in board.brokers if (title, name) in ran])

    passed = [name for name in names if all(cell(row, name) == _SIGNS["passed"] for row in rows)]
    columns = [name for name in names if name not in passed]
    lines = ["### Clients", ""]
    if passed:
        lines += [f"Every client passes these checks: {', '.join(passed)}.", ""]
    lines += _table(["client", *columns], [
        ["{1}: {0} {2}".format(row, *board.versions[row]), *(cell(row, name) for name in columns)] for row in rows])
    for title in board.brokers:
        if missing := [name for name in names if (title, name) not in ran]:
            lines += [f"Not run against {title}: {', '.join(missing)}.", ""]
    return lines


def _reasons(board, outcome):
    """By reason: titles, rows and Checks."""
    found = collections.defaultdict(list)
    for title, rows in board.brokers.items():
        for row, checks in rows.items():
            for check in checks:
                if check.outcome == outcome:
                    found[check.reason].append((title, row, check))
    return found.items()


def _joined(texts, separator):
    return separator.join(dict.fromkeys(texts))


def tables(board):
    return [*overview(board), *clients(board)]


def _libraries(board):
    """Names the libraries and their checks. The page's later sections have every check that a library does not pass."""
    checks = (check for rows in board.brokers.values() for row, of_row in rows.items() if row in board.versions
              for check in of_row)
    names = _joined((check.name for check in checks), ", ")
    languages = collections.defaultdict(list)
    for row, (language, version) in board.versions.items():
        languages[language].append(f"{row} {version}")
    return ["### Clients", "", *(f"- {language}: {', '.join(rows)}" for language, rows in languages.items()), "",
            f"Except as noted below, every client passes these checks: {names}.", ""]


def page(board):
    lines = ["", "## Results", "", *overview(board), *(_libraries(board) if board.versions else [])]
    lines += [line + "\n" for line in clients(board) if line.startswith("Not run against")]
    lines += ["## Client limitations", ""]
    lines += _table(["client", "limitation"], [[_joined((row for _, row, _ in places), ", "), reason]
                                               for reason, places in _reasons(board, "cannot")])
    lines += ["## Known differences", "", *(f"- {reason}" for reason, _ in _reasons(board, "expected"))]
    lines += [f"- **{row} fails against {title}:** {check.name}" for _, places in _reasons(board, "failed")
              for title, row, check in places]
    return "\n".join([*lines, ""])


def write(board, path):
    path.write_text((path.read_text().partition(MARK)[0] if path.exists() else "") + MARK + page(board))
