//go:build linux

package processes

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testport"
	"senkei/node/api"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/server"
)

var operatorSeeds = flag.Int("operator-seeds", 4, "the number of seeds for TestAClusterSurvivesItsOperator")

// A mistake is something that an operator may do to a member. It leaves a majority intact and running, and ends with the
// documented repair.
type mistake struct {
	name string
	make func(o *operator, victim *node)
}

// mistakes lists those that can happen to any cluster.
var mistakes = []mistake{
	{"wipes the directory", (*operator).wipeDirectory},
	{"deletes the database only", (*operator).deleteDatabase},
	{"restores an old copy", (*operator).restoreOldCopy},
	{"mounts a peer's directory", (*operator).mountPeersDirectory},
	{"mounts another cluster's directory", (*operator).mountForeignDirectory},
	{"joins with another cluster's directory", (*operator).joinWithForeignDirectory},
	{"grows the cluster by editing --peers", (*operator).growByPeers},
	{"joins under a member's name", (*operator).joinTwice},
	{"restarts a removed member with --join", (*operator).rejoinRemoved},
	{"removes the wrong members", (*operator).removeWrongMembers},
}

// mistakesAfterJoins lists those for a cluster that one node founded, and the others joined. Its members' addresses are
// in the log only, and its founder can elect itself.
var mistakesAfterJoins = []mistake{
	{"boots a wiped founder out of everybody's reach", (*operator).bootWipedFounderFirst},
	{"removes a wiped member, which is then restarted", (*operator).restartWipedAndRemoved},
	{"deletes the write-ahead log", (*operator).deleteWriteAheadLog},
	{"moves a member while another is down", (*operator).moveWhileOneIsDown},
	{"gives a member and a new node the wrong --cluster", (*operator).mistypeClusterName},
	{"leaves two members in dispute over a former one", (*operator).disputeFormerMember},
}

// Clients write throughout. The cluster must serve them during every mistake, lose no acknowledged write, and end with
// one state. No intact node may exit. A seed fixes the operator's choices, but not the timing of the processes.
func TestAClusterSurvivesItsOperator(t *testing.T) {
	const mistakesPerSeed = 4
	for seed := 1; seed <= *operatorSeeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			t.Logf("go test ./node/processes -run '%s$' -operator-seeds %d", t.Name(), seed)
			hasSoleFounder := seed%2 == 0
			o := newOperator(t, rand.New(rand.NewPCG(uint64(seed), 0)), hasSoleFounder)

			for range mistakesPerSeed {
				kinds := mistakes
				if hasSoleFounder && o.rand.IntN(3) > 0 {
					kinds = mistakesAfterJoins
				}
				mistake, victim := kinds[o.rand.IntN(len(kinds))], o.pick(o.nodes)
				t.Logf("at %s, the operator %s", victim.id, mistake.name)
				o.writers.ask(o.others(victim)...)
				mistake.make(o, victim)

				o.awaitVoters(o.nodes...)
				o.requireService(o.nodes)
			}

			o.writers.verify()
			o.awaitAgreement()
			o.awaitOneClusterID()
		})
	}
}

// An operator makes mistakes on a cluster under load.
type operator struct {
	*cluster
	rand    *rand.Rand
	writers *load
}

func newOperator(t *testing.T, random *rand.Rand, hasSoleFounder bool) *operator {
	size := []int{3, 3, 5}[random.IntN(3)]
	margin := []string{"5", "10000"}[random.IntN(2)] // a short log makes nodes catch up from snapshots
	founders := size
	if hasSoleFounder {
		founders = 1
	}

	c := newCluster(t, founders, "--snapshot-margin", margin).start()
	for len(c.nodes) < size {
		n := c.add(append(joinFlags(c.nodes), "--snapshot-margin", margin)...)
		n.start()
		c.awaitVoters(n)
	}

	c.writePause = 20 * time.Millisecond
	return &operator{cluster: c, rand: random, writers: c.load(2)}
}

func (o *operator) pick(nodes []*node) *node { return nodes[o.rand.IntN(len(nodes))] }

