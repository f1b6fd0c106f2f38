#!/usr/bin/env python3
"""Checks that the tables at the end of docs/limits.md are those of protocols/limits.h. With --write it writes them."""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/limits.md"
MARK = "<!-- tests/layers/limits_page.py --write makes the rest of this page. -->\n"
LIMIT = re.compile(r"((?:^// .*\n)+)inline constexpr std::size_t \w+ = ([\d']+)(?: \* k(\w+))?;", re.MULTILINE)


def table(title: str, source: str) -> str:
    rows = []
    for comment, number, unit in LIMIT.findall(source):
        counted, beyond = " ".join(comment.replace("// ", "").split()).split(". ", 1)
        value = f"{number} {unit}".replace("'", ",").strip()
        rows.append(f"| {counted} | {value} | {beyond} |\n")
    if len(rows) != source.count("constexpr"):
        sys.exit(f"protocols/limits.h: a limit under '{title}' has no comment, or a value of an unknown form")
    return f"\n## {title}\n\n| what is counted | limit | beyond it |\n|---|--:|---|\n" + "".join(rows)


def main() -> None:
    _, *parts = re.split(r"// ---- (.*) ----\n", (ROOT / "protocols/limits.h").read_text())
    page = PAGE.read_text().split(MARK)[0] + MARK + "".join(map(table, parts[::2], parts[1::2], strict=True))
    if sys.argv[1:] == ["--write"]:
        PAGE.write_text(page)
    elif page != PAGE.read_text():
        sys.exit("docs/limits.md is out of date; run tests/layers/limits_page.py --write")


if __name__ == "__main__":
    main()
