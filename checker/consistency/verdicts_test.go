package consistency_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
)

// parse reads a history of sequential operations, one per line:
//
//	1 w x 5       process 1 writes 5 to x
//	1 r x 5       process 1 reads 5 from x; "-" means absent
//	1 cas x 5 6   process 1 replaces 5 by 6
//	1 no x 5 6 7  the same, refused because it found 7
//
// A "?" before the process means that the outcome is unknown, a "!" that it failed.
func parse(t *testing.T, text string) history.History {
	b := history.NewBuilder()
	for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
		words := strings.Fields(line)
		outcome := history.OK
		switch words[0] {
		case "?":
			outcome, words = history.Unknown, words[1:]
		case "!":
			outcome, words = history.Failed, words[1:]
		}
		var p history.Process
		_, err := fmt.Sscan(words[0], &p)
		require.NoError(t, err)
		in, out := history.Input{Key: words[2]}, history.Output{}
		value := func(i int) history.Value { return history.Value(strings.TrimPrefix(words[i], "-")) }
		switch words[1] {
		case "w":
			in.F, in.Value = history.Write, value(3)
		case "r":
			in.F, out.Value = history.Read, value(3)
		case "cas":
			in.F, in.Expect, in.Value, out.Swapped = history.CAS, value(3), value(4), true
		case "no":
			in.F, in.Expect, in.Value, out.Value = history.CAS, value(3), value(4), value(5)
		default:
			t.Fatalf("line %q", line)
		}
		b.Invoke(p, "n1", in, 0)
		b.Complete(p, out, outcome, "", 0)
	}
	return b.History(0)
}

func judge(h history.History) consistency.Result {
	v := linearizable.Of(models.Register{}).Check(context.Background(), h, checker.Limits{})
	return consistency.Check(context.Background(), h, history.Initial{}, v, checker.Limits{})
}

// statuses maps each model to its status, in letters: v, i or u.
func statuses(l consistency.Result) string {
	var text strings.Builder
	for _, r := range l.Verdicts {
		text.WriteString(r.Status.String()[:1])
	}
	return text.String()
}

// Each history violates one session guarantee. They follow the examples of Terry, Demers, Petersen,
// Spreitzer, Theimer and Welch, "Session guarantees for weakly consistent replicated data", 1994.
// Each has its own keys and processes, so that they can be concatenated, and all of them converge.
const (
	// Section 3.1, example 1: a password is changed, but the old one is still required.
	password = `
		11 w password 1
		11 w password 2
		11 r password 1
		11 r password 2
		12 r password 2`
	// Section 3.2, example 3: a meeting appears in a calendar, and then disappears.
	calendar = `
		21 w meeting 1
		22 r meeting 1
		22 r meeting -
		22 r meeting 1
		21 r meeting 1`
	// Section 3.3, example 6: a reply is shown without the article that it answers.
	board = `
		31 w article 1
		32 r article 1
		32 w reply 1
		33 r reply 1
		33 r article -
		33 r article 1
		32 r article 1
		32 r reply 1`
	// Section 3.4, example 9: a programmer updates a library and then the code that needs it, but a
	// replica has only the new code.
	library = `
		41 w library 1
		41 w library 2
		41 w code 1
		42 r code 1
		42 r library 1
		42 r library 2
		41 r library 2
		41 r code 1`
)