// requireService requires that the intact nodes run, follow one of themselves, and take writes.
func (o *operator) requireService(intact []*node) {
	o.t.Helper()
	o.writers.ask(intact...)
	o.writers.awaitProgress(20)
	o.awaitLeader(intact...)
}

// standIn kills a member, and returns a node with its name, peer address and flags, but with an empty directory.
func (o *operator) standIn(victim *node) *node {
	victim.kill()
	n := newNode(o.t, victim.id, o.t.TempDir())
	n.peer, n.args = victim.peer, victim.args
	return n
}

// requireRefusal starts a node that must be kept out, waits until it logs the reason, and kills it.
func (o *operator) requireRefusal(intruder *node, reason string, intact []*node) {
	o.t.Helper()
	intruder.start()
	intruder.awaitLog(reason)
	o.requireService(intact)

	// A restarted node has only its directory to go by.
	if o.rand.IntN(3) == 0 {
		n := o.pick(intact)
		n.kill()
		n.start()
		o.requireService(intact)
	}

	intruder.kill()
	require.NotContains(o.t, intruder.logs(), "panic")
}

// repair either restarts a stopped member with its own directory, or replaces it.
func (o *operator) repair(victim *node) {
	if o.rand.IntN(2) == 0 {
		victim.start()
		return
	}
	o.removeMember(victim)
	o.join()
}

// removeMember removes a member, and retries while the cluster is busy.
func (o *operator) removeMember(n *node) {
	o.t.Helper()
	o.nodes = o.others(n)
	client := o.nodes[0].open(0)
	await(o.t, func() error {
		_, err := client.RemoveMember(o.t.Context(), n.id)
		return err
	})
}

// foreignDirectory runs another cluster, and returns the directory of its member with the given name. Either that
// member is alone, or the cluster also has the names of all our members.
func (o *operator) foreignDirectory(id raft.ID) string {
	other := &cluster{t: o.t, dir: o.t.TempDir()}
	other.nodes = []*node{newNode(o.t, id, other.dir)}
	hasOurNames := o.rand.IntN(3) > 0
	for _, n := range o.nodes {
		if hasOurNames && n.id != id {
			other.nodes = append(other.nodes, newNode(o.t, n.id, other.dir))
		}
	}
	for _, n := range other.nodes {
		n.args = peersFlags(other.nodes)
	}

	other.start()
	client := other.nodes[0].open(0)
	await(o.t, func() error {
		_, err := client.Put(o.t.Context(), sharedKey, "foreign")
		return err
	})
	other.awaitAgreement()

	for _, n := range other.nodes {
		n.kill()
	}
	return other.nodes[0].data
}

func (o *operator) wipeDirectory(victim *node) {
	o.requireRefusal(o.standIn(victim), "it had another disk before", o.others(victim))
	o.repair(victim)
}

func (o *operator) deleteDatabase(victim *node) {
	n := o.standIn(victim)
	require.NoError(o.t, os.Mkdir(n.data, 0o755))
	require.NoError(o.t, os.Link(filepath.Join(victim.data, "disks.json"), filepath.Join(n.data, "disks.json")))
	o.requireRefusal(n, "has lost its log", o.others(victim))
	o.repair(victim)
}

// restoreOldCopy expects no refusal, because only a leader that saw the later acknowledgements can notice the loss.
// To any other leader, the node is merely behind.
func (o *operator) restoreOldCopy(victim *node) {
	restored := o.standIn(victim)
	require.NoError(o.t, os.CopyFS(restored.data, os.DirFS(victim.data)))
	victim.start()
	o.requireService(o.nodes)

	// Raft promises nothing for a write whose majority includes the lost copy. Further writes make sure that the
	// others have a majority for every write without it.
	victim.kill()
	o.requireService(o.others(victim))

	restored.start()
	restored.awaitLog("has lost Raft state|connected to peer")
	o.writers.awaitProgress(20)
	restored.kill()

	o.removeMember(victim)
	o.join()
}

