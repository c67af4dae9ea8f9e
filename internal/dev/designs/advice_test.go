//go:build linux && (amd64 || arm64) && !portable

package designs

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
)

// This file tests the line "Try more" by doing what it says, from a first run until it names a search over many seeds.

// adviceStepsMax is the number of runs after which the advice must have arrived at a search.
const adviceStepsMax = 4

// adviceSample has the seeds that the slow tests follow.
var adviceSample = []uint64{1, 2, 3, 4}

func TestASampleOfAdviceLeadsSomewhere(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	newProject(t).followEach(t, adviceSample)
}

// TestAdvice prints a line for each command that it runs, and then the number of those that were advised.
func TestAdvice(t *testing.T) {
	if *storeRange == "" {
		t.Skip("only in make test-designs")
	}
	newProject(t).followEach(t, parseSeeds(t, *storeRange))
}

func (p project) followEach(t *testing.T, seeds []uint64) {
	var followed atomic.Int64
	t.Cleanup(func() { // after the parallel subtests
		fmt.Printf("\nFollowed the advice of %d valid runs, on %d stores\n", followed.Load(), len(seeds))
	})

	for _, seed := range seeds {
		t.Run(fmt.Sprint("store-", seed), func(t *testing.T) {
			t.Parallel()
			f := follower{project: p, t: t, store: drawStore(seed).repaired(), results: t.TempDir()}
			if *keepIn != "" {
				f.results = filepath.Join(*keepIn, t.Name())
			}
			followed.Add(int64(f.follow(f.drawFirstCommand())))
		})
	}
}

// repaired returns a store like s that keeps its promises, because only a valid run gives advice. It may still need all
// its nodes, or its primary.
func (s store) repaired() store {
	if s.defectBreaksDesign() {
		s.defect = noDefect
	}
	s.promisesMajority = s.promisesMajority && !s.breaksAvailability()
	s.exit = ""
	return s
}

// A follower is a user who pastes each advised command into a shell.
type follower struct {
	project
	t       *testing.T
	store   store
	results string
}

var tryMoreLine = regexp.MustCompile(`(?m)^Try more: +(.*?)( +#.*)?$`)

// follow runs the command and those that it leads to, and returns the number of the latter.
func (f follower) follow(command string) (followed int) {
	var earlier []record.Record
	for step := range adviceStepsMax + 1 {
		seed := f.store.runSeed(uint64(step))

		// Other seeds test something new by their nature, unless they go to requests that the store denies.
		if strings.HasPrefix(command, "senkei sim ") {
			_, output := f.requireVerdict(fmt.Sprintf("%s --seeds=%d --jobs=1", command, seed))
			require.NotContains(f.t, output, "No delete succeeded", f.repeatCommand())
			return step
		}

		require.True(f.t, strings.HasPrefix(command, "senkei run "), "%q is no command\n%s", command, f.repeatCommand())
		verdict, output := f.requireVerdict(fmt.Sprintf("%s --seed=%d", command, seed))
		if verdict == invalid { // a schedule may do more damage than any store survives
			return step
		}

		ended, err := harness.Dir(filepath.Join(f.results, "latest")).ReadTest()
		require.NoError(f.t, err)
		require.True(f.t, step == 0 || testsMore(ended, earlier), "%s tested nothing new:\n%s\n%s", command, output, f.repeatCommand())
		if verdict != valid {
			return step
		}

		advice := tryMoreLine.FindStringSubmatch(output)
		require.NotNil(f.t, advice, "%s\n%s", output, f.repeatCommand())
		command, earlier = advice[1], append(earlier, ended)
	}

	require.Fail(f.t, "the advice does not end", "%s\n%s", command, f.repeatCommand())
	return adviceStepsMax
}

// testsMore reports whether the run has tested something that none of the earlier ones has.
func testsMore(run record.Record, earlier []record.Record) bool {
	isNew := func(wasTested func(record.Record) bool) bool {
		return wasTested(run) && !slices.ContainsFunc(earlier, wasTested)
	}

	for _, omitted := range earlier[0].NotTested {
		hasName := func(o record.Omission) bool { return o.Name == omitted.Name }
		if isNew(func(t record.Record) bool { return !slices.ContainsFunc(t.NotTested, hasName) }) {
			return true
		}
	}
	for _, scene := range run.Played {
		if isNew(func(t record.Record) bool { return slices.Contains(t.Played, scene) }) {
			return true
		}
	}
	return false
}

