"""The part of run.sh that runs inside Debian."""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import fleet
import services
from processes import BUILDS, REPOSITORY, Process, output_of
from wine import Wine, windows_path


def run_suite(name: str, *options: str) -> int:
    runtime, project = shutil.copytree(REPOSITORY / "artifacts/windows-runtime", Path("/tmp/dotnet")), f"PeerPigeon.{name}.Tests"
    output_of("x86_64-w64-mingw32-gcc", "-municode", Path(__file__).with_name("dotnet.c"), runtime / "hostfxr.dll", "-o", runtime / "dotnet.exe")
    # The runner joins a copy of the tests, which look for programs beside it and for the repository above it.
    for entry in "docs", "PeerPigeon.Actors.sln":
        Path("/tmp", entry).symlink_to(REPOSITORY / entry)
    os.chdir(shutil.copytree(REPOSITORY / f"tests/{project}/bin/Release/net11.0", "/tmp/suite"))
    for library in *runtime.glob("xunit/*.dll"), *Path().glob("runtimes/win-x64/native/*.dll"):
        shutil.copy(library, ".")
    shutil.copy(f"{project}.runtimeconfig.json", "xunit.console.runtimeconfig.json")
    with Wine():
        command = ["wine", runtime / "dotnet.exe", "xunit.console.dll", f"{project}.dll", "-nocolor", *options]
        return subprocess.call(command, env=os.environ | {"WINEPATH": windows_path(runtime)})


def run_part(part: str) -> None:
    print(f"== {part}")
    os.chdir(tempfile.mkdtemp())
    with Wine() if part in ("win-x64", "services") else contextlib.nullcontext() as wine, Process.group():
        if part == "services":
            services.play(wine)
        else:
            fleet.play(BUILDS[part])


match sys.argv[1:] or [*BUILDS, "services"]:
    case ["suite", name, *options]:
        sys.exit(run_suite(name, *options))
    case parts if set(parts) <= {*BUILDS, "services"}:
        for part in parts:
            run_part(part)
    case _:
        sys.exit(f"usage: run.sh [{'] ['.join(BUILDS)}] [services], or run.sh suite NAME [XUNIT-OPTION…]")
