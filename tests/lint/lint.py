#!/usr/bin/env python3
"""Lints the files that came after these checks: C++ by clang-tidy, Python by ruff, the dashboard's and
JavaScript by eslint. Types are checked on source whatever its age, by mypy and tsc.

Prints what it finds and exits with 1 when there is something.
"""
import argparse
import collections
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
HERE = pathlib.Path(__file__).resolve().parent
FIRST = "c934a95"  # what this commit has is as it is: it gets no change for a lint's sake
WEB = "mgmt-ui/web/"
# An empty file for each content that clang-tidy has passed. Like the compiler cache, it serves every checkout.
PASSED = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "coney" / "tidy"


def lines(*command: str) -> list[str]:
    return subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines()


def exempt_files() -> set[str]:
    """The files of FIRST under all their names. Each move is followed, because a file may have changed much since."""
    names = set(lines("git", "ls-tree", "-r", "--name-only", FIRST))
    for move in lines("git", "log", "--reverse", "--format=", "--name-status", "--diff-filter=R", "--find-renames",
                      "-l0", f"{FIRST}.."):
        _, old, new = move.split("\t")
        if old in names:
            names.add(new)
    return names


def new_files() -> list[str]:
    names = lines("git", "ls-files", "--cached", "--others", "--exclude-standard")
    return sorted({name for name in names if (ROOT / name).is_file()} - exempt_files())


def changed_since(commit: str) -> set[str]:
    return {*lines("git", "diff", "--name-only", commit), *lines("git", "ls-files", "--others", "--exclude-standard")}


def ends(names: list[str], *suffixes: str) -> list[str]:
    return [name for name in names if name.endswith(suffixes)]


def passes(*command: str | pathlib.Path, cwd: pathlib.Path = ROOT) -> bool:
    return subprocess.run([str(word) for word in command], cwd=cwd, check=False).returncode == 0


def python_tools(cache: pathlib.Path) -> pathlib.Path:
    """The folder of ruff and mypy, installed again when their versions or Python's version change."""
    wanted = f"# Python {sys.version}\n" + (HERE / "requirements.txt").read_text()
    mark = cache / "requirements.txt"
    if not mark.is_file() or mark.read_text() != wanted:
        subprocess.run([sys.executable, "-m", "venv", "--clear", cache], check=True)
        subprocess.run([cache / "bin/python", "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
                        "-r", HERE / "requirements.txt"], check=True)
        mark.write_text(wanted)
    return cache / "bin"


def folder_flags(build: pathlib.Path) -> dict[str, list[str]]:
    """How the sources of a folder are compiled: those of one folder share a target, and so their flags."""
    flags = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        path = pathlib.Path(entry["file"])
        if path.suffix != ".cc":
            continue
        words = shlex.split(entry["command"])
        words = words[next(i for i, word in enumerate(words) if "clang++" in word) + 1:words.index("-o")]
        names = re.findall(r'^#include "(.+\.cc)"$', path.read_text(), re.MULTILINE) or [str(path.relative_to(ROOT))]
        for name in names:
            flags[str(pathlib.Path(name).parent)] = words
    return flags


def llvm_program(name: str, build: pathlib.Path) -> str:
    """Returns the program in the version of the build's compiler, which alone can read its precompiled headers."""
    command = json.loads((build / "compile_commands.json").read_text())[0]["command"]
    return name + re.findall(r"\bclang(?:\+\+)?(-\d+)? ", command)[0]


def as_one(folders: list[list[str]], build: pathlib.Path) -> pathlib.Path:
    together = build / "lint" / (re.sub(r"\W", "_", folders[0][0]) + ".cc")
    together.write_text("".join(f'#include "{name}"\n' for folder in folders for name in folder))
    return together


def units(folders: list[list[str]], flags: tuple[str, ...], build: pathlib.Path) -> list[pathlib.Path]:
    """Few files that include them all. Local names are unique within a folder only: those that clash go apart."""
    together = as_one(folders, build)
    if len(folders) == 1:
        return [together]
    tried = subprocess.run([llvm_program("clang++", build), "-fsyntax-only", "-ferror-limit=0", *flags, together],
                           cwd=build, capture_output=True, text=True, check=False)
    if tried.returncode == 0:
        return [together]
    faulty = " ".join(re.findall(r"\S+(?=: error:)", tried.stderr))
    apart = [folder for folder in folders[1:] if any(name in faulty for name in folder)] or folders[1::2]
    return units([folder for folder in folders if folder not in apart], flags, build) + units(apart, flags, build)


