"""A suite's inputs include all that it reads, and no other pages."""
import fnmatch
import functools
import re
import unittest
from pathlib import Path

import suites
from inputs import EVERYTHING, built_from, is_page
from repository import files, read, test_projects
from runner import Suite

FILES = [str(file) for file in files()]
TEST_PROJECTS = test_projects()
SUITES = {suite.name: suite for suite in suites.full()}

# Paths that these sources mention without reading them from the checkout.
MENTIONS = {
    "tests/PeerPigeon.TestKit.Tests/Hosts/ContentRootTests.cs": {"README.md"},
    "tests/System/PeerPigeon.Packages.Tests/PackageContentTests.cs": {"README.md"},
    # The comparison reads the manual of a released commit.
    "tests/Release/comparison/manual.py": {"README.md", "docs/**/*.md", "docs/internals/"},
    "tests/Release/comparison/scenarios.py": {"docs/samples/", "docs/samples/**/*.cs"},
    "tests/Release/comparison/session.py": {"docs/samples"},
}


class InputTests(unittest.TestCase):
    def test_every_path_that_a_test_or_script_names_is_an_input_of_its_suites(self) -> None:
        for suite in SUITES.values():
            # A mutant's inputs are incomplete on purpose.
            if suite.inputs == EVERYTHING or suite.name.startswith("mutant-"):
                continue
            for source in sources_of(suite):
                undeclared = [file for file in files_named_by(source) if file not in suite.inputs]
                with self.subTest(suite=suite.name, source=source):
                    self.assertEqual([], undeclared, "add these to the suite's inputs, or to PROJECT_READS, in .ci/suites.py")

    def test_search_covers_every_test_project(self) -> None:
        searched = {project for suite in SUITES.values() for project in projects_run_by(suite)}
        self.assertEqual(set(TEST_PROJECTS), searched)

    def test_search_finds_each_way_to_read_the_checkout(self) -> None:
        examples = {
            'Repository.LinesOf("README.md")': "README.md",
            'DocPage.Blocks($"src/{package}/README.md")': "src/PeerPigeon.Core/README.md",
            'Directory.GetFiles(Repository.PathOf("docs/internals"))': "docs/internals/protocol.md",
            'Repository.PathOf("docs")': "docs/internals/protocol.md",
            'Path.Combine(Repository.Root, "docs", "internals", "protocol.md")': "docs/internals/protocol.md",
            "Repository.Pages.Count": "CHANGELOG.md",
            "REPOSITORY / 'hocon/hub.conf'": "hocon/hub.conf",
        }
        for code, file in examples.items():
            with self.subTest(code):
                self.assertIn(file, files_named_in(code))
        self.assertIn("hocon/hub.conf", files_named_in("cat hocon/hub.conf\n", is_shell=True))

    def test_every_declared_path_exists(self) -> None:
        paths = {path for suite in SUITES.values() for path in suite.inputs.paths}
        self.assertEqual([], [path for path in paths if not files_at(path)])

    def test_edit_to_a_page_keeps_the_results_of_the_product(self) -> None:
        for page in "README.md", "CHANGELOG.md", "tests/README.md", "docs/operate/state.md", "docs/images/fleet.png":
            with self.subTest(page):
                self.assertEqual(set(), voided_by(page) & {"readme", "analyzers", "actors", "actors-commit", "soak-lab", "platforms"})
                self.assertIn("docs-commit", voided_by(page))

    def test_page_is_an_input_of_the_suites_that_read_it(self) -> None:
        self.assertLessEqual({"readme", "actors", "transport-portable"}, voided_by("docs/internals/protocol.md"))
        self.assertLessEqual({"readme", "dashboard"}, voided_by("docs/build/api.md"))
        self.assertIn("packages", voided_by("src/PeerPigeon.Core/README.md"))

    def test_inputs_follow_project_references_and_linked_files(self) -> None:
        inputs = built_from("tests/PeerPigeon.Simulation.Tests")
        for file in "src/PeerPigeon.Protocol/New.cs", "docs/samples/TodoList/TodoList.cs", "tests/Support/Shared/Seeds.cs":
            self.assertIn(file, inputs)
        for file in "src/PeerPigeon.Cli/New.cs", "tests/PeerPigeon.Core.Tests/New.cs":
            self.assertNotIn(file, inputs)

    def test_build_files_and_unknown_files_are_common_inputs(self) -> None:
        for file in "global.json", "build/New.targets", "docs/samples/Directory.Build.props", "new/data.md", ".ci/prepare":
            self.assertIn(file, built_from("tests/PeerPigeon.Core.Tests"))

    def test_mutant_depends_on_its_patch_its_patched_file_and_its_checker(self) -> None:
        simulated = SUITES["mutant-count-self"].inputs
        isolated = SUITES["mutant-private-follows-to-global"].inputs
        for file in f"{suites.MUTANTS}/count-self.patch", f"{suites.MUTANTS}/run.sh", "src/PeerPigeon.Core/Fallback/HomePeerTable.cs":
            self.assertIn(file, simulated)
        self.assertIn("src/PeerPigeon.Simulation/New.cs", simulated)
        self.assertIn("tests/PeerPigeon.Actors.Tests/Isolation/Ledger.cs", isolated)
        for file in f"{suites.MUTANTS}/no-dwell.patch", "src/PeerPigeon.Core/New.cs":
            self.assertNotIn(file, simulated)


