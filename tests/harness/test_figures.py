"""tests/bench/figures reads the benchmarks' output, and rewrites only its own sections."""
import runpy
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace

figures = SimpleNamespace(**runpy.run_path(str(Path(__file__).resolve().parents[1] / "bench" / "figures")))

READING = """3 pods, against the make target's loop: 51.2 ms against 460.0 ms, 8.98 x faster (median of 20 pairs)
3 pods, against the bare client: 52.0 ms against 40.0 ms, 1.30 x (median of 20 pairs)
3 pods, status against replication-info: 70.4 ms against 52.0 ms, 1.35 x (median of 20 pairs)
"""
SWITCHING = "redisctl failover: 20 switches, lost 3 of 27000; gap p50 4.2 ms, max 9.0 ms; 0 full resyncs\n"
CLIENTS = """
sentinels: 5 switches, 0 full resyncs, load average 1.0
library                  errors  MULTI  median gap  longest gap  lost  repeated  missed
lettuce 7.9.0.RELEASE      0.20      1      0.20 s       0.30 s     1         0       4
1 x lettuce, multi: EXEC without MULTI

haproxy: 5 switches, 0 full resyncs, load average 1.0
library                  errors  MULTI  median gap  longest gap  lost  repeated  missed
lettuce 7.9.0.RELEASE      0.00      0      0.25 s       0.40 s     1         0       4
"""
SERVICES = """
bitnami, per change; load average 1.0
method                 errors   missed     lost  doubled   errors in each
redisctl                  1.0      2.0      0.0      0.0   1 1
CLIENT KILL               0.0      0.0      0.0      0.0   0 0
runbook                 102.0      3.0      4.5      0.5   100 104
2 x redisctl, bullmq: READONLY

ismaster, per change; load average 1.0
method                 errors   missed     lost  doubled   errors in each
redisctl                  2.0      0.0      0.0      0.0   2 2
SENTINEL FAILOVER        12.0      0.0    241.0      0.0   10 14
"""


class Figures(unittest.TestCase):
    def test_parsing(self) -> None:
        libraries = {"lettuce 7.9.0.RELEASE": ([0.2, 0.25], 2)}
        *measured, impacts = figures.parse(READING, SWITCHING, CLIENTS, SERVICES)
        self.assertEqual(measured, [51.2, 460, 8.98, 70.4, 20, 3, 27000, 4.2, libraries])
        self.assertEqual(list(impacts.values()), [(1, 2, 0, 0), (102, 3, 4.5, 0.5), (2, 0, 0, 0), (12, 0, 241, 0)])

    def test_a_missing_figure_is_an_error(self) -> None:
        complete = {"reading": READING, "switching": SWITCHING, "clients": CLIENTS, "services": SERVICES}
        partial = {"reading": "", "switching": "", "clients": CLIENTS.partition("haproxy")[0],
                   "services": SERVICES.partition("SENTINEL FAILOVER")[0]}
        for name, output in partial.items():
            with self.subTest(name), self.assertRaises(SystemExit):
                figures.parse(**complete | {name: output})

    def test_a_second_run_replaces_the_first_and_keeps_the_other_sections(self) -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "docs/contributing").mkdir(parents=True)
        originals = {name: (figures.ROOT / name).read_text() for name in ("README.md", "docs/contributing/measurements.md")}
        for name, text in originals.items():
            (root / name).write_text(text)
        measured = figures.parse(READING, SWITCHING, CLIENTS, SERVICES)
        figures.rewrite(root, measured._replace(writes=11111))
        figures.rewrite(root, measured)

        def other_sections(text: str) -> list[str]:
            own = ("Why", "Figures", "Headline figures")
            return [section for section in text.split("\n## ") if not section.startswith(own)]

        for name, original in originals.items():
            text = (root / name).read_text()
            self.assertIn("3 of 27,000", text)
            self.assertNotIn("3 of 11,111", text)
            self.assertEqual(other_sections(text), other_sections(original))


if __name__ == "__main__":
    unittest.main()
