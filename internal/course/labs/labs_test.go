package labs

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/node/bugs"
)

func root(t *testing.T) string {
	dir, err := bugs.FindRoot(".")
	require.NoError(t, err)
	return dir
}

func TestEveryKnownMistakeBelongsToAScriptOfALab(t *testing.T) {
	all, err := All()
	require.NoError(t, err)
	scripts := []string{""}
	for _, lab := range all {
		scripts = append(scripts, lab.Scripts...)
	}
	for _, a := range knownMistakes {
		require.Contains(t, scripts, a.script)
		require.NotPanics(t, func() { re(a.wanted + "|" + a.found) })
	}
}

func TestEveryLabIsComplete(t *testing.T) {
	all, err := All()
	require.NoError(t, err)
	for _, lab := range all {
		for _, text := range []Text{lab.English, lab.Japanese} {
			require.NotEmpty(t, text.Summary, lab.Name)
			require.Len(t, text.Hints, HintSteps, lab.Name)
			require.Len(t, text.Questions, len(lab.English.Questions), lab.Name)
		}
		require.NotEmpty(t, lab.Hours, lab.Name)
		for _, script := range lab.Scripts {
			text, err := os.ReadFile(filepath.Join(root(t), "node/raft/testdata", script+".txt"))
			require.NoError(t, err)
			require.NotEmpty(t, ruleOf(string(text)), "%s says no rule", script)
		}
	}
	_, err = Find("reads")
	require.ErrorContains(t, err, "choose one of election, replication")
}

// wrongSolution is a mistake that a student might make. One binary contains them all, and an environment
// variable selects one.
type wrongSolution struct {
	lab, name, path, function, old, new string
	says                                []string // what the finding must say; the first is the rule
}

// differs is the finding for a solution whose mistake only the simulator can detect.
var differs = []string{"", "real code  ", "your code  "}

const choice = "SENKEI_LAB_WRONG"

func (w wrongSolution) id() string { return w.lab + "/" + w.name }

// graft inserts the wrong bodies into a file, each guarded by its condition and ahead of the real body.
func graft(t *testing.T, path string, source []byte, all []wrongSolution) []byte {
	found, err := parseFunctions(path, source)
	require.NoError(t, err)
	slices.Reverse(found)
	for _, f := range found {
		real := string(source[f.from:f.to])
		for _, w := range all {
			if w.path != path || w.function != f.name {
				continue
			}
			if w.old == "" {
				source = slices.Insert(source, f.from, []byte(fmt.Sprintf("\nif wrongChoice == %q {\n%s\n}\n", w.id(), w.new))...)
				continue
			}
			require.Equal(t, 1, strings.Count(real, w.old), "%s: %q stands once in %s", w.id(), w.old, f.name)
			body := fmt.Sprintf("\nif wrongChoice == %q {%s\n", w.id(), strings.Replace(real, w.old, w.new, 1))
			if !f.results {
				body += "return\n"
			}
			source = slices.Insert(source, f.from, []byte(body+"}\n")...)
		}
	}
	return source
}

func TestWrongSolutionsGetTheirRule(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	dir := t.TempDir()
	w := Work{Root: root(t), Dir: dir, Lab: Lab{Tests: []Test{{Package: "node/storage"}}}}
	for _, pkg := range w.Lab.packages() {
		require.NoError(t, copyTree(filepath.Join(w.Root, pkg), filepath.Join(dir, pkg)))
		text := "package " + filepath.Base(pkg) + "\n\nimport \"os\"\n\nvar wrongChoice = os.Getenv(\"" + choice + "\")\n"
		require.NoError(t, os.WriteFile(filepath.Join(dir, pkg, "wrong.go"), []byte(text), 0o600))
	}
	all, err := All()
	require.NoError(t, err)
	wrongs := slices.Concat(wrongSolutions, emptySolutions(all))
	var paths []string
	for _, s := range wrongs {
		paths = append(paths, s.path)
	}
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		source, err := os.ReadFile(filepath.Join(dir, path))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, path), graft(t, path, source, wrongs), 0o600))
	}
	programs := map[string]string{}
	for _, pkg := range w.Lab.packages() {
		programs[pkg] = filepath.Join(dir, filepath.Base(pkg)+".test")
		require.NoError(t, w.build(t.Context(), pkg, programs[pkg], "test", "-c", "-vet=off"))
	}
	judged := func(t *testing.T, lab Lab) *Finding {
		w.Lab = lab
		f, err := w.runTests(context.Background(), programs, func(string) {})
		require.NoError(t, err)
		return f
	}
	for _, lab := range all {
		t.Run(lab.Name+"/the real one", func(t *testing.T) { require.Nil(t, judged(t, lab)) })
		count := 0
		for i, s := range wrongs {
			if s.lab != lab.Name || i > 0 && s.id() == wrongs[i-1].id() {
				continue
			}
			count++
			t.Run(s.id(), func(t *testing.T) {
				t.Setenv(choice, s.id())
				f := judged(t, lab)
				if s.says == nil {
					require.Nil(t, f, "it is correct")
					return
				}
				require.NotNil(t, f)
				require.Equal(t, slices.Equal(s.says, differs), f.Differs, "%s\n%s", f.Rule, f.Text)
				require.Equal(t, f.Differs, f.Unknown)
				t.Logf("%s\n%s", f.Rule, f.Text)
				require.Contains(t, f.Rule, s.says[0])
				for _, says := range s.says[1:] {
					require.Contains(t, f.Text, says)
				}
			})
		}
		require.GreaterOrEqual(t, count, 6, lab.Name)
	}
}

// emptySolutions returns the labs' initial stubs as solutions.
func emptySolutions(all []Lab) (none []wrongSolution) {
	for _, lab := range all {
		for _, f := range lab.Functions {
			for _, name := range f.Names {
				none = append(none, wrongSolution{
					lab: lab.Name, name: "nothing", path: f.Path, function: name,
					new: fmt.Sprintf("panic(%q)", stubMarker+name), says: []string{"", "is yet to write. Its comment says what it does."},
				})
			}
		}
	}
	return none
}

func TestWorkingCopyCompilesAndListsStubs(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	all, err := All()
	require.NoError(t, err)
	for _, lab := range all {
		dir := filepath.Join(t.TempDir(), "work")
		w, err := lab.Start(root(t), dir)
		require.NoError(t, err)
		opened, err := Open(dir)
		require.NoError(t, err)
		require.Equal(t, w, opened)
		left, err := w.Empty()
		require.NoError(t, err)
		count := 0
		for _, f := range lab.Functions {
			count += len(f.Names)
		}
		require.Len(t, left, count, lab.Name)
		require.NoError(t, w.build(t.Context(), path.Dir(lab.Functions[len(lab.Functions)-1].Path), filepath.Join(t.TempDir(), "package.a"), "build"))
		_, err = lab.Start(root(t), dir)
		require.ErrorContains(t, err, "name a new folder")
		require.NoError(t, os.RemoveAll(dir))
	}
	_, err = Open(t.TempDir())
	require.ErrorContains(t, err, "is no working copy: `senkei lab start LAB ")
}