func (o *operator) mountPeersDirectory(victim *node) {
	n := o.standIn(victim)
	n.id, n.data = o.pick(o.others(victim)).id, victim.data
	n.args = peersFlags(o.nodes)
	o.requireRefusal(n, "belongs to another server|another disk", o.others(victim))
	o.repair(victim)
}

func (o *operator) mountForeignDirectory(victim *node) {
	n := o.standIn(victim)
	n.data, n.args = o.foreignDirectory(victim.id), peersFlags(o.nodes)

	// The sole founder of another cluster looks like our own founder after a wipe.
	o.requireRefusal(n, "different clusters|it had another disk before", o.others(victim))
	o.repair(victim)
}

func (o *operator) joinWithForeignDirectory(victim *node) {
	n := newNode(o.t, "spare", o.t.TempDir())
	n.data, n.args = o.foreignDirectory(n.id), joinFlags([]*node{victim})
	o.requireRefusal(n, "another cluster", o.nodes)
}

func (o *operator) growByPeers(victim *node) {
	n := newNode(o.t, "extra", o.t.TempDir())
	n.args = peersFlags(append(slices.Clone(o.nodes), n))

	usual := victim.args
	victim.kill()
	victim.args = n.args
	victim.start() // it exits, unless the members have changed before
	o.requireRefusal(n, "different clusters", o.others(victim))

	victim.kill()
	victim.args = usual
	victim.start()
}

func (o *operator) joinTwice(victim *node) {
	twin := newNode(o.t, victim.id, o.t.TempDir())
	twin.args = joinFlags(o.nodes)
	o.requireRefusal(twin, "another --id", o.nodes)

	_, status := o.awaitLeader(o.nodes...)
	require.Contains(o.t, status.Configuration, api.Member{ID: victim.id, Address: victim.peer, Voter: true})
}

func (o *operator) rejoinRemoved(victim *node) {
	if missesItsRemoval := o.rand.IntN(2) == 0; missesItsRemoval {
		victim.kill()
	}
	o.removeMember(victim)
	o.requireService(o.nodes)

	victim.kill()
	victim.args = joinFlags(o.nodes)
	victim.start()
	victim.awaitUnhealthy()

	// The removed node keeps running during the later mistakes.
	o.join()
}

// removeWrongMembers removes healthy members while the victim is dead. That is harmless until three are left.
func (o *operator) removeWrongMembers(victim *node) {
	victim.kill()
	o.nodes = o.others(victim)
	for len(o.nodes) > 2 {
		o.removeMember(o.pick(o.nodes))
	}

	wrong, client := o.pick(o.nodes), o.pick(o.nodes).open(0)
	await(o.t, func() error {
		_, err := client.RemoveMember(o.t.Context(), wrong.id)
		require.Error(o.t, err, "%s was removed although %s is dead", wrong.id, victim.id)
		if api.CodeOf(err) != replica.NoLiveMajority {
			return err
		}
		return nil
	})
	o.requireService(o.nodes)

	o.nodes = append(o.nodes, victim)
	o.repair(victim)
}

// requireExit starts a node that must end by itself, and give the reason.
func (o *operator) requireExit(n *node, reason string) {
	o.t.Helper()
	require.NoError(o.t, os.RemoveAll(n.log))
	n.start()
	require.Equal(o.t, 1, n.exitCode())
	require.Regexp(o.t, reason, n.logs())
}

// transferTo makes a member the leader, although clients are writing.
func (o *operator) transferTo(n *node, running []*node) {
	o.t.Helper()
	await(o.t, func() error {
		leader, _ := o.awaitLeader(running...)
		if leader == n {
			return nil
		}
		_, err := leader.open(0).TransferLeadership(o.t.Context(), n.id)
		return fmt.Errorf("%s does not lead yet: %v", n.id, err)
	})
}

