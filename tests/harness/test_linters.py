"""Batches, precompiled headers and the cache make the linters faster, and hide no finding."""
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import sources
import standalone
import tidy


class Linters(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(sources, "CACHE", self.directory))
        self.enterContext(mock.patch.object(tidy, "CORES", 1))

    def files(self, *texts, target="redisctl_core"):
        sources.digest_of.cache_clear()
        sources.inputs_of.cache_clear()
        found = []
        for number, text in enumerate(texts):
            path = self.directory / f"{number}.cpp"
            path.write_text(text + "\n")
            found.append(sources.Source(path, target, ("c++", "-std=c++23", "-Wall", "-Werror", f"-I{self.directory}")))
        return found

    def test_a_finding_in_a_batch_names_its_file_and_line(self):
        faults = {"clang-analyzer-core.NullDereference": "int fault() { int* p = nullptr; return *p; }",
                  "misc-unused-using-decls": "namespace n { struct S {}; } using n::S;",
                  "modernize-use-nullptr": "int* fault() { return 0; }"}
        for target in ("redisctl_core", tidy.UNIT_TESTS):
            for number, (check, text) in enumerate(faults.items()):
                with self.subTest(check, target=target):
                    files = self.files(f"int {target}() {{ return {number}; }}", text, target=target)
                    self.assertEqual(tidy.batches_of(files), [files])
                    self.assertRegex(tidy.Tidy("none").check(files), rf"/1\.cpp:1:.*\[{check}")

    def test_a_clash_within_a_batch_is_no_finding(self):
        self.assertEqual(tidy.Tidy("none").check(self.files("struct S {};", "struct S {};")), "")

    def test_a_result_is_cached_until_a_header_changes(self):
        header, texts = self.directory / "shared.h", ('#include "shared.h"', "int one() { return 1; }")
        header.write_text("inline int* none() { return nullptr; }\n")
        linter = tidy.Tidy("shared.h")
        self.assertEqual(linter.check(self.files(*texts)), "")
        self.assertEqual(linter.passed.unchecked(self.files(*texts)), [])
        header.write_text("inline int* none() { return 0; }\n")
        for _ in range(2):
            self.assertIn("modernize-use-nullptr", linter.check(self.files(*texts)))

    def test_standalone_finds_a_missing_include_and_a_missing_header(self):
        use = "std::chrono::seconds timeout();"
        complete = [f"#include <chrono>\n{use}"] * standalone.MIN_FILES_TO_PRECOMPILE
        errors = standalone.check(self.files(use, '#include "absent.h"', *complete))
        self.assertEqual([f"/{number}.cpp" in errors for number in range(3)], [True, True, False], errors)