def mark_of(name: str) -> pathlib.Path:
    """This file exists if the source has passed with the same content, the same checks and the same Clang."""
    checks = (ROOT / ".clang-tidy").read_bytes() + (ROOT / "cmake/clang.cmake").read_bytes()
    return PASSED / hashlib.sha256(checks + name.encode() + (ROOT / name).read_bytes()).hexdigest()


def tidy(names: list[str], build: pathlib.Path) -> bool:
    """The new files of a target together, since most of the time goes into the libraries' headers."""
    sources = ends(names, ".cc", ".h")
    targets = collections.defaultdict(list)
    # A folder without flags has a program that this build has not, such as a fuzzer.
    for folder, flags in sorted(folder_flags(build).items()):
        if own := [name for name in sources if os.path.dirname(name) == folder]:
            targets[tuple(flags)].append(own)
    only = "(" + "|".join(re.escape(name) for name in sources) + ")$"

    marks = {name: mark_of(name) for name in sources}
    PASSED.mkdir(parents=True, exist_ok=True)

    def check(flags: tuple[str, ...]) -> bool:
        """Marks a target by itself, so that one finding does not make the next run repeat all targets."""
        results = [passes(llvm_program("clang-tidy", build), "--quiet", f"--config-file={ROOT / '.clang-tidy'}",
                          f"--header-filter={only}", unit, "--", *flags, cwd=build)
                   for unit in units(targets[flags], flags, build)]
        for folder in targets[flags] if all(results) else []:
            for name in ends(folder, ".cc"):
                marks[name].touch()
        return all(results)

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        if not all(list(pool.map(check, targets))):
            return False
    for mark in marks.values():  # A finding in a header may show only in another target.
        mark.touch()
    return True


def tidy_unless_passed(names: list[str], build: pathlib.Path) -> bool:
    return tidy([name for name in ends(names, ".cc", ".h") if not mark_of(name).exists()], build)


def lint_scripts(names: list[str], tools: pathlib.Path) -> bool:
    clean = True
    if python := ends(names, ".py"):
        clean &= passes(tools / "ruff", "check", "--quiet", "--no-cache", "--config", HERE / "ruff.toml", *python)
    if script := [name.removeprefix(WEB) for name in ends(names, ".ts", ".tsx", ".js", ".mjs")
                  if name.startswith(WEB)]:
        clean &= passes("npm", "run", "--silent", "lint", "--", *script, cwd=ROOT / WEB)
    if script := [name for name in ends(names, ".js", ".mjs") if not name.startswith(WEB)]:
        clean &= passes(ROOT / WEB / "node_modules/.bin/eslint", "--config", WEB + "eslint.config.js", *script)
    return clean


def check_types(tools: pathlib.Path) -> bool:
    source = [name for name in lines("git", "ls-files", "-co", "--exclude-standard", "*.py")
              if not name.endswith(("_test.py", "check.py"))]
    python = passes(tools / "mypy", "--config-file", HERE / "mypy.ini", "--cache-dir", tools.parent / "mypy", *source)
    return passes("npm", "run", "--silent", "check", cwd=ROOT / WEB) and python


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, metavar="BUILD_DIR",
                        help="a finished build by clang, whose flags clang-tidy takes; ruff and mypy go to its lint/")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--changed-since", metavar="COMMIT",
                      help="only files that differ from this commit; C++ files only until they have passed once")
    mode.add_argument("--types", action="store_true", help="checks types instead")
    return parser.parse_args()


def main() -> int:
    chosen = arguments()
    build = chosen.build.resolve()
    tools = python_tools(build / "lint")
    if chosen.types:
        return 0 if check_types(tools) else 1
    names = new_files()
    if chosen.changed_since:
        names = sorted(changed_since(chosen.changed_since).intersection(names))
    clean = lint_scripts(names, tools)
    clean &= tidy_unless_passed(names, build) if chosen.changed_since else tidy(names, build)
    print(f"{len(names)} files, " + ("nothing found" if clean else "see above"))
    return 0 if clean else 1


if __name__ == "__main__":
    sys.exit(main())
