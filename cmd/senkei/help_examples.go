package main

import (
	"fmt"
	"strings"
)

// An introduction is the opening of a command's help.
type introduction struct {
	examples []example
	flags    string // the common flags, separated by spaces
	page     string // the page of the manual that says more, if any
}

type example struct{ command, comment string }

// introductions maps the name of each subcommand to its introduction.
var introductions = map[string]introduction{
	"": {
		examples: []example{
			{"senkei demo", "see a known bug found"},
			{"senkei run --time 20s", "test the reference store under random faults"},
			{"senkei system new", "describe your own store in system.yaml"},
			{"senkei hunt system.yaml", "attack it until it breaks a promise"},
			{"senkei view --open", "look at the last run"},
		},
	},
	"demo": {
		examples: []example{
			{"senkei demo", "then open the report: senkei view --open"},
			{"senkei demo --runtime local", "without containers"},
		},
		flags: "runtime",
		page:  "reports",
	},
	"run": {
		examples: []example{
			{"senkei run --time 20s", "the reference store, under random faults"},
			{"senkei run mystore.yaml --nemesis kill,pause", "your store, under these kinds of fault"},
			{"senkei run etcd --schedule failover.yaml", "your own faults; see senkei help schedules"},
			{"senkei run --schedule failover.yaml --dry-run", "only print the planned faults"},
		},
		flags: "time schedule dry-run nemesis workload nodes runtime seed",
		page:  "running",
	},
	"hunt": {
		examples: []example{
			{"senkei hunt mystore.yaml", "for five minutes"},
			{"senkei hunt mystore.yaml --runtime sim", "simulated, if the store is written in Go"},
			{"senkei hunt etcd --compose . --budget 30m", "on the services of your compose file"},
			{"senkei hunt mystore.yaml --keep-going --skip power", "every symptom, without power cuts"},
		},
		flags: "budget runtime keep-going skip known",
		page:  "hunt",
	},
	"sim": {
		examples: []example{
			{"senkei sim mystore.yaml", "your Go store, unchanged, on 100 seeds"},
			{"senkei sim kv.yaml --schedule s.yaml --budget 10m", "one schedule, many seeds"},
			{"senkei sim --seeds 1-10000 --fail-fast", "the reference node"},
			{"senkei sim --node ./mynode --profile elect", "a node of your own, in any language"},
		},
		flags: "seeds budget fail-fast schedule workload jobs",
		page:  "simulate",
	},
	"replay": {
		examples: []example{
			{"senkei replay store/latest", "the last run, on your current code"},
			{"senkei replay store/latest --debug n2 --at 6.3s", "a simulated Go store under Delve"},
			{"senkei replay store/latest --seeds", "before a fix, and after it"},
		},
		flags: "seeds save set debug at stacks-at tries system",
		page:  "diagnose",
	},
	"view": {
		examples: []example{
			{"senkei view --open", "the report of the last run"},
			{"senkei view store/latest --markdown", "a summary for a pull request"},
			{"senkei view hunt.xml --markdown", "a whole hunt, from its --junit file"},
			{"senkei view history.jsonl --open", "a history from another tool"},
		},
		flags: "open markdown",
		page:  "reports",
	},
	"check": {
		examples: []example{
			{"senkei check history.jsonl", "is this history of registers linearizable?"},
			{"senkei check history.edn --model set", "by another model"},
			{"senkei check store/latest", "a recorded run"},
		},
		flags: "model level report json",
		page:  "histories",
	},
	"system": {
		examples: []example{
			{"senkei system new", "draft system.yaml"},
			{"senkei system check system.yaml", "try it on the store"},
		},
		page: "systems",
	},
	"system new": {
		examples: []example{
			{"senkei system new", "from the compose file or Go module here"},
			{"senkei system new kv.yaml --proto kv.proto", "for a store that speaks gRPC"},
			{"senkei system new --program senkeiclient", "to test a Go client library"},
		},
		flags: "compose package program proto",
		page:  "systems",
	},
	"system check": {
		examples: []example{
			{"senkei system check system.yaml", ""},
			{"senkei system check system.yaml --runtime local", "without containers"},
			{"senkei system check system.yaml --runtime sim", "on simulated hosts, for a Go store"},
		},
		flags: "runtime set",
		page:  "systems",
	},
	"system show": {
		examples: []example{{"senkei system show etcd > mystore.yaml", ""}},
		page:     "descriptions",
	},
	"system schema": {
		examples: []example{{"senkei system schema > system.schema.json", ""}},
		page:     "descriptions",
	},
	"faults": {
		examples: []example{
			{"senkei faults", "for the reference store"},
			{"senkei faults mystore.yaml", "for your store"},
			{"senkei faults show partition", "one fault, with steps for a schedule"},
		},
		page: "faults",
	},
	"faults show": {
		examples: []example{
			{"senkei faults show partition", ""},
			{"senkei faults show kill-all-twice", "a scene"},
			{"senkei faults show kill pause --system mystore.yaml", ""},
		},
		flags: "system",
		page:  "faults",
	},
	"faults try": {
		examples: []example{
			{"senkei faults try --runtime local", ""},
			{"senkei faults try mystore.yaml --nemesis kill,partition", ""},
		},
		flags: "runtime nemesis",
		page:  "faults",
	},
	"faults schema": {
		examples: []example{{"senkei faults schema > schedule.schema.json", ""}},
		page:     "schedules",
	},
	"why": {
		examples: []example{
			{"senkei why store/latest", ""},
			{"senkei why store/latest --budget 10m", ""},
		},
		flags: "budget",
		page:  "diagnose",
	},
	"shrink": {
		examples: []example{
			{"senkei shrink store/latest", ""},
			{"senkei shrink store/latest --budget 2m", ""},
		},
		flags: "budget runs",
		page:  "diagnose",
	},
	"serve": {
		examples: []example{
			{"senkei serve", ""},
			{"senkei serve --results nightly --listen 127.0.0.1:9000", ""},
		},
		flags: "listen results",
		page:  "reports",
	},
	"heal": {
		examples: []example{
			{"senkei heal", "after all crashed runs"},
			{"senkei heal store/latest", "after one run"},
		},
		page: "running",
	},
	"verify": {
		examples: []example{
			{"senkei check history.jsonl --certificate proof.json", ""},
			{"senkei verify history.jsonl proof.json", ""},
		},
		flags: "initial",
		page:  "checker",
	},
	"convert": {
		examples: []example{
			{"senkei convert history.edn --to jsonl -o history.jsonl", ""},
			{"senkei convert store/latest --to csv", ""},
		},
		flags: "to output",
		page:  "histories",
	},
	"matrix": {
		examples: []example{
			{"senkei matrix --system node,etcd --nemesis kill --nemesis partition --seeds 1-3", ""},
			{"senkei matrix nightly.yaml --report nightly.md", ""},
		},
		flags: "system workload nemesis seeds time jobs",
		page:  "campaigns",
	},
	"campaign": {
		examples: []example{
			{"senkei campaign run nightly.yaml", ""},
			{"senkei campaign show store/campaigns/nightly/result.json", ""},
		},
		page: "campaigns",
	},
	"campaign run": {
		examples: []example{
			{"senkei campaign run nightly.yaml", ""},
			{"senkei campaign run nightly.yaml --shard 3/8", "as the third of eight machines"},
			{"senkei campaign run nightly.yaml --on kubernetes", ""},
		},
		flags: "shard on jobs results",
		page:  "campaigns",
	},
	"campaign manifest": {
		examples: []example{{"senkei campaign manifest nightly.yaml --pods 20 > job.yaml", ""}},
		flags:    "image pods",
		page:     "campaigns",
	},
	"campaign attach": {
		examples: []example{{"senkei campaign attach JOB", "kubectl get jobs lists the names"}},
		flags:    "results",
		page:     "campaigns",
	},
	"campaign merge": {
		examples: []example{{"senkei campaign merge shards -o result.json", ""}},
		flags:    "output",
		page:     "campaigns",
	},
	"campaign show": {
		examples: []example{{"senkei campaign show today.json yesterday.json", ""}},
		page:     "campaigns",
	},
	"campaign wall": {
		examples: []example{{"senkei campaign wall results -o wall.html", ""}},
		flags:    "output",
		page:     "campaigns",
	},
	"campaign prepare": {
		examples: []example{{"senkei campaign prepare nightly.yaml --linux", ""}},
		flags:    "output linux",
		page:     "campaigns",
	},
	"workloads": {
		examples: []example{{"senkei workloads", ""}},
		page:     "workloads",
	},
	"systems": {
		examples: []example{{"senkei systems", ""}},
		page:     "systems",
	},
	"models": {
		examples: []example{{"senkei models", ""}},
		page:     "histories",
	},
	"bugs": {
		examples: []example{
			{"senkei bugs", ""},
			{"senkei bugs show read-without-round", ""},
		},
	},
	"bugs show": {
		examples: []example{{"senkei bugs show read-without-round", ""}},
	},
	"bugs find": {
		examples: []example{
			{"senkei bugs find read-without-round", ""},
			{"senkei bugs find --directed", "every bug, by its own plan alone"},
		},
		flags: "seeds directed jobs",
	},
	"maelstrom": {
		examples: []example{
			{"senkei maelstrom test -w echo --bin ./echo --node-count 1 --time-limit 10", ""},
			{"senkei maelstrom serve", ""},
		},
		page: "maelstrom",
	},
	"maelstrom test": {
		examples: []example{
			{"senkei maelstrom test -w echo --bin ./echo --node-count 1 --time-limit 10", ""},
			{"senkei maelstrom test -w broadcast --bin ./node --time-limit 20 --rate 10 --nemesis partition", ""},
		},
		flags: "workload bin node-count time-limit rate nemesis",
		page:  "maelstrom",
	},
	"maelstrom serve": {
		examples: []example{{"senkei maelstrom serve --port 9000", ""}},
		flags:    "port",
		page:     "maelstrom",
	},
	"host": {
		examples: []example{
			{"senkei host --node ./mynode", "a cluster of one"},
			{"senkei host --node ./mynode --peers n1=127.0.0.1:7001,n2=127.0.0.1:7002", ""},
		},
		flags: "node id listen peers",
		page:  "simulate-node",
	},
	"play": {
		examples: []example{
			{"senkei play", ""},
			{"senkei play failure.json", "step through a failed simulation"},
		},
		flags: "bug node",
	},
	"lab": {
		examples: []example{
			{"senkei lab", ""},
			{"senkei lab start election mylab", ""},
		},
	},
	"lab start": {
		examples: []example{{"senkei lab start election mylab", ""}},
	},
	"lab check": {
		examples: []example{{"senkei lab check mylab", ""}},
		flags:    "seeds live",
	},
	"lab hint": {
		examples: []example{{"senkei lab hint mylab 2", ""}},
	},
	"lab solve": {
		examples: []example{{"senkei lab solve mylab", ""}},
	},
	"explore": {
		examples: []example{
			{"senkei explore --depth 8", ""},
			{"senkei explore --depth 20 --budget 1m", ""},
		},
		flags: "depth nodes budget",
		page:  "reference-simulator",
	},
	"node": {
		examples: []example{
			{"senkei node --id n1 --peers n1=127.0.0.1:7000 --data data", ""},
			{"senkei node --help", "all its flags"},
		},
		page: "api",
	},
	"compose": {
		examples: []example{{"senkei compose --nodes 3", ""}},
		flags:    "nodes output",
	},
	"version": {
		examples: []example{{"senkei version", ""}},
	},
	"help": {
		examples: []example{
			{"senkei help all", "every command and page"},
			{"senkei help schedules", "a page of the manual"},
			{"senkei help hunt.md", "a page that is named like a command"},
			{"senkei help failover.yaml > mine.yaml", "an example schedule"},
		},
	},
}

// formatExamples returns an indented line for each example, with the comments in one column.
func formatExamples(examples []example) string {
	width := 0
	for _, e := range examples {
		if e.comment != "" {
			width = max(width, len(e.command))
		}
	}
	var lines []string
	for _, e := range examples {
		line := "  " + e.command
		if e.comment != "" {
			line = fmt.Sprintf("  %-*s  # %s", width, e.command, e.comment)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
