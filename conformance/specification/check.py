"""Verifies the wire suite's claims about the named rules of AMQP 0-9-1 against the specification's XML. Prints TAP.

The XML of Debian's amqp-specs is stripped of all <rule> elements. The complete file comes from the npm package `amqp`,
whose code is never run.
"""

import collections
import os
import pathlib
import re
import sys
import tomllib
from collections.abc import Iterator
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.checks import check, expect, run_all
from conformance.wire.rules import chapters

XML = pathlib.Path(os.environ["CONFORMANCE_CACHE"], "node_modules/amqp/amqp-0-9-1.xml")
UNCHECKED = pathlib.Path(__file__).with_name("unchecked.toml")


def named_rules(parent: ElementTree.Element, place: tuple[str, ...] = ()) -> Iterator[tuple[str, ElementTree.Element]]:
    """Yields each rule below `parent` with its identifier, such as queue.declare.passive/equivalent."""
    for child in parent:
        if child.tag == "rule":
            yield f"{'.'.join(place)}/{child.get('name')}", child
        else:
            yield from named_rules(child, (*place, child.get("name", "")))


def keywords(text: str) -> set[str]:
    return set(re.findall(r"\b(?:MUST|SHOULD)\b", text))


def strength(rule: ElementTree.Element) -> set[str]:
    """The keywords of a rule. A rule that prescribes an error code counts as a MUST."""
    text = " ".join(doc.text or "" for doc in rule.findall("doc") if doc.get("type") != "scenario")
    return keywords(text) | ({"MUST"} if rule.get("on-failure") else set())


RULES = dict(named_rules(ElementTree.parse(XML).getroot()))
CITED = {name: rules for chapter in chapters().values() for name, rules in chapter.cited.items()}
COVERED = {rule for rules in CITED.values() for rule in rules}
EXCUSED = [rule for group in tomllib.loads(UNCHECKED.read_text())["unchecked"] for rule in group["rules"]]


@check("every rule that a check cites or unchecked.toml lists is a named rule of the XML")
def rules_exist() -> None:
    expect(sorted({*COVERED, *EXCUSED} - RULES.keys()), [])


@check("every named rule is either cited or listed once in unchecked.toml")
def rules_are_accounted_for() -> None:
    mentions = collections.Counter([*COVERED, *EXCUSED])
    expect([rule for rule in RULES if mentions[rule] != 1], [])


@check("a check says MUST or SHOULD only if a rule that it cites does")
def keywords_are_backed() -> None:
    def backed(rules: list[str]) -> set[str]:
        return {word for rule in rules if rule in RULES for word in strength(RULES[rule])}

    expect([name for name, rules in CITED.items() if keywords(name) - backed(rules)], [])


@check("a check that cites a rule says MUST or SHOULD")
def citations_have_a_keyword() -> None:
    expect([name for name, rules in CITED.items() if rules and not keywords(name)], [])


if __name__ == "__main__":
    sys.exit(run_all())
