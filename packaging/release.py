"""Makes a Debian package and an archive from a finished build, with checksums and the list of third-party parts.

Both run on the Debian release that has built them, and on the next one.
"""

import argparse
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import third_party

HERE = Path(__file__).resolve().parent
# Every Debian has these libraries. The archive brings all others.
IN_EVERY_SYSTEM = re.compile(r"ld-linux|lib(c|m|dl|pthread|rt|resolv)\.so")
# The package brings these. They change their names between Debian's releases, or Debian's are too old for the
# compiler. The others get Debian's updates.
IN_PACKAGE = re.compile(r"lib(boost_|fmt|re2|absl_|mimalloc|ldap|lber|gcc|stdc\+\+)")


def output(*words: str | Path, folder: Path | None = None) -> str:
    return subprocess.check_output(words, text=True, cwd=folder).strip()


def files_in(folder: Path) -> list[Path]:
    return sorted(each for each in folder.rglob("*") if each.is_file() and not each.is_symlink())


def add_libraries(prefix: Path, libraries: set[Path]) -> Path:
    """Returns the list of third-party parts."""
    own = prefix / "lib/coney"
    own.mkdir(parents=True)
    for library in libraries:
        shutil.copyfile(library, own / library.name)
        if third_party.is_of_gcc(library):
            output("strip", "--strip-unneeded", own / library.name)
    for program in files_in(prefix / "bin"):
        # Unlike a RUNPATH, an RPATH also counts for the libraries' own needs.
        output("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib/coney", program)
    return third_party.write_list(libraries, prefix / "share/doc/coney")


def dependencies_of(root: Path) -> str:
    (root.parent / "debian").mkdir()
    (root.parent / "debian/control").write_text("Source: coney\n")
    own = root / "usr/lib/coney"
    found = output("dpkg-shlibdeps", "-O", "--warnings=0", "--ignore-missing-info", f"-l{own}", *files_in(own),
                   *files_in(root / "usr/bin"), folder=root.parent).removeprefix("shlibs:Depends=")
    return ", ".join(each for each in found.split(", ") if not IN_PACKAGE.match(each))


def checksums(algorithm: str, files: list[Path], folder: Path) -> str:
    return "".join(f"{hashlib.new(algorithm, each.read_bytes()).hexdigest()}  {each.relative_to(folder)}\n"
                   for each in files)


def make_package(root: Path, version: str, architecture: str, folder: Path) -> Path:
    version = version.replace("-", "~")  # Debian sorts 0.3.0~dev before 0.3.0.
    files = files_in(root)
    kibibytes = sum(-(-each.stat().st_size // 1024) if each in files else 1 for each in root.rglob("*"))
    control = root / "DEBIAN"
    control.mkdir()
    fields = {"Package": "coney", "Version": version, "Architecture": architecture, "Section": "net",
              "Priority": "optional", "Maintainer": "Coney maintainers <maintainers@coney.invalid>",
              "Installed-Size": kibibytes, "Depends": f"adduser, {dependencies_of(root)}",
              "Description": "message broker that replaces RabbitMQ without a change to its clients"}
    (control / "control").write_text("".join(f"{name}: {value}\n" for name, value in fields.items()))
    (control / "conffiles").write_text("".join(f"/{each.relative_to(root)}\n" for each in files_in(root / "etc")))
    (control / "md5sums").write_text(checksums("md5", files, root))
    for script in "postinst", "prerm", "postrm":
        output("install", HERE / script, control)
    package = folder / f"coney_{version}_{architecture}.deb"
    output("dpkg-deb", "--root-owner-group", "--build", root, package)
    return package


def make_release(build: Path, folder: Path, scratch: Path) -> list[Path]:
    root = scratch / "root"
    output("env", f"DESTDIR={root}", "cmake", "--install", build, "--prefix", "/usr", "--strip")
    version = re.findall(r"\d+\.\d+\.\d+[\w.-]*", output(root / "usr/bin/coney", "--version"))[0]
    architecture = output("dpkg", "--print-architecture")
    libraries = set(map(Path, re.findall(r"=> (/\S+)", output("ldd", *files_in(root / "usr/bin")))))

    unpacked = scratch / f"coney-{version}"
    shutil.copytree(root / "usr", unpacked, symlinks=True)
    listing = add_libraries(unpacked, {each for each in libraries if not IN_EVERY_SYSTEM.match(each.name)})
    archive = folder / f"coney-{version}-linux-{architecture}.tar.gz"
    output("tar", "--create", "--gzip", "--sort=name", "--owner=0", "--group=0", "--file", archive, "--directory",
           scratch, unpacked.name)

    add_libraries(root / "usr", {each for each in libraries if IN_PACKAGE.match(each.name)})
    return [make_package(root, version, architecture, folder), archive, Path(shutil.copy(listing, folder))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("folder", type=Path, help="for the results")
    options = parser.parse_args()
    os.umask(0o022)
    options.folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        files = make_release(options.build, options.folder, Path(scratch))
    (options.folder / "SHA256SUMS").write_text(checksums("sha256", files, options.folder))
    print(*files, options.folder / "SHA256SUMS", sep="\n")


if __name__ == "__main__":
    main()
