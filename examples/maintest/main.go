// Command maintest is "make test-linearizable", written with Senkei's own packages. It needs Docker, and the
// executables that "make build" makes on Linux:
//
//	make build && go run ./examples/maintest
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster/docker"
	"senkei/harness/systems/node"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func main() {
	fmt.Println("Testing five nodes for a minute.")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	result, err := run(ctx, rand.Uint64(), time.Minute)
	stop()
	if err != nil {
		log.Fatal(err)
	}

	fmt.Printf("%s: %s\nReport: %s\n", result.Verdict, result.Checks.Summary, result.Report)
	os.Exit(result.ExitCode)
}

func run(ctx context.Context, seed uint64, length time.Duration) (result harness.Result, err error) {
	// Ten clients use two registers on five Raft nodes. Their logs are short, so that followers come to need snapshots.
	t := harness.Test{
		Name: "node-register", System: "node", Runtime: "docker", Workload: "register", Profile: nemesis.DefaultMix,
		Nodes: []history.NodeID{"n1", "n2", "n3", "n4", "n5"}, NodeArgs: []string{"--snapshot-margin=100"},
		Clients: 10, Direct: true, Keys: 2, OpsPerKey: 400, OpTimeout: harness.Duration(time.Second),
		Seed: seed, Started: time.Now().UTC(), Time: harness.Duration(length), MajorityServes: true,
	}
	parts := harness.Parts{
		Runtime:  docker.New(docker.Options{Run: fmt.Sprint("maintest-", os.Getpid()), AgentBinary: "bin/senkei-agent"}),
		System:   node.System{Path: "bin/senkei-node", Args: t.NodeArgs, CompareReplicas: true},
		Workload: workloads.Register(),
	}

	// Plan: the seed chooses among the faults that the runtime offers.
	parts.Schedule, err = harness.Plan(t, nemesis.Kinds(), parts.Runtime.Offers(parts.System))
	if err != nil {
		return result, err
	}
	t.Nemesis = parts.Schedule.Kinds()

	// Run: start the containers, and record the clients' history under those faults.
	dir, err := harness.NewDir("store", t.Name, t.Started)
	if err != nil {
		return result, err
	}
	if err := harness.Run(ctx, t, parts, dir); err != nil {
		return result, err
	}

	// Check and report, from the recorded files alone.
	return harness.Judge(ctx, dir, parts.Workload, harness.RunProperties(), checker.Limits{})
}
