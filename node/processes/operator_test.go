//go:build linux

package processes

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/api"
	"senkei/node/raft"
	"senkei/node/replica"
)

var operatorSeeds = flag.Int("operator-seeds", 4, "the number of seeds for TestAClusterSurvivesItsOperator")

// mistakes lists what an operator may do to a member. Each mistake leaves a majority intact and running, and ends with
// the documented repair.
var mistakes = []struct {
	name string
	make func(o *operator, victim *node)
}{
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

// Clients write throughout. The cluster must serve them during every mistake, lose no acknowledged write, and end with
// one state. No intact node may exit. A seed fixes the operator's choices, but not the timing of the processes.
func TestAClusterSurvivesItsOperator(t *testing.T) {
	const mistakesPerSeed = 4
	for seed := 1; seed <= *operatorSeeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			t.Logf("go test ./node/processes -run '%s$' -operator-seeds %d", t.Name(), seed)
			o := newOperator(t, rand.New(rand.NewPCG(uint64(seed), 0)))

			for range mistakesPerSeed {
				mistake, victim := mistakes[o.rand.IntN(len(mistakes))], o.pick(o.nodes)
				t.Logf("at %s, the operator %s", victim.id, mistake.name)
				o.writers.ask(o.others(victim)...)
				mistake.make(o, victim)

				o.awaitVoters(o.nodes...)
				o.requireService(o.nodes)
			}

			o.writers.verify()
			o.awaitAgreement()
		})
	}
}

// An operator makes mistakes on a cluster under load.
type operator struct {
	*cluster
	rand    *rand.Rand
	writers *load
}

func newOperator(t *testing.T, random *rand.Rand) *operator {
	size := []int{3, 3, 5}[random.IntN(3)]
	margin := []string{"5", "10000"}[random.IntN(2)] // a short log makes nodes catch up from snapshots
	c := newCluster(t, size, "--snapshot-margin", margin).start()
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
	o.requireRefusal(n, "different clusters", o.others(victim))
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
	victim.start()
	o.requireRefusal(n, "different clusters", o.nodes)
	victim.args = usual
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
