"""The full tier records its results and resumes."""
import contextlib
import io
import os
import signal
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import main
from results import Results
from runner import Suite


class ResumingTests(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(patch("main.OUTPUT", self.folder))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.revision = self.enterContext(patch("main.revision", return_value="first"))

    def test_interrupted_run_resumes_with_the_suites_that_have_not_passed(self) -> None:
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, signal.default_int_handler))
        interrupting = self.suite("c", f"kill -USR1 {os.getpid()}; sleep 60")
        with self.assertRaises(KeyboardInterrupt):
            self.run_full(self.suite("a"), self.suite("b", "false"), interrupting, self.suite("d"))

        self.assertTrue(self.run_full(*map(self.suite, "abcd")))

        self.assertEqual("abc" + "bcd", self.started())

    def test_another_commit_runs_everything_again(self) -> None:
        self.run_full(self.suite("a"))
        self.revision.return_value = "second"

        self.run_full(self.suite("a"))

        self.assertEqual("aa", self.started())
        self.assertEqual("second", self.results().by_suite["a"].commit)

    def test_result_after_an_edit_counts_for_no_commit(self) -> None:
        self.revision.side_effect = ["first", "second"]

        self.run_full(self.suite("a"))

        self.assertFalse(self.results().has_passed("a", "first"))
        self.assertFalse(self.results().has_passed("a", "second"))

    def test_named_suite_runs_again_and_keeps_the_other_results(self) -> None:
        self.run_full(self.suite("a"), self.suite("b"))

        self.assertFalse(main.check_full([self.suite("a"), self.suite("b", "false")], ["b*"], self.results()))

        self.assertEqual(["passed", "failed"], [last.result for last in self.results().by_suite.values()])

    def test_hanging_or_skipped_suite_fails_the_run(self) -> None:
        self.assertFalse(self.run_full(replace(self.suite("a", "sleep 600"), hang_guard=0)))
        self.assertFalse(self.run_full(replace(self.suite("b"), skip_reason="no history")))

    def suite(self, name: str, script: str = "true") -> Suite:
        return Suite(name, ["sh", "-c", f'printf {name} >>"$0"; {script}', str(self.folder / "started")], runs_alone=True)

    def run_full(self, *suites: Suite) -> bool:
        return main.check_full(list(suites), [], self.results())

    def results(self) -> Results:
        return Results(self.folder / "results.json")

    def started(self) -> str:
        return (self.folder / "started").read_text()
