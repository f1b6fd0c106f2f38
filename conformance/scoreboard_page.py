"""A Scoreboard as Markdown."""

import collections

MARK = "<!-- From here on this page is written by conformance/run --write. -->\n"
_SIGNS = {"passed": "✓", "failed": "**✗**", "skipped": "", "cannot": "-", "expected": "≠"}


def _table(head, rows):
    return ["| " + " | ".join(cells) + " |" for cells in [head, ["---"] * len(head), *rows]] + [""]


def _sum_of(checks):
    counts = collections.Counter(check.outcome for check in checks)
    return ", ".join(f"{counts[outcome]:,} {_SIGNS[outcome]}" for outcome in ("passed", "expected", "failed")
                     if counts[outcome])


def overview(board):
    """A column for each broker."""
    rows = dict.fromkeys(row for rows in board.brokers.values() for row in rows)
    return _table(["", *board.brokers], [[row, *(_sum_of(each.get(row, [])) for each in board.brokers.values())]
                                         for row in rows])


def clients(board, title):
    rows = {row: checks for row, checks in board.brokers[title].items() if row in board.versions}
    if not rows:
        return []
    return [f"### {title}", "", *_table(
        ["client", *(check.name for check in next(iter(rows.values())))],
        [["{1}: {0} {2}".format(row, *board.versions[row]), *(_SIGNS[check.outcome] for check in checks)]
         for row, checks in rows.items()])]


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
    return [*overview(board), *(line for title in board.brokers for line in clients(board, title))]


def page(board):
    lines = ["", "## Results", "", *tables(board), "## Client limitations", ""]
    lines += _table(["client", "limitation"], [[_joined((row for _, row, _ in places), ", "), reason]
                                               for reason, places in _reasons(board, "cannot")])
    lines += ["## Known differences", ""]
    lines += _table(["reason", "brokers", "checks"], [
        [reason, _joined((title.split(",")[0] for title, _, _ in places), ", "),
         _joined((check.name if row.startswith("wire") else f"{row}: {check.name}" for _, row, check in places),
                 "<br>")]
        for reason, places in _reasons(board, "expected")])
    return "\n".join(lines)


def write(board, path):
    path.write_text((path.read_text().partition(MARK)[0] if path.exists() else "") + MARK + page(board))
