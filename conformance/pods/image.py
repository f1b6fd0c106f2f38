"""Builds packaging/Dockerfile with Buildah, which needs no daemon and no registry."""

import dataclasses
import json
import os
import pathlib
import shutil
import subprocess

from conformance.broker import ROOT


@dataclasses.dataclass(frozen=True)
class Image:
    root: pathlib.Path
    environment: dict[str, str]
    entry_point: list[str]
    command: list[str]


def run(*words: str | pathlib.Path) -> str:
    done = subprocess.run(words, check=False, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words))}:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout.strip()


def copy_bare_system(release: str, root: pathlib.Path) -> None:
    """Debian's slim image is made in the same way. It is kept between runs."""
    kept = ROOT / "build/packages" / release
    if not kept.is_dir():
        unfinished = kept.with_suffix(".download")
        shutil.rmtree(unfinished, ignore_errors=True)
        unfinished.mkdir(parents=True)
        run("unshare", "--mount", "debootstrap", "--variant=minbase", release, unfinished)
        unfinished.rename(kept)
    run("cp", "--archive", kept, root)
    for name in ("etc/resolv.conf", "etc/hosts"):
        shutil.copyfile(f"/{name}", root / name)


def write_context(package: pathlib.Path | None, context: pathlib.Path) -> None:
    if package is None:
        run("git", "clone", "--quiet", "--depth=1", ROOT.as_uri(), context)
        return
    shutil.copytree(ROOT / "packaging", context / "packaging")
    shutil.copy(ROOT / ".dockerignore", context)
    (context / "build/release").mkdir(parents=True)
    shutil.copy(package, context / "build/release")


def build(package: pathlib.Path | None, folder: pathlib.Path) -> Image:
    """Without a package, the Dockerfile compiles a clone of the last commit."""
    def buildah(*words: str | pathlib.Path) -> str:
        return run("env", "BUILDAH_ISOLATION=chroot", "buildah", "--storage-driver=vfs", f"--root={folder}/storage",
                   f"--runroot={folder}/run", *words)

    context = folder / "context"
    write_context(package, context)
    copy_bare_system("bookworm", folder / "bare")
    base = buildah("from", "scratch")
    buildah("add", base, folder / "bare", "/")
    buildah("config", "--env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", base)
    if authorities := os.environ.get("NODE_EXTRA_CA_CERTS"):  # Behind a proxy, the image needs them too.
        buildah("add", base, authorities, "/etc/proxy.pem")
        buildah("config", "--env", "NODE_EXTRA_CA_CERTS=/etc/proxy.pem", "--env", "MAMBA_SSL_VERIFY=/etc/proxy.pem",
                base)
    buildah("commit", "--rm", base, "localhost/bare")
    tool = buildah("from", "scratch")
    # A prebuilt package does not run this program.
    buildah("add", tool, shutil.which("micromamba") or "/bin/false", "/bin/micromamba")
    buildah("commit", "--rm", tool, "localhost/micromamba")
    stage = ["--build-arg=PACKAGE=prebuilt"] if package else []
    buildah("build", "--pull-never", "--build-arg=BASE=localhost/bare", "--build-arg=MICROMAMBA=localhost/micromamba",
            *stage, "--tag=coney", "--file", context / "packaging/Dockerfile", context)

    root = pathlib.Path(buildah("mount", buildah("from", "--pull-never", "localhost/coney")))
    # From here on, names are looked up only in the hosts file of the test.
    (root / "etc/nsswitch.conf").write_text("hosts: files\n")
    config = json.loads(buildah("inspect", "--type=image", "localhost/coney"))["OCIv1"]["config"]
    return Image(root, dict(word.split("=", 1) for word in config["Env"]), config["Entrypoint"], config["Cmd"])
