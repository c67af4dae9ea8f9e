package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/campaigncmd"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/dev/golden"
)

const smallCampaign = "name: small\nsimulations: [{profile: swarm, seeds: 1-24, shards: 3}]\nhistories: {files: " +
	"['*.jsonl'], arguments: [--model=register]}\n"

// chdirToCampaign changes to a folder with a campaign and a history that is not linearizable.
func chdirToCampaign(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("c.yaml", []byte(smallCampaign), 0o644))
	require.NoError(t, os.WriteFile("stale.jsonl", []byte(stale), 0o644))
}

func resultOf(t *testing.T, path string) campaign.Result {
	r, err := campaignrunner.ReadResult(path)
	require.NoError(t, err)
	return r
}

// facts returns the deterministic part of each shard's result.
func facts(r campaign.Result) (all []campaign.Facts) {
	for _, d := range r.Done {
		all = append(all, d.Facts)
	}
	return all
}

func TestMergedSharesEqualTheWholeCampaign(t *testing.T) {
	chdirToCampaign(t)
	whole, _ := newTranscript(t).senkei(cli.ExitInvalid, "campaign", "run", "c.yaml", "--results", "whole")
	for share, code := range map[string]int{"1/2": 0, "2/2": cli.ExitInvalid} {
		got, stdout, stderr := senkei("campaign", "run", "c.yaml", "--shard", share, "--results", "part", "--jobs", "1")
		require.Equal(t, code, got, stdout+stderr)
	}
	code, merged, stderr := senkei("campaign", "merge", "part/shards", "part/shards", "whole/shards/000002.json", "-o",
		"merged.json")
	require.Equal(t, cli.ExitInvalid, code, stderr)
	require.Equal(t, facts(resultOf(t, "whole/result.json")), facts(resultOf(t, "merged.json")))
	cost := regexp.MustCompile(`[0-9.a-z]+ of processor time`)
	require.Equal(t, strings.Split(cost.ReplaceAllString(whole, ""), "Result: ")[0], cost.ReplaceAllString(merged, ""))

	digest := regexp.MustCompile(`digest [0-9a-f]{16}`).FindString(requireExit(t, 0, "sim", "--seeds", "1-24"))
	require.NotEmpty(t, digest)
	require.Contains(t, merged, digest, "one machine alone comes to the same")
}

func TestInterruptedCampaignResumes(t *testing.T) {
	chdirToCampaign(t)
	senkei("campaign", "run", "c.yaml", "--results", "out", "--shard", "2/4")
	before, err := os.ReadFile("out/shards/000002.json")
	require.NoError(t, err)
	code, _, stderr := senkei("campaign", "run", "c.yaml", "--results", "out")
	require.Equal(t, cli.ExitInvalid, code, stderr)
	after, err := os.ReadFile("out/shards/000002.json")
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))
	require.NoError(t, os.WriteFile("c.yaml", []byte(strings.Replace(smallCampaign, "1-24", "1-30", 1)), 0o644))
	newTranscript(t).senkei(cli.ExitUsage, "campaign", "run", "c.yaml", "--results", "out")
}

func TestEditedCampaignKeepsEarlierResults(t *testing.T) {
	t.Chdir(t.TempDir())
	run := func(text string) {
		require.NoError(t, os.WriteFile("c.yaml", []byte(text), 0o644))
		code, _, stderr := senkei("campaign", "run", "c.yaml")
		require.Equal(t, cli.ExitInvalid, code, stderr)
	}
	require.NoError(t, os.WriteFile("stale.jsonl", []byte(stale), 0o644))
	const first = "name: nightly\nhistories: {files: [stale.jsonl], arguments: [--model=register]}\n"
	run(first)
	before, err := os.ReadFile("store/campaigns/nightly/result.json")
	require.NoError(t, err)
	run(strings.Replace(first, "register", "kv", 1))
	run(first)
	after, err := os.ReadFile("store/campaigns/nightly/result.json")
	require.NoError(t, err)
	require.Equal(t, string(before), string(after))
	code, _, stderr := senkei("campaign", "merge", "store/campaigns/nightly/shards")
	require.Equal(t, cli.ExitInvalid, code, stderr)
	all, err := os.ReadDir("store/campaigns")
	require.NoError(t, err)
	require.Len(t, all, 2)
}

func TestMissedCanaryMakesACampaignBlind(t *testing.T) {
	chdirToSourceRoot(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "c.yaml")
	for blind, want := range map[string]int{"false": 0, "true": cli.ExitUnknown} {
		// Without a power cut, only the invariants can notice a missing sync.
		canary := "name: a\nsimulations: [{profile: calm, seeds: 1-2}]\ncanary: {profile: calm, bug: " +
			"fsync-after-ack, seeds: 1-2, blind: " + blind + "}\n"
		require.NoError(t, os.WriteFile(file, []byte(canary), 0o644))
		code, stdout, stderr := senkei("campaign", "run", file, "--results", filepath.Join(dir, blind))
		require.Equal(t, want, code, stdout+stderr)
		require.Equal(t, want != 0, strings.Contains(stdout, "BLIND"))
	}
}

func TestCampaignRerunsStoredPlans(t *testing.T) {
	regressions, err := filepath.Abs("../../internal/sim/simulation/testdata/regressions/*.json")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("c.yaml", []byte("name: again\ncorpus: ['"+regressions+"']\n"), 0o644))
	code, stdout, stderr := senkei("campaign", "run", "c.yaml", "--results", "out")
	require.Zero(t, code, stdout+stderr)
	require.Positive(t, resultOf(t, "out/result.json").Done[0].Runs)
	require.Contains(t, stdout, "proves no fix")
	again, err := os.ReadFile("out/campaign.yaml")
	require.NoError(t, err)
	require.NotContains(t, string(again), "corpus:", "the plans themselves travel, not their names")
}

