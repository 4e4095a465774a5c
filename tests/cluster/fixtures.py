"""Renders the manifests in manifests/. Needs no cluster, so tests of other layers can use it."""
import re
from pathlib import Path

MANIFESTS = Path(__file__).resolve().parent / "manifests"
CHART_DEFAULTS = {"DISABLE_FLUSHALL": 'rename-command FLUSHALL ""'}


def render(manifest: str, words: dict[str, object]) -> str:
    """Replaces each line `# include: FILE` with that file, and each @WORD@ with its value."""
    text = (MANIFESTS / manifest).read_text()
    text = re.sub(r"^# include: (\S+)\n", lambda line: (MANIFESTS / line[1]).read_text(), text, flags=re.MULTILINE)
    return re.sub(r"@([A-Z_]+)@", lambda word: str((CHART_DEFAULTS | words)[word[1]]), text)
