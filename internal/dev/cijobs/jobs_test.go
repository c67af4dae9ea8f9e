// Package cijobs tests the CI jobs that the manual offers for copying.
package cijobs

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/systems/node"
	"senkei/internal/dev/testlevel"
)

const repository = "../../.."

// section returns the text below a heading of a page in docs.
func section(t *testing.T, page, heading string) string {
	_, text, found := strings.Cut(readFile(t, repository, "docs", page), "\n## "+heading+"\n")
	require.True(t, found, "%s has no heading %q", page, heading)
	text, _, _ = strings.Cut(text, "\n## ")
	return text
}

// yamlBlock returns the first YAML block of a section.
func yamlBlock(t *testing.T, page, heading string) string {
	block := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(section(t, page, heading))
	require.NotNil(t, block)
	return block[1]
}

func readFile(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return string(text)
}

func TestWorkflowsPassActionlint(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	lint := func(workflow string) (string, error) {
		cmd := exec.Command("go", "tool", "-C", "testdata/actionlint", "actionlint", "-")
		cmd.Stdin = strings.NewReader(workflow)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	workflow := yamlBlock(t, "guide/ci.md", "GitHub Actions")
	const summaryStep = "      - name: Write the job summary\n"
	require.Contains(t, workflow, summaryStep)
	withSim := strings.Replace(workflow, summaryStep, yamlBlock(t, "guide/ci.md", "Simulate as well")+summaryStep, 1)
	const ownerStep = "      - name: Take the runs over from root\n"
	require.Contains(t, workflow, ownerStep)
	withScenarios := strings.Replace(workflow, ownerStep, yamlBlock(t, "guide/ci.md", scenariosHeading)+ownerStep, 1)
	own := readFile(t, repository, ".github/workflows/ci.yml")
	for _, text := range []string{own, workflow, withSim, withScenarios, yamlBlock(t, "reference/campaigns.md", "Share the work")} {
		out, err := lint(text)
		require.NoError(t, err, out)
	}
	out, err := lint(strings.Replace(workflow, "id: test", "id: renamed", 1))
	require.Error(t, err)
	require.Contains(t, out, `"test" is not defined`)
}

// smallestBudget is about the shortest hunt that plays all required faults.
const smallestBudget = time.Minute

// A runner imitates a CI machine that has checked out the store of docs/extending/quorum.
type runner struct {
	t         *testing.T
	workspace string
	temp      string
	senkei    string // the source tree, which stands in for the reader's copy
	env       map[string]string
	budget    time.Duration // of the job's hunt
	// isUnprivileged is set once the steps no longer run as root; see dropRoot.
	isUnprivileged bool
}

// An outcome is the result of a job, as its CI server would see it.
type outcome struct {
	failed         bool
	summary, junit string
	artifacts      []string // paths in the workspace
}

// A defect replaces the match of a pattern in a file of the store. The zero value is none.
type defect struct{ file, pattern, replacement string }

var (
	noQuorum = defect{"store.yaml", `-peers=.*`, `-peers={{.Listen "peer"}}`} // each node takes itself for a majority
	noSync   = defect{"copies.go", `all\.file\.Sync\(\)`, "error(nil)"}
)

// newRunner prepares the workspace. The folders that the jobs install to are links to bin, so that Senkei is linked only
// once.
func newRunner(t *testing.T, bin string, d defect) *runner {
	root, err := filepath.Abs(repository)
	require.NoError(t, err)
	r := &runner{t: t, workspace: publicTempDir(t), temp: publicTempDir(t), senkei: root}
	r.env = map[string]string{"PATH": os.Getenv("PATH")}
	require.NoError(t, os.Symlink(bin, filepath.Join(r.temp, "bin")))
	require.NoError(t, os.Symlink(bin, filepath.Join(r.workspace, ".senkei-bin")))

	files := map[string]string{
		"go.mod":   "module quorum\n\ngo 1.26\n",
		"Makefile": "all:\n\tgo build -o bin/quorum .\n",
	}
	for _, name := range []string{"main.go", "copies.go", "store.yaml"} {
		files[name] = readFile(t, root, "docs/extending/quorum", name)
	}
	if d.file != "" {
		require.Regexp(t, d.pattern, files[d.file])
		files[d.file] = regexp.MustCompile(d.pattern).ReplaceAllString(files[d.file], d.replacement)
	}
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(r.workspace, name), []byte(text), 0o644))
	}
	return r
}

