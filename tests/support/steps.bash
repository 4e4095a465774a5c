# The steps that tests/run, tests/all and .ci/run share. Each step records its results; `summarize` ends the run.
say() { printf '[%d:%02d] %s\n' $(((EPOCHSECONDS - REDISCTL_TEST_STARTED) / 60)) $(((EPOCHSECONDS - REDISCTL_TEST_STARTED) % 60)) "$1"; }

# A script that another one calls adds to its caller's results, and leaves the summary to it. They stay in build/results, with each test's duration.
outermost=
if [ -z "${REDISCTL_TEST_STARTED:-}" ]; then
    outermost=1
    export REDISCTL_TEST_RESULTS=$PWD/build/results REDISCTL_TEST_STARTED=$EPOCHSECONDS
    rm -rf "$REDISCTL_TEST_RESULTS"
    mkdir -p "$REDISCTL_TEST_RESULTS"
fi
trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
export PYTHONDONTWRITEBYTECODE=1

preset=${preset:-release}
export REDISCTL_BUILD=$PWD/build/$preset
export REDISCTL=$REDISCTL_BUILD/redisctl

# The release preset is that of tests/demo, so that the program is not compiled again.
build() { # target
    say "compile redisctl and its tests in build/$preset"
    if [ ! -e "$REDISCTL_BUILD/build.ninja" ] || ! grep -qx 'REDISCTL_TESTS:BOOL=ON' "$REDISCTL_BUILD/CMakeCache.txt"; then
        cmake --preset "$preset" -DREDISCTL_TESTS=ON >/dev/null
    fi
    cmake --build --preset "$preset" --parallel "$(nproc)" --target "$1"
}

# Runs a command that is not a ctest entry, and records it as one test.
check() { # name, command…
    local name=$1 status=run log=$REDISCTL_TEST_RESULTS/$1.log
    shift
    "$@" >"$log" 2>&1 || status=fail
    cat "$log"
    {
        echo "<testsuite><testcase name='$name' status='$status'><system-out>"
        tail -n 20 "$log" | tr -cd '\n -~' | sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g'
        echo "</system-out></testcase></testsuite>"
    } >"$REDISCTL_TEST_RESULTS/$name.xml"
}

# Runs each ctest entry with this label, once.
run_label() { # label
    say "run the tests labelled $1"
    local report=$REDISCTL_TEST_RESULTS/$preset-$1.xml
    ctest --preset "$preset" -L "^$1\$" --no-tests=error --parallel "$(nproc)" --output-junit "$report" ||
        grep -qsE 'status="(fail|notrun)"' "$report" || check "ctest-$1" false
}

run_queue() { # part…
    say "run $*"
    python3 tests/support/runner.py "$@" || check queue false
}

# cmake/sanitizer_options.cpp.in sends the reports there. Some tests run the program as another user.
clear_sanitizer_reports() {
    rm -rf "$REDISCTL_BUILD/sanitizer-reports"
    mkdir -m 1777 "$REDISCTL_BUILD/sanitizer-reports"
}

no_sanitizer_reports() {
    ! grep -r '' "$REDISCTL_BUILD/sanitizer-reports"
}

summarize() { # options of tests/count…
    [ -n "$outermost" ] || return 0
    [ ! -e "$REDISCTL_TEST_RESULTS/provoked-hints.jsonl" ] || check hints python3 tests/support/hints.py "$REDISCTL_BUILD"
    say "finished"
    tests/count "$@" "$REDISCTL_TEST_RESULTS"
}
