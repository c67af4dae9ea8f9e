package report

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/dev/golden"
)

func TestBugReportContent(t *testing.T) {
	r := staleRead()
	r.Version, r.Again, r.Replayed = "v1.2", "senkei replay store/latest --tries 10", "The violation came back in 4 of 10 tries."
	r.Logs = []string{"n1  became leader", "n2  ```"}
	golden.Equal(t, "bug-report", Markdown(r))
}

func TestOnlyAFaultThatLastedHasAnEnd(t *testing.T) {
	unconfirmed := fault("member", "remove n2", 2, 3)
	unconfirmed.Seen, unconfirmed.SeenAt = 1, unconfirmed.End
	faults := []history.FaultInterval{fault("operator", "n1 is asked to hand over", 1, 1), unconfirmed, fault("pause", "pause n3", 4, 5)}

	require.Equal(t, "1.000 s  n1 is asked to hand over\n2.000 s  remove n2\n4.000 s  pause n3, until 5.000 s",
		faultLines(faults, nil))
}

func TestBugReportIncludesFiles(t *testing.T) {
	golden.Equal(t, "bug-report-files", Markdown(Report{
		System: "nats", Store: "2.12.0", Runtime: "local", Nemesis: []string{"power"},
		Replay:   "senkei run --binary=nats=/opt/nats-server --schedule=plans/once.yaml --system=nats",
		Files:    map[string]string{"plans/once.yaml": "- {at: 8s, for: 1s, fault: power, targets: all}\n"},
		Binaries: []string{"/opt/nats-server"},
	}))
	golden.Equal(t, "bug-report-described", Markdown(Report{
		System: "tinykv", Runtime: "local", Replay: "senkei run --system=/home/me/store.yaml", Programs: []string{"python3"},
		Files: map[string]string{"/home/me/store.yaml": "system: tinykv\n", "server.py": "import http.client\n"},
	}))
	golden.Equal(t, "bug-report-known", Markdown(Report{
		System: "nats", Store: "2.12.0", Runtime: "local", Replay: "senkei run --system=nats", Programs: []string{"nats-server"},
	}))
}

func TestBugReportSaysHowToSupplySecrets(t *testing.T) {
	const fillIn, set = "replace each placeholder such as `$PASSWORD` in kv.yaml with its value", "set the environment variable"
	r := Report{Replay: "senkei run /home/me/kv.yaml", Files: map[string]string{"/home/me/kv.yaml": "", "start.sh": "cd $HOME"}}
	require.NotContains(t, Markdown(r), "secret")

	r.Masked = []string{"/home/me/kv.yaml"}
	require.Contains(t, Markdown(r), fillIn)
	require.NotContains(t, Markdown(r), set)

	r.Replay += " --set=pw=env:SENKEI_SET_PW"
	require.Contains(t, Markdown(r), fillIn+", and "+set)

	r = Report{Replay: "senkei run kv.yaml", Files: map[string]string{"kv.yaml": "vars: {password: env:PW}"}}
	require.Contains(t, Markdown(r), set)
}

func TestBugReportStatesIsolationPromise(t *testing.T) {
	const judged = "Transactions ask for repeatable-read, for which postgresql promises strong snapshot isolation. They are checked against another level: serializability."
	r := Report{System: "postgresql", Judged: judged, Verdict: checker.Verdict{Status: checker.Invalid}}
	require.Contains(t, Markdown(r), "\n"+judged+"\n")
	require.Contains(t, words(t, written(t, r), "masthead"), judged)
}

func TestMarkdownEscapesStoreText(t *testing.T) {
	for said, shown := range map[string]string{
		"process 3 read 7":              "process 3 read 7",
		"read *all* of <b>":             "` read *all* of <b> `",
		"read `x`` of @somebody":        "``` read `x`` of @somebody ```",
		"two\nlines":                    "` two lines `",
		"names_with_lines and #12":      "` names_with_lines and #12 `",
		"n1>n2 was late, and no markup": "n1>n2 was late, and no markup",
	} {
		require.Equal(t, shown, textfmt.EscapeMarkdown(said))
	}
	require.Equal(t, "````text\n```\n````\n", textfmt.MarkdownCodeBlock("```"))
}

func TestMarkdownFoldsLongMaterial(t *testing.T) {
	r := staleRead()
	r.Logs = slices.Repeat([]string{"n1  heartbeat"}, 50)
	r.Files = map[string]string{"store.yaml": strings.Repeat("# comment\n", 100), "plan.json": "{\n  \"seed\": 1\n}\n"}
	text := Markdown(r)
	require.Contains(t, text, "\n{\"seed\":1}\n")
	visible := regexp.MustCompile(`(?s)<details>.*?</details>`).ReplaceAllString(text, "")
	require.Contains(t, visible, "<- the violation")
	require.Less(t, strings.Count(visible, "\n"), 30)
}

func TestMarkdownOfAValidRunQuotesNoFiles(t *testing.T) {
	golden.Equal(t, "summary-valid", Markdown(Report{
		Verdict: checker.Verdict{Status: checker.Valid}, Activity: "9 operations: 9 ok, 0 failed, 0 unknown.",
		System: "tinykv", Replay: "senkei run --system=store.yaml", Notes: []string{"No fault hit the leader."},
		Files: map[string]string{"store.yaml": "system: tinykv\n"},
	}))
}
