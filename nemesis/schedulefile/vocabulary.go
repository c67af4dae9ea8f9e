package schedulefile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/spelling"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file lists the words that a handwritten schedule may use besides Senkei's own. Many come from Jepsen and Chaos
// Mesh. All are in the form that normalize returns.

// healWord is the "fault" of a step that ends other faults.
const healWord = "heal"

// synonyms maps words to their meaning. The words of a row are separated by spaces.
type synonyms []struct{ meaning, words string }

// faultWords gives a kind of fault, followed by the fields that the word implies.
var faultWords = synonyms{
	{"kill", "sigkill kill-9 kill9 hard-kill pod-kill container-kill pod-failure process-kill kill-process " +
		"node-kill kill-node node-crash node-failure node-down down"},
	{"terminate", "sigterm term shutdown graceful-stop graceful-shutdown"},
	{"pause", "sigstop freeze suspend hang hammer-time process-pause gc-pause"},
	{"restart", "reboot bounce crash-restart kill-restart"},
	{"restart, order: rolling", "rolling-restart"},
	{"power", "power-loss power-cut power-off poweroff power-failure power-outage powerloss lose-unfsynced-writes"},
	{"partition", "network-partition net-partition start-partition split netsplit network-split split-brain " +
		"cut cut-link link-down"},
	{"partition, shape: isolate", "isolate isolation disconnect blackhole"},
	{"partition, shape: one-way", "one-way-partition oneway-partition asymmetric-partition"},
	{"partition, shape: ring", "ring majorities-ring"},
	{"partition, shape: bridge", "bridge"},
	{"delay", "latency lag network-delay network-latency net-delay packet-delay slow-network slow-link"},
	{"loss", "packet-loss network-loss message-loss packet-drop drop-packets drop-messages lossy flaky flaky-network"},
	{"duplicate", "duplication dup packet-duplicate packet-duplication network-duplicate duplicate-packets"},
	{"reorder", "reordering packet-reorder packet-reordering network-reorder reorder-packets"},
	{"corrupt", "packet-corrupt packet-corruption network-corrupt corrupt-packets"},
	{"bandwidth", "network-bandwidth bandwidth-limit limit-bandwidth"},
	{"traffic", "netem packet start-packet"},
	{"flap", "flapping link-flap network-flap flapping-partition"},
	{"reset", "connection-reset tcp-reset reset-connections reset-peer"},
	{"clients", "client-partition partition-clients"},
	{"clock", "clock-skew skew skew-clock time-skew clock-jump time-jump clock-offset clock-shift time-shift " +
		"bump-clock clock-bump time-chaos clock-drift drift"},
	{"clock, strobe: 200ms", "strobe-clock clock-strobe strobe"},
	{"cpu", "cpu-limit cpu-throttle throttle-cpu slow-cpu cpu-starvation starve"},
	{"memory", "memory-limit"},
	{"disk", "io-chaos disk-fault"},
	{"disk, trouble: slow", "slow-disk disk-slow disk-latency disk-delay io-latency io-delay slow-io slow-fsync"},
	{"disk, trouble: stalled", "disk-stall stall-disk disk-hang io-hang"},
	{"disk, trouble: failing", "disk-error disk-failure disk-fail io-error io-fault"},
	{"disk, trouble: unsyncable", "fsync-error fsync-failure fsync-fail"},
	{"disk, trouble: full", "disk-full full-disk disk-fill fill-disk enospc"},
	{"disk, trouble: rotten", "bitflip bit-flip bitrot bit-rot file-corruption corrupt-file disk-corruption " +
		"disk-corrupt corrupt-disk"},
	{"disk, trouble: empty", "wipe wipe-disk disk-wipe wipe-data disk-loss lose-disk amnesia replace-disk"},
	{"member", "remove-node remove-member leave"},
	{"transfer", "transfer-leader transfer-leadership leader-transfer step-down stepdown leadership-transfer " +
		"change-leader leader-change force-election elect"},
	{"replace", "replace-node replace-member"},
	{"heal", "heal recover restore repair clear"},
	{"heal, kind: down", "start revive start-node"},
	{"heal, kind: pause", "resume unpause unfreeze thaw sigcont continue"},
	{"heal, kind: partition", "stop-partition unpartition reconnect"},
	{"heal, kind: packets", "stop-packet"},
	{"heal, kind: clock", "reset-clock clock-reset"},
	{"heal, kind: member", "add-node add-member join"},
}

