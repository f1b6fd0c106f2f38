"""Lists the third-party parts of a release, and collects their licences."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

WEB = Path(__file__).resolve().parents[1] / "mgmt-ui/web"
# These are compiled into the programs.
HEADERS = [Path("/usr/include", name) for name in ("raft.h", "spdlog/spdlog.h", "boost/asio.hpp", "CLI/CLI.hpp")]


class Part(NamedTuple):
    name: str
    version: str
    licences: str
    text: Path


def package_of(file: Path) -> str:
    """Debian 12 still records some files without /usr."""
    real = str(file.resolve())
    found = subprocess.run(["dpkg-query", "--search", real, real.removeprefix("/usr")], check=False,
                           capture_output=True, text=True).stdout
    if not found:
        raise SystemExit(f"{file} belongs to no package, so its licence is unknown")
    return found.split(": ")[0]


def debian_part(package: str) -> Part:
    fields = "--showformat=${Package} ${source:Package} ${source:Version}"
    name, source, version = subprocess.check_output(["dpkg-query", "--show", fields, package], text=True).split()
    text = Path("/usr/share/doc", name, "copyright")
    main = re.search(r"^Files:\s+\*$.*?^License: *(.*?)$", text.read_text(errors="replace"), re.MULTILINE | re.DOTALL)
    return Part(source, version, main[1] if main else "see its text", text)


def is_of_gcc(library: Path) -> bool:
    return library.name.startswith(("libstdc++.", "libgcc_s."))


def gcc_part() -> Part:
    """These libraries come with the compiler, which need not be Debian's. Their terms are the same."""
    version = subprocess.check_output(["g++", "-dumpfullversion"], text=True).strip()
    return Part("gcc", version, "GPL-3+ with the GCC Runtime Library Exception",
                Path("/usr/share/doc/libstdc++6/copyright"))


def dashboard_parts() -> Iterator[Part]:
    for folder, facts in json.loads((WEB / "package-lock.json").read_text())["packages"].items():
        if folder and not facts.get("dev"):
            yield Part(Path(folder).name, facts["version"], facts["license"], next((WEB / folder).glob("LICENSE*")))


def write_list(libraries: Iterable[Path], documents: Path) -> Path:
    packages = sorted({package_of(file) for file in [*HEADERS, *libraries] if not is_of_gcc(file)})
    parts = {part.name: part for part in [*map(debian_part, packages), gcc_part(), *dashboard_parts()]}
    shutil.copytree("/usr/share/common-licenses", documents / "licences/common-licenses")
    lines = ["# Third-party parts\n",
             "The directory `licences` has the full terms of each part. The parts are unchanged source packages of",
             "Debian (`apt-get source NAME=VERSION`), or packages of npm. The part gcc is libstdc++ and libgcc_s of",
             "the compiler, whose sources are at https://gcc.gnu.org. The table names the licence of most files",
             "of each source package. Its library may have another one, such as the LGPL for libidn2.\n",
             "| Part | Version | Main licence |", "|---|---|---|"]
    for part in sorted(parts.values()):
        shutil.copyfile(part.text, documents / "licences" / part.name)
        lines.append(f"| {part.name} | {part.version} | {part.licences} |")
    listing = documents / "THIRD-PARTY.md"
    listing.write_text("\n".join(lines) + "\n")
    return listing
