"""What has changed since a commit, for the linters and for the sample of long tests.

usage: changed_files.py     prints the files that the linters check by default
"""
import functools
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Every file of this commit has passed the linters. Move it with each release, and when linting the files since then gets slow.
LAST_LINTED = "4c0e3ca84faf3e7baafc1d93da1307c9548a5fa9"
LINT_SETTINGS = {".clang-format", ".clang-tidy", "tests/ruff.toml"}


def git(*words: str) -> str:
    return subprocess.run(["git", *words], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


def changed_lines(base: str) -> dict[str, int]:
    """By file, including uncommitted and untracked ones. A file that was only moved has not changed."""
    entries = re.findall(r"(\d+|-)\t(\d+|-)\t(?:\0[^\0]*\0)?([^\0]+)\0", git("diff", "--numstat", "-z", "-M", "-l0", base))
    lines = {file: int(added.replace("-", "1")) + int(removed.replace("-", "0")) for added, removed, file in entries}
    for file in filter(None, git("ls-files", "-z", "--others", "--exclude-standard").split("\0")):
        lines[file] = 1 + (ROOT / file).read_bytes().count(b"\n")
    return {file: count for file, count in lines.items() if count and (ROOT / file).is_file()}


def recent_changes() -> dict[str, int]:
    """Those that are not pushed yet, or else those since LAST_LINTED."""
    upstream = subprocess.run(["git", "merge-base", "HEAD", "@{upstream}"], cwd=ROOT, capture_output=True, text=True)
    return (upstream.returncode == 0 and changed_lines(upstream.stdout.strip())) or changed_lines(LAST_LINTED)


@functools.cache
def includes_of(path: Path) -> list[str]:
    return re.findall(r'^#include "([^"]+)"', path.read_text(), re.MULTILINE)


def source_for(header: str, files: list[str]) -> str | None:
    """A header is checked through its own source file, or else through the nearest one that includes it."""
    own = header.removesuffix(".h") + ".cpp"
    if own in files:
        return own
    code = [file for file in files if file.endswith((".h", ".cpp"))]
    reached = [header]
    for included in reached:
        users = [file for file in code if file not in reached and any(f"/{included}".endswith(f"/{name}") for name in includes_of(ROOT / file))]
        if source := next((file for file in users if file.endswith(".cpp")), None):
            return source
        reached.extend(users)
    return None


def files_to_lint() -> list[str]:
    everything = [file for file in git("ls-files", "--cached", "--others", "--exclude-standard").splitlines() if (ROOT / file).is_file()]
    changed = set(recent_changes())
    if changed & LINT_SETTINGS:
        return everything
    through = {source_for(file, everything) for file in changed if file.endswith(".h")}
    return sorted(changed | through - {None})


if __name__ == "__main__":
    print(*files_to_lint(), sep="\n")