func TestBadCampaignsAndResultsAreRefused(t *testing.T) {
	chdirToCampaign(t)
	require.NoError(t,
		os.WriteFile("profile.yaml", []byte("name: a\nsimulations: [{profile: drizzle, seeds: 1-2}]\n"), 0o644))
	require.NoError(t,
		os.WriteFile("bug.yaml", []byte("name: a\nsimulations: [{profile: calm, bug: moth, seeds: 1-2}]\n"), 0o644))
	require.NoError(t, os.WriteFile("none.yaml", []byte("name: a\nhistories: {files: [zz*]}\n"), 0o644))
	require.NoError(t,
		os.WriteFile("forged.json", []byte(`{"format":1,"campaign":"a","shards":1,"done":[],"id":"\u001b[2J"}`), 0o644))
	s := newTranscript(t)
	for _, args := range [][]string{
		{"run", "c.yaml", "--shard", "3/2"}, {"run", "nowhere.yaml"}, {"run", "profile.yaml"}, {"run", "bug.yaml"}, {"run", "none.yaml"},
		{"merge", "forged.json"}, {"merge", "stale.jsonl"}, {"show", "nowhere.json"},
	} {
		_, stderr := s.senkei(cli.ExitUsage, append([]string{"campaign"}, args...)...)
		require.NotContains(t, stderr, "\x1b")
	}
}

func TestAPodRunsTheShardOfItsIndex(t *testing.T) {
	if !campaigncmd.HasKubernetes {
		t.Skip("built without Kubernetes: .ci/run has go test -tags kubernetes run it")
	}
	t.Chdir(t.TempDir())
	text := "name: small\nsimulations: [{profile: swarm, seeds: 1-24, shards: 3}]\n"
	require.NoError(t, os.WriteFile("c.yaml", []byte(text), 0o644))
	code, manifest, stderr := senkei("campaign", "manifest", "c.yaml", "--pods", "2")
	require.Zero(t, code, stderr)
	require.Contains(t, manifest, "completions: 3")
	require.Contains(t, manifest, "- 1-3\n", "the numbers of the shards, of which each pod takes the one at its index")

	code, _, stderr = senkei("campaign", "run", "c.yaml", "--results", "whole")
	require.Zero(t, code, stderr)
	t.Setenv("SENKEI_CAMPAIGN", text)
	t.Setenv("JOB_COMPLETION_INDEX", "1")
	code, log, stderr := senkei("campaign", "shard", "1,3", "--out", "pod")
	require.Zero(t, code, stderr)
	results, err := campaign.ReadFrames(strings.NewReader("noise\n" + log))
	require.NoError(t, err)
	require.Equal(t, facts(resultOf(t, "whole/shards/000003.json")), facts(results[0]))

	t.Setenv("JOB_COMPLETION_INDEX", "2")
	code, _, stderr = senkei("campaign", "shard", "1,3", "--out", "pod")
	require.Equal(t, campaign.ExitUsage, code)
	golden.Says(t, stderr)
}

func TestWallOverwritesOnlyAWall(t *testing.T) {
	chdirToCampaign(t)
	senkei("campaign", "run", "c.yaml", "--results", "out")
	for range 2 {
		code, stdout, stderr := senkei("campaign", "wall", "out/result.json", "-o", "wall.html")
		require.Zero(t, code, stdout+stderr)
	}
	page, err := os.ReadFile("wall.html")
	require.NoError(t, err)
	require.Contains(t, string(page), "<small>stale.jsonl</small>")
	code, _, stderr := senkei("campaign", "wall", "out/result.json", "-o", "c.yaml")
	require.Equal(t, cli.ExitUsage, code)
	require.Contains(t, stderr, "c.yaml")
}

func TestCampaignRunsAShardAgainIfItsInputsChanged(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "name: c\nhistories: {files: [h.jsonl], arguments: [--model=register]}\n"
	require.NoError(t, os.WriteFile("c.yaml", []byte(text), 0o644))
	firstWrite := strings.Join(strings.SplitAfter(stale, "\n")[:2], "")
	require.NoError(t, os.WriteFile("h.jsonl", []byte(firstWrite), 0o644))
	code, stdout, stderr := senkei("campaign", "run", "c.yaml", "--results", "out")
	require.NotEqual(t, cli.ExitInvalid, code, stdout+stderr)
	require.FileExists(t, "out/shards/000001.json")
	require.NoError(t, os.WriteFile("h.jsonl", []byte(stale), 0o644))
	code, stdout, stderr = senkei("campaign", "run", "c.yaml", "--results", "out")
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
}

func TestACampaignLetsAKnownFailurePass(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("stale.jsonl", []byte(stale), 0o644))
	require.NoError(t, os.WriteFile("c.yaml", []byte("name: c\nhistories: {files: [stale.jsonl], arguments: [--model=register]}\n"), 0o644))
	entry := regexp.MustCompile(`Signature: .*`).FindString(requireExit(t, cli.ExitInvalid, "campaign", "run", "c.yaml"))
	require.Contains(t, requireExit(t, 0, "campaign", "run", "c.yaml", "--known", writeTempFile(t, entry)), verdicttext.KnownWord)
	requireExit(t, cli.ExitInvalid, "campaign", "run", "c.yaml", "--known", writeTempFile(t, "another"))
}
