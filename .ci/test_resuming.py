"""A run records its results, and the full tier repeats only the suites whose inputs have changed."""
import contextlib
import io
import os
import shutil
import signal
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import main
from inputs import only
from repository import git
from results import Results
from runner import Suite
from snapshot import Snapshot


class ResumingTests(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(patch("main.OUTPUT", self.folder))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.checkout = self.folder / "checkout"
        git("init", "--quiet", str(self.checkout))
        for name in "abcd":
            (self.checkout / name).write_text("first")

    def test_interrupted_run_resumes_with_the_suites_that_have_not_passed(self) -> None:
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, signal.default_int_handler))
        interrupting = self.suite("c", f"kill -USR1 {os.getpid()}; sleep 60")
        with self.assertRaises(KeyboardInterrupt):
            self.run_full(self.suite("a"), self.suite("b", "false"), interrupting, self.suite("d"))

        self.assertTrue(self.run_full(*map(self.suite, "abcd")))

        self.assertEqual("abc" + "bcd", self.started())

    def test_edit_repeats_only_the_suites_that_have_the_file_as_an_input(self) -> None:
        self.run_full(*map(self.suite, "ab"))
        (self.checkout / "b").write_text("second")

        self.run_full(*map(self.suite, "ab"))

        self.assertEqual("ab" + "b", self.started())

    def test_key_changes_when_an_input_is_added_renamed_or_made_executable(self) -> None:
        suite = replace(self.suite("a"), inputs=only("a*"))
        keys = {self.snapshot().key(suite)}
        added = self.checkout / "a2"

        for change in added.touch, lambda: added.chmod(0o755), lambda: added.rename(self.checkout / "a3"):
            change()
            keys.add(self.snapshot().key(suite))

        self.assertEqual(4, len(keys))

    def test_key_covers_the_command_the_environment_and_the_sdk(self) -> None:
        suite = self.suite("a")
        variants = [suite, self.suite("a", "false"), replace(suite, environment={"DRILL_EVENTS": "6"})]
        keys = {self.snapshot().key(variant) for variant in variants}
        with patch.dict(os.environ, ISOLATION_SEEDS="another"):
            keys.add(self.snapshot().key(suite))
        with patch("snapshot.sdk_version", return_value="another"):
            keys.add(self.snapshot().key(suite))

        self.assertEqual(5, len(keys))

    def test_key_is_the_same_in_another_clone(self) -> None:
        clone = shutil.copytree(self.checkout, self.folder / "clone", copy_function=shutil.copy)

        keys = {
            Snapshot(root).key(Suite("a", ["cat", f"{root}/a"], environment={"FEED": f"{root}/feed"}))
            for root in (self.checkout, clone)
        }

        self.assertEqual(1, len(keys))

    def test_edit_during_a_run_voids_only_the_suites_that_have_the_file_as_an_input(self) -> None:
        suites = [self.suite("a", f"echo second >{self.checkout}/b"), self.suite("b"), self.suite("c")]

        self.run_full(*suites)

        self.assertEqual({"a": "passed current", "b": "passed stale", "c": "passed current"}, self.status(*suites))

    def test_edit_that_is_undone_during_the_build_voids_the_result(self) -> None:
        def edit_and_undo(_: list[Suite]) -> None:
            (self.checkout / "a").write_text("second")
            (self.checkout / "a").write_text("first")

        os.utime(self.checkout / "a", (0, 0))  # file times are coarse
        with patch("main.prepare", edit_and_undo):
            self.run_full(self.suite("a"))

        self.assertEqual({"a": "passed stale"}, self.status(self.suite("a")))

    def test_commit_tier_always_runs_and_shares_its_results_with_the_full_tier(self) -> None:
        self.enterContext(patch("main.RESULTS", self.folder / "results.json"))
        self.enterContext(patch("main.Snapshot", self.snapshot))
        self.enterContext(patch("suites.commit", return_value=[self.suite("a")]))

        main.main([])
        main.main([])
        self.run_full(*map(self.suite, "ab"))

        self.assertEqual("a" + "a" + "b", self.started())

    def test_results_without_a_key_or_in_a_damaged_file_do_not_count(self) -> None:
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))
        for saved in '{"a": {"result": "passed", "commit": "0e4d2e11", "seconds": 1}}', '{"a": ':
            (self.folder / "results.json").write_text(saved)

            self.assertTrue(self.run_full(self.suite("a")))

        self.assertEqual("aa", self.started())

    def test_named_suite_runs_again_and_keeps_the_other_results(self) -> None:
        self.run_full(self.suite("a"), self.suite("b"))

        self.assertFalse(main.check_full([self.suite("a"), self.suite("b", "false")], ["b*"], self.results(), self.snapshot()))

        self.assertEqual(["passed", "failed"], [last.result for last in self.results().by_suite.values()])

    def test_hanging_or_skipped_suite_fails_the_run(self) -> None:
        self.assertFalse(self.run_full(replace(self.suite("a", "sleep 600"), hang_guard=0)))
        self.assertFalse(self.run_full(replace(self.suite("b"), skip_reason="no history")))

    def suite(self, name: str, script: str = "true") -> Suite:
        command = ["sh", "-c", f'printf {name} >>"$0"; {script}', str(self.folder / "started")]
        return Suite(name, command, inputs=only(name), runs_alone=True)

    def run_full(self, *suites: Suite) -> bool:
        return main.check_full(list(suites), [], self.results(), self.snapshot())

    def status(self, *suites: Suite) -> dict[str, str]:
        with contextlib.redirect_stdout(io.StringIO()) as output:
            main.show_status(list(suites), [], self.results(), self.snapshot())
        rows = [line.split() for line in output.getvalue().splitlines()[:len(suites)]]
        return {row[0]: " ".join(row[1:3]) for row in rows}

    def snapshot(self) -> Snapshot:
        return Snapshot(self.checkout)

    def results(self) -> Results:
        return Results(self.folder / "results.json")

    def started(self) -> str:
        return (self.folder / "started").read_text()
