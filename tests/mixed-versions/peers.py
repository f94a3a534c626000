"""Builds and runs the processes of a mixed-version test."""
import atexit
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

HANG_GUARD = 120
PADDING = "." * 20_000  # so that a value which is sent again and again shows in the traffic

processes: list[subprocess.Popen[str]] = []


@atexit.register
def stop_all() -> None:
    while processes:
        processes.pop().kill()


def until(is_so: Callable[[], bool], what: str | Callable[[], str]) -> None:
    deadline = time.monotonic() + HANG_GUARD
    while not is_so():
        if time.monotonic() > deadline:
            sys.exit(f"FAIL {what if isinstance(what, str) else what()}")
        time.sleep(0.2)


def expect_quiet(*group: "Peer") -> None:
    quiet_windows = 0
    for _ in range(10):
        before = [peer("traffic")["bytes"] for peer in group]
        time.sleep(2)
        grown = [peer("traffic")["bytes"] - earlier for peer, earlier in zip(group, before)]
        quiet_windows = quiet_windows + 1 if max(grown) < len(PADDING) else 0
        if quiet_windows == 4:
            print("ok   no value is transferred any more", flush=True)
            return
    sys.exit(f"FAIL values are still transferred: {grown} bytes in 2 s")


def start_hub(binaries: str, port: int = 0) -> str:
    """Starts a version's hub, and returns its URL."""
    processes.append(server := subprocess.Popen(
        ["dotnet", f"{binaries}/pigeon.dll", "hub", "--listen", f"http://127.0.0.1:{port}", "--json"], stdout=subprocess.PIPE, text=True))
    return "ws://" + next(found.group() for line in server.stdout or [] if (found := re.search(r"127\.0\.0\.1:\d+", line)))


def build(binaries: str, into: str, driver: str, symbol: str = "DRIVER") -> list[str]:
    """Compiles a driver beside a version's libraries, and returns the command that runs it."""
    shutil.copytree(binaries, into)
    root = os.path.dirname(os.path.realpath(shutil.which("dotnet") or "dotnet"))
    references = glob.glob(f"{root}/packs/Microsoft.*.App.Ref/10.*/ref/net10.0/*.dll") + glob.glob(f"{into}/PeerPigeon.*.dll")
    references += [path for name in ("Akka", "Akka.Hosting", "Newtonsoft.Json") for path in glob.glob(f"{into}/{name}.dll")]
    with open(f"{into}/Usings.cs", "w", encoding="utf-8") as usings:
        for name in ("System", "System.Linq", "System.Threading.Tasks", "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting"):
            usings.write(f"global using {name};\n")
    subprocess.run(
        ["dotnet", max(glob.glob(f"{root}/sdk/10.*/Roslyn/bincore/csc.dll")), "-nologo", "-nullable", "-warnaserror", "-nowarn:1701,1702",
         f"-define:{symbol}", f"-out:{into}/driver.dll", f"{into}/Usings.cs", os.path.join(os.path.dirname(os.path.abspath(__file__)), driver)]
        + [f"-r:{reference}" for reference in references], check=True)
    return ["dotnet", "exec", "--runtimeconfig", f"{into}/pigeon.runtimeconfig.json", "--depsfile", f"{into}/pigeon.deps.json", f"{into}/driver.dll"]


class Peer:
    def __init__(self, name: str, command: list[str], clock: str | None = None) -> None:
        faked = {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME": clock or "", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                 "FAKETIME_FORCE_MONOTONIC_FIX": "0"}
        self.name = name
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=os.environ | (faked if clock else {}))
        processes.append(self.process)

    def __call__(self, verb: str, name: str = "", value: Any = 0) -> Any:
        assert self.process.stdin and self.process.stdout
        print(json.dumps([verb, name, f"{value}{PADDING}" if isinstance(value, str) else value]), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())
