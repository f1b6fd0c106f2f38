"""Draws the README's chart from the JSON of a comparison, and prints it as SVG.

python3 tests/bench/chart.py FILE PEER LABEL, where PEER is the name in the comparison and LABEL the one in the chart.
"""

import html
import json
import pathlib
import sys

LEFT, LONGEST, ROW, TOP = 290, 400, 46, 62
OURS, THEIRS = "#2563eb", "#9ca3af"


def text(x: float, y: float, words: str) -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}">{html.escape(words)}</text>'


def bar(x: float, y: float, width: float, colour: str, words: str) -> str:
    box = f'<rect x="{x:.0f}" y="{y:.0f}" width="{width:.1f}" height="15" fill="{colour}"/>'
    return box + text(x + width + 6, y + 12, words)


def chart(rows: list[tuple[str, float, float]], label: str) -> str:
    """Each row has the name of a load, Coney's rate and the peer's rate. All bars have one linear scale."""
    highest = max(max(ours, theirs) for _, ours, theirs in rows)
    parts = [text(14, 24, "Messages delivered per second, with application traffic on two shared cores"),
             bar(LEFT, 36, 15, OURS, "Coney"), bar(LEFT + 90, 36, 15, THEIRS, label)]
    for number, (name, ours, theirs) in enumerate(rows):
        y = TOP + number * ROW
        parts += [text(14, y + 21, name),
                  bar(LEFT, y, LONGEST * ours / highest, OURS, f"{round(ours, -3):,.0f}"),
                  bar(LEFT, y + 17, LONGEST * theirs / highest, THEIRS, f"{round(theirs, -3):,.0f}")]
    size = f'width="{LEFT + LONGEST + 90}" height="{TOP + len(rows) * ROW}"'
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="13">',
                      f'<rect {size} fill="white"/>', *parts, "</svg>"])


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    path, peer, label = sys.argv[1:]
    rows = [(line["scenario"], line["results"]["coney"]["figure"], line["results"][peer]["figure"])
            for line in json.loads(pathlib.Path(path).read_text())
            if line["figure"] == "delivered_per_second" and "figure" in line["results"].get(peer, {})]
    if not rows:
        sys.exit(f"{path} has no rates of a peer that is named {peer}")
    print(chart(rows, label))


if __name__ == "__main__":
    main()
