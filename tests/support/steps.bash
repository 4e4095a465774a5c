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

# In the directory of tests/demo and with its flags, so that the program is not compiled again.
build() {
    say "compile redisctl and its tests (what tests/demo compiled is reused)"
    cmake --preset release -DREDISCTL_TESTS=ON >/dev/null
    cmake --build --preset release --parallel "$(nproc)"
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

# Runs each ctest entry with this label, once. Only tests/support/runner.py retries a test.
run_label() { # label
    say "run the tests labelled $1"
    local report=$REDISCTL_TEST_RESULTS/$1.xml
    # More at a time than there are processors: the tests wait for servers.
    ctest --preset release -L "^$1\$" --no-tests=error --parallel "$((2 * $(nproc)))" --output-junit "$report" ||
        grep -qsE 'status="(fail|notrun)"' "$report" || check "ctest-$1" false
}

summarize() { # options of tests/count…
    [ -n "$outermost" ] || return 0
    [ ! -e "$REDISCTL_TEST_RESULTS/provoked-hints.jsonl" ] || check hints python3 tests/support/hints.py build/release
    say "finished"
    tests/count "$@" "$REDISCTL_TEST_RESULTS"
}
