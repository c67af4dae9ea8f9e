package schedulefile

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file handles the phrases of other tools that a word-by-word translation would get wrong. Each phrase gets the
// meaning that it has in its tool. If Senkei has no such fault or the phrase has two meanings, it is translated word by
// word, and gets a remark. It is refused if nobody can have meant that reading.

// correctBorrowed corrects d.fields, which were translated from the written fields.
func (d *parsedStep) correctBorrowed(written []field) {
	kind, err := d.file.Kinds.Named(d.kind)
	if err != nil || kind.IsDefined() {
		return
	}

	d.remarkOnTargetChoice()
	switch d.kind {
	case "clock":
		d.correctClock(written)
	case "partition":
		d.correctSource()
	case "cpu":
		d.checkCPUShare(written)
	case "clients":
		if d.has("count") {
			d.checkClientCount()
		}
	}
	if slices.Contains(packetKinds, d.kind) {
		d.checkPacketUnits()
		d.centreJitter()
	}
}

// refuse records a mistake in a field, and drops the field so that it causes no further ones.
func (d *parsedStep) refuse(name string, err error) {
	d.reject(d.fields[name], err)
	delete(d.fields, name)
}

// clientsAdvice is for a step that takes the fault "clients" for more load.
const clientsAdvice = "the fault `clients` cuts the clients off from the nodes in `targets`, such as `leader` or " +
	"`2-nodes`, and adds none; for more clients, pass --clients"

// checkClientCount handles a count that may be meant for clients, but counts nodes or repetitions.
func (d *parsedStep) checkClientCount() {
	count, _ := readCount(d.fields["count"].text()) // [parsedStep.readCountField] reports a malformed one
	if count > len(d.file.Nodes) && !d.has("every") {
		d.refuse("count", errors.New(clientsAdvice))
		return
	}
	d.remark(clientsAdvice)
}

// remarkOnTargetChoice explains Jepsen's [primaries, one], which lists targets to choose from.
func (d *parsedStep) remarkOnTargetChoice() {
	words := wordsOf(d.fields["targets"].value)
	if len(words) != 2 {
		return
	}
	for i := range words {
		words[i] = normalize(words[i])
	}
	if slices.Contains(words, "primaries") && slices.Contains(words, "one") {
		d.remark("in Jepsen this list is a choice: for that, write a step for `leader` and one for `one`")
	}
}

// The clock rates, in percent, that concern the word "drift".
const (
	defaultDriftRate = 110
	driftRateMin     = 50 // a lower rate is more likely the clock's error than its speed
)

// correctClock reads a rate with a sign as a difference from the true speed, and a drift as a wrong speed.
func (d *parsedStep) correctClock(written []field) {
	isDrift := strings.Contains(d.word, "drift") || slices.ContainsFunc(written, func(f field) bool {
		return f.name == "mode" && f.text() == "drift"
	})
	rate, hasRate := d.fields["rate"]
	number, unit, isNumber := splitUnit(rate.text())
	isSigned := isNumber && strings.ContainsAny(rate.text()[:1], "+-")

	switch {
	case !hasRate && !d.has("jump") && !d.has("strobe") && isDrift:
		d.set("rate", fmt.Sprint(defaultDriftRate, "%"))
		d.remark("the step gives no amount: write one such as `rate: -20%`")
	case !hasRate && (isDrift || d.fields["jump"].name == "drift"):
		d.remark("a time makes the clock jump; for a wrong speed, write `rate: +10%`")
	case !hasRate, rate.name == "drift" && unit == "%": // see [parsedStep.interpret]
	case isSigned && unit == "%":
		rate.value = fmt.Sprint(100+number, "%")
		d.fields["rate"] = rate
		d.remark("a rate with a sign is added to the true speed")
	case isSigned && number > 0:
		d.remark("the + is ignored: for a clock that is 10% fast, write +10%")
	case isSigned:
		d.refuse("rate", fmt.Errorf("%s is unclear: write a difference such as +10%%, or a speed such as 1.1x", rate.text()))
	case isDrift && rate.name == "rate":
		if speed, err := readClockRate(rate.text(), rate.name); err == nil && speed < driftRateMin {
			d.remark(fmt.Sprintf("%s may be the clock's error or its speed: write `rate: +%d%%` or `speed: %[2]d%%`",
				rate.text(), speed))
		}
	}
}

// isSignedRate reports whether a field gives the speed of a clock as a number with a plus sign.
func isSignedRate(name string, value ast.Node) bool {
	isRate := name == "rate" || fieldWords.find(name) == "rate"
	return isRate && strings.HasPrefix(value.GetToken().Value, "+")
}

// hasSignedRate reports whether the step n has a field for which isSignedRate holds.
func hasSignedRate(n ast.Node) bool {
	fields, ok := n.(ast.MapNode)
	if !ok {
		return false
	}
	for entries := fields.MapRange(); entries.Next(); {
		if isSignedRate(entries.Key().GetToken().Value, entries.Value()) {
			return true
		}
	}
	return false
}

// correctSource makes a partition from a source to a target cut one direction, as in Chaos Mesh. With the word "from",
// the same fields mean "cut the target off from that node"; see [parsedStep.readFarSide].
func (d *parsedStep) correctSource() {
	hasSource := d.has("from") && d.fields["from"].name != "from"
	if hasSource && d.has("targets") && !d.has("to") && !d.has("between") {
		d.fields["to"] = d.fields["targets"]
		delete(d.fields, "targets")
	}
}