// ambiguousFaultWords gives the choices for a word with several meanings.
var ambiguousFaultWords = synonyms{
	{"`kill` (SIGKILL), `terminate` (SIGTERM), `pause` (SIGSTOP) or `heal` (end the faults)", "stop halt fail failure"},
	{"`delay` (the network), `slow-disk` or `cpu`", "slow slow-node slowdown"},
	{"`bandwidth` or `cpu`", "throttle limit rate-limit"},
	{"`loss` (some packets) or `partition` (all packets)", "drop"},
	{"`partition`, `delay`, `loss` or `bandwidth`", "network network-chaos"},
	{"`corrupt` (packets) or `bitflip` (a file)", "corruption"},
	{"`delay` (with a field such as `jitter: 50ms`) or `strobe-clock`", "jitter"},
	{"`cpu` (as in `load: 80%`) or `memory` (with a limit, as in `mib: 16`)",
		"stress stress-chaos cpu-stress stress-cpu cpu-burn cpu-hog memory-stress memory-burn memory-pressure oom"},
	{"`power` (loses unsynced writes) or `wipe` (loses the disk)", "data-loss"},
}

// missingFaultWords gives the nearest fault to one that Senkei lacks.
var missingFaultWords = synonyms{
	{"`power` (tears off unsynced writes), `bitflip` or `wipe`, with only times and targets",
		"truncate truncate-file truncate-log truncate-wal torn-write delete-file"},
	{"`io-error`, which fails all writes", "read-only readonly disk-readonly disk-read-only readonly-disk read-only-disk"},
	{"a long `kill` of a follower, which may then need a snapshot", "snapshot compact compaction"},
	{"`partition` or `reset`", "dns dns-chaos dns-error dns-failure"},
	{"`restart` with `version: new`, and the flag --upgrade", "upgrade rolling-upgrade"},
	{"`clock` with `rate: 1%`", "freeze-clock clock-freeze stop-clock"},
}

// decidingFields gives the meaning of an ambiguous word in a step that has a certain field, as "word/field".
var decidingFields = synonyms{
	{"delay", "slow/delay slow/latency jitter/delay jitter/latency"},
	{"loss", "drop/percent drop/rate drop/probability drop/loss"},
	{"bandwidth", "throttle/bandwidth throttle/kbps throttle/rate"},
	{"cpu", "stress/load stress-chaos/load cpu-stress/load stress-cpu/load cpu-burn/load cpu-hog/load"},
	{"memory", "memory-pressure/limit oom/limit"},
	{"restart", "start/wipe"},
	{"partition", "drop/messages drop/message"},
	{"kill", "stop/signal stop/graceful"},
	{"bitflip", "corruption/file corruption/files"},
	{"traffic", "network/delay network/latency network/loss"},
}

// idioms gives, by kind, the meaning of a field with a certain value, as "field/value". A meaning is as in faultWords.
var idioms = map[string]synonyms{
	"kill": {
		{"terminate", "graceful/true mode/graceful"}, {"kill", "graceful/false force/true wipe/false"},
		{"power", "power/true lose-unsynced/true lose/unsynced"},
	},
	"terminate": {{"terminate", "graceful/true signal/sigterm signal/term"}},
	"restart":   {{"restart", "graceful/false wipe/false"}},
	"power":     {{"power", "lose-unsynced/true drop-unsynced/true lose/unsynced"}},
	"clock": {
		{"clock, strobe: 200ms", "strobe/true mode/strobe type/strobe"},
		{"clock", "mode/bump mode/jump mode/skew mode/drift"},
	},
	"partition": {
		{"partition", "one-way/false oneway/false"}, {"partition, shape: one-way", "symmetric/false bidirectional/false"},
		{"flap", "flap/true flapping/true"},
		{"partition, shape: isolate, targets: all", "mode/complete mode/full mode/total shape/complete"},
	},
	"disk": {
		{"disk, trouble: failing", "errno/eio errno/5"}, {"disk, trouble: full", "errno/enospc errno/28"},
		{"disk", "methods/all bits/1"},
	},
	"transfer": {{"transfer", "from/leader"}},
}

// wipeIdioms holds the fields, as "field/value", by which a kill or a restart also takes the targets' data.
var wipeIdioms = strings.Fields("wipe/true wipe/data wipe/disk wipe-data/true wipe-disk/true amnesia/true fresh/true " +
	"lose-data/true keep-data/false disk/empty disk/wipe data/wipe data/empty")

