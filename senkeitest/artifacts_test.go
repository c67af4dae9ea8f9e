package senkeitest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/isolation"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
	"senkei/senkeitest"
)

func TestTheCommandToCheckAgainHasTheInitialValues(t *testing.T) {
	f := &fake{TB: t}
	initial := history.Initial{Every: senkeitest.Value(""), Keys: map[string]history.Value{"x": senkeitest.Value("a")}}
	r := senkeitest.New(f, linearizable.Beginning(models.Register{}, initial))
	r.Client().Begin(history.Input{F: history.Read, Key: "x"}).OK(history.Output{Value: "1"})
	require.Contains(t, f.end(), `history.jsonl --model register --initial '""' --initial 'x="a"'`)
}

// ownRegister is a user's model that has the ID of a built-in one.
type ownRegister struct{ models.Register }

func TestTheCommandToCheckAgainChoosesTheSameProperty(t *testing.T) {
	unusedKey := history.Initial{Keys: map[string]history.Value{"unused": "1"}}
	for _, c := range []struct {
		property checker.Property
		want     string
	}{
		{linearizable.Of(models.Counter{}), "history.jsonl --model counter\n"},
		{linearizable.Of(models.FIFOQueue{}), "history.jsonl --model fifo-queue\n"},
		{linearizable.Beginning(models.Register{}, unusedKey), "history.jsonl --model register\n"},
		{isolation.Property(isolation.SnapshotIsolation), "history.jsonl --level snapshot-isolation\n"},
		{linearizable.Of(ownRegister{}), "Again: senkeitest.CheckFile\n"},
	} {
		f := &fake{TB: t}
		senkeitest.New(f, c.property) // an empty history fails
		require.Contains(t, f.end(), c.want)
	}
}

func TestNoCommandRepeatsACheckOfAtomicDrains(t *testing.T) {
	f := &fake{TB: t}
	c := senkeitest.New(f, linearizable.Of(models.FIFOQueue{})).Client()
	drain := c.Begin(history.Input{F: history.Drain})
	c.Begin(history.Input{F: history.Dequeue}).OK(found(1))
	drain.OK(history.Output{Value: "[]"})
	require.Contains(t, f.end(), "Again: senkeitest.CheckFile\n")
}

func TestTheCommandToCheckAgainQuotesThePath(t *testing.T) {
	path := filepath.Join(t.TempDir(), "my history.jsonl")
	const events = `{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":1}
`
	require.NoError(t, os.WriteFile(path, []byte(events), 0o600))
	f := &fake{TB: t}
	senkeitest.CheckFile(f, path, register)
	require.Contains(t, f.end(), "senkei check '"+path+"' --model register")
}