// checkCPUShare explains the amounts of a CPU fault that have several meanings, and refuses those that leave the node
// too much.
func (d *parsedStep) checkCPUShare(written []field) {
	share := d.fields["percent"]
	if number, unit, ok := splitUnit(share.text()); ok && share.name == "limit" && unit == "" && number >= 1 && number < 10 {
		d.remark(fmt.Sprintf("%s counts processors in Kubernetes and Docker: write a share of one processor, "+
			"such as 50%%", share.text()))
	}

	i := slices.IndexFunc(written, func(f field) bool { return f.name == "load" })
	if i < 0 {
		return
	}
	load, err := readPercent(written[i].text(), "fraction")
	switch {
	case err != nil: // already reported, or a load of the clients
	case written[i].text() == "1":
		d.remark("1 is 1% in Chaos Mesh, and a whole processor elsewhere: write a load from 10% to 100%")
	case 100-load > nemesis.CPUPercentMax:
		d.reject(written[i],
			fmt.Errorf("%d%% would hardly slow the node: write a load from %d%% to 100%%", load, 100-nemesis.CPUPercentMax))
		delete(d.fields, "percent")
	default:
		d.remark("Senkei starts no competing work, but leaves the node the rest of one processor")
	}
}

// checkPacketUnits handles the amounts that tc and Chaos Mesh count in other units than Senkei would.
func (d *parsedStep) checkPacketUnits() {
	reorders := d.kind == "reorder" || d.has("reorder")
	if gap := d.fields["stagger"]; reorders && gap.name == "gap" && !hasTimeUnit(gap.text()) {
		d.refuse("stagger", errors.New("netem's gap counts packets, but Senkei picks packets at random: keep only the "+
			"percentage, or write `stagger: 5s` to hit the nodes in turn"))
	}

	bandwidth := d.fields["kbps"]
	switch _, unit, _ := splitUnit(bandwidth.text()); {
	case bandwidth.name == "kbps": // Senkei's own field
	case unit == "kbps", unit == "Kbps", unit == "Mbps", unit == "Gbps":
		d.remark(unit + " counts bits here, and bytes in tc and Chaos Mesh")
	}
}

// centreJitter keeps the mean delay of a step that became the fault "traffic". As in netem, its jitter was meant to go
// up and down, whereas that of [nemesis.Traffic] only adds to the delay.
func (d *parsedStep) centreJitter() {
	delayField, jitterField := d.fields["delay"], d.fields["jitter"]
	isRange := delayField.key == jitterField.key
	if d.kind != "traffic" || d.word == "traffic" && !isRange {
		return
	}

	delay, err1 := time.ParseDuration(delayField.text())
	jitter, err2 := time.ParseDuration(jitterField.text())
	if err1 == nil && err2 == nil && 0 < jitter && jitter <= delay {
		d.set("delay", delay-jitter)
		d.set("jitter", 2*jitter)
	}
}

// troubledCalls gives the disk call that each trouble acts on. The others act on stored data.
var troubledCalls = map[cluster.DiskFaultKind]cluster.DiskCall{
	cluster.DiskSlow: cluster.CallSync, cluster.DiskUnsyncable: cluster.CallSync,
	cluster.DiskStalled: cluster.CallWrite, cluster.DiskFailing: cluster.CallWrite, cluster.DiskFull: cluster.CallWrite,
}

// remarkOnDiskCalls says so if the step's trouble does not affect all the calls that the field f names.
func (d *parsedStep) remarkOnDiskCalls(f field, calls []cluster.DiskCall) {
	trouble := d.trouble()
	troubled, actsOnCalls := troubledCalls[trouble]
	switch {
	case trouble == "":
	case !actsOnCalls:
		d.remark(fmt.Sprintf("a disk that is %s has wrong data, and no call fails: omit `%s`", trouble, f.name))
	case !slices.Contains(calls, troubled):
		d.remark(fmt.Sprintf("a disk that is %s affects %ss, not %ss: omit `%s`, or write `fault: %s`",
			trouble, troubled, calls[0], f.name, nearestDiskFault(trouble)))
	case slices.ContainsFunc(calls, func(c cluster.DiskCall) bool { return c != troubled }) && trouble != cluster.DiskSlow:
		d.remark(fmt.Sprintf("the fault acts on %ss", troubled))
	}
}

// nearestDiskFault returns the word for the fault that is most like the trouble, but acts on the other disk call.
func nearestDiskFault(trouble cluster.DiskFaultKind) string {
	switch trouble {
	case cluster.DiskSlow:
		return "disk-stall"
	case cluster.DiskStalled:
		return "slow-disk"
	case cluster.DiskUnsyncable:
		return "io-error"
	default:
		return "fsync-error"
	}
}

// restartKilledPods turns each pod-kill and container-kill that nothing ends into a restart. Chaos Mesh kills once, and
// Kubernetes then starts the pod again.
func (f *scheduleFile) restartKilledPods() {
	// Find them all first, because a restart ends other kills.
	var unended []*parsedStep
	for _, step := range f.steps {
		for _, d := range step.variants() {
			if d.killsPod() && d.open && !d.wipes && !f.isEndedLater(d) {
				unended = append(unended, d)
			}
		}
	}
	for _, d := range unended {
		d.kind, d.open = "restart", false
		d.Fault = nemesis.Restart{Targets: d.targets}
	}
}

func (d *parsedStep) killsPod() bool {
	_, kills := d.Fault.(nemesis.Kill)
	return kills && (d.word == "pod-kill" || d.word == "container-kill")
}

// isEndedLater reports whether a heal step or a restart that may come after d is meant for d's fault.
func (f *scheduleFile) isEndedLater(d *parsedStep) bool {
	return slices.ContainsFunc(f.steps, func(other *parsedStep) bool {
		ends, _ := other.ends(d, d.targets)
		return ends && (other.At >= d.At || other.RepeatsAfter(1) || len(other.After) > 0)
	})
}
