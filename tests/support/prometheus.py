"""A real Prometheus with redisctl's alert rules, and the exporter that it scrapes."""
import json
import shutil
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Self

import yaml
from exposition import parse
from failures import setting_up
from program import REDISCTL, environment, redisctl
from running import RunningProcess
from servers import end_with_parent, eventually, free_port, wait_until

SCRAPE_SECONDS = 2
# Only durations are shortened: the guard's and the recorder's silence, and the steps of the median.
SHORTER = {" > 180": " > 20", " > 150": " > 20", "[1d:1m]": f"[10m:{SCRAPE_SECONDS}s]"}
# RedisMetricsMissing, with 10m, must outlast the seconds in which Prometheus discovers its targets.
SHORTER_FOR = {"0m": "0m", "1m": "6s", "2m": "6s", "5m": "6s", "10m": "20s", "30m": "20s"}


def http_get(url: str) -> str:
    """The body, also of an error status; empty if nobody listens."""
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.read().decode()
    except urllib.error.URLError:
        return ""


def shortened_rules(*flags: str) -> dict:
    text = redisctl("metrics", "rules", *flags).out
    for long, short in SHORTER.items():
        assert long in text, long
        text = text.replace(long, short)
    rules = yaml.safe_load(text)
    for rule in rules["groups"][0]["rules"]:
        rule["for"] = SHORTER_FOR[rule["for"]]
    return rules


class Exporter(RunningProcess):
    """`redisctl metrics --serve` on a free port."""

    def __init__(self, *flags: object, **variables: str):
        words = [str(word) for word in (REDISCTL, "metrics", "--serve", "0", *flags)]
        super().__init__(subprocess.Popen(words, env=environment(**variables), stdin=subprocess.DEVNULL, text=True,
                                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, preexec_fn=end_with_parent))
        eventually("the exporter listens", lambda: self.lines or self.process.poll() is not None, 60)
        assert self.lines, self.finish()
        self.url = self.lines[0].strip()
        self.address = urllib.parse.urlsplit(self.url).netloc

    def scrape(self) -> dict:
        return parse(http_get(self.url))


class Prometheus:
    """Each target has the labels that the Prometheus operator gives to a pod. Without `honor_labels`, as on OpenShift,
    they replace the exporter's own."""

    def __init__(self, addresses: list[str], rules: dict, honor_labels: bool):
        if not shutil.which("prometheus"):
            raise unittest.SkipTest("prometheus is not installed")
        self.addresses, self.rules, self.honor_labels = addresses, rules, honor_labels
        self.address = f"127.0.0.1:{free_port()}"

    def __enter__(self) -> Self:
        self.temporary = tempfile.TemporaryDirectory(prefix="redisctl-prometheus-")
        home, interval = Path(self.temporary.name), f"{SCRAPE_SECONDS}s"
        targets = [{"targets": [address], "labels": {"namespace": "redisctl", "pod": f"exporter-{number}"}}
                   for number, address in enumerate(self.addresses)]
        config = {"global": {"scrape_interval": interval, "evaluation_interval": interval},
                  "rule_files": ["rules.yaml"],
                  "scrape_configs": [{"job_name": "redisctl", "honor_labels": self.honor_labels,
                                      "static_configs": targets}]}
        (home / "rules.yaml").write_text(json.dumps(self.rules))
        (home / "prometheus.yaml").write_text(json.dumps(config))
        words = ["prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=data",
                 f"--web.listen-address={self.address}"]
        with (home / "log").open("wb") as log:
            self.process = subprocess.Popen(words, cwd=home, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            preexec_fn=end_with_parent)
        try:
            with setting_up():
                eventually("it is ready", lambda: "is Ready" in http_get(f"http://{self.address}/-/ready"), 60, 0.2)
        except BaseException:
            print((home / "log").read_text()[-3000:])
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self.temporary.cleanup()

    def api(self, path: str, **parameters: object) -> dict | list:
        answer = json.loads(http_get(f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"))
        assert answer["status"] == "success", (parameters, answer)
        return answer["data"]

    def query(self, expression: str) -> list[dict]:
        return self.api("query", query=expression)["result"]

    def await_query(self, expression: str, seconds: float = 90) -> list[dict]:
        return eventually(expression, lambda: self.query(expression), seconds, 1)

    def firing(self) -> list[dict]:
        return [alert for alert in self.api("alerts")["alerts"] if alert["state"] == "firing"]

    def ever_fired(self) -> set[tuple]:
        """(alert, namespace, instance, pod), by the labels that Alertmanager routes on."""
        errors = [rule["lastError"] for rule in self.api("rules")["groups"][0]["rules"] if rule.get("lastError")]
        assert not errors, errors
        series = self.query("max_over_time(ALERTS{alertstate='firing'}[1h])")
        return {tuple(one["metric"].get(name, "") for name in ("alertname", "namespace", "instance", "pod"))
                for one in series}

    def await_alerts(self, expected: set[tuple], seconds: float = 120) -> set[tuple]:
        """All that have fired, once the expected ones are among them or the time is over."""
        wait_until(lambda: expected <= self.ever_fired(), seconds, 1)
        return self.ever_fired()
