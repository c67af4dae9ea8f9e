package simulation

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
)

var harmlessSeeds = flag.Int("harmless-seeds", 8, "seeds for each harmless change of the node")

// harmlessChanges lists changes to package raft that break no promise. Each replaces one piece of a file. CHOSEN
// stands for the condition that the change is switched on, so that one build serves all of them.
var harmlessChanges = []struct{ name, file, old, new string }{
	{"one write at a time", "raft.go", "r.ready.Entries = r.log.takeUnstable()",
		"if busy := r.role == Leader && r.log.handed > r.log.stable; " +
			"!(CHOSEN && busy) { r.ready.Entries = r.log.takeUnstable() }"},
	{"three entries in an append", "replication.go", "r.sendAppend(id, entries)",
		"if CHOSEN { entries = entries[:min(3, len(entries))] }; r.sendAppend(id, entries)"},
	{"a heartbeat after entries too", "replication.go", "heartbeat = false\n", "heartbeat = heartbeat && CHOSEN\n"},
	{"no early answers", "replication.go", "\tr.answerEarly(m)\n", "if !(CHOSEN) { r.answerEarly(m) }\n"},
	{"two probes after a refusal", "replication.go", "\tr.sendAppend(m.From, nil)\n",
		"r.sendAppend(m.From, nil); if CHOSEN && m.Match%8 == 0 { r.sendAppend(m.From, nil) }\n"},
	{"followers commit only on heartbeats", "replication.go", "r.log.commitTo(min(m.Commit, reply.Match))",
		"if !(CHOSEN) || len(m.Entries) == 0 { r.log.commitTo(min(m.Commit, reply.Match)) }"},
	{
		"twice the margin", "snapshot.go", "held := l.applied - l.base\n",
		"held := l.applied - l.base; if CHOSEN { margin *= 2 }\n",
	},
	{"eight entries in an append", "replication.go", "entries := r.log.slice(p.next, budget)\n",
		"entries := r.log.slice(p.next, budget); if CHOSEN && len(entries) > 8 { entries = entries[:8:8] }\n"},
	{"commit index up to the match", "replication.go", "Commit: r.log.commit, Round: r.reads.round,",
		"Commit: func() uint64 { if CHOSEN { return min(r.log.commit, r.lead.peers[to].match) }; " +
			"return r.log.commit }(), Round: r.reads.round,"},
	{"compaction at three margins", "snapshot.go", "held < 2*margin {",
		"held < 2*margin || CHOSEN && held < 3*margin {"},
}

// harmlessDriver runs in the changed build. Its arguments are the number of changes and of seeds.
const harmlessDriver = `package simulation

import (
	"testing"

	"senkei/internal/sim"
	"senkei/node/raft"
)

func TestChangedNode(t *testing.T) {
	for raft.Variant = 1; raft.Variant <= %d; raft.Variant++ {
		differed := 0
		for seed := range uint64(%d) {
			p := planOf(t, seed+1, "swarm")
			o := Run(p, register, Options{})
			if o.Finding != nil && o.Finding.IsDesign() {
				differed++
				o = Run(p, register, Options{Rules: sim.Safety | sim.Liveness})
			}
			if o.Class != "" {
				t.Errorf("change %%d, seed %%d: %%s: %%s", raft.Variant, seed+1, o.Class, o.Text())
			}
		}
		t.Logf("change %%d: %%d design findings", raft.Variant, differed)
	}
}
`

func TestHarmlessChangesGetOnlyDesignFindings(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	sources := map[string]string{
		filepath.Join(root, "node/raft/change.go"): "package raft\n\nvar Variant int\n",
		filepath.Join(root, "internal/sim/simulation/changed_test.go"): fmt.Sprintf(harmlessDriver, len(harmlessChanges),
			*harmlessSeeds),
	}
	for i, change := range harmlessChanges {
		path := filepath.Join(root, "node/raft", change.file)
		if sources[path] == "" {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			sources[path] = string(text)
		}
		require.Equal(t, 1, strings.Count(sources[path], change.old), change.name)
		switched := strings.ReplaceAll(change.new, "CHOSEN", fmt.Sprintf("Variant == %d", i+1))
		sources[path] = strings.Replace(sources[path], change.old, switched, 1)
	}
	dir, replace := t.TempDir(), map[string]string{}
	for path, text := range sources {
		replace[path] = filepath.Join(dir, filepath.Base(path))
		require.NoError(t, os.WriteFile(replace[path], []byte(text), 0o644))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	path := filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(path, overlay, 0o644))
	out, err := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-v", "-overlay", path, "-run",
		"^TestChangedNode$", ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	t.Logf("%s", out)
}
