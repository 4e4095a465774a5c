"""Edits of redis.conf and sentinel.conf, as functions of their lines."""
# Directives that may occur once for each value of their first argument.
KEYED_BY_ARGUMENT = ("rename-command", "user", "client-output-buffer-limit", "sentinel", "loadmodule")


def words_of(line: str) -> list[str]:
    return [word.strip("\"'") for word in line.lower().split()]


def without(lines: list[str], prefix: str) -> list[str]:
    """Removes the lines that start with the words of `prefix`."""
    start = words_of(prefix)
    return [line for line in lines if words_of(line)[:len(start)] != start]


def with_directive(lines: list[str], directive: str) -> list[str]:
    """Replaces the directive's earlier value."""
    words = words_of(directive)
    length = 4 if words[:2] == ["sentinel", "rename-command"] else 2 if words[0] in KEYED_BY_ARGUMENT else 1
    return [*without(lines, " ".join(words[:length])), directive]
