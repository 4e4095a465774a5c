"""The program under test: run as a user runs it, its answer kept whole."""
import os
import subprocess
import time

import hints
import memory
from asking import Asking
from failures import ProcessTimeout
from program import REDISCTL, Answer

from .kubectl import KUBECONFIG
from .systems import FOLDER


def environment(kubeconfig=None, **extra) -> dict:
    """What a user's shell would give, and nothing of this run's own."""
    kept = {k: v for k, v in os.environ.items() if k in ("PATH", "LD_LIBRARY_PATH") or k.endswith("SAN_OPTIONS")}
    return {**kept, "HOME": str(FOLDER), "LANG": "C.UTF-8", "KUBECONFIG": str(kubeconfig or KUBECONFIG), **extra}


def start(*arguments, kubeconfig=None, **extra) -> subprocess.Popen:
    return subprocess.Popen([REDISCTL, *map(str, arguments)], env=environment(kubeconfig, **extra), stdin=subprocess.DEVNULL,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finish(process: subprocess.Popen, since: float, timeout: float = 60) -> Answer:
    command = " ".join(map(str, process.args))
    try:
        out, err = process.communicate(timeout=timeout)
    except subprocess.TimeoutExpired:
        process.kill()
        out, err = process.communicate()
        raise ProcessTimeout(f"did not end within {timeout} s: {command}\n{out[-2000:]}\n{err[-2000:]}") from None
    hints.record(process.args[1:], process.returncode, out or "", err or "")
    return Answer(process.returncode, out, err, time.monotonic() - since, command)


def redisctl(*arguments, kubeconfig=None, text_in: str = None, timeout: float = 60, **extra) -> Answer:
    since = time.monotonic()
    if text_in is None:
        return finish(start(*arguments, kubeconfig=kubeconfig, **extra), since, timeout)
    done = subprocess.run([REDISCTL, *map(str, arguments)], env=environment(kubeconfig, **extra), input=text_in, capture_output=True, text=True, timeout=timeout)
    return Answer(done.returncode, done.stdout, done.stderr, time.monotonic() - since, f"redisctl {' '.join(map(str, arguments))}")


def measured(*arguments, kubeconfig=None, timeout: float = 120) -> Answer:
    """Also how much memory the whole process took at most."""
    since = time.monotonic()
    done, memory_kb = memory.measured([REDISCTL, *arguments], env=environment(kubeconfig), timeout=timeout)
    return Answer(done.returncode, done.stdout, done.stderr, time.monotonic() - since, f"redisctl {' '.join(map(str, arguments))}", memory_kb)


class AskingCluster(Asking):
    """Runs redisctl with the cluster's kubeconfig, so its documents name a context."""

    redisctl = staticmethod(redisctl)

    def document(self, command: str, kind: str, *arguments, code: int = 0, **how) -> dict:
        return self.ask(*command.split(), "--json", *arguments, code=code, kind=kind, **how).document
