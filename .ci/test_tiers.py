"""Every test belongs to a tier."""
import functools
import html
import itertools
import os
import re
import unittest
from dataclasses import replace
from pathlib import Path

import suites
from repository import ROOT, files, read, test_projects
from runner import Suite

# Test folders that are not features: they run the others in long scenarios or in a browser.
SCENARIO_FOLDERS = {"Adversaries", "Backend", "Deployment", "Samples"}


class TierTests(unittest.TestCase):
    full = suites.full()
    commit = suites.commit()
    words = {word for suite in full for argument in suite.command for word in argument.split()}
    projects = test_projects()
    sources = [file for file in files("*.cs") if suites.has_tests(read(file))]

    def test_solution_includes_every_test_project(self) -> None:
        self.assertEqual(set(), set(self.projects) - set(suites.projects_of(suites.SOLUTION)))

    def test_readme_command_includes_the_tests_of_every_library(self) -> None:
        self.assertCountEqual([project for project in self.projects if project.parent == Path("tests")], readme_projects())

    def test_readme_command_runs_a_test_of_every_feature(self) -> None:
        sources = [file for file in self.sources if self.project_of(file) in readme_projects()]
        features = {folder for file in sources for folder in file.parent.parts[1:3]}
        with_short_test = {folder for file in sources if has_short_test(file) for folder in file.parent.parts[1:3]}
        self.assertEqual(SCENARIO_FOLDERS, features - with_short_test)

    def test_readme_command_uses_the_default_filter(self) -> None:
        self.assertNotIn("--filter", suites.readme_command(), "set VSTestTestCaseFilter in Directory.Build.targets instead")

    def test_every_test_is_in_a_test_project(self) -> None:
        self.assertTrue(self.sources)
        self.assertEqual([], [file for file in self.sources if not any(project in file.parents for project in self.projects)])

    def test_every_trait_is_selected_by_a_suite_of_its_project(self) -> None:
        for file in self.sources:
            terms = {term for selection in selections(self.full, self.project_of(file)) for term in re.split("[&|]", selection)}
            with self.subTest(file=str(file)):
                self.assertEqual(set(), traits_in(file) - terms - {"Category=Fuzz"})

    def test_full_tier_runs_every_test(self) -> None:
        for project, traits in self.kinds_of_tests():
            with self.subTest(project=project.name, traits=traits):
                self.assertTrue(any(selects(selection, traits) for selection in selections(self.full, project)))

    def test_commit_tier_runs_every_short_test_and_commit_test(self) -> None:
        for project, traits in self.kinds_of_tests():
            if "Tier=Commit" in traits or "Category=Long" not in traits:
                with self.subTest(project=project.name, traits=traits):
                    self.assertTrue(any(selects(selection, traits) for selection in selections(self.commit, project)))

    def test_full_tier_runs_every_script_mutant_and_lab(self) -> None:
        scripts = {str(file) for file in files("tests/Release") if os.access(ROOT / file, os.X_OK)}
        measurements = {"tests/Release/platforms/footprint.py"}
        mutants = {patch.stem for patch in files("tests/*.patch")}
        labs = {str(file) for file in files("hocon/lab")}
        self.assertEqual(set(), (scripts | mutants | labs) - measurements - self.words)

    def test_every_test_of_a_library_is_in_an_area(self) -> None:
        prefixes = tuple(prefix for area in suites.areas().values() for classes in area.values() for prefix in classes)
        classes = [name for file in files("tests/PeerPigeon.*.cs") for name in suites.test_classes(read(file))]
        self.assertTrue(classes)
        self.assertEqual([], [name for name in classes if not name.startswith(prefixes)])

    def test_suites_have_distinct_names(self) -> None:
        names = [suite.name for suite in self.full]
        self.assertCountEqual(set(names), names)

    def test_full_tier_includes_the_same_suites_as_the_commit_tier(self) -> None:
        by_name = {suite.name: suite for suite in self.full}
        for suite in self.commit:
            self.assertEqual(suite, replace(by_name[suite.name], hang_guard=suite.hang_guard))

    def project_of(self, file: Path) -> Path:
        return next(folder for folder in file.parents if folder in self.projects)

    def kinds_of_tests(self) -> set[tuple[Path, frozenset[str]]]:
        """A test can have any combination of the traits in its file."""
        kinds = set()
        for file in self.sources:
            project = self.project_of(file)
            of_assembly = frozenset({"Category=Long"} if suites.is_all_long(project) else ())
            traits = traits_in(file)
            for count in range(len(traits) + 1):
                kinds |= {(project, of_assembly.union(some)) for some in itertools.combinations(traits, count)}
        return kinds


def traits_in(file: Path) -> set[str]:
    return {f"{name}={value}" for name, value in re.findall(r'Trait\("(\w+)", *"(\w+)"\)', read(file))}


def has_short_test(file: Path) -> bool:
    source = read(file)
    slow = r'Trait\("(Category", "Long|Tier", "Commit)"\)'
    if re.search(rf"^\[{slow}", source, re.MULTILINE):
        return False
    return any(suites.has_tests(member) and not re.search(slow, member) for member in source.split("\n\n"))


def selections(tier: list[Suite], project: Path) -> list[str]:
    """The filters with which a tier runs a project."""
    found = [selection_of(suite.command) for suite in tier if suites.runs_project(suite, project)]
    if project in readme_projects():
        found += [default_selection() for suite in tier if suite.name == "readme"]
    return [selection for selection in found if "FullyQualifiedName" not in selection]


def default_selection() -> str:
    """The filter of a dotnet test command that has none, such as the README's."""
    [selection] = re.findall(r"<VSTestTestCaseFilter>(.+)</", read("Directory.Build.targets"))
    return html.unescape(selection)


@functools.cache
def readme_projects() -> list[Path]:
    return suites.projects_of(suites.readme_command()[2])


def selection_of(command: list[str]) -> str:
    return command[command.index("--filter") + 1]


def selects(selection: str, traits: frozenset[str]) -> bool:
    """Evaluates a filter of dotnet test that has no parentheses."""
    def holds(term: str) -> bool:
        name, operator, value = re.fullmatch(r"(\w+)(!?=)(\w+)", term).groups()
        return (f"{name}={value}" in traits) == (operator == "=")

    return any(all(map(holds, alternative.split("&"))) for alternative in selection.split("|"))
