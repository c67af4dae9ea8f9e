package python

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/sim/simulation"
)

// variant writes raft.py with pairs of old and new text, and returns its path.
func variant(t *testing.T, pairs ...string) string {
	source, err := os.ReadFile("raft.py")
	require.NoError(t, err)
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(t, string(source), pairs[i])
	}
	file := filepath.Join(t.TempDir(), "raft.py")
	require.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer(pairs...).Replace(string(source))), 0o644))
	return file
}

const batch = "before:before + 100"

// courseSeeds returns the seeds that the course tells students to run at a stage.
func courseSeeds(t *testing.T, stage string) (first, last uint64) {
	page, err := os.ReadFile("../../docs/course/7-from-an-empty-file.md")
	require.NoError(t, err)
	require.Contains(t, string(page), "--profile "+stage)
	_, advice, found := strings.Cut(string(page), "run `--seeds ")
	require.True(t, found)
	_, err = fmt.Sscanf(advice, "%d-%d` before you go on", &first, &last)
	require.NoError(t, err)
	return first, last
}

func TestTheStagesFindTypicalMistakes(t *testing.T) {
	testlevel.Slow(t, testlevel.Python)
	const put, request = "self.put(at, m[\"entries\"][i:])", "        op = {name"
	for name, c := range map[string][]string{
		"votes twice":       {"elect", "self.vote in (None, candidate) and ", ""},
		"counts old votes":  {"elect", `m["term"] == self.term and m["granted"]`, `m["granted"]`},
		"votes for any log": {"write", " and complete", ""},
		"reads locally": {"write", request, `        if event["f"] == "read":
            return self.reply(event["id"], value=self.store.get(event["key"]))
` + request},
		"commits old terms": {"write", "self.term_of(entry) == self.term and ", ""},
		"forgets its vote":  {"restart", `{"term": term, "vote": vote}`, `{"term": term}`},
		"never writes":      {"restart", `self.wants.append({"write": changes})`, "pass"},
		"answers before it writes": {
			"restart", put, `self.send(leader, "appended", ok=True, last=before + len(m["entries"])); ` + put,
		},
		"always truncates": {"catch-up", `at > len(self.log) or self.term_of(at) != entry["term"]`, "True"},
		"commits unverified entries": {
			"catch-up", `min(m["commit"], last)`, `min(m["commit"], len(self.log))`,
			batch, "before:before + self.random.randrange(2) * 100", // some heartbeats are empty
		},
		"two changes at once": {"change-members", "self.changed <= self.commit and ", ""},
	} {
		t.Run(name, func(t *testing.T) {
			first, last := courseSeeds(t, c[0])
			_, failed := newSweep(t, pythonCommand(t, variant(t, c[1:]...)), c[0], 0, first, last).Run(t.Context())
			require.NotNil(t, failed)
			require.NotEqual(t, "panic", failed.Class(), failed.Text())
			t.Logf("seed %d: %s", failed.Seed, failed.Class())
		})
	}
}

func TestRestartStageRejectsARaftWithoutADiskAtOnce(t *testing.T) {
	diskless := []string{`self.wants.append({"write": changes})`, "pass"}
	for class, pairs := range map[string][]string{
		"durable before sent": diskless,
		// Without a status, only a crash of a majority reveals the loss.
		simulation.ClassLinearizability: append([]string{`self.wants.append({"status": status})`, "pass"}, diskless...),
	} {
		t.Run(class, func(t *testing.T) {
			_, failed := newSweep(t, pythonCommand(t, variant(t, pairs...)), "restart", 0, 1, 1).Run(t.Context())
			require.NotNil(t, failed)
			require.Equal(t, class, failed.Class(), failed.Text())
		})
	}
}

func TestForgottenVoteDoesNotPassSilently(t *testing.T) {
	file := variant(t, `{"term": term, "vote": vote}`, `{"term": term}`,
		"self.tell(term=self.term, vote=self.vote, first=1, log=self.log)", "pass",
		`{"status": status}`, `{"status": {k: status[k] for k in ("term", "vote", "leader") if k in status}}`)
	all := newSweep(t, pythonCommand(t, file), "restart", 0, 1, 3)
	_, failed := all.Run(t.Context())
	require.Nil(t, failed)
	require.Contains(t, strings.Join(all.Unchecked(), "\n"), `durable before sent: report "term" and "vote"`)
}

func TestRunEndsSoonAfterBrokenNodesBeginToQuarrel(t *testing.T) {
	command := pythonCommand(t, variant(t, " and complete", ""))
	counts, failed := newSweep(t, command, "catch-up", 0, 2, 2).Run(t.Context())
	require.NotNil(t, failed)
	require.Equal(t, "leader completeness", failed.Class())
	require.Less(t, counts.Events, 20_000)
}

// preVote holds the methods for a round of pre-votes before each election (thesis §9.6).
const preVote = `    def poll(self) -> None:
        self.follow(None)
        self.supporters = {self.id}
        self.rest()
        for other in self.others:
            self.send(other, "pre?", last=len(self.log), last_term=self.term_of(len(self.log)))
        self.supported(self.id, {"granted": True})

    def polled(self, candidate: str, m: Json) -> None:
        good = (m["last_term"], m["last"]) >= (self.term_of(len(self.log)), len(self.log))
        self.send(candidate, "pre", granted=good and self.leader != self.id)

    def supported(self, voter: str, m: Json) -> None:
        if self.supporters and m["granted"]:
            self.supporters.add(voter)
            if self.majority(self.supporters):
                self.campaign()

`

// TestOtherDesignsPassEveryStage runs two Rafts that differ from raft.py, which stores each entry
// under its own key, sends batches, and backtracks by the follower's hint.
func TestOtherDesignsPassEveryStage(t *testing.T) {
	testlevel.Slow(t, testlevel.Python)
	const elected = "            self.match = {other: 0 for other in self.others}\n"
	for name, pairs := range map[string][]string{
		"sends and stores the whole log": {
			"self.next[other] - 1", "0", batch, ":", "PATIENCE = 250", "PATIENCE = 500",
			"self.log: list[Json] = []", `self.log: list[Json] = disk.get("log", [])`,
			"self.write(changes)", `self.write({"log": list(self.log)})`,
		},
		"pre-vote, no-op and back by one": {
			"            self.campaign()\n", "            self.poll()\n",
			"    def campaign(", preVote + "    def campaign(",
			"        self.votes = None\n", "        self.votes = None\n        self.supporters = set()\n",
			"        self.commit = 0\n", "        self.commit = 0\n        self.supporters = set()\n",
			`"vote": self.got_vote,`, `"vote": self.got_vote, "pre?": self.polled, "pre": self.supported,`,
			`min(before - 1, len(self.log))`, "before - 1", "PATIENCE = 250", "PATIENCE = 150", elected,
			elected + `            self.put(len(self.log) + 1, [{"term": self.term, "op": {"f": "read", "key": ""}}])` +
				"\n",
		},
	} {
		for _, stage := range []string{"elect", "write", "restart", "catch-up", "change-members"} {
			if _, failed := try(t, variant(t, pairs...), stage, 0, 4); failed != nil {
				t.Errorf("%s, %s, seed %d: %s", name, stage, failed.Seed, failed.Text())
			}
		}
	}
}
