"""A redis-cli with the defaults of a later release, for machines that have none: a script around the installed one."""
import shutil
from pathlib import Path

# As Redis 8.12 does, it rejects the tests' certificates for their names. It also defaults to RESP3 and to the output
# for terminals, and reads only the variables that valkey-cli 9.2 prefers.
SCRIPT = """#!/bin/sh
[ "$1" != --help ] || {{ {client} --help; echo '  --no-verify-hostname'; exit; }}
case " $* " in
  *' --no-verify-hostname '* | *' --insecure '*) ;;
  *' --tls '*) echo 'Could not negotiate a TLS connection: hostname mismatch' >&2 && exit 1 ;;
esac
for word; do
  shift
  [ "$word" = --no-verify-hostname ] || set -- "$@" "$word"
done
case " $* " in *' -2 '*) ;; *) set -- -3 "$@" ;; esac
unset REDISCLI_AUTH
[ -z "$VALKEYCLI_AUTH" ] || export REDISCLI_AUTH="$VALKEYCLI_AUTH"
FAKETTY=1 exec {client} ${{VALKEYCLI_USER:+--user "$VALKEYCLI_USER"}} "$@"
"""


def install(directory: Path) -> None:
    script = directory / "redis-cli"
    script.write_text(SCRIPT.format(client=shutil.which("redis-cli")))
    script.chmod(0o755)
