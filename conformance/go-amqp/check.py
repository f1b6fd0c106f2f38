"""Runs the tests of Azure's go-amqp that need a broker, from its Go module; prints TAP."""

import os
import pathlib
import re
import subprocess

CACHE = pathlib.Path(os.environ["CONFORMANCE_CACHE"])

names = re.findall(r"^func Test(\w+)", (CACHE / "sources" / "integration_test.go").read_text(), re.MULTILINE)
for name in names:  # Each has a process, so that a panic or a leaked goroutine fails only that test.
    done = subprocess.run([CACHE / "tests", "-test.run", f"^Test{name}$", "-test.timeout", "60s"],
                          cwd=CACHE / "sources", env=os.environ | {"AMQP_BROKER_ADDR": os.environ["AMQP_URL"]},
                          check=False, text=True, errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    print(*done.stdout.splitlines()[:12], f"{'not ok' if done.returncode else 'ok'} - {name}", sep="\n", flush=True)
print(f"1..{len(names)}")