// kindFieldWords gives, by kind, the names of fields that only this kind reads so.
var kindFieldWords = map[string]synonyms{
	"flap":      {{"period", "interval"}},
	"clock":     {{"strobe", "period"}, {"jump", "amplitude"}},
	"partition": {{"bridge", "via bridge-node"}},
	"disk":      {{"methods", "method op ops operation operations call calls syscall syscalls"}},
	"crash":     {{"call", "method syscall op"}},
	"reorder":   {{"delay", "window"}},
}

// fieldCorrections gives the advice for a field that a step cannot have, as "kind/field" or, for any kind, "field".
var fieldCorrections = synonyms{
	{"only two errors are possible: write `errno: EIO` or `errno: ENOSPC`", "disk/errno"},
	{"Senkei chooses the place and the amount, and `bitflip` flips one bit: the nearest is the step without it",
		"disk/bytes disk/bits disk/jump disk/mib corrupt/bytes corrupt/bits"},
	{"a power cut tears the last write half of the time: the nearest is the step without it", "torn torn-write torn-writes"},
	{"only the faults `terminate` (SIGTERM), `kill` and `pause` send signals: write one of them, with `for`",
		"graceful signal grace grace-period"},
	{"Senkei starts no competing work, but limits the node's share: keep only a field like `load: 90%`",
		"cpu/workers cpu/cores"},
	{"Senkei limits a node's memory, and consumes none of it: write a limit such as `limit: 64MiB`",
		"memory/size memory/percent memory/workers"},
	{"packets are hit independently: the nearest is the step without it, or `fault: flap` for bursts", "correlation burst"},
	{"a flap is up as long as down: write `period: 300ms`, or `fault: partition` with `for` and `every`",
		"flap/up flap/down"},
	{"write `fault: loss` to drop some packets", "partition/percent partition/loss"},
	{"a partition drops packets silently: write `fault: reset` to reject connections, or leave the field out",
		"partition/partition-behavior"},
	{"write `fault: reorder` to delay some packets", "delay/percent"},
	{"a step always happens: write `every: 2s-6s` for random times, or `targets: 40%` for a share of the nodes", "percent"},
	{"write a range for random times, such as `every: 2s-4s` or `for: 200ms-900ms`", "jitter min max"},
	{"write `for` for the fault's duration, or `after: [new-leader, 200ms]` to wait after an event", "delay"},
	{"only a partition selects messages, and drops them all: write `fault: partition, messages: [Append]`", "messages"},
	{"list the nodes to hit in `targets`, or write `targets: followers` to spare the leader", "except exclude"},
	{"write `targets: leader-and-follower`, or list the nodes", "include including"},
	{"write `shape` with one of " + textfmt.JoinCommas(nemesis.Shapes) + ", or list the sides in `groups`, which may overlap",
		"partition/mode"},
	{"write `targets`, such as `one`, `2-nodes` or `40%`", "mode value"},
	{"write `fault: restart, wipe: true`", "wipe"},
	{"write `fault: crash` with one of `before: write`, `fsync`, `create`, `rename`, `truncate` or `remove`",
		"before during"},
}

// kindGroups names several kinds at once, for the field "kind" of a heal step.
var kindGroups = map[string][]string{
	"down":    {"kill", "terminate", "power", "crash"},
	"packets": packetKinds,
	"network": append([]string{"partition", "flap", "reset", "clients"}, packetKinds...),
}

var packetKinds = []string{"delay", "loss", "duplicate", "reorder", "corrupt", "bandwidth", "traffic"}

// The names of fields with a special role.
var (
	faultFields   = []string{"fault", "action", "nemesis", "f", "type", "kind", "do", "op", "faults", "one-of", "choose"}
	sleepFields   = []string{"sleep", "wait"}                                               // other tools' steps that only let time pass
	variantFields = []string{"mode", "type", "kind", "strategy", "style", "value", "error"} // the value tells the field

	// These list the faults of "fault: random".
	choiceFields = []string{"of", "from", "among", "faults", "choices", "choose", "one-of", "kinds", "options"}
	// These may hold further fields.
	groupFields = []string{"params", "args", "with", "spec", "fault", "selector", "stressors", "scheduler"}
	// These may name an event or a disk call.
	momentFields = []string{"at", "on", "when", "trigger", "point"}
)