// bootWipedFounderFirst lets the founder's stand-in elect itself, and perhaps take a write, before any member can dial
// it. If the founder has been replaced by now, it wipes the victim instead.
func (o *operator) bootWipedFounderFirst(victim *node) {
	founder := o.nodes[0]
	if founder.id != "n1" {
		o.wipeDirectory(victim)
		return
	}
	o.writers.ask(o.others(founder)...)

	n := o.standIn(founder)
	n.peer = testport.Reserve(o.t)
	n.start()
	_, theirs := o.awaitLeader(n)
	_, ours := o.awaitLeader(o.others(founder)...)
	require.NotEqual(o.t, ours.ClusterID, theirs.ClusterID, "the split is hidden")
	if o.rand.IntN(2) == 0 {
		_, err := n.open(writerRetries).Put(o.t.Context(), sharedKey, "split")
		require.NoError(o.t, err)
	}

	n.kill()
	n.peer = founder.peer
	o.requireExit(n, "it had another disk before")
	o.requireService(o.others(founder))
	o.repair(founder)
}

// restartWipedAndRemoved restarts the wiped node where no witness can reach it.
func (o *operator) restartWipedAndRemoved(victim *node) {
	n := o.standIn(victim)
	o.requireExit(n, "it had another disk before")
	o.removeMember(victim)

	n.peer = testport.Reserve(o.t)
	o.requireExit(n, "it had another disk before")
	o.join()
}

func (o *operator) deleteWriteAheadLog(victim *node) {
	n := o.standIn(victim)
	require.NoError(o.t, os.CopyFS(n.data, os.DirFS(victim.data)))
	logs, err := filepath.Glob(filepath.Join(n.data, "*.log"))
	require.NoError(o.t, err)
	for _, name := range logs {
		require.NoError(o.t, os.Remove(name))
	}

	for range 2 { // the first start must not cover up the loss
		o.requireExit(n, "has lost")
	}
	o.requireService(o.others(victim))
	o.repair(victim)
}

// moveWhileOneIsDown lets the victim miss the new address of the member that then leads.
func (o *operator) moveWhileOneIsDown(victim *node) {
	for len(o.nodes) < 5 { // two members will be down at once
		o.awaitVoters(o.join())
	}
	running := o.others(victim)
	moved := o.pick(running)
	staying := slices.DeleteFunc(slices.Clone(running), func(n *node) bool { return n == moved })
	o.writers.ask(staying...)
	victim.kill()
	moved.kill()

	moved.peer, moved.args = testport.Reserve(o.t), joinFlags(staying)
	if moved.id == "n1" {
		moved.args = peersFlags([]*node{moved})
	}
	client := staying[0].open(0)
	await(o.t, func() error {
		_, err := client.AddMember(o.t.Context(), moved.id, moved.peer)
		return err
	})
	moved.start()
	o.transferTo(moved, running)

	victim.start()
	o.awaitCaughtUp(victim, moved)
}

func (o *operator) mistypeClusterName(victim *node) {
	startTwice := func(n *node) {
		usual := n.args
		n.args = append(slices.Clone(usual), "--cluster", "typo")
		o.requireRefusal(n, "the same --cluster", o.others(n))
		n.args = usual
		n.start()
	}

	victim.kill()
	startTwice(victim)
	startTwice(o.add(joinFlags(o.nodes)...))
}

// disputeFormerMember leaves the directories as release 6 did, if a replaced machine once started with an empty one. A
// new member then copies one side's view, and must still follow the other side.
func (o *operator) disputeFormerMember(victim *node) {
	other := o.pick(o.others(victim))
	for _, n := range []*node{other, victim} {
		o.writers.ask(o.others(n)...)
		n.kill()
		disks, err := server.OpenDisks(n.data)
		require.NoError(o.t, err)
		disks.Others["former"] = "as seen by " + string(n.id)
		text, err := json.Marshal(disks)
		require.NoError(o.t, err)
		require.NoError(o.t, os.WriteFile(filepath.Join(n.data, "disks.json"), text, 0o644))
		n.start()
		o.requireService(o.nodes)
	}

	o.transferTo(other, o.nodes)
	joined := o.join()
	o.awaitVoters(joined)
	o.transferTo(victim, o.nodes)
	o.awaitCaughtUp(joined, victim)
}
