"""The tables of this folder. A row is a method, a route and one cell for each of the callers in tenant.py."""

import json
import pathlib

from conformance.broker import ROOT

from .tenant import CALLERS

RECORDED = pathlib.Path(__file__).with_name("recorded.txt")
OWN = pathlib.Path(__file__).with_name("own.txt")
NOT_ASKED = "-"


def operations():
    """Every method and route that Coney serves, the reading ones first. A unit test keeps openapi.json complete."""
    paths = json.loads((ROOT / "mgmt-ui/openapi.json").read_text())["paths"]
    return [(method, route) for method in ("GET", "POST", "PUT", "DELETE") for route in sorted(paths)
            if method.lower() in paths[route]]


def read(file):
    rows = [line.split() for line in file.read_text().splitlines() if line and not line.startswith("#")]
    return {(method, route): cells for *cells, method, route in rows}


def line(operation, cells):
    assert len(cells) == len(CALLERS), f"{operation} has {len(cells)} cells"
    pairs = (f"{inside:4} {outside:4}" for inside, outside in zip(cells[::2], cells[1::2], strict=True))
    return "  ".join([*pairs, " ".join(operation)])
