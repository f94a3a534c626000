#!/usr/bin/env python3
"""Compares builds on Linux: the resident memory of an idle leaf, and the duration of `pigeon status` (docs/internals/platform-tests.md).

    tests/Release/platforms/footprint.py "dotnet OLD/pigeon.dll" artifacts/linux-x64/pigeon

Each argument is a command that starts pigeon. The first also runs the hub and the server, and is the base of the ratios.
"""
import re
import shlex
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

from processes import Process, output_of

LEAVES, IDLE_SECONDS, CALLS = 3, 90, 15


def resident_megabytes(leaf: Process) -> float:
    return int(re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{leaf.pid}/status").read_text())[1]) * 1024 / 1e6


def status_milliseconds(build: list[str], node: str) -> float:
    start = time.perf_counter()
    output_of(*build, "status", "--node", node)
    return (time.perf_counter() - start) * 1000


def report(title: str, rounds: list[list[float]]) -> None:
    print(title)
    samples = list(zip(*rounds))
    for command, values in zip(sys.argv[1:], samples):
        print(f"{median(values):6.0f} ({min(values):.0f}–{max(values):.0f})  {median(values) / median(samples[0]):.2f}  {command}")


builds = [shlex.split(command) for command in sys.argv[1:]] or sys.exit(__doc__)
with tempfile.TemporaryDirectory() as directory, Process.group():
    hub = Process(*builds[0], "hub", "--listen", "http://127.0.0.1:0").ready["listen"][0]
    join = ["join", hub, "--network", "fleet", "--no-fallback", "--link", "webrtc", "--node-type"]
    server = Process(*builds[0], *join, "server", "--http", "0")
    leaves = [[Process(*build, *join, "leaf", "--state", tempfile.mkdtemp(dir=directory)) for build in builds] for _ in range(LEAVES)]
    for leaf in sum(leaves, []):
        leaf.expect("peer-connected")
    time.sleep(IDLE_SECONDS)
    report("Idle leaf, MB", [[resident_megabytes(leaf) for leaf in group] for group in leaves])
    report("pigeon status, ms", [[status_milliseconds(build, server.ready["http"]) for build in builds] for _ in range(CALLS)])
