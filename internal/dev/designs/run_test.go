//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/cmdline"
	"senkei/internal/dev/testprogram"
)

var (
	seedRange  = flag.String("seeds", "", "the seeds of the runs on each store, such as 7 or 1-3")
	keepIn     = flag.String("keep", "", "a folder in which to keep each run, with its description, report and output")
	executable = flag.String("senkei", "", "the absolute path of the senkei to measure (default: build this checkout's)")
)

// parseSeeds returns the seeds of a flag's value, such as 7 or 1-3,9.
func parseSeeds(t *testing.T, list string) (seeds []uint64) {
	for text := range strings.SplitSeq(list, ",") {
		first, last, ok := cmdline.ParseSeeds(text)
		require.True(t, ok, "%q is neither a seed nor a range", text)

		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// A project is a copy of the store's folder, and the senkei that tests it.
type project struct{ dir, senkei string }

// newProject returns a project for today's build.
func newProject(t *testing.T) project {
	if *executable != "" {
		return newProjectFor(t, *executable)
	}
	return newProjectFor(t, testprogram.Build(t, "senkei/cmd/senkei"))
}

// newProjectFor returns a project outside this checkout. Inside it, any senkei would build its simulated clients from
// the checkout's source instead of its own.
func newProjectFor(t *testing.T, senkei string) project {
	p := project{dir: t.TempDir(), senkei: filepath.Join(t.TempDir(), "senkei")}
	require.NoError(t, os.CopyFS(p.dir, os.DirFS("testdata/chameleon")))

	program, err := os.ReadFile(senkei)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(p.senkei, program, 0o755))
	return p
}

// verdictLine matches the verdict, and the first line of its explanation.
var verdictLine = regexp.MustCompile(`(?m)^(VALID|INVALID|UNKNOWN)\b.*(\n  .*)?`)

// run makes a default run of the store on virtual time.
func (p project) run(t *testing.T, s store, seed uint64) result {
	dir := t.TempDir()
	if *keepIn != "" {
		dir = filepath.Join(*keepIn, t.Name(), fmt.Sprint(seed))
		require.NoError(t, os.MkdirAll(dir, 0o755))
	}

	// The description must lie beside the store's source. The copy is for the reader of a kept run.
	description, err := s.description()
	require.NoError(t, err)
	name := fmt.Sprintf("chameleon-%08x.yaml", s.runSeed(seed))
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, name), description, 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), description, 0o644))

	// With more memory, Porcupine would spend most of the test's time on keys that it cannot finish.
	args := []string{"run", name, "--runtime=sim", "--profile=default", "--memory=16", "--results", dir}
	args = append(args, fmt.Sprint("--seed=", s.runSeed(seed)))
	cmd := exec.CommandContext(t.Context(), p.senkei, append(args, s.runFlags()...)...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "SENKEI_SOURCE=")
	output, err := cmd.CombinedOutput()

	match := verdictLine.FindSubmatch(output)
	require.NotNil(t, match, "%s gave no verdict (%v):\n%s\nrepeat: %s", cmd, err, output, s.repeatCommand())
	require.NoError(t, os.WriteFile(filepath.Join(dir, "output.txt"), fmt.Appendf(nil, "%s\n%s", cmd, output), 0o644))

	r := result{store: s, seed: seed, verdict: string(match[1]), output: string(output)}
	if r.verdict == valid {
		r.notTested = readOmissions(t, filepath.Join(dir, "latest", "result.json"))
	}
	return r
}

func readOmissions(t *testing.T, resultFile string) []omission {
	text, err := os.ReadFile(resultFile)
	require.NoError(t, err)

	var stored struct {
		NotTested []omission `json:"not_tested"`
	}
	require.NoError(t, json.Unmarshal(text, &stored))
	return stored.NotTested
}
