"""The rules that decide what runs, and what counts as a failure."""
import tempfile
import unittest
from pathlib import Path

from commands import localize, reason_to_skip
from differences import Intended, Observations, diff, find_failures, read_list
from manual import judge
from masks import normalize
from scenarios import Scenario

LIST = "# A comment.\nreason: It was wrong.\ninput: a\ninput: b\n- 1\n+ 2\n\ninput: c\n+ 3\n"


def parse(text: str) -> dict[str, Intended]:
    with tempfile.NamedTemporaryFile("w") as file:
        print(text, file=file, flush=True)
        return read_list(Path(file.name))


def verdicts(**new: list[str]) -> list[str]:
    observations = Observations(dict.fromkeys(new, ["1"]), new)
    return [" ".join(failure.splitlines()[:2]) for failure in find_failures(observations, parse(LIST))]


class ListTests(unittest.TestCase):
    def test_listed_differences_pass(self) -> None:
        self.assertEqual([], verdicts(a=["2"], b=["2"], c=["1", "3"], d=["1"]))

    def test_unlisted_difference_fails(self) -> None:
        self.assertEqual(["differs, and is not listed input: d"], verdicts(a=["2"], b=["2"], c=["1", "3"], d=["2"]))

    def test_entry_does_not_hide_a_further_change(self) -> None:
        self.assertEqual(["differs in another way than listed input: b"], verdicts(a=["2"], b=["2", "4"], c=["1", "3"]))

    def test_entry_that_no_longer_applies_fails(self) -> None:
        self.assertEqual(["is listed, but does not differ input: b", "is listed, but was not compared input: c"], verdicts(a=["2"], b=["1"]))

    def test_malformed_lists_are_refused(self) -> None:
        for text in "input: a\n+ 1", "reason: \ninput: a\n+ 1", "reason: r\n+ 1", "reason: r\ninput: a", f"{LIST}input: a\n+ 1", f"{LIST}text":
            with self.subTest(text), self.assertRaises(ValueError):
                parse(text)

    def test_every_list_is_well_formed(self) -> None:
        for path in Path(__file__).parent.glob("differences/*.txt"):
            read_list(path)


class OutputTests(unittest.TestCase):
    def test_json_may_gain_a_field(self) -> None:
        self.assertEqual([], diff(normalize('{"a":1}'), normalize('{"a":2,"b":3}')))

    def test_json_may_not_lose_a_field_or_change_a_type_or_data(self) -> None:
        change = diff(normalize('{"a":1,"b":1,"value":1}'), normalize('{"a":"1","value":2}'))
        self.assertCountEqual(["- $.a: number", "- $.b: number", "- $.value: 1", "+ $.a: str", "+ $.value: 2"], change)

    def test_masks_keep_counts(self) -> None:
        self.assertEqual(["2 sent by ID to 127.0.0.1:PORT in AMOUNT"], normalize("2 sent by  3fa1c09e to 127.0.0.1:40123 in 1.5 ms"))


class CommandTests(unittest.TestCase):
    def test_example_hosts_become_loopback(self) -> None:
        self.assertEqual("pigeon join ws://127.0.0.1:3000 --network a", localize("pigeon join ws://new-hub.example:3000 --network a &"))

    def test_commands_that_reach_beyond_the_scenario_are_skipped(self) -> None:
        for command in ["systemctl restart a", "A=$(useradd a) pigeon status", "date | ssh a", "echo `useradd a`", "echo 1 > /etc/a",
                        "curl http://a.invalid/", "dotnet tool install a", "for a in b; do\ndotnet new web\ndone"]:
            with self.subTest(command):
                self.assertIsNotNone(reason_to_skip(command))

    def test_ordinary_commands_run(self) -> None:
        for command in ["(umask 077; pigeon key new > a.key)", "A=$(cat a) pigeon pub a 'b; c' < /dev/null", "dotnet run --project A -- b"]:
            with self.subTest(command):
                self.assertIsNone(reason_to_skip(command))


class FailureOnOldVersionTests(unittest.TestCase):
    failed = [{"a": ["exits with 1"]}]

    def test_is_an_error_if_the_page_prepares_the_command(self) -> None:
        self.assertTrue(judge(Scenario(".", True, False, False), self.failed, self.failed, {}).errors)

    def test_is_otherwise_not_compared_if_the_new_version_fails_too(self) -> None:
        observations = judge(Scenario(".", False, True, True), self.failed, self.failed, {})
        self.assertEqual((["a"], {}), (list(observations.not_compared), observations.old))

    def test_refusal_that_only_the_old_version_makes_is_a_difference(self) -> None:
        observations = judge(Scenario(".", False, True, True), self.failed, [{"a": ["exits with 0"]}], {})
        self.assertEqual({"a": ["- exits with 1", "+ exits with 0"]}, observations.changes())
