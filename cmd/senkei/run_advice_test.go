package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
)

var advisedDefaultRun = regexp.MustCompile(`(?m)^Try more: +senkei (run .*--profile=default.*)$`)

// Package designs runs the advised commands, which have to build their stores. This quick test only plans them.
func TestAScheduleWithoutAFailoverLeadsToTheDefaultFaults(t *testing.T) {
	for name, step := range map[string]string{
		"a slow leader": "{at: 1s, for: 2s, fault: delay, delay: 200ms, targets: all}",
		"a short fault": "{at: 1s, for: 100ms, fault: partition, targets: leader}",
	} {
		t.Run(name, func(t *testing.T) {
			out := requireExit(t, 0, "run", "--runtime=sim", "--nodes=3", "--rate=100", "--time=4s", "--seed=1",
				"--schedule", writeTempFile(t, "- "+step+"\n"), "--results", t.TempDir())
			require.Contains(t, out, "Not tested: failover")

			advice := advisedDefaultRun.FindStringSubmatch(out)
			require.NotNil(t, advice, out)
			require.Contains(t, requireExit(t, 0, append(strings.Fields(advice[1]), "--dry-run")...), "isolate")
		})
	}
}

func TestTheAdvisedSearchKeepsTheFolderOfResults(t *testing.T) {
	for runtime, search := range map[string]string{"local": "hunt", "sim": "sim"} {
		cmd := &cobra.Command{Use: "senkei"}
		cmd.Flags().String("results", "", "")
		require.NoError(t, cmd.Flags().Set("results", "elsewhere"))
		require.Regexp(t, "^senkei "+search+" .*--results=elsewhere", nextTest(cmd, record.Record{Test: harness.Test{Runtime: runtime}}))
	}
}
