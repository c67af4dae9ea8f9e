package etcdraft

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/internal/dev/testlevel"
	"senkei/machine"
	"senkei/simtest"
)

func node(m Mistakes) machine.New {
	return func(s machine.Start) machine.Node { return New(s, m) }
}

func TestCorrectStorePasses(t *testing.T) {
	simtest.Run(t, node(Mistakes{}), simtest.Options{Seeds: checkertest.Cases(50)})
}

func TestMistakesAreFound(t *testing.T) {
	for name, c := range map[string]struct {
		Mistakes
		class string
	}{
		"applies before saving": {Mistakes{AppliesBeforeSaving: true}, "durable before sent"},
		"reads without index":   {Mistakes{ReadsWithoutIndex: true}, "linearizability"},
		"sends before saving":   {Mistakes{SendsBeforeSaving: true}, "durable before sent"},
	} {
		t.Run(name, func(t *testing.T) {
			found := simtest.Find(t, node(c.Mistakes), simtest.Options{Seeds: 1000})
			require.Equal(t, c.class, found.Class, found.Text)
		})
	}
}

// quiet hides a node's status and message terms, so that only the clients' history can reveal its mistakes.
type quiet struct{ machine.Node }

func (q quiet) Step(now time.Duration, e machine.Event) machine.Answer {
	a := q.Node.Step(now, e)
	a.Status = nil
	for i := range a.Send {
		a.Send[i].Term = 0
	}
	return a
}

func TestClientsAloneSeeTheMistakesToo(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	for name, m := range map[string]Mistakes{
		"applies before saving": {AppliesBeforeSaving: true},
		"sends before saving":   {SendsBeforeSaving: true},
	} {
		t.Run(name, func(t *testing.T) {
			found := simtest.Find(t, func(s machine.Start) machine.Node { return quiet{New(s, m)} },
				simtest.Options{Seeds: 1000})
			t.Logf("seed %d: %s: %s", found.Seed, found.Class, found.Text)
		})
	}
}
