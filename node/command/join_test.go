package command

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/api"
	"senkei/node/raft"
	"senkei/node/replica"
)

// fakeMember is a member of a cluster whose leader never reaches the joining node.
type fakeMember struct {
	listed    []api.Member
	silent    bool
	refusal   error
	additions int
}

func (m *fakeMember) Get(ctx context.Context, _ string) (api.Reply, error) {
	if m.silent {
		<-ctx.Done()
		return api.Reply{}, ctx.Err()
	}
	return api.Reply{}, &api.Error{Code: api.NotFound}
}

func (m *fakeMember) Members(context.Context) (api.Members, error) {
	return api.Members{Members: m.listed}, nil
}

func (m *fakeMember) AddNewMember(_ context.Context, id raft.ID, addr string) (api.Members, error) {
	m.additions++
	if m.refusal == nil {
		m.listed = append(m.listed, api.Member{ID: id, Address: addr})
	}
	return api.Members{}, m.refusal
}

func (m *fakeMember) Close() error { return nil }

// fakeNode is the joining node, n4 at h4:7000.
type fakeNode struct {
	dir    string
	status replica.Status
}

func (n *fakeNode) Status() (replica.Status, bool) { return n.status, true }

func (n *fakeNode) MarkNotMember() { n.status.NotMember = true }

// join runs a joiner for up to a minute of virtual time, and returns its log.
func (n *fakeNode) join(t *testing.T, members ...*fakeMember) string {
	var log bytes.Buffer
	j := joiner{
		id: "n4", addr: "h4:7000", server: n, addedFile: filepath.Join(n.dir, addedFileName),
		log: slog.New(slog.NewTextHandler(&log, nil)),
	}
	for i, m := range members {
		j.members = append(j.members, member{m, string(rune('a' + i))})
	}

	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		j.run(ctx)
	})
	return log.String()
}

func TestOnlyANewNodeAsksToJoin(t *testing.T) {
	self := raft.NewConfiguration(raft.Server{ID: "n4"})
	here, elsewhere := []api.Member{{ID: "n4", Address: "h4:7000"}}, []api.Member{{ID: "n4", Address: "h5:7000"}}
	for name, test := range map[string]struct {
		status    replica.Status
		listed    []api.Member
		logged    string
		notMember bool
	}{
		"a member":               {replica.Status{Term: 2, Configuration: self, Leader: "n1"}, here, "joined the", false},
		"added, but not reached": {replica.Status{}, here, "waits for the leader", false},
		"amid its snapshot":      {replica.Status{Term: 2}, here, "waits for the leader", false},
		"a member's twin":        {replica.Status{}, elsewhere, "another --id", true},
		"removed as a learner":   {replica.Status{Term: 2}, nil, "keep the directory", true},
		"removed while down":     {replica.Status{Term: 2, Configuration: self}, nil, "keep the directory", true},
	} {
		t.Run(name, func(t *testing.T) {
			n, m := &fakeNode{t.TempDir(), test.status}, &fakeMember{listed: test.listed}
			require.Contains(t, n.join(t, m), test.logged)
			require.Zero(t, m.additions)
			require.Equal(t, test.notMember, n.status.NotMember)
		})
	}
}

func TestANodeThatWasRemovedBeforeItWasReachedStaysRemoved(t *testing.T) {
	n, m := &fakeNode{dir: t.TempDir()}, &fakeMember{}
	n.join(t, m)
	m.listed = nil
	require.Contains(t, n.join(t, m), "it was removed")
	require.Equal(t, 1, m.additions)
}

func TestJoinAsksMembersInTurn(t *testing.T) {
	n, m := &fakeNode{dir: t.TempDir()}, &fakeMember{}
	n.join(t, &fakeMember{silent: true}, m)
	require.Equal(t, []api.Member{{ID: "n4", Address: "h4:7000"}}, m.listed)
}

func TestRefusedJoinBacksOff(t *testing.T) {
	n, m := &fakeNode{dir: t.TempDir()}, &fakeMember{refusal: errors.New("another change is under way")}
	log := n.join(t, m)
	require.InDelta(t, time.Minute/joinWaitMax, m.additions, 6)
	require.Equal(t, 1, strings.Count(log, "\n"), "the same reason is told once")
}
