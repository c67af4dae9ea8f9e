package maelstromcmd

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/checker/isolation"
	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/checkout"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/redact"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/workload"
	"senkei/internal/run/usage"
)

// maelstromFlags are the flags of "senkei maelstrom test". Most of them take their names and meanings from Maelstrom's
// own flags. As in Maelstrom, times are numbers without a unit.
type maelstromFlags struct {
	workload, program         string
	options                   workload.Options
	nodeCount, testCount      int
	nodes, singleNodes        []string
	nodesFile                 string
	concurrency, availability string
	timeLimit, settle         float64 // seconds
	latency                   int     // milliseconds
	distribution              string
	nemesis, models           []string
	nemesisInterval           float64 // seconds
	logStderr                 bool
	logSend, logReceive       bool

	schedule, store string
	seed            uint64
	json            bool
	limits          cli.CheckLimits
}

// Upper bounds on the flags of "senkei maelstrom test".
const (
	maelstromClientsMax = 10_000
	secondsPerDay       = 24 * 60 * 60
)

func (f *maelstromFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVarP(&f.workload, "workload", "w", workload.LinKV,
		"what clients do: "+strings.Join(workload.Names(), ", "))
	flags.StringVar(&f.program, "bin", "", "the `PROGRAM` that runs a node")
	flags.IntVar(&f.nodeCount, "node-count", 0, "how many nodes, named from n0 (default: 5, named from n1)")
	flags.StringSliceVar(&f.nodes, "nodes", nil, "the `NAMES` of the nodes, unless --node-count is given")
	flags.StringSliceVarP(&f.singleNodes, "node", "n", nil, "the `NAME` of one more node; may be repeated")
	flags.StringVar(&f.nodesFile, "nodes-file", "", "a `FILE` with the name of a node on each line")
	flags.Float64Var(&f.timeLimit, "time-limit", 60, "for how many `SECONDS` the clients run")
	flags.Float64Var(&f.options.Rate, "rate", 5, "requests a second, from all clients together")
	flags.StringVar(&f.concurrency, "concurrency", "1n", "how many clients: a `NUMBER`, or 2n for twice the nodes")
	flags.IntVar(&f.latency, "latency", 0, "the mean delay of a message between servers, in `MILLISECONDS`")
	flags.StringVar(&f.distribution, "latency-dist", string(network.Constant),
		"how the delay varies: "+textfmt.JoinNames(network.Distributions, distributionName))
	flags.StringSliceVar(&f.nemesis, "nemesis", nil, "`KINDS` of faults: "+strings.Join(maelstrom.FaultNames(), ", "))
	flags.Float64Var(&f.nemesisInterval, "nemesis-interval", 10,
		"mean `SECONDS` of each fault and of the gap between faults; less if the run is short")
	flags.StringVar(&f.options.Topology, "topology", "grid",
		"the neighbours that broadcast suggests: "+strings.Join(workload.Topologies(), ", "))
	flags.StringVar(&f.availability, "availability", "",
		"the `SHARE` of the requests that must succeed: 0 to 1, or total")
	flags.StringSliceVar(&f.models, "consistency-models", []string{string(isolation.StrictSerializable)},
		"the isolation `LEVELS` that transactions must have")
	flags.IntVar(&f.options.KeyCount, "key-count", 10, "how many keys kafka and transactions use at the same time")
	flags.IntVar(&f.options.TxnLength, "max-txn-length", 4, "the most operations in a transaction")
	flags.IntVar(&f.options.WritesPerKey, "max-writes-per-key", 16,
		"the most writes to a key, in kafka and transactions")
	flags.IntVar(&f.testCount, "test-count", 1, "how many times to run the test, unless it fails")
	flags.BoolVar(&f.logStderr, "log-stderr", false, "print the nodes' standard error")
	flags.BoolVar(&f.logSend, "log-net-send", false, "print each message when it is sent")
	flags.BoolVar(&f.logReceive, "log-net-recv", false, "print each message when it is received")

	flags.Float64Var(&f.settle, "settle", 10, "for how many `SECONDS` replicas may catch up before the final reads")
	flags.StringVar(&f.schedule, "schedule", "",
		"a YAML `FILE` that says which fault happens when, instead of --nemesis")
	flags.Uint64Var(&f.seed, "seed", 0, "seed of all random choices (default: a random one, which is printed)")
	flags.StringVar(&f.store, "results", checkout.ResultsDir(), cli.ResultsUsage)
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	f.limits.AddFlags(cmd)
}

