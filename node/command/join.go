package command

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"senkei/node/api"
	"senkei/node/raft"
	"senkei/node/replica"
)

// joiner implements --join. It asks the members of a running cluster in turn to add this node.
//
// The flag usually stays on the command line for the node's whole life, so it must not undo an operator's work. A data
// directory therefore joins only once, and never under the ID of a member that has another address.
type joiner struct {
	id      raft.ID
	addr    string   // the address at which other nodes dial this node
	members []member // the servers to ask, in round-robin order
	server  joiningServer
	// addedFile is created once the cluster has added this node. Until the leader reaches the node, nothing else in
	// the data directory tells a removed node from a new one.
	addedFile string
	log       *slog.Logger
}

// addedFileName is the name of joiner.addedFile within the data directory.
const addedFileName = "joined"

// joiningServer is the part of server.Server that a joiner uses.
type joiningServer interface {
	Status() (replica.Status, bool)
	MarkNotMember()
}

// member is a server that already belongs to the cluster.
type member struct {
	memberClient
	addr string // for log messages
}

// memberClient is the part of api.Client that a joiner uses.
type memberClient interface {
	Get(ctx context.Context, key string) (api.Reply, error)
	Members(ctx context.Context) (api.Members, error)
	AddNewMember(ctx context.Context, id raft.ID, addr string) (api.Members, error)
	Close() error
}

const (
	// askTimeout limits one attempt to join.
	askTimeout = 10 * time.Second
	// The wait between attempts starts at joinWaitMin, and doubles each time up to joinWaitMax.
	joinWaitMin = 100 * time.Millisecond
	joinWaitMax = 2 * time.Second
)

// errCannotJoin marks the obstacles that only the operator can remove.
var errCannotJoin = errors.New("does not ask to join")

// run returns once the node is a member that follows a leader, or ctx ends.
func (j joiner) run(ctx context.Context) {
	lastLogged := map[string]string{} // by member
	wait := joinWaitMin
	for n := 0; !j.hasJoined(); n++ {
		m := j.members[n%len(j.members)]
		err := j.ask(ctx, m)
		if ctx.Err() != nil {
			return
		}

		level, message := slog.LevelInfo, "is a member, and waits for the leader"
		switch {
		case errors.Is(err, errCannotJoin):
			j.server.MarkNotMember()
			level, message = slog.LevelError, err.Error()
		case err != nil:
			message = fmt.Sprintf("knows no leader yet, and asks the client ports in --join again: %v", err)
		}
		if message != lastLogged[m.addr] {
			j.log.Log(ctx, level, message, "asked", m.addr)
			lastLogged[m.addr] = message
		}

		select {
		case <-time.After(wait):
			wait = min(2*wait, joinWaitMax)
		case <-ctx.Done():
			return
		}
	}
	j.log.Info("joined the cluster")
}

// hasJoined reports whether this node is a member. Its own configuration does not prove that without a leader, because
// it may have been removed while it was down.
func (j joiner) hasJoined() bool {
	status, _ := j.server.Status()
	_, member := status.Configuration.Find(j.id)
	return member && status.Leader != raft.None
}

// ask looks this node up in the cluster, and asks m to add it if it is new. It returns nil if the node is a member.
func (j joiner) ask(ctx context.Context, m member) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	defer func() { _ = m.Close() }() // the requests are over either way

	status, _ := j.server.Status()
	hasRaftState := status.Term > 0
	_, err := os.Stat(j.addedFile)
	wasAdded := err == nil

	members, err := m.currentMembers(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(members, func(listed api.Member) bool { return listed.ID == j.id })
	isListed := i >= 0

	switch {
	case isListed && members[i].Address != j.addr:
		return fmt.Errorf("%w, because the cluster has a member %s at %s, and this node is at %s: "+
			"give a new node another --id; if the member has moved here with its data directory, "+
			"change its address with POST /members", errCannotJoin, j.id, members[i].Address, j.addr)
	case isListed:
	case hasRaftState || wasAdded:
		return fmt.Errorf("%w, because its data directory has been used, and the cluster does not list %s: "+
			"it was removed, or the node that it asked belongs to another cluster; "+
			"undo a removal with POST /members; otherwise keep the directory, which may hold the only copy of its data, "+
			`and see "Data directories" in senkei help api`, errCannotJoin, j.id)
	default:
		if _, err := m.AddNewMember(ctx, j.id, j.addr); err != nil {
			return err
		}
	}
	return os.WriteFile(j.addedFile, nil, 0o644)
}

// currentMembers returns a list of members that reflects every change that was committed before the call.
func (m member) currentMembers(ctx context.Context) ([]api.Member, error) {
	// A node's list may be old. But it answers a linearizable read, of any key, only once it has caught up.
	_, err := m.Get(ctx, "join")
	if err != nil && api.CodeOf(err) != api.NotFound {
		return nil, err
	}

	list, err := m.Members(ctx)
	return list.Members, err
}
