#!/bin/sh
# Checks the simulation on the machine that boot.sh emulates.
checkout=$PWD

echo "== The simulation agrees with this kernel"
(cd internal/gosim/conformance && conformance.test -test.run TestCases)
# The emulator is so slow that the watchdog would end the skipped scenario.
(cd internal/gosim/world && world.test -test.skip 'TestScenarios/traced_polling')
(cd internal/gosim/launch && launch.test -test.run 'BusyProcess|RewrittenExecutable')

# expect CODE TEXT ARGUMENT... runs senkei, which must exit with the code and print the text.
expect() {
	want=$1 text=$2 code=0
	shift 2
	echo "== senkei $*"
	senkei "$@" >/tmp/output 2>&1 || code=$?
	cat /tmp/output
	[ $code = "$want" ] && grep -q "$text" /tmp/output && return
	echo "FAIL: expected the exit code $want and the text '$text'; the exit code was $code"
	exit 1
}

# Two nodes of liststore forward their requests to the first, which never syncs its log.
export SENKEI_SOURCE=$checkout
cd /tmp
expect 1 'across a power cut' sim "$checkout/cmd/senkei/testdata/liststore/liststore.yaml" --nodes 3 \
	--profile power-cut-all-twice --time 10s --rate 20 --seeds 1-5 --fail-fast
run=store/$(readlink store/latest)
expect 1 'The run repeated exactly' replay "$run"
# The first stack creates the log or writes to it, depending on how far the search gets.
expect 0 '^1\. main\..* main.go:.*s\.log' why "$run" --budget 15m
echo "== Passed"