func distributionName(d network.Distribution) string { return string(d) }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// resolve validates the flags, and returns the test that they describe. The args parameter holds the command-line
// arguments for the node program. Their credentials are replaced in place by references to the environment.
func (f *maelstromFlags) resolve(args []string) (t harness.Test, s maelstrom.Settings, err error) {
	for i, name := range f.nemesis {
		f.nemesis[i] = strings.TrimSpace(name) // Maelstrom allows spaces around commas
	}
	if err := f.validate(); err != nil {
		return t, s, err
	}
	if err := redact.ExportArgs(args); err != nil {
		return t, s, usage.Wrap(err)
	}
	s = maelstrom.Settings{
		Args: args, Workload: f.options,
		Latency: network.Latency{
			Mean: time.Duration(f.latency) * time.Millisecond, Distribution: network.Distribution(f.distribution),
		},
	}
	s.Workload.Settle = seconds(f.settle)
	if s.Workload.Nodes, err = f.nodeNames(); err != nil {
		return t, s, err
	}
	w, err := workload.New(f.workload, s.Workload)
	if err != nil {
		return t, s, usage.Wrap(err)
	}

	t = maelstrom.NewTest(f.program, w, s)
	t.Nemesis, t.Time = f.nemesis, harness.Duration(seconds(f.timeLimit))
	t.Hold = harness.Duration(seconds(f.nemesisInterval))
	t.Interval = t.Hold

	var errs [4]error
	s.Program, errs[0] = maelstrom.FindProgram(f.program)
	s.Availability, errs[1] = parseAvailability(f.availability)
	t.Clients, errs[2] = parseConcurrency(f.concurrency, len(t.Nodes))
	if w.Object == history.OnStore {
		t.Level, errs[3] = maelstrom.StrongestLevel(f.models)
	}
	return t, s, cmp.Or(errs[:]...)
}

func (f *maelstromFlags) validate() error {
	for _, name := range f.nemesis {
		if !slices.Contains(maelstrom.FaultNames(), name) {
			return usage.Errorf("--nemesis %q: choose from %s", name, strings.Join(maelstrom.FaultNames(), ", "))
		}
	}
	if f.schedule != "" && len(f.nemesis) > 0 {
		return usage.Errorf("--schedule and --nemesis both choose the faults; pass only one")
	}
	if !slices.Contains(network.Distributions, network.Distribution(f.distribution)) {
		return usage.Errorf("--latency-dist %q: choose one of %s",
			f.distribution, textfmt.JoinNames(network.Distributions, distributionName))
	}
	if f.options.Rate != 0 {
		if err := checkNumber("--rate", f.options.Rate, 0.001, 1e6); err != nil {
			return err
		}
	}
	return cmp.Or(
		usage.CheckRange("--node-count", cmp.Or(f.nodeCount, 1), 1, maelstrom.NodesMax),
		checkNumber("--time-limit", f.timeLimit, 0.01, secondsPerDay),
		checkNumber("--settle", f.settle, 0.01, 50), // the harness gives up on final reads after a minute
		checkNumber("--nemesis-interval", f.nemesisInterval, 0.1, secondsPerDay),
		usage.CheckRange("--latency", f.latency, 0, 600_000),
		usage.CheckRange("--key-count", f.options.KeyCount, 1, 1_000_000),
		usage.CheckRange("--max-txn-length", f.options.TxnLength, 1, 1000),
		usage.CheckRange("--max-writes-per-key", f.options.WritesPerKey, 1, 1_000_000),
		usage.CheckRange("--test-count", f.testCount, 1, 1_000_000),
		f.limits.Validate(),
	)
}

// checkNumber is like usage.CheckRange, for a floating-point flag. It rejects NaN too.
func checkNumber(flag string, value, low, high float64) error {
	if value >= low && value <= high {
		return nil
	}
	return usage.Errorf("%s %g: choose a number from %g to %g", flag, value, low, high)
}

// nodeNames returns the nodes that the flags choose.
func (f *maelstromFlags) nodeNames() ([]history.NodeID, error) {
	return maelstrom.NodeChoice{Count: f.nodeCount, File: f.nodesFile, Names: slices.Concat(f.nodes, f.singleNodes)}.Nodes()
}

func parseAvailability(text string) (float64, error) {
	switch text {
	case "":
		return 0, nil
	case "total":
		return 1, nil
	}
	share, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, usage.Errorf("--availability %q: write total, or a number from 0 to 1", text)
	}
	return share, checkNumber("--availability", share, 0, 1)
}

func parseConcurrency(text string, nodes int) (int, error) {
	digits, isPerNode := strings.CutSuffix(text, "n")
	number, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return 0, usage.Errorf("--concurrency %q: write a number of clients, or 2n for twice the nodes", text)
	}
	clients := int(number)
	if isPerNode {
		clients *= nodes
	}
	return clients, usage.CheckRange("--concurrency", clients, 1, maelstromClientsMax)
}

// commandLine returns the shell command that repeats this run, including its seed. args holds the arguments
// of the node program.
func (f *maelstromFlags) commandLine(cmd *cobra.Command, args []string) string {
	var words []string
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		list, isList := flag.Value.(pflag.SliceValue)
		switch {
		case slices.Contains([]string{"seed", "test-count", "json", "verbose"}, flag.Name):
		case isList:
			words = append(words, "--"+flag.Name, strings.Join(list.GetSlice(), ","))
		case flag.Value.Type() == "bool":
			words = append(words, "--"+flag.Name+"="+flag.Value.String())
		default:
			words = append(words, "--"+flag.Name, flag.Value.String())
		}
	})
	words = append(words, "--seed", strconv.FormatUint(f.seed, 10))
	if len(args) > 0 {
		words = append(append(words, "--"), args...)
	}
	return cmdline.Senkei("maelstrom test").Args(words...).String()
}