def voided_by(file: str) -> set[str]:
    return {name for name, suite in SUITES.items() if file in suite.inputs}


def sources_of(suite: Suite) -> list[str]:
    """The code of the test projects and scripts in a suite's command."""
    paths = set()
    for project in projects_run_by(suite):
        paths.add(str(project))
        paths |= {path for path in built_from(project).paths if path.startswith("tests/")}
    for word in " ".join(suite.command).split():
        if word.startswith("tests/Release/"):
            paths.add(str(Path(*Path(word).parts[:3])))
    return [file for path in paths for file in files_at(path) if file.endswith((".cs", ".py", ".sh"))]


def projects_run_by(suite: Suite) -> list[Path]:
    if suite.name != "readme":
        return [project for project in TEST_PROJECTS if suites.runs_project(suite, project)]
    in_solution = suites.projects_of(suite.command[2])
    with_short_tests = [project for project in TEST_PROJECTS if project in in_solution and not suites.is_all_long(project)]
    return [project for project in with_short_tests if f"FullyQualifiedName!~{project.name}." not in " ".join(suite.command)]


@functools.cache
def files_named_by(source: str) -> set[str]:
    code = re.sub(r"^\s*(//|# ).*", "", read(source), flags=re.MULTILINE)
    for path in MENTIONS.get(source, []):
        code = code.replace(f'"{path}"', "")
    return files_named_in(code, is_shell=source.endswith(".sh"))


def files_named_in(code: str, is_shell: bool = False) -> set[str]:
    """Finds the paths that are a whole string literal or shell word. An interpolated value can be anything."""
    code = re.sub(r'"(docs|hocon|src|tests)"(, "[\w.-]+")+', lambda parts: parts[0].replace('", "', "/"), code)
    boundary = r"""[\s"']""" if is_shell else """["']"""
    paths = re.findall(rf"(?<={boundary})((?:docs|hocon|src|tests)/[\w./*{{}}-]*|[\w-]+\.md)(?={boundary})", code)
    paths += re.findall(r'Repository\.\w+\("([\w.]+)"', code)
    if "Repository.Pages" in code:
        paths.append("*.md")
    return {file for path in paths for file in files_at(re.sub(r"\{.*?\}", "*", path).rstrip("/"))}


@functools.cache
def files_at(path: str) -> list[str]:
    """A test that names the folder of a project builds or runs it, and does not read its README."""
    below = [file for file in FILES if file.startswith(f"{path}/")]
    is_project = any(Path(file).parent == Path(path) for file in below if file.endswith(".csproj"))
    return fnmatch.filter(FILES, path) + [file for file in below if not (is_project and is_page(file))]