// requireVerdict runs a command that senkei must accept.
func (f follower) requireVerdict(command string) (verdict, output string) {
	output, err := f.shell(command)
	match := verdictLine.FindStringSubmatch(output)
	require.NotNil(f.t, match, "%s gave no verdict (%v):\n%s\n%s", command, err, output, f.repeatCommand())

	summary := match[0]
	if match[1] == valid {
		summary = valid + " | " + adviceLine.FindString(output)
	}
	fmt.Printf("%s | %s | %s\n", f.store, command, strings.ReplaceAll(summary, "\n", ""))
	return match[1], output
}

func (f follower) shell(command string) (output string, err error) {
	cmd := exec.CommandContext(f.t.Context(), "sh", "-c", command+` --memory=16 --results="$RESULTS"`)
	cmd.Dir = f.dir
	path := filepath.Dir(f.senkei) + string(os.PathListSeparator) + os.Getenv("PATH")
	cmd.Env = append(os.Environ(), "SENKEI_SOURCE=", "PATH="+path, "RESULTS="+f.results)

	text, err := cmd.CombinedOutput()
	return string(text), err
}

func (f follower) repeatCommand() string {
	return fmt.Sprintf("repeat: %s TESTFLAGS='-run TestAdvice'", f.store.repeatCommand())
}

// drawFirstCommand returns the run with which the store's user begins. Every other user writes a schedule, and these take
// the kinds of fault in turn. The state machines of the reference store get the kinds that the drawn store cannot have.
func (f follower) drawFirstCommand() string {
	seed := f.store.drawSeed
	rng := rand.New(rand.NewPCG(seed, 1))

	description, err := f.store.description()
	require.NoError(f.t, err)
	system := f.writeFile(fmt.Sprintf("chameleon-%d.yaml", seed), description)
	drawn := cmdline.Senkei("run", system).Args("--runtime=sim").Args(f.store.runFlags()...)

	if seed%2 == 0 {
		return drawn.Args(pick(rng,
			[]string{"--profile=default"},
			[]string{"--profile=default", "--time=20s"},
			[]string{"--profile=default", "--clients=2"},
			[]string{"--profile=kill-all-twice", "--time=15s"},
			[]string{"--nemesis=kill,partition", "--time=15s"},
			[]string{"--nemesis=none", "--time=5s"},
			[]string{"--profile=mixed", "--time=15s"},
		)...).String()
	}

	kinds := nemesis.Kinds()
	kind := kinds[seed/2%uint64(len(kinds))]
	reference := cmdline.Senkei("run").Args("--runtime=sim", "--rate=20", pick(rng, "--nodes=3", "--nodes=5"))
	for range 5 {
		schedule := f.writeFile(fmt.Sprintf("schedule-%d.yaml", seed), []byte(drawSchedule(rng, kind)))
		for _, run := range []cmdline.Command{drawn, reference} {
			command := run.Args("--schedule="+schedule, "--time=15s").String()
			if _, err := f.shell(command + " --dry-run"); err == nil {
				return command
			}
		}
	}

	f.t.Skipf("no simulation has this fault: %s", kind.Example)
	return ""
}

var (
	targetsField = regexp.MustCompile(`targets: [\w-]+`)
	timeFields   = regexp.MustCompile(`at: \w+, for: [1-9]\w*`) // some kinds must last 0s
)

// drawSchedule returns one of the kind's examples with other targets. Its fault is too short for a failover, long enough
// for a quick one, or lasts nearly the whole run.
func drawSchedule(rng *rand.Rand, kind nemesis.Kind) string {
	step := pick(rng, append([]string{kind.Example}, kind.More...)...)
	step = targetsField.ReplaceAllString(step, "targets: "+pick(rng, "leader", "leader", "one", "all", "n3", "n5"))
	step = timeFields.ReplaceAllString(step, "at: 2s, for: "+pick(rng, "200ms", "3s", "12s"))
	return "- " + step + "\n"
}

// writeFile writes a file beside the store's source, and returns its name.
func (f follower) writeFile(name string, content []byte) string {
	require.NoError(f.t, os.WriteFile(filepath.Join(f.dir, name), content, 0o644))
	return name
}