// Each history satisfies the model in its name, and no stronger model. The letters are the verdicts,
// strongest first: linearizable, sequential, causal, monotonic reads, monotonic writes, read
// your writes, writes follow reads, eventual.
var examples = []struct {
	name, history, want, summary string
}{
	// Each operation takes effect atomically, as defined by Herlihy and Wing, "Linearizability: a
	// correctness condition for concurrent objects", 1990.
	{"linearizable", `
		1 w x 1
		2 r x 1
		1 r x 1`, "vvvvvvvv", "Still holds: linearizability."},
	// Sequential consistency ignores real time (Attiya and Welch, "Sequential consistency versus
	// linearizability", 1994). So a process may "read arbitrarily stale state"
	// (jepsen.io/consistency/models/sequential).
	{"sequential: a stale read by another process", `
		1 w x 1
		2 r x -
		1 r x 1
		2 r x 1`, "ivvvvvvv", "Still holds: sequential consistency."},
	// Bouajjani, Enea, Guerraoui and Hamza, "On verifying causal consistency", POPL 2017, figure
	// 2(d), with final reads added. The paper shows that it satisfies every variant of causal
	// consistency, but is not sequential. It needs more than one key.
	{"causal: figure 2(d) of Bouajjani et al.", figure2["d"] + `
		1 r x 2
		1 r y 2
		2 r y 2`, "iivvvvvv", "Still holds: causal consistency; sequential consistency is broken: Process 1 wrote 1 to x and then read nothing from y and then wrote 1 to y"},
	// Lamport, "How to make a multiprocessor computer that correctly executes multiprocess
	// programs", 1979: both processes enter the critical section. Final reads are added.
	{"causal: each of two processes misses the other's write", `
		1 w a 1
		2 w b 1
		1 r b -
		2 r a -
		1 r b 1
		2 r a 1
		1 r a 1
		2 r b 1`, "iivvvvvv", "Still holds: causal consistency; sequential consistency is broken: Process 1 wrote 1 to a and then read nothing from b, but process 2 wrote 1 to b and then read nothing from a, which no single order has."},
	// Causal memory orders only causally related operations (Ahamad, Neiger, Burns, Kohli and
	// Hutto, "Causal memory: definitions, implementation, and programming", 1995), so concurrent
	// writes may be seen in opposite orders.
	{"causal: concurrent writes seen in opposite orders", `
		1 w x 1
		2 w x 2
		3 r x 1
		4 r x 2
		3 r x 2
		4 r x 1
		3 r x 2
		4 r x 2`, "iivvvvvv", "Still holds: monotonic reads; unbroken but untested: causal consistency; sequential consistency is broken: No single order fits these 4 sequences. Process 1 wrote 1 to x. Process 2 wrote 2 to x."},
	// Based on figure 2(e) of Bouajjani et al., where a process reads a value older than one that
	// it learned of through another process. Here the chain is longer, so that no session guarantee
	// is broken.
	{"all session guarantees: a chain over three processes", `
		1 w x 1
		2 r x 1
		2 w y 1
		3 r y 1
		3 w z 1
		4 r z 1
		4 r x -
		5 r x 1
		4 r x 1
		4 r y 1
		5 r y 1
		5 r z 1`, "iiivvvvv", "Still holds: monotonic reads, writes follow reads; unbroken but untested: monotonic writes, read your writes; causal consistency is broken: Process 4 read nothing from x after it had learned that process 1 wrote 1 to x"},
	{"monotonic reads only", password + board + library, "iiiviiiv",
		"Still holds: monotonic reads; monotonic writes is broken: "},
	{"monotonic writes only", password + calendar + board, "iiiiviiv",
		"Still holds: eventual consistency; unbroken but untested: monotonic writes; monotonic reads is broken: "},
	{"read your writes only", calendar + board + library, "iiiiiviv",
		"Still holds: read your writes; monotonic reads is broken: "},
	{"writes follow reads only", password + calendar + library, "iiiiiivv",
		"Still holds: eventual consistency; unbroken but untested: writes follow reads; monotonic reads is broken: "},
	// Vogels, "Eventually consistent", 2009: without new updates, all reads eventually return the
	// last value. Until then they may return anything.
	{"eventual only", password + calendar + board + library, "iiiiiiiv", "Still holds: eventual " +
		"consistency; monotonic reads is broken: Process 22 read 1 from meeting and then read nothing from meeting, which is older."},
	{"nothing: replicas that never agree", password + calendar + board + library + `
		1 w x 1
		1 r x 1
		2 r x -`, "iiiiiiii", "None of the weaker consistency models is known to hold."},
}

func TestAdjacentModelsAreDistinguished(t *testing.T) {
	for _, hand := range examples {
		l := judge(parse(t, hand.history))
		require.Equal(t, hand.want, statuses(l), "%s: %+v", hand.name, l.Verdicts)
		if !strings.HasPrefix(l.Summary(), hand.summary) {
			t.Errorf("%s: %s", hand.name, l.Summary())
		}
		for _, r := range l.Verdicts {
			require.Equal(t, r.Status == checker.Valid && !r.Untested, r.Reason == "", "%s: %s", hand.name, r.Model)
			require.Equal(t, r.Status == checker.Invalid, len(r.Ops) > 0, "%s: %s", hand.name, r.Model)
		}
	}
}

func TestOnlyWhatAHistoryCouldRefuteStillHolds(t *testing.T) {
	const staleRead = "8 w s 1\n9 r s -\n"
	for text, want := range map[string][]string{
		"1 w x 1\n2 r x 1":                   nil,
		"1 w x 1\n1 r y -":                   nil,
		"1 r x -\n1 w x 1":                   nil,
		"1 w x 1\n1 w y 1\n2 r x 1\n2 r y 1": nil,
		"1 w x 1\n1 r x 1":                   {consistency.Sequential, consistency.Causal, consistency.ReadYourWrites},
		"1 w x 1\n2 r x 1\n2 r x 1":          {consistency.MonotonicReads},
		"1 w x 1\n1 w y 1\n2 r y 1\n2 r x 1": {consistency.MonotonicWrites},
		"1 r s 1\n1 w y 1\n2 r y 1\n2 r s 1": {consistency.WritesFollowReads},
	} {
		var tested []string
		for _, v := range judge(parse(t, staleRead+text)).Verdicts {
			if v.Status == checker.Valid && !v.Untested && v.Model != consistency.Eventual {
				tested = append(tested, v.Model)
			}
		}
		require.Equal(t, want, tested, text)
	}
}
