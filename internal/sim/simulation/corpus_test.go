package simulation

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
	"senkei/workloads"
)

func TestMutantIsValidAndRoundTrips(t *testing.T) {
	changed := 0
	for _, profile := range Profiles() {
		for seed := range uint64(30) {
			p := planOf(t, seed, profile.Name)
			p = p.truncateAfter(p.Safety / 3)
			m := Mutate(p, seed)
			require.NoError(t, m.Validate(), "%s %d", profile.Name, seed)
			require.Equal(t, m, Mutate(p, seed))
			if len(m.Faults) != len(p.Faults) {
				changed++
			}
			var text bytes.Buffer
			require.NoError(t, rundir.EncodeJSON(&text, Failure{Plan: m}))
			_, err := ReadFailure(&text)
			require.NoError(t, err, "%s %d", profile.Name, seed)
		}
	}
	require.Greater(t, changed, 30*len(Profiles())/2)
}

// surveySwarm returns the survey of a few seeds of the swarm profile.
func surveySwarm(t *testing.T) *Survey {
	s := &Survey{}
	for seed := range uint64(40) {
		p, reached := planOf(t, seed, "swarm"), Reached{}
		o := Run(p, register, Options{Reached: reached})
		require.Equal(t, Run(p, register, Options{}).Hash, o.Hash, "who watches changes nothing")
		s.Take(seed, reached)
	}
	return s
}

func TestLearntPlanReachesItsSituation(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	s := surveySwarm(t)
	draw := Source(func(seed uint64) (Plan, workloads.Workload, error) {
		return planOf(t, seed, "swarm"), register, nil
	})
	learnt, err := Corpus(nil).Learn(s, draw)
	require.NoError(t, err)
	require.NotEmpty(t, learnt)
	var c Corpus
	names := map[string]bool{}
	for _, l := range learnt {
		reached := Reached{}
		Run(l.Plan, register, Options{Reached: reached})
		for situation := range reached {
			names[situation.String()] = true
		}
		require.Contains(t, names, l.Name)
		c = append(c, l.Plan)
	}
	again, err := c.Learn(s, draw)
	require.NoError(t, err)
	for _, l := range again {
		require.NotContains(t, names, l.Name, "the corpus has it")
	}
}

func TestADamagedPlanOfACorpusIsNamed(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "notes.txt"), []byte("no plan"), 0o644))
	c, err := ReadCorpus(dir)
	require.NoError(t, err)
	require.Empty(t, c)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "half.json"), []byte(`{"class": "", "plan"`), 0o644))
	_, err = ReadCorpus(dir)
	golden.Says(t, err)
}

// TestTheCorpusIsClean runs the plans that lead to the rarest situations, and some of their mutants.
func TestTheCorpusIsClean(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	c, err := ReadCorpus("testdata/corpus")
	require.NoError(t, err)
	require.NotEmpty(t, c)
	for i, p := range c {
		w, err := workloads.Named(p.Workload)
		require.NoError(t, err)
		for seed := range uint64(8) {
			o := Run(p, w, Options{})
			require.Empty(t, o.Class, "plan %d, mutant %d: %s", i, seed, o.Text())
			p = Mutate(c[i], seed)
		}
	}
}