// fieldWords gives the name of a field. A word means the first of its rows whose field the step can have.
var fieldWords = synonyms{
	{"at", "time start start-at begin when t"},
	{"for", "duration lasts length hold downtime restart-after heal-after resume-after"},
	{"until", "end end-at stop"},
	{"every", "interval period repeat-every cron"},
	{"stagger", "gap spacing apart delay-between wait-between"},
	{"from", "source src"},
	{"to", "destination dst"},
	{"times", "repeat repeats repetitions"},
	{"targets", "target node nodes on hosts host pods who victim victims"},
	{"kind", "kinds type faults what only"},
	{"groups", "sides partitions components sets split"},
	{"links", "link"},
	{"shape", "topology pattern split"},
	{"delay", "latency lag by amount value ms"},
	{"jitter", "variance variation"},
	{"jump", "offset skew time-offset shift delta bump drift by amount value ms"},
	{"rate", "speed factor"},
	{"percent", "percentage pct probability prob chance ratio fraction rate amount value limit"},
	{"loss", "packet-loss drop"},
	{"kbps", "bandwidth rate limit"},
	{"mib", "limit mb"},
	{"files", "file path"},
	{"messages", "message message-type message-types rpc"},
}

// valueWords gives, by field, the values that are words.
var valueWords = map[string]synonyms{
	"for": {{"forever", "forever end rest permanent infinite inf"}},
	"at":  {{"0s", "start now beginning"}},
	"targets": {
		{"one", "random any single random-node random-one one-node any-node"},
		{"all", "* everyone everything every each all-nodes cluster"},
		{"leader", "primary primaries master leaders current-leader new-leader"},
		{"follower", "secondary replica backup non-leader random-follower one-follower any-follower a-follower"},
		{"followers", "secondaries backups non-leaders all-followers all-but-leader"},
		{"majority", "quorum random-majority"},
		{"minority", "random-minority"},
		{"some", "subset random-subset"},
	},
	"shape": {
		{"halves", "half random-halves split split-brain bisect majority-minority"},
		{"ring", "majorities-ring majority-ring"},
		{"one-way", "oneway asymmetric unidirectional"},
		{"isolate", "isolated"},
	},
	// In Chaos Mesh, "to" is the traffic that the chosen pods send, and in plain English the traffic that they
	// receive. So "to" and "from" are not accepted.
	"direction": {
		{"out", "outbound outgoing egress send"},
		{"in", "inbound incoming ingress receive"},
		{"both", "bidirectional symmetric two-way"},
	},
	"order": {{"rolling", "sequential one-by-one one-at-a-time serial"}, {"together", "parallel simultaneous at-once"}},
	"trouble": {
		{"slow", "latency delay"}, {"stalled", "stall hang"}, {"failing", "error fail fault eio"}, {"full", "enospc"},
		{"rotten", "corrupt corruption bitflip"}, {"empty", "wipe wiped"},
	},
	"fault":   {{"random", "random any"}},
	"call":    {{"sync", "fsync fdatasync flush"}, {"remove", "unlink delete"}},
	"after":   {{"new-leader", "new-leader election elected leader-elected leader-election leader-change failover"}},
	"clients": {{"clients", "clients client"}},
	// These targets stand for those of an earlier step.
	"earlier": {{"same", "same same-node same-nodes previous"}, {"leader", "old-leader previous-leader former-leader"}},
	"signal":  {{"kill", "sigkill kill 9"}, {"terminate", "sigterm term 15"}, {"pause", "sigstop stop"}},
	"count":   {{"2", "two"}, {"3", "three"}, {"4", "four"}},
	"groups":  {{"rest", "rest others peers all *"}},
	// The targets of a heal step can name a state.
	"kind": {{"down", "killed crashed dead down stopped"}, {"pause", "paused frozen"}, {"partition", "isolated partitioned"}},
}

// meanings returns the meaning of each row that has the word.
func (all synonyms) meanings(word string) []string {
	var found []string
	for _, row := range all {
		if slices.Contains(strings.Fields(row.words), word) {
			found = append(found, row.meaning)
		}
	}
	return found
}

func (all synonyms) words() []string {
	var words []string
	for _, row := range all {
		words = append(words, strings.Fields(row.words)...)
	}
	return words
}

// find returns the first meaning of the word, or "" if it has none.
func (all synonyms) find(word string) string {
	if found := all.meanings(word); len(found) > 0 {
		return found[0]
	}
	return ""
}

var (
	camelHump     = regexp.MustCompile(`([a-z])([A-Z])`)
	crashMoment   = regexp.MustCompile(`^(before|after)-[a-z]+$`)
	wordSeparator = regexp.MustCompile(`[\s_-]+`)
)

