package runner

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/errmark"
	"senkei/internal/base/exchange"
)

// unreadableAnswer is the error for an answer from which no value can be read.
type unreadableAnswer string

func (u unreadableAnswer) Error() string { return "no value in " + string(u) }

func (u unreadableAnswer) Answer() string { return string(u) }

func (unreadableAnswer) AbsentRule() string { return "" }

func (unreadableAnswer) ErrorKind() history.ErrorKind { return history.ValueUnreadable }

// newTrialAfterDelete returns a trial in which the key k got a write with the given outcome, and then was deleted.
func newTrialAfterDelete(write history.Outcome) *deleteTrial {
	d := &deleteTrial{
		keys: map[string]*deletedKey{}, isWritten: map[string]bool{}, sightings: map[string][]keyAnswer{},
		isServing: map[history.NodeID]bool{"east": true, "west": true, "north": true},
	}
	for _, op := range []history.Op{
		{In: history.Input{F: history.Write, Key: "k", Value: "1"}, Outcome: write},
		{In: history.Input{F: history.Delete, Key: "k"}, Outcome: history.OK},
	} {
		d.begin(op.In)
		d.add(op, nil, false)
	}
	return d
}

func TestADeleteOfAnUnwrittenKeyDoesNotRuleOutTombstones(t *testing.T) {
	for write, hasEmptied := range map[history.Outcome]bool{history.OK: true, history.Failed: false, history.Unknown: false} {
		d := newTrialAfterDelete(write)
		d.add(history.Op{In: history.Input{F: history.Read, Key: "k"}, Outcome: history.OK}, nil, false)
		require.Equal(t, hasEmptied, d.hasEmptied, write)
	}
}

func TestAStoreThatLagsMustAlsoConfirmItsTombstones(t *testing.T) {
	const empty, odd = history.Absent, history.Value(`"\u0000"`)
	for name, c := range map[string]struct {
		reads, otherReads []history.Value // of two deleted keys
		isDoubted         bool
	}{
		"stale reads precede the tombstones":  {[]history.Value{empty, odd}, []history.Value{empty, odd}, false},
		"a stale read ends with an old value": {[]history.Value{odd, odd}, []history.Value{empty, "1"}, false},
		"each tombstone has its own number":   {[]history.Value{`"gone at 1"`, `"gone at 2"`}, []history.Value{empty, "1"}, false},
		"it comes only once":                  {[]history.Value{odd}, []history.Value{empty, "1"}, true},
		"another key stays empty":             {[]history.Value{odd, odd}, []history.Value{empty}, true},
	} {
		d := newTrialAfterDelete(history.OK)
		d.mayLag, d.mayGoBack = true, true
		send := func(f history.Func, key string, found history.Value) {
			op := history.Op{Node: "east", In: history.Input{F: f, Key: key}, Out: history.Output{Value: found}, Outcome: history.OK}
			isTombstone := d.begin(op.In) && d.isTombstone(op)
			d.add(op, nil, isTombstone)
			if isTombstone {
				d.addTombstone(key, string(found))
			}
		}

		send(history.Write, "other", empty)
		send(history.Delete, "other", empty)
		for _, found := range c.otherReads {
			send(history.Read, "other", found)
		}
		for _, found := range c.reads {
			send(history.Read, "k", found)
		}
		require.Equal(t, c.isDoubted, d.describeDoubt() != "", name)
	}
}

func TestTombstonesThatAreErrorsMustAgree(t *testing.T) {
	type text = unreadableAnswer
	unclear := func(n int) error { return errmark.Mark(fmt.Errorf("410 from node %d", n), cluster.ErrMayServe) }
	notLeader := errmark.Mark(errors.New("ask the leader"), cluster.ErrNotLeader)

	for name, c := range map[string]struct {
		answers    [3]error
		isDisputed bool
	}{
		"equal texts":      {answers: [3]error{text("gone"), text("gone"), text("gone")}},
		"equal kinds":      {answers: [3]error{unclear(1), unclear(2), unclear(3)}},
		"names of nodes":   {answers: [3]error{text("gone on east"), text("gone on west"), text("gone on north")}},
		"times":            {answers: [3]error{text("gone at 9:59:59.5"), text("gone at 10:00:00"), text("gone at 10:00:01")}},
		"IDs":              {answers: [3]error{text("gone 0a1b2c3d"), text("gone ffe01234"), text("gone 12345678")}},
		"a follower":       {answers: [3]error{notLeader, unclear(2), unclear(3)}},
		"another text":     {[3]error{text("gone"), text("gone"), text("\x01~q")}, true},
		"another kind":     {[3]error{unclear(1), unclear(2), text("\x01~q")}, true},
		"after a follower": {[3]error{text("gone"), notLeader, text("\x01~q")}, true},
	} {
		d := newTrialAfterDelete(history.OK)
		for i, n := range []history.NodeID{"east", "west", "north"} {
			err := errmark.Mark(c.answers[i], exchange.ErrDeclined)
			op := history.Op{
				Node: n, In: history.Input{F: history.Read, Key: "k"}, Err: err.Error(), ErrKind: cluster.ErrorKindOf(err),
			}
			d.add(op, err, d.isTombstone(op))
		}
		require.Equal(t, c.isDisputed, len(d.findDisputes()) > 0, name)
	}
}
