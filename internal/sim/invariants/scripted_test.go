package invariants

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// scriptedCluster is a cluster of three servers whose steps a test writes out by hand. Initially n1 leads term
// 2. Entry 2 is its no-op, and entry 3 is a put of client "c". Both are committed, but n3 lacks entry 3.
type scriptedCluster struct {
	t          testing.TB
	ledger     *Checker
	founding   raft.Configuration
	n1, n2, n3 *scriptedServer
}

func newScriptedCluster(t testing.TB) *scriptedCluster {
	s := &scriptedCluster{
		t: t, founding: raft.NewConfiguration(raft.Server{ID: "n1"}, raft.Server{ID: "n2"}, raft.Server{ID: "n3"}),
	}
	s.ledger = New(s.founding, 2, limits.Bounds{})
	founder := replica.Founding(s.founding)
	s.n1, s.n2, s.n3 = s.puppet("n1", founder), s.puppet("n2", founder), s.puppet("n3", founder)
	s.n1.win(2, s.n2, s.n3)
	for _, p := range []*scriptedServer{s.n1, s.n2, s.n3} {
		p.write(noOp(2, 2))
	}
	s.n2.ack(2)
	s.n1.reach(2)
	s.n1.request(replica.Request{ID: 1, Command: put(1).command})
	s.n1.write(put(1).at(3, 2))
	s.n2.write(put(1).at(3, 2))
	s.n2.ack(3)
	s.n1.reach(3, replica.Reply{ID: 1, Result: kv.Result{Code: kv.Done, Revision: 3}})
	s.n2.reach(3)
	s.n3.reach(2)
	require.Nil(t, s.ledger.Broken())
	require.EqualValues(t, 3, s.ledger.Floor())
	return s
}

// scriptedServer is one server of a scriptedCluster.
type scriptedServer struct {
	stage  *scriptedCluster
	status replica.Status
	log    []raft.Entry // by index, including compacted entries
	store  *kv.Store
	disk   *disk
}

func (s *scriptedCluster) puppet(id raft.ID, d replica.Disk) *scriptedServer {
	p := &scriptedServer{stage: s, disk: &disk{d}, log: make([]raft.Entry, 2)}
	p.log[1].Term = 1
	p.status.ID = id
	p.start()
	return p
}

// start begins an incarnation from the server's disk.
func (s *scriptedServer) start() {
	found := s.disk.load()
	s.store = kv.Restore(found.State, limits.SessionsMax)
	s.log = append(s.log[:found.Base.Index+1:found.Base.Index+1], found.Entries...)
	s.status = replica.Status{
		ID: s.status.ID, Term: found.Hard.Term, FirstIndex: found.Base.Index + 1, LastIndex: uint64(len(s.log)) - 1,
		ConfigurationIndex: found.Base.ConfigurationIndex, Commit: found.State.Applied,
	}
	s.stage.ledger.Started(s.status.ID, found, s.disk)
}

func (s *scriptedServer) restart() {
	s.stage.ledger.Stopped(s.status.ID)
	s.start()
}

// step reports a step with these effects, and the server's status, to the Checker.
func (s *scriptedServer) step(effects ...replica.Effect) {
	s.status.Applied, s.status.StateHash = s.store.Applied(), s.store.Hash()
	s.stage.ledger.Stepped(s.status.ID, effects, s.status, nil)
}

func (s *scriptedServer) request(r replica.Request) {
	s.stage.ledger.Requested(s.status.ID, r, s.stage.ledger.Floor())
}

// enter makes a term and a vote durable.
func (s *scriptedServer) enter(term uint64, vote raft.ID) {
	s.status.Term, s.status.Role = term, raft.Follower
	persist := replica.Persist{Hard: &raft.HardState{Term: term, Vote: vote}}
	s.step(persist)
	s.disk.write(persist)
}

// win makes a server the leader of a term in which others vote for it.
func (s *scriptedServer) win(term uint64, voters ...*scriptedServer) {
	id := s.status.ID
	s.enter(term, id)
	s.step(s.message(raft.Message{Type: raft.Vote}))
	for _, v := range voters {
		v.enter(term, id)
		v.step(v.message(raft.Message{Type: raft.VoteReply, To: id}))
	}
	s.status.Role = raft.Leader
	s.step()
}

// append makes the server write entries, replacing its log from the first of them on.
func (s *scriptedServer) append(entries ...raft.Entry) replica.Persist {
	s.log = append(slices.Clip(s.log[:entries[0].Index]), entries...)
	s.status.LastIndex = uint64(len(s.log)) - 1
	for _, e := range entries {
		if e.Configuration != nil {
			s.status.ConfigurationIndex = e.Index
		}
	}
	persist := replica.Persist{Entries: entries}
	s.step(persist)
	return persist
}

// write appends and waits for the disk.
func (s *scriptedServer) write(entries ...raft.Entry) { s.disk.write(s.append(entries...)) }

// ack acknowledges the log up to match to a leader.
func (s *scriptedServer) ack(match uint64) {
	s.step(s.message(raft.Message{Type: raft.AppendReply, Match: match}))
}

// message returns m as sent in the server's current term.
func (s *scriptedServer) message(m raft.Message) replica.Send {
	m.Term, m.From = max(m.Term, s.status.Term), s.status.ID
	return replica.Send{To: m.To, Message: &m}
}

// reach commits and applies the log up to index.
func (s *scriptedServer) reach(index uint64, more ...replica.Effect) {
	var effects []replica.Effect
	for i := s.store.Applied() + 1; i <= index; i++ {
		effects = append(effects, replica.Apply{Change: s.apply(i)})
	}
	s.status.Commit = index
	s.step(append(effects, more...)...)
	s.disk.write(effects...)
}

func (s *scriptedServer) apply(index uint64) kv.Change {
	var command *kv.Command
	if e := s.log[index]; e.Kind == raft.Command {
		c, err := kv.Decode(e.Data)
		require.NoError(s.stage.t, err)
		command = &c
	}
	_, change := s.store.Apply(index, command)
	return change
}

// install makes the server install a snapshot of another server's state.
func (s *scriptedServer) install(from *scriptedServer, change func(*raft.Install)) {
	index := from.store.Applied()
	in := raft.Install{Meta: raft.SnapshotMeta{
		Index: index, Term: from.log[index].Term, Configuration: s.stage.founding, ConfigurationIndex: 1,
	}}
	if change != nil {
		change(&in)
	}
	if !in.KeepLog {
		s.log = slices.Clone(from.log[:index+1])
	}
	s.store = kv.Restore(from.store.State(), limits.SessionsMax)
	s.status.FirstIndex = index + 1
	s.status.LastIndex = uint64(len(s.log)) - 1
	s.status.Commit = index
	s.status.ConfigurationIndex = in.Meta.ConfigurationIndex
	s.step(replica.Persist{Install: &in})
}

func noOp(index, term uint64) raft.Entry {
	return raft.Entry{Index: index, Term: term, Kind: raft.NoOp}
}

func configured(index, term uint64, servers ...raft.Server) raft.Entry {
	c := raft.NewConfiguration(servers...)
	return raft.Entry{Index: index, Term: term, Kind: raft.Reconfigure, Configuration: &c}
}

// testCommand is a command on its way into a log.
type testCommand struct{ command kv.Command }

// put returns the command that client "c" sends with the given sequence number.
func put(seq uint64) testCommand {
	return testCommand{kv.Command{Op: kv.Put, Key: "k", Value: "v", Client: "c", Seq: seq}}
}

func (c testCommand) at(index, term uint64) raft.Entry {
	return raft.Entry{Index: index, Term: term, Data: kv.Encode(c.command)}
}