// normalize turns "clockSkew", "Clock_Skew" and ":clock-skew" into "clock-skew".
func normalize(word string) string {
	word = strings.TrimPrefix(strings.TrimSpace(word), ":")
	word = camelHump.ReplaceAllString(word, "$1-$2")
	return strings.ToLower(wordSeparator.ReplaceAllString(word, "-"))
}

// Meaning translates a word for a fault, such as "latency" or "disk-full". It returns the name of a kind in t, or "heal",
// and the fields that the word implies, such as "trouble: full". For an ambiguous word, the error gives the choices.
func Meaning(t nemesis.Table, word string) (kind string, fields []string, err error) {
	if slices.Contains(t.Names(), word) {
		return word, nil, nil
	}
	plain := normalize(word)
	if meaning := exactMeaning(t, plain); meaning != nil {
		return meaning[0], meaning[1:], nil
	}
	if choices := ambiguousFaultWords.find(plain); choices != "" {
		return "", nil, fmt.Errorf("fault %q has several meanings: write %s", word, choices)
	}
	if near := missingFaultWords.find(plain); near != "" {
		return "", nil, fmt.Errorf("there is no fault %q: the nearest is %s", word, near)
	}
	if meaning := compoundMeaning(t, plain); meaning != nil {
		return meaning[0], meaning[1:], nil
	}
	if _, isScene := scenes.Find(t, word); isScene {
		return "", nil, fmt.Errorf("%s is a scene: play it with --profile, or copy its steps from `senkei faults show %s`",
			word, scenes.Name(word))
	}
	_, err = t.Named(word)
	if near := nearest(plain, append(t.Names(), faultWords.words()...)); near != "" {
		err = fmt.Errorf("%w; the nearest word is `%s`", err, near)
	}
	return "", nil, err
}

// exactMeaning returns the kind that a normalized word names, followed by the implied fields. It returns nil if there
// is none.
func exactMeaning(t nemesis.Table, word string) []string {
	if slices.Contains(t.Names(), word) {
		return []string{word}
	}
	meaning := strings.Split(faultWords.find(word), ", ")
	if meaning[0] == healWord || slices.Contains(t.Names(), meaning[0]) {
		return meaning
	}
	return nil
}

// compoundMeaning is like meaning, for a word such as "kill-leader", "partition-ring" or "heal-network".
func compoundMeaning(t nemesis.Table, word string) []string {
	head, tail, _ := strings.Cut(word, "-")
	meaning := exactMeaning(t, head)
	switch {
	case meaning == nil:
		return nil
	case meaning[0] == "partition" && choiceOf("shape", tail) != "":
		return append(meaning, "shape: "+choiceOf("shape", tail))
	case choiceOf("targets", tail) != "":
		return append(meaning, "targets: "+choiceOf("targets", tail))
	case meaning[0] == healWord && (exactMeaning(t, tail) != nil || kindGroups[tail] != nil):
		return append(meaning, "kind: "+tail)
	}
	return nil
}

// FaultWords returns the words of other tools that [Meaning] translates.
func FaultWords() []string { return faultWords.words() }

// Synonyms returns the other words for a kind, or for "heal", and for its variants.
func Synonyms(t nemesis.Table, kind string) []string {
	return slices.DeleteFunc(faultWords.words(), func(word string) bool {
		meaning := exactMeaning(t, word)
		return word == kind || meaning == nil || meaning[0] != kind
	})
}

// KindNames returns the name of the kind that each word stands for, such as "delay" for "latency". It refuses a word for
// only one variant of a kind, such as "disk-full", because a plan would draw the other variants too.
func KindNames(t nemesis.Table, words []string) ([]string, error) {
	names := slices.Clone(words)
	for i, word := range words {
		kind, fields, err := Meaning(t, word)
		switch {
		case err != nil:
			return nil, err
		case !slices.Contains(t.Names(), kind):
			return nil, fmt.Errorf("%s is a step of a schedule; omit it, because random faults end by themselves", word)
		case len(fields) > 0:
			return nil, fmt.Errorf("%s is one variant of %s: write %[2]s for all variants, or put `fault: %[1]s` "+
				"into a schedule", word, kind)
		}
		names[i] = kind
	}
	return names, nil
}

// nearest returns the known word that a misspelt one resembles, or "". It must have the same first letter,
// because short words resemble too many others.
func nearest(word string, known []string) string {
	if len(word) < 3 || len(word) > 40 {
		return ""
	}
	known = slices.DeleteFunc(slices.Clone(known), func(k string) bool { return k[0] != word[0] })
	return spelling.Nearest(word, known)
}
