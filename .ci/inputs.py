"""Which files can change a suite's result."""
import fnmatch
import functools
import posixpath
import re
from dataclasses import dataclass
from pathlib import Path

from repository import files, read

# A file in these folders, or in a project's, is an input only of the suites that name it. Any other file is common to all suites.
NAMED_FOLDERS = (".ci/", ".github/", "docs/", "hocon/", "tests/Release/", "tests/Support/Shared/")

# The rest of .ci only selects suites and composes their commands, and a suite's key covers its command.
SUITE_STARTERS = {".ci/run", ".ci/prepare", ".ci/runner.py"}


@dataclass(frozen=True)
class Inputs:
    """A path is a file, a folder without its pages, or a pattern whose * also matches slashes."""
    paths: frozenset[str]
    has_common_files: bool = True

    def __or__(self, other: "Inputs") -> "Inputs":
        return Inputs(self.paths | other.paths, self.has_common_files or other.has_common_files)

    def __contains__(self, file: str) -> bool:
        if self.has_common_files and is_common(file):
            return True
        if self.pattern.fullmatch(file):
            return True
        return file.startswith(self.folders) and not is_page(file)

    @functools.cached_property
    def pattern(self) -> re.Pattern[str]:
        return re.compile("|".join(fnmatch.translate(path) for path in self.paths))

    @functools.cached_property
    def folders(self) -> tuple[str, ...]:
        return tuple(f"{path}/" for path in self.paths)


EVERYTHING = Inputs(frozenset({"*"}))


def only(*paths: Path | str) -> Inputs:
    """These paths, without the common files."""
    return Inputs(frozenset(map(str, paths)), has_common_files=False)


def built_from(*projects: Path | str) -> Inputs:
    """The folders of these projects and of all that they reference, the files that they link, and the common files."""
    paths: set[str] = set()
    waiting = [str(project) for project in projects]
    while waiting:
        path = waiting.pop()
        if path not in paths:
            paths.add(path)
            waiting += references(path)
    return Inputs(frozenset(paths))


@functools.cache
def references(folder: str) -> list[str]:
    """The folders of the projects that a project references, and the other paths outside its folder that it names."""
    if folder not in project_files():
        return []
    text = read(project_files()[folder]).replace("\\", "/")
    found = []
    for relative in re.findall(r'\.\./[^";<]+', text):
        path = posixpath.normpath(f"{folder}/{relative}")
        if path.endswith(".csproj"):
            found += [other for other, file in project_files().items() if fnmatch.fnmatchcase(file, path)]
        else:
            found.append(path)
    for names in re.findall(r'<SharedSource Include="([^"]+)"', text):
        found += [f"tests/Support/Shared/{name.strip()}.cs" for name in names.split(";")]
    return found


@functools.cache
def project_files() -> dict[str, str]:
    """By folder."""
    return {str(file.parent): str(file) for file in files("*.csproj")}


def is_page(file: str) -> bool:
    """Other Markdown files could be resources or test data."""
    folder, name = posixpath.split(file)
    return name == "README.md" or (name.endswith(".md") and folder.split("/")[0] in ("", "docs"))


@functools.cache
def is_common(file: str) -> bool:
    # MSBuild applies these to every project below them.
    if posixpath.basename(file).startswith(("Directory.", ".editorconfig")):
        return True
    if file.startswith(NAMED_FOLDERS):
        return file in SUITE_STARTERS
    is_in_project = any(str(folder) in project_files() for folder in Path(file).parents)
    return not is_in_project and not is_page(file)
