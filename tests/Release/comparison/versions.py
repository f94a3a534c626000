"""A version under comparison: its assemblies, its sources, and programs compiled against it."""
import glob
import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
DOTNET = Path(shutil.which("dotnet") or "dotnet").resolve()

# A server that belongs to this run compiles all programs, so the compiler starts only once.
COMPILER_SERVER = f"comparison-{os.getpid()}"

CONSOLE_USINGS = ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks"]


class Version:
    def __init__(self, argument: str, work: Path) -> None:
        """The argument is DIRECTORY@COMMIT, or only a directory for a build of the working tree."""
        directory, _, commit = argument.partition("@")
        self.binaries = Path(directory).resolve()
        if not (self.binaries / "pigeon.dll").is_file():
            raise ValueError(f"'{directory}' has no pigeon.dll")
        self.work = work
        self.work.mkdir()
        self.sources = extract(commit, work / "sources") if commit else ROOT
        self.name = re.findall(r"<Version>(.+)</Version>", (self.sources / "Directory.Build.props").read_text(encoding="utf-8"))[0]

    def compile(self, assembly: Path, sources: Iterable[Path], usings: Iterable[str] = (), *options: str) -> list[str]:
        """Compiles against this version, with the defaults of a new project. Returns the errors and warnings."""
        assembly.parent.mkdir(parents=True, exist_ok=True)
        implicit = assembly.with_suffix(".usings.cs")
        implicit.write_text("".join(f"global using {name};\n" for name in [*CONSOLE_USINGS, *usings]), encoding="utf-8")
        compiler = max(glob.glob(f"{DOTNET.parent}/sdk/10.*/Roslyn/bincore/csc.dll"))
        command = [
            DOTNET, compiler, f"-shared:{COMPILER_SERVER}", "-keepalive:20", "-nologo", "-nullable", "-nowarn:1701,1702", f"-out:{assembly}",
            *options, implicit, *sources, *(f"-r:{reference}" for reference in self.references()),
        ]
        result = subprocess.run(command, check=False, capture_output=True, text=True)
        problems = re.findall(r"(?:error|warning) CS\d+: .*", result.stdout)
        if result.returncode != 0 and not problems:
            raise RuntimeError(f"the compiler failed: {result.stdout}{result.stderr}")
        return sorted(set(problems))

    def references(self) -> list[Path]:
        framework = {path.name: path for path in sorted(DOTNET.parent.glob("packs/Microsoft.*.App.Ref/10.*/ref/net10.0/*.dll"))}
        # The types of the tool, the samples and the tests, such as Program, would collide with those of a program.
        programs = {path.name.replace(".runtimeconfig.json", ".dll") for path in self.binaries.glob("*.runtimeconfig.json")}
        libraries = {path.name: path for path in self.binaries.glob("*.dll") if path.name not in programs | {"testhost.dll"}}
        return list((framework | libraries).values())

    def install(self, assembly: Path, into: Path) -> Path:
        """Puts a compiled program beside this version's libraries, and returns its new path."""
        shutil.copytree(assembly.parent, into)
        # A test project's file lists the libraries of the tool, and further ones.
        host = max(self.binaries.glob("*.deps.json"), key=lambda path: path.stat().st_size).name.removesuffix(".deps.json")
        for suffix in "deps.json", "runtimeconfig.json":
            shutil.copy(self.binaries / f"{host}.{suffix}", into / f"{assembly.stem}.{suffix}")
        for library in self.binaries.iterdir():
            if not (into / library.name).exists():
                (into / library.name).symlink_to(library)
        return into / assembly.name


def extract(commit: str, into: Path) -> Path:
    archive = subprocess.run(["git", "archive", commit, ":!tests", ":!src/*.cs"], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout
    into.mkdir()
    subprocess.run(["tar", "-x", "-C", into], input=archive, check=True)
    return into
