package help

import (
	"fmt"
	"strings"
)

// An introduction is the opening of a command's help.
type introduction struct {
	Examples []example
	flags    string // the common flags, separated by spaces
	Page     string // the page of the manual that says more, if any
}

type example struct{ Command, comment string }

// Introductions maps the name of each subcommand to its introduction.
var Introductions = map[string]introduction{
	"": {
		Examples: []example{
			{"senkei demo", "see a built-in bug found"},
			{"senkei run --time 20s", "test the reference store under random faults"},
			{"senkei system new", "describe your own store in system.yaml"},
			{"senkei hunt system.yaml", "attack it until it breaks a promise"},
			{"senkei view --open", "look at the last run"},
		},
	},
	"demo": {
		Examples: []example{
			{"senkei demo", "then open the report: senkei view --open"},
			{"senkei demo --runtime local", "without containers"},
		},
		flags: "runtime",
		Page:  "reports",
	},
	"run": {
		Examples: []example{
			{"senkei run --time 20s", "the reference store, under random faults"},
			{"senkei run mystore.yaml --nemesis kill,pause", "your store, under these kinds of fault"},
			{"senkei run etcd --schedule failover.yaml", "your own faults; see senkei help schedules"},
			{"senkei run --schedule failover.yaml --dry-run", "only print the schedule of faults"},
		},
		flags: "time schedule dry-run nemesis workload nodes runtime seed",
		Page:  "running",
	},
	"hunt": {
		Examples: []example{
			{"senkei hunt mystore.yaml", "for five minutes"},
			{"senkei hunt mystore.yaml --runtime sim", "simulated, if the store is written in Go"},
			{"senkei hunt etcd --compose . --budget 30m", "on the services of your compose file"},
			{"senkei hunt mystore.yaml --keep-going --skip power", "every symptom, without power cuts"},
		},
		flags: "budget runtime keep-going skip known",
		Page:  "hunt",
	},
	"sim": {
		Examples: []example{
			{"senkei sim mystore.yaml", "your Go store, unchanged, on 100 seeds"},
			{"senkei sim kv.yaml --schedule s.yaml --budget 10m", "one schedule, many seeds"},
			{"senkei sim --seeds 1-10000 --fail-fast", "the reference store"},
			{"senkei sim --node ./mynode --profile elect", "a node of your own, in any language"},
		},
		flags: "seeds budget fail-fast schedule workload jobs",
		Page:  "simulate",
	},
	"replay": {
		Examples: []example{
			{"senkei replay store/latest", "the last run, on your current code"},
			{"senkei replay store/latest --debug n2 --at 6.3s", "a simulated Go store under Delve"},
			{"senkei replay store/latest --seeds", "before a fix, and after it"},
			{"senkei replay scenarios --junit replay.xml", "every scenario that --save put there"},
		},
		flags: "seeds save set debug at stacks-at tries system",
		Page:  "diagnose",
	},
	"view": {
		Examples: []example{
			{"senkei view --open", "the report of the last run"},
			{"senkei view store/latest --markdown", "a summary for a pull request"},
			{"senkei view hunt.xml --markdown", "a whole hunt, from its --junit file"},
			{"senkei view history.jsonl --open", "a history from another tool"},
		},
		flags: "open markdown",
		Page:  "reports",
	},
	"check": {
		Examples: []example{
			{"senkei check history.jsonl", "is this history of registers linearizable?"},
			{"senkei check history.edn --model set", "by another model"},
			{"senkei check store/latest", "a recorded run"},
		},
		flags: "model level report json",
		Page:  "histories",
	},
	"system": {
		Examples: []example{
			{"senkei system new", "draft system.yaml"},
			{"senkei system check system.yaml", "try it on the store"},
		},
		Page: "systems",
	},
	"system new": {
		Examples: []example{
			{"senkei system new", "from the compose file or Go module here"},
			{"senkei system new kv.yaml --proto kv.proto", "for a store that speaks gRPC"},
			{"senkei system new --program senkeiclient", "to test a Go client library"},
		},
		flags: "compose package program proto",
		Page:  "systems",
	},
	"system check": {
		Examples: []example{
			{"senkei system check system.yaml", ""},
			{"senkei system check system.yaml --runtime local", "without containers"},
			{"senkei system check system.yaml --runtime sim", "on simulated hosts, for a Go store"},
		},
		flags: "runtime set",
		Page:  "systems",
	},
	"system show": {
		Examples: []example{{"senkei system show etcd > mystore.yaml", ""}},
		Page:     "descriptions",
	},
	"system schema": {
		Examples: []example{{"senkei system schema > system.schema.json", ""}},
		Page:     "descriptions",
	},
	"faults": {
		Examples: []example{
			{"senkei faults", "for the reference store"},
			{"senkei faults mystore.yaml", "for your store"},
			{"senkei faults show partition", "one fault, with steps for a schedule"},
		},
		Page: "faults",
	},
	"faults show": {
		Examples: []example{
			{"senkei faults show partition", ""},
			{"senkei faults show kill-all-twice", "a scene"},
			{"senkei faults show kill pause --system mystore.yaml", ""},
		},
		flags: "system",
		Page:  "faults",
	},
	"faults try": {
		Examples: []example{
			{"senkei faults try --runtime local", ""},
			{"senkei faults try mystore.yaml --nemesis kill,partition", ""},
		},
		flags: "runtime nemesis",
		Page:  "faults",
	},
	"faults schema": {
		Examples: []example{{"senkei faults schema > schedule.schema.json", ""}},
		Page:     "schedules",
	},
	"why": {
		Examples: []example{
			{"senkei why store/latest", ""},
			{"senkei why store/latest --budget 10m", ""},
		},
		flags: "budget",
		Page:  "diagnose",
	},
	"shrink": {
		Examples: []example{
			{"senkei shrink store/latest", ""},
			{"senkei shrink store/latest --budget 2m", ""},
		},
		flags: "budget runs",
		Page:  "diagnose",
	},
	"serve": {
		Examples: []example{
			{"senkei serve", ""},
			{"senkei serve --results nightly --listen 127.0.0.1:9000", ""},
		},
		flags: "listen results",
		Page:  "reports",
	},
	"heal": {
		Examples: []example{
			{"senkei heal", "after all crashed runs"},
			{"senkei heal store/latest", "after one run"},
		},
		Page: "running",
	},
	"verify": {
		Examples: []example{
			{"senkei check history.jsonl --certificate proof.json", ""},
			{"senkei verify history.jsonl proof.json", ""},
		},
		flags: "initial",
		Page:  "checker",
	},
	"convert": {
		Examples: []example{
			{"senkei convert history.edn --to jsonl -o history.jsonl", ""},
			{"senkei convert store/latest --to csv", ""},
		},
		flags: "to output",
		Page:  "histories",
	},
	"matrix": {
		Examples: []example{
			{"senkei matrix --system node,etcd --nemesis kill --nemesis partition --seeds 1-3", ""},
			{"senkei matrix nightly.yaml --report nightly.md", ""},
		},
		flags: "system workload nemesis seeds time jobs",
		Page:  "campaigns",
	},
	"campaign": {
		Examples: []example{
			{"senkei campaign run nightly.yaml", ""},
			{"senkei campaign show store/campaigns/nightly/result.json", ""},
		},
		Page: "campaigns",
	},
	"campaign run": {
		Examples: []example{
			{"senkei campaign run nightly.yaml", ""},
			{"senkei campaign run nightly.yaml --shard 3/8", "as the third of eight machines"},
			{"senkei campaign run nightly.yaml --on kubernetes", ""},
		},
		flags: "shard on jobs results",
		Page:  "campaigns",
	},
	"campaign manifest": {
		Examples: []example{{"senkei campaign manifest nightly.yaml --pods 20 > job.yaml", ""}},
		flags:    "image pods",
		Page:     "campaigns",
	},
	"campaign attach": {
		Examples: []example{{"senkei campaign attach JOB", "kubectl get jobs lists the names"}},
		flags:    "results",
		Page:     "campaigns",
	},
	"campaign merge": {
		Examples: []example{{"senkei campaign merge shards -o result.json", ""}},
		flags:    "output",
		Page:     "campaigns",
	},
	"campaign show": {
		Examples: []example{{"senkei campaign show today.json yesterday.json", ""}},
		Page:     "campaigns",
	},
	"campaign wall": {
		Examples: []example{{"senkei campaign wall results -o wall.html", ""}},
		flags:    "output",
		Page:     "campaigns",
	},
	"campaign prepare": {
		Examples: []example{{"senkei campaign prepare nightly.yaml --linux", ""}},
		flags:    "output linux",
		Page:     "campaigns",
	},
	"workloads": {
		Examples: []example{{"senkei workloads", ""}},
		Page:     "workloads",
	},
	"systems": {
		Examples: []example{{"senkei systems", ""}},
		Page:     "systems",
	},
	"models": {
		Examples: []example{{"senkei models", ""}},
		Page:     "histories",
	},
	"bugs": {
		Examples: []example{
			{"senkei bugs", ""},
			{"senkei bugs show read-without-round", ""},
		},
	},
	"bugs show": {
		Examples: []example{{"senkei bugs show read-without-round", ""}},
	},
	"bugs find": {
		Examples: []example{
			{"senkei bugs find read-without-round", ""},
			{"senkei bugs find --directed", "every bug, by its own plan alone"},
		},
		flags: "seeds directed jobs",
	},
	"maelstrom": {
		Examples: []example{
			{"senkei maelstrom test -w echo --bin ./echo --node-count 1 --time-limit 10", ""},
			{"senkei maelstrom serve", ""},
		},
		Page: "maelstrom",
	},
	"maelstrom test": {
		Examples: []example{
			{"senkei maelstrom test -w echo --bin ./echo --node-count 1 --time-limit 10", ""},
			{"senkei maelstrom test -w broadcast --bin ./node --time-limit 20 --rate 10 --nemesis partition", ""},
		},
		flags: "workload bin node-count time-limit rate nemesis",
		Page:  "maelstrom",
	},
	"maelstrom serve": {
		Examples: []example{{"senkei maelstrom serve --port 9000", ""}},
		flags:    "port",
		Page:     "maelstrom",
	},
	"host": {
		Examples: []example{
			{"senkei host --node ./mynode", "a cluster of one"},
			{"senkei host --node ./mynode --peers n1=127.0.0.1:7001,n2=127.0.0.1:7002", ""},
		},
		flags: "node id listen peers",
		Page:  "simulate-node",
	},
	"play": {
		Examples: []example{
			{"senkei play", ""},
			{"senkei play failure.json", "step through a failed simulation"},
		},
		flags: "bug node",
	},
	"lab": {
		Examples: []example{
			{"senkei lab", ""},
			{"senkei lab start election mylab", ""},
		},
	},
	"lab start": {
		Examples: []example{{"senkei lab start election mylab", ""}},
	},
	"lab check": {
		Examples: []example{{"senkei lab check mylab", ""}},
		flags:    "seeds live",
	},
	"lab hint": {
		Examples: []example{{"senkei lab hint mylab 2", ""}},
	},
	"lab solve": {
		Examples: []example{{"senkei lab solve mylab", ""}},
	},
	"explore": {
		Examples: []example{
			{"senkei explore --depth 8", ""},
			{"senkei explore --depth 20 --budget 1m", ""},
		},
		flags: "depth nodes budget",
		Page:  "reference-simulator",
	},
	"node": {
		Examples: []example{
			{"senkei node --id n1 --peers n1=127.0.0.1:7000 --data data", ""},
			{"senkei node --help", "all its flags"},
		},
		Page: "api",
	},
	"compose": {
		Examples: []example{{"senkei compose --nodes 3", ""}},
		flags:    "nodes output",
	},
	"version": {
		Examples: []example{{"senkei version", ""}},
	},
	"help": {
		Examples: []example{
			{"senkei help all", "every command and page"},
			{"senkei help schedules", "a page of the manual"},
			{"senkei help hunt.md", "a page that is named like a command"},
			{"senkei help failover.yaml > mine.yaml", "an example schedule"},
		},
	},
}

// FormatExamples returns an indented line for each example, with the comments in one column.
func FormatExamples(examples []example) string {
	width := 0
	for _, e := range examples {
		if e.comment != "" {
			width = max(width, len(e.Command))
		}
	}
	var lines []string
	for _, e := range examples {
		line := "  " + e.Command
		if e.comment != "" {
			line = fmt.Sprintf("  %-*s  # %s", width, e.Command, e.comment)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}