// setVariables applies a job's variables, and gives its hunt the runner's budget.
func (r *runner) setVariables(variables map[string]string) {
	maps.Copy(r.env, variables)
	require.Contains(r.t, variables, "HUNT_BUDGET")
	r.env["HUNT_BUDGET"] = r.budget.String()
	r.env["SENKEI_SEED"] = "1"
}

// shell runs a script in the workspace, and reports whether it succeeded.
func (r *runner) shell(script string) bool {
	args := []string{"bash", "-e", "-o", "pipefail", "-c", fakeSudo + "\n" + script}
	if r.isUnprivileged {
		args = append(strings.Fields(becomeNobody), args...)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Env = r.workspace, os.Environ()
	for name, value := range r.env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	out, err := cmd.CombinedOutput()
	r.t.Logf("$ %s\n%s", script, out)
	return err == nil
}

// github runs the workflow's commands. Of its actions, it imitates the checkout and the upload.
func (r *runner) github() outcome {
	var workflow struct {
		Env  map[string]string
		Jobs map[string]struct {
			Steps []struct {
				ID, If, Uses, Run string
				With              struct{ Repository, Path string }
			}
		}
	}
	require.NoError(r.t, yaml.Unmarshal([]byte(yamlBlock(r.t, "guide/ci.md", "GitHub Actions")), &workflow))
	r.setVariables(workflow.Env)
	r.env["RUNNER_TEMP"] = r.temp
	r.env["GITHUB_PATH"] = filepath.Join(r.temp, "path")
	r.env["GITHUB_STEP_SUMMARY"] = filepath.Join(r.temp, "summary")
	require.NoError(r.t, os.WriteFile(r.env["GITHUB_PATH"], nil, 0o644))

	var o outcome
	for _, step := range workflow.Jobs["senkei"].Steps {
		if o.failed && !strings.HasPrefix(step.If, "always()") {
			continue
		}
		if step.ID == "test" {
			r.dropRoot() // the builds before it need the caches of the user who runs the tests
		}
		switch {
		case step.With.Repository != "":
			require.NoError(r.t, os.Symlink(r.senkei, filepath.Join(r.workspace, step.With.Path)))
		case strings.HasPrefix(step.Uses, "actions/upload-artifact@"):
			o.artifacts = strings.Fields(step.With.Path)
		case step.Run != "":
			folders := strings.Fields(readFile(r.t, r.env["GITHUB_PATH"]))
			r.env["PATH"] = strings.Join(append(folders, os.Getenv("PATH")), ":")
			if !r.shell(step.Run) {
				o.failed = true
			}
		}
	}
	require.True(r.t, r.shell(`test -z "$(find senkei-runs ! -user "$(id -u)")"`), "later steps must own the runs")
	o.summary = readFile(r.t, r.env["GITHUB_STEP_SUMMARY"])
	o.junit = readFile(r.t, r.workspace, "senkei-runs/hunt.xml")
	return o
}

// fakeGit makes "git clone" link to the source tree, so that the job builds the code under test and
// finds it in the build cache.
const fakeGit = `git() { if [ "$1" = clone ]; then ln -s "${@: -2}"; fi; }`

// gitlab runs the job's script and then, in a shell of its own, its after_script.
func (r *runner) gitlab() outcome {
	var jobs map[string]struct {
		Image, Timeout string
		Variables      map[string]string
		Script         []string
		AfterScript    []string `yaml:"after_script"`
		Artifacts      struct {
			When     string
			ExpireIn string `yaml:"expire_in"`
			Paths    []string
			Reports  struct{ JUnit string }
		}
	}
	require.NoError(r.t, yaml.UnmarshalWithOptions([]byte(yamlBlock(r.t, "guide/ci.md", "GitLab")), &jobs, yaml.Strict()))
	job := jobs["senkei"]
	goVersion := strings.TrimPrefix(job.Image, "golang:")
	require.Contains(r.t, readFile(r.t, r.senkei, "go.mod"), "\ngo "+goVersion+".")
	r.setVariables(job.Variables)
	r.env["CI_PROJECT_DIR"], r.env["SENKEI_REPOSITORY"] = r.workspace, r.senkei

	// The hunt may not mount disks, as in a container that is not privileged.
	script := strings.Join(job.Script, "\n")
	if os.Geteuid() == 0 {
		require.Contains(r.t, script, "\nsenkei hunt ")
		script = strings.Replace(script, "\nsenkei hunt ", "\nchown 65534 senkei-runs\n"+becomeNobody+" senkei hunt ", 1)
	}
	o := outcome{failed: !r.shell(fakeGit + "\n" + script)}
	require.True(r.t, r.shell(strings.Join(job.AfterScript, "\n")))
	if !o.failed || job.Artifacts.When == "always" {
		o.artifacts = job.Artifacts.Paths
	}
	require.Contains(r.t, o.artifacts, "senkei-summary.md")
	o.summary = readFile(r.t, r.workspace, "senkei-summary.md")
	reports, err := filepath.Glob(filepath.Join(r.workspace, job.Artifacts.Reports.JUnit))
	require.NoError(r.t, err)
	require.Len(r.t, reports, 1)
	o.junit = readFile(r.t, reports[0])
	return o
}

// reports returns the HTML reports among a job's artifacts.
func (r *runner) reports(o outcome) []string {
	var all []string
	for _, path := range o.artifacts {
		found, err := filepath.Glob(filepath.Join(r.workspace, path, "quorum*", "*", "report.html"))
		require.NoError(r.t, err)
		all = append(all, found...)
	}
	return all
}

func TestJobsJudgeAStoreAndKeepTheReport(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	if runtime.GOOS == "windows" {
		t.Skip("the jobs need a Unix shell")
	}
	tools := []string{"bash", "make"}
	if os.Geteuid() == 0 {
		tools = append(tools, "setpriv")
	}
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s", tool)
		}
	}
	bin := publicTempDir(t)
	noPowerCuts := live.Offers(node.System{}, true)[cluster.CanCutPower]

	// play runs a job, and requires a report among its artifacts. On a busy machine, so short a hunt may not reach its
	// required faults. The job must then fail, and come to a verdict with more time, as its message advises.
	play := func(t *testing.T, job func(*runner) outcome, d defect) outcome {
		for budget := smallestBudget; ; budget *= 2 {
			r := newRunner(t, bin, d)
			r.budget = budget
			o := job(r)
			if !strings.Contains(o.junit, "needs about --budget") || budget >= 4*smallestBudget {
				require.NotEmpty(t, r.reports(o))
				return o
			}
			require.True(t, o.failed)
			require.Contains(t, o.junit, `failures="0" errors="1"`)
			require.Regexp(t, `^### senkei hunt came to no verdict\n`, o.summary)
		}
	}
	requirePass := func(t *testing.T, o outcome, cutsPower bool) {
		require.False(t, o.failed)
		require.Contains(t, o.junit, `failures="0" errors="0"`)
		require.Regexp(t, `^### senkei hunt passed\n\n\*\*VALID: played`, o.summary)
		require.Contains(t, o.summary, "\nNot reached:\n")
		require.Equal(t, !cutsPower, strings.Contains(o.summary, "Warning: a power cut is impossible here"), o.summary)
	}
	requireViolation := func(t *testing.T, o outcome) {
		require.True(t, o.failed)
		require.Regexp(t, `^### senkei hunt failed\n`, o.summary)
		require.Contains(t, o.summary, "\nReproduce: senkei ")
		require.Regexp(t, `failures="[1-9]" errors="0"`, o.junit)
	}

	t.Run("GitHub/Correct", func(t *testing.T) { requirePass(t, play(t, (*runner).github, defect{}), noPowerCuts == nil) })
	t.Run("GitHub/NoSync", func(t *testing.T) {
		if noPowerCuts != nil {
			t.Skip(noPowerCuts)
		}
		requireViolation(t, play(t, (*runner).github, noSync))
	})
	t.Run("GitLab/Correct", func(t *testing.T) { requirePass(t, play(t, (*runner).gitlab, defect{}), false) })
	t.Run("GitLab/NoQuorum", func(t *testing.T) { requireViolation(t, play(t, (*runner).gitlab, noQuorum)) })
}
