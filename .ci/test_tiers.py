"""Every test belongs to a tier."""
import os
import re
import unittest
from pathlib import Path

import suites
from repository import ROOT, files, read, test_projects


class TierTests(unittest.TestCase):
    full = suites.full()
    words = {word for suite in full for argument in suite.command for word in argument.split()}
    projects = test_projects()
    sources = [file for file in files("*.cs") if suites.has_tests(read(file))]

    def test_readme_command_includes_every_test_project(self) -> None:
        solution = read("PeerPigeon.Actors.sln").replace("\\", "/")
        self.assertEqual([], [project for project in self.projects if f'"{project}/' not in solution])

    def test_every_test_is_in_a_test_project(self) -> None:
        self.assertTrue(self.sources)
        self.assertEqual([], [file for file in self.sources if not any(project in file.parents for project in self.projects)])

    def test_every_trait_is_selected_by_a_suite_of_its_project(self) -> None:
        tiers = self.full + suites.commit()
        for file in self.sources:
            project = next(folder for folder in file.parents if folder in self.projects)
            filters = [selection_of(suite.command) for suite in tiers if runs_project(suite.command, project)]
            for name, value in set(re.findall(r'Trait\("(\w+)", *"(\w+)"\)', read(file))) - {("Category", "Fuzz")}:
                with self.subTest(file=str(file)):
                    self.assertIn(f"{name}={value}", [selection.split("&")[0] for selection in filters])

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


def runs_project(command: list[str], project: Path) -> bool:
    return any(argument.startswith(f"{project}/bin/") for argument in command)


def selection_of(command: list[str]) -> str:
    return command[command.index("--filter") + 1]
