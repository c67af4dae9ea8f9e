package report

import (
	"slices"

	"senkei/history"
)

// There are too many kinds of fault to tell them apart by colour. So the page sorts them into a few classes, by what
// they do to a node. Each class has a colour and a pattern, so that it can also be recognized without the colour.

// A stripeClass is the appearance of a [stripe]. It is also a class of the style sheet.
type stripeClass string

const (
	classLeader stripeClass = "leads"
	classDown   stripeClass = "fault-down"
	classPaused stripeClass = "fault-paused"
	classCut    stripeClass = "fault-cut"
	classSlow   stripeClass = "fault-slow"
	classOther  stripeClass = "fault-other"
)

// stripeStyle describes a class to the legends, the SVG drawings and assets/lanes.js.
type stripeStyle struct {
	Class   stripeClass `json:"class"`
	Legend  string      `json:"-"`
	Pattern string      `json:"pattern"` // an SVG path in a tile of 6 by 6 pixels; empty for a plain fill
}

var stripeStyles = []stripeStyle{
	{classLeader, "leader, with its term", ""},
	{classDown, "down", ""},
	{classPaused, "paused", "M1.5 0v6M4.5 0v6"},
	{classCut, "cut off", "M0 0l6 6M6 0l-6 6"},
	{classSlow, "delayed or lossy links", "M1 1.5h1.5M4 4.5h1.5"},
	{classOther, "other fault", "M0 1.5h6M0 4.5h6"},
}

// faultLook is the class of a kind of fault, and the word for a node that it has hit.
type faultLook struct {
	class stripeClass
	word  string
}

// restartKind is the fault that is over, with all its nodes back, by the time that it is confirmed.
const restartKind = "restart"

// faultLooks lists the kinds that are not drawn as [classOther] under their own names.
var faultLooks = map[string]faultLook{
	"kill":      {classDown, "killed"},
	"power":     {classDown, "power cut"},
	"terminate": {classDown, "terminated"},
	"crash":     {classDown, "crashed"},
	restartKind: {classDown, "restarted"},
	"replace":   {classDown, "replaced"},

	"pause": {classPaused, "paused"},

	"partition":           {classCut, "cut off"},
	history.CutOffForGood: {classCut, "cut off"},

	"delay":     {classSlow, "delayed"},
	"traffic":   {classSlow, "traffic"},
	"loss":      {classSlow, "loss"},
	"duplicate": {classSlow, "duplicates"},
	"reorder":   {classSlow, "reordered"},
	"corrupt":   {classSlow, "corrupted"},
	"bandwidth": {classSlow, "throttled"},
	"reset":     {classSlow, "resets"},
	"flap":      {classSlow, "flapping"},
	"noise":     {classSlow, "unreliable"}, // the simulator's, on all links

	"member":  {classOther, "removed"},
	"clients": {classOther, "no clients"},
}

// pendingLabels holds the words for a node that a fault is about to stop, by the word for one that it has stopped.
var pendingLabels = map[string]string{
	"killed": "being killed", "power cut": "losing power", "terminated": "terminating", "crashed": "about to crash",
	"paused": "being paused",
}

// lookOf returns the appearance of a kind of fault.
func (r Report) lookOf(kind string) faultLook {
	if slices.Contains(r.CrashKinds, kind) {
		return faultLook{classDown, clip(kind, kindRunes)}
	}
	if look, ok := faultLooks[kind]; ok {
		return look
	}
	return faultLook{classOther, clip(kind, kindRunes)}
}
