"""Compiles the manual's programs and samples against the old version, and installs them beside both versions."""
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from versions import Version

WEB_USINGS = [
    "System.Net.Http.Json", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http",
    "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration", "Microsoft.Extensions.DependencyInjection",
    "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
]

# The host's own line, or the program's first line that is neither a log entry nor a crash.
SERVICE_IS_READY = r"Application started|^(?!\s|\[|(info|warn|fail): |Unhandled exception).+\n"


@dataclass(frozen=True)
class Program:
    path: Path  # of the assembly, relative to a version's work directory
    is_web: bool
    is_service: bool
    old_problems: list[str]
    new_problems: list[str]


class Programs:
    def __init__(self, old: Version, new: Version) -> None:
        self.old = old
        self.new = new
        self.built: dict[str, Program] = {}

    def build(self, project: str, files: dict[str, str]) -> Program | None:
        """Builds a folder of the files, which map paths to text. Returns None if it has no sources."""
        sources = sources_of(project, files)
        if not sources:
            return None
        key = repr((project, sources, sources_of(project.removesuffix(".Tests"), files)))
        if key not in self.built:
            self.built[key] = self.build_once(project, files, Path("programs", str(len(self.built))))
        return self.built[key]

    def build_once(self, project: str, files: dict[str, str], folder: Path) -> Program:
        name = f"{Path(project).name}.dll"
        output = self.old.work / "compiled" / folder
        old_problems = compile_project(self.old, project, files, output)
        new_problems = compile_project(self.new, project, files, self.new.work / "compiled" / folder)
        # The Web SDK copies a sample's JSON files to its output.
        for file in (self.old.sources / project).glob("*.json"):
            shutil.copy(file, output)
        for version in self.old, self.new:
            version.install(output / name, version.work / folder)
        text = "".join(sources_of(project, files).values())
        is_service = re.search(r"\.Run(Async)?\(\)", text) is not None
        return Program(folder / name, is_web(text), is_service, old_problems, new_problems)


def sources_of(project: str, files: dict[str, str]) -> dict[str, str]:
    return {path: text for path, text in files.items() if path.startswith(f"{project}/") and path.endswith(".cs")}


def is_web(source: str) -> bool:
    return "WebApplication" in source


def compile_project(version: Version, project: str, files: dict[str, str], output: Path) -> list[str]:
    sources = {output / "sources" / path: text for path, text in sources_of(project, files).items()}
    for path, text in sources.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    assembly = output / f"{Path(project).name}.dll"
    tested = project.removesuffix(".Tests")
    if tested == project:
        return version.compile(assembly, sources, WEB_USINGS if is_web("".join(sources.values())) else [])
    if not sources_of(tested, files):
        return version.compile(assembly, sources, ["Xunit"], "-target:library")
    problems = compile_project(version, tested, files, output)
    return problems + version.compile(assembly, sources, ["Xunit"], "-target:library", f"-r:{output / tested}.dll")
