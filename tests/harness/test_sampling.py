"""Which long modules a run takes, and which files it lints."""
import collections
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import changed_files
import layers
import sampling

MODULES = sampling.read_modules(layers.entries_of(layers.SAMPLED), layers.recorded_durations())


def times_chosen(changed_lines, seeds=200):
    return collections.Counter(module.name for seed in range(seeds) for module in sampling.choose(MODULES, changed_lines, str(seed)))


class Sample(unittest.TestCase):
    def test_the_list_names_modules_and_directories_that_exist(self):
        root = layers.TESTS.parent
        directories = {path.name for pattern in ("*", "lib/*", "lib/*/*") for path in root.glob(pattern) if path.is_dir()}
        for module in MODULES:
            with self.subTest(module=module.name):
                job, = layers.jobs_of([module.name])
                one_worker = ("builds",) if job.background else ("one-worker", "charts")
                self.assertIn(module.group, ("three-workers", "charts-workers") if job.three_workers else one_worker)
                self.assertLessEqual(set(module.directories), directories)

    def test_a_seed_gives_one_sample_within_the_budgets(self):
        for seed in map(str, range(50)):
            chosen = sampling.choose(MODULES, {}, seed)
            self.assertEqual(chosen, sampling.choose(MODULES, {}, seed))
            for group, budget in sampling.BUDGETS.items():
                seconds = [module.seconds for module in chosen if module.group == group]
                self.assertTrue(budget / 3 <= sum(seconds) <= budget, (group, seconds))

    def test_every_cluster_module_gets_its_turn(self):
        self.assertEqual(set(times_chosen({})), {module.name for module in MODULES if module.group != "builds"})

    def test_changed_directories_and_changed_tests_are_preferred(self):
        self.assertLess(times_chosen({})["cluster/test_drill"], 150)
        self.assertGreater(times_chosen({"lib/features/drill/fault.cpp": 50})["cluster/test_drill"], 195)
        self.assertEqual(times_chosen({"tests/cluster/test_worker_paths.py": 1})["cluster/test_worker_paths"], 200)

    def test_the_sample_has_every_cluster_test_of_ci(self):
        sample = layers.expand("sample")
        for entry in layers.expand("core-cluster"):
            self.assertEqual(len({entry, entry.partition(".")[0]} & set(sample)), 1, entry)


class FilesToLint(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(changed_files, "ROOT", self.root))
        self.enterContext(mock.patch.object(changed_files, "LAST_LINTED", "HEAD"))
        files = {"a.h": "int a();\n", "a.cpp": '#include "a.h"\n', "b.h": "int b();\n", "d.cpp": "int d;\n", ".clang-tidy": "",
                 "between.h": '#include "b.h"\n', "c.cpp": '#include "between.h"\n', "b_namesake.cpp": '#include "other/b.h"\n'}
        for name, text in files.items():
            (self.root / name).write_text(text)
        for command in ("init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -qm first"):
            subprocess.run(["git", *command.split()], cwd=self.root, check=True)

    def test_a_moved_file_has_not_changed(self):
        changed_files.git("mv", "d.cpp", "e.cpp")
        (self.root / "new.py").write_text("")
        self.assertEqual(changed_files.files_to_lint(), ["new.py"])

    def test_a_header_is_checked_through_a_source_file(self):
        for name in ("a.h", "b.h"):
            (self.root / name).write_text("int changed();\n")
        self.assertEqual(changed_files.files_to_lint(), ["a.cpp", "a.h", "b.h", "c.cpp"])

    def test_new_settings_apply_to_every_file(self):
        (self.root / ".clang-tidy").write_text("Checks: '*'\n")
        self.assertIn("d.cpp", changed_files.files_to_lint())
