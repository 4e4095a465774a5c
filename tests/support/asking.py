"""A test case that runs redisctl and checks its exit code and its documents."""
import functools
import json
import unittest
from typing import Any

from program import Answer, redisctl
from schema import problems

PASSWORD = "pa55-of-the-test"


@functools.cache
def schema_of(kind: str) -> dict:
    answer = redisctl("schema", kind)
    assert answer.code == 0, answer
    return json.loads(answer.out)


class Asking(unittest.TestCase):
    """Every failure shows what was asked and what came back; no answer may ever show a password."""

    maxDiff = None
    redisctl = staticmethod(redisctl)

    def ask(self, *arguments, code: int = 0, kind: str | None = None, **how) -> Answer:
        answer = self.redisctl(*arguments, **how)
        self.check_answer(answer, code, kind)
        return answer

    def document(self, command: str, kind: str, *arguments, code: int = 0, **how) -> dict:
        answer = self.ask(*command.split(), *arguments, "--json", code=code, kind=kind, **how)
        self.assertIsNone(answer.document["context"], answer)
        return answer.document

    def check_answer(self, answer: Answer, code: int, kind: str | None = None) -> None:
        """With `kind`, stdout must be one such document."""
        self.assertEqual(answer.code, code, answer)
        self.assertNotIn("pa55", answer.said, f"a password was shown\n{answer}")
        if kind:
            self.check_document(answer.document, kind, answer)

    def check_document(self, document: dict, kind: str, shown: object = "") -> None:
        self.assertEqual((document.get("apiVersion"), document.get("kind")), ("redisctl/v1", kind), shown)
        self.assertEqual(problems(document, schema_of(kind)), [], f"{kind} does not fit its own schema\n{shown}")

    def only(self, things: list, what: str = "item") -> Any:
        self.assertEqual(len(things), 1, f"not exactly one {what}: {json.dumps(things)[:3000]}")
        return things[0]

    def error(self, answer: Answer) -> dict:
        """The one error of a JSON answer; the sentence has an object and no final dot."""
        error = self.only(answer.document["errors"])
        self.assertFalse(error["message"].endswith("."), error)
        return error


def said(error: dict) -> str:
    """The whole of what an error says."""
    return " ".join(error[part] or "" for part in ("message", "cause", "hint"))


def by_name(things: list) -> dict:
    return {thing["name"]: thing for thing in things}


def codes(document: dict) -> set:
    return {(finding["code"], finding["severity"]) for finding in document["findings"]}
