"""Builds the file system of the container image as packaging/Dockerfile does, without a container engine."""

import dataclasses
import json
import pathlib
import re
import shutil
import subprocess

from conformance.broker import ROOT

_BASE = ROOT / "build" / "packages" / "bookworm"


@dataclasses.dataclass(frozen=True)
class Image:
    root: pathlib.Path
    environment: dict[str, str]
    entry_point: list[str]
    command: list[str]


def _run(*words: str | pathlib.Path) -> None:
    done = subprocess.run(words, check=False, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words))}:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")


def _base() -> pathlib.Path:
    """Debian's slim image is made in the same way. It is kept between runs."""
    if not _BASE.is_dir():
        unfinished = _BASE.with_suffix(".download")
        shutil.rmtree(unfinished, ignore_errors=True)
        unfinished.mkdir(parents=True)
        _run("unshare", "--mount", "debootstrap", "--variant=minbase", "bookworm", unfinished)
        unfinished.rename(_BASE)
    return _BASE


def build(package: pathlib.Path, root: pathlib.Path) -> Image:
    _run("cp", "--archive", _base(), root)
    source = root / "source"
    shutil.copytree(ROOT / "packaging", source / "packaging")
    shutil.copy(package, source)
    for name in ("etc/resolv.conf", "etc/hosts"):
        shutil.copyfile(f"/{name}", root / name)
    _run("chroot", root, "/source/packaging/image-setup", f"/source/{package.name}")
    shutil.rmtree(source)
    # From here on, names are looked up only in the hosts file of the test.
    (root / "etc/nsswitch.conf").write_text("hosts: files\n")

    text = (ROOT / "packaging" / "Dockerfile").read_text().replace("\\\n", "")
    lines = dict(re.findall(r"^([A-Z]+) (.*)$", text, re.MULTILINE))
    environment = dict(word.split("=") for word in lines["ENV"].split())
    return Image(root, {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", **environment},
                 json.loads(lines["ENTRYPOINT"]), json.loads(lines["CMD"]))
