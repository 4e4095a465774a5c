"""The result of one test, how results are stored, and the summary that ends a run."""
import json
import os
from collections import Counter
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Literal

REASON_LENGTH = 600
QUEUE_FILE = "queue.jsonl"  # in directory()


@dataclass
class Result:
    name: str
    status: Literal["passed", "failed", "skipped", "expected failure"]
    reason: str = ""  # why it failed, or why it or one of its subtests was skipped
    retryable: bool = False
    seconds: float = 0
    first_failure: str = ""  # set if this is the result of a retry


def shortened(text: str) -> str:
    """One line. Keeps both ends: an assertion starts with what differs, and ends with the program's output."""
    line, half = " ".join(text.split()), REASON_LENGTH // 2
    return line if len(line) <= REASON_LENGTH else f"{line[:half]} … {line[-half:]}"


def append(file: Path, *results: Result) -> None:
    with file.open("a") as out:
        out.writelines(json.dumps(asdict(result)) + "\n" for result in results)


def read(file: Path) -> list[Result]:
    """The last entry of each test. A line that a killed process left unfinished is ignored."""
    lines = file.read_text().split("\n")[:-1] if file.exists() else []
    return list({result.name: result for result in (Result(**json.loads(line)) for line in lines)}.values())


def directory() -> Path | None:
    """Where tests/run and tests/all collect the results of all suites."""
    name = os.environ.get("REDISCTL_TEST_RESULTS")
    return Path(name) if name else None


def summary(results: list[Result]) -> str:
    """Names each test that was skipped, retried or failed. The last line counts the tests."""
    sections = {
        "skipped": [(each.name, each.reason) for each in results if each.status == "skipped"],
        "partly skipped": [(each.name, each.reason) for each in results if each.status == "passed" and each.reason],
        "retried once, after a failed set-up or a timeout": [(each.name, each.first_failure) for each in results if each.first_failure],
        "expected failures, from known faults of redisctl": [(each.name, each.reason) for each in results if each.status == "expected failure"],
        "failed": [(each.name, each.reason) for each in results if each.status == "failed"],
    }
    lines = [line for title, entries in sections.items() if entries for line in (f"{title}:", *(f"  {name}: {why}" for name, why in entries))]
    counts = Counter(each.status for each in results)
    if counts["expected failure"]:
        lines.append(f"expected failures: {counts['expected failure']}")
    return "\n".join([*lines, f"{counts['passed']} passed, {counts['failed']} failed"])
