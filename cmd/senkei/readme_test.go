package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
)

// The README's commands run real nodes, so their verdicts vary. The tests here judge recorded runs of real nodes instead,
// and print them as "senkei run" does. testdata/demo is a run of "senkei demo" with only a few of its operations, and
// testdata/valid a short run with one kill.

// readmeVerdicts returns the lines of each verdict in the README, by its command. It undoes the terminal's wrapping.
func readmeVerdicts(t *testing.T) map[string][]string {
	verdicts := map[string][]string{}
	command := ""
	for _, line := range lines(t, "../../README.md") {
		line, isCode := strings.CutPrefix(line, "    ")
		shown := verdicts[command]
		switch last := len(shown) - 1; {
		case !isCode:
			command = ""
		case strings.HasPrefix(line, "$ "):
			command = line[2:]
		case last >= 0 && continuesLine(shown[last], line):
			shown[last] += " " + strings.TrimSpace(line)
		case last >= 0 || terminal.ColourVerdict(line) != line:
			verdicts[command] = append(shown, line)
		}
	}
	return verdicts
}

func continuesLine(first, next string) bool {
	return terminal.WrapLine(first+" "+strings.TrimSpace(next), verdicttext.Columns) == terminal.WrapLine(first, verdicttext.Columns)+"\n"+next
}

// shapeMasks replace the figures and names of a verdict, in this order.
var shapeMasks = []struct {
	pattern *regexp.Regexp
	name    string
}{
	{regexp.MustCompile(`[^ ]+/report\.html`), "RUN/report.html"},
	{regexp.MustCompile(`replay [^ ]+`), "replay RUN"},
	{regexp.MustCompile(`senkei (hunt|run) .*`), "COMMAND"},
	{regexp.MustCompile(`Not tested: .*`), "Not tested: LIST"},
	{regexp.MustCompile(`Faults: \d+ \w+(, \d+ \w+)*`), "Faults: COUNTS"},
	{regexp.MustCompile(`\b[kn]\d+(, [kn]\d+)*`), "NAMES"},
	{regexp.MustCompile(`[\d.]+ [mµ]?s\b`), "TIME"},
	{regexp.MustCompile(`\d+(,\d{3})*`), "N"},
	{regexp.MustCompile(`; N installed snapshots?`), ""},
	{regexp.MustCompile(`changes\b`), "change"},
	{regexp.MustCompile(`keys are`), "keys is"},
	{regexp.MustCompile(`both keys`), "all N keys"},
}

func shapeOf(verdict []string) (shape []string) {
	for _, line := range verdict {
		for _, mask := range shapeMasks {
			line = mask.pattern.ReplaceAllString(line, mask.name)
		}
		shape = append(shape, line)
	}
	return shape
}

// verdictOfRun returns the lines with which "senkei run --runtime auto" ends, once it has recorded dir.
func verdictOfRun(t *testing.T, dir harness.Dir) []string {
	var out strings.Builder
	cmd := runCommand()
	cmd.SetContext(t.Context())
	cmd.SetOut(&out)
	require.NoError(t, cmd.Flags().Set("runtime", "auto"))
	result, err := cli.CheckAfterRun(cmd, dir, cli.DefaultLimits())
	require.NoError(t, err)
	require.Equal(t, cli.ExitWith(result.ExitCode), new(runFlags).reportResult(cmd, "node", result, dir))
	return strings.Split(strings.TrimSpace(out.String()), "\n")
}

func TestTheReadmeShowsTheShapeOfRealVerdicts(t *testing.T) {
	shown := readmeVerdicts(t)
	testdata, err := filepath.Abs("testdata")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	for _, run := range []string{"demo", "valid"} {
		require.NoError(t, os.CopyFS("runs/"+run, os.DirFS(filepath.Join(testdata, run))))
	}
	valid := verdictOfRun(t, "runs/valid")
	printed := map[string][]string{
		"make test-linearizable":                             valid,
		"make test-linearizable SCHEDULE=mine.yaml TIME=20s": valid,
		"make demo": verdictOfRun(t, "runs/demo"),
	}
	require.Len(t, shown, len(printed), "every verdict of the README needs a run here")
	for command, verdict := range printed {
		require.Equal(t, shapeOf(verdict), shapeOf(shown[command]), command)
	}
}
