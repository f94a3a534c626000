"""Compiles a version's libraries ahead of time. The manual starts hundreds of processes, and each would JIT-compile the same code."""
import os
import shutil
import subprocess
from pathlib import Path

from versions import DOTNET, Version

PACKAGES = Path(os.environ.get("NUGET_PACKAGES", Path.home() / ".nuget/packages"))

# The signature of a precompiled assembly. .ci/prepare puts some into the test projects.
READY_TO_RUN = b"RTR\0"

# What nearly every process loads.
LIBRARIES = [
    "pigeon", "Akka", "Akka.Hosting", "Newtonsoft.Json", "System.CommandLine", "Microsoft.Data.Sqlite",
    *(f"PeerPigeon.{name}" for name in ["Actors", "AspNetCore", "Cli.Common", "Core", "Hocon", "Hub", "Protocol", "Storage", "Transport", "WebRtc"]),
]


def precompile(version: Version) -> None:
    """Replaces the version's binaries with a copy. The compiler is a package that dotnet pack downloads; without it, nothing changes."""
    compilers = sorted(PACKAGES.glob("microsoft.netcore.app.crossgen2.linux-*/10.*/tools/crossgen2"))
    if not compilers:
        return
    copy = version.work / "precompiled"
    shutil.copytree(version.binaries, copy)
    libraries = [path for name in LIBRARIES for path in version.binaries.glob(f"{name}.dll") if READY_TO_RUN not in path.read_bytes()]
    frameworks = [max(DOTNET.parent.glob(f"shared/Microsoft.{name}.App/10.*")) for name in ("NETCore", "AspNetCore")]
    references = [f"--reference={folder}/*.dll" for folder in [version.binaries, *frameworks]]
    for library in libraries:
        subprocess.run([compilers[-1], library, *references, f"--out={copy / library.name}"], check=True, stdout=subprocess.DEVNULL)
    version.binaries = copy
