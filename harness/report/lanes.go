package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"senkei/checker/violation"
	"senkei/history"
)

// This file works out what happened to each node. Both the picture of the whole run (assets/lanes.js) and that of the
// violation (violationlanes.go) draw the result, as one lane for each node:
//
//	n4   [leader, term 2          ]
//	          [cut off                 ]     [killed]
//	            [paused]
//
// Each box is a stripe. Stripes that overlap lie on different tracks of their lane, so that none hides another.

// A stripe is a period in which a node led, or was under a fault. It is drawn solid from Seen to LastSeen, and pale
// outside of these, where its beginning or end is uncertain. Times are in microseconds.
type stripe struct {
	Class stripeClass `json:"class"`
	Text  string      `json:"text"` // describes it in full
	// Labels holds the texts that may be written on it, longest first. A drawing takes the first that fits.
	Labels   []string `json:"labels"`
	Track    int      `json:"track"`
	From     int64    `json:"from"`
	Seen     int64    `json:"seen"`
	LastSeen int64    `json:"lastSeen"`
	To       int64    `json:"to"`

	node history.NodeID // empty if the fault names no node that has a lane
	// bounds holds the history's events for From, Seen, LastSeen and To. Unlike times, their positions never tie with
	// those of an operation.
	bounds [4]event
	// endsWithCrash is set for a term as the leader that is known only by its beginning, and so cannot have survived one.
	endsWithCrash bool
}

func newStripe(node history.NodeID, class stripeClass, bounds [4]event) stripe {
	s := stripe{Class: class, node: node}
	s.setBounds(bounds)
	return s
}

func (s *stripe) setBounds(bounds [4]event) {
	s.bounds = bounds
	s.From, s.Seen, s.LastSeen, s.To = bounds[0].us, bounds[1].us, bounds[2].us, bounds[3].us
}

func compareStripes(a, b stripe) int { return cmp.Compare(a.From, b.From) }

// A lane holds the stripes of one node.
type lane struct {
	Name      string   `json:"name"`
	ShortName string   `json:"shortName"` // for the margin of a drawing
	Tracks    int      `json:"tracks"`
	Stripes   []stripe `json:"stripes"`

	node history.NodeID
}

const (
	maxKnownNodes = 200
	maxLanes      = 30   // of the whole run; a [cut] has one bit for each, and a script's bitwise operators take 31
	maxTracks     = 8    // further stripes share the last track
	maxStripes    = 3000 // in the picture of the whole run

	// anyNodeLane names the lane of the faults whose nodes are unknown, as in the histories of other tools.
	anyNodeLane = "cluster"
)

// nodeHistory is what happened to the nodes of a run.
type nodeHistory struct {
	nodes   []history.NodeID // in the order of their lanes
	omitted int              // the number of further nodes
	stripes []stripe         // sorted by From; they have no tracks yet
	// faultEnds holds, for each fault of the history, when it was over for all its nodes.
	faultEnds []int64
}

func newNodeHistory(r Report, c clock, answers *nodeAnswers) *nodeHistory {
	h := &nodeHistory{nodes: listNodes(r, answers)}
	h.omitted = max(len(h.nodes)-maxKnownNodes, 0)
	h.nodes = h.nodes[:len(h.nodes)-h.omitted]

	for _, f := range r.History.Faults {
		h.addFault(r, c, f, answers)
	}
	if c.timed {
		for _, d := range r.Downtimes {
			h.addDowntime(d, answers)
		}
	}
	slices.SortStableFunc(h.stripes, compareStripes)
	h.endRestartsAtCrashes()

	crashes := map[history.NodeID][]stripe{}
	for _, s := range h.stripes {
		if s.Class == classDown {
			crashes[s.node] = append(crashes[s.node], s)
		}
	}
	for _, s := range leaderStripes(r, c) {
		h.stripes = append(h.stripes, s.interruptedBy(crashes[s.node])...)
	}
	slices.SortStableFunc(h.stripes, compareStripes)
	return h
}

// endRestartsAtCrashes ends the wait for a node's restart when the node crashes again.
func (h *nodeHistory) endRestartsAtCrashes() {
	nextCrash := map[history.NodeID]stripe{}
	for i, s := range slices.Backward(h.stripes) {
		if s.Class != classDown {
			continue
		}
		if next, ok := nextCrash[s.node]; ok && s.LastSeen <= next.From && next.From < s.To {
			h.stripes[i].setBounds([4]event{s.bounds[0], s.bounds[1], s.bounds[2], next.bounds[0]})
		}
		nextCrash[s.node] = s
	}
}

// listNodes returns r.Nodes, followed by any other nodes that the history names. An imported history has only those.
func listNodes(r Report, answers *nodeAnswers) []history.NodeID {
	others := slices.Collect(maps.Keys(answers.nodes))
	for _, l := range r.Leaderships {
		others = append(others, l.Node)
	}
	for _, f := range r.History.Faults {
		others = append(others, nodesIn(f.Targets)...)
		for link := range f.Links.Elements() {
			others = append(others, nodesIn(link)...)
		}
	}

	// Shorter names come first, so that n2 precedes n10.
	slices.SortFunc(others, func(a, b history.NodeID) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
	others = slices.DeleteFunc(slices.Compact(others), func(n history.NodeID) bool {
		return n == "" || slices.Contains(r.Nodes, n)
	})
	return slices.Concat(r.Nodes, others)
}

// nodesIn returns the names in a list, such as history.FaultInterval.Targets.
func nodesIn(list history.Value) (nodes []history.NodeID) {
	for element := range list.Elements() {
		name, _ := element.Text()
		nodes = append(nodes, history.NodeID(name))
	}
	return nodes
}

// addFault adds a stripe for each node that f hits. A partition hits its smaller side.
func (h *nodeHistory) addFault(r Report, c clock, f history.FaultInterval, answers *nodeAnswers) {
	targets := slices.DeleteFunc(slices.Clone(h.nodes), func(n history.NodeID) bool { return !violation.SurelyHits(f, n) })
	if len(targets) == 0 {
		targets = []history.NodeID{""}
	}

	from, to := c.span(f)
	confirmed, _ := c.span(f.Certain())
	healed := event{f.To, to}
	recorded := [4]event{{f.From, from}, {f.Certain().From, min(confirmed, to)}, healed, healed}
	text := clip(cmp.Or(f.Text, f.Kind), nameRunes)

	latest := to
	for _, n := range targets {
		look, bounds := r.lookOf(f.Kind), recorded
		switch {
		case look.class != classDown:
		case f.Kind != restartKind:
			bounds = crashBounds(n, bounds, answers)
		case len(answers.pollsOf(n)) > 0:
			// A restart may take its nodes in turn. The history does not say when, but each then misses its polls.
			begin, end := answers.longestSilence(n, from, max(answers.downUntil(n, confirmed), to))
			bounds = [4]event{eventAt(begin), eventAt(begin), eventAt(end), eventAt(end)}
		default:
			look.class = classOther
		}
		latest = max(latest, bounds[3].us)

		s := newStripe(n, look.class, bounds)
		s.Text, s.Labels = text, []string{look.word}

		// For a stopped node, the lane and the word say it all. Other faults have details, such as a partition's sides.
		if isStopped := look.class == classDown || look.class == classPaused; !isStopped || n == "" {
			s.Labels = []string{strings.TrimPrefix(text, "partition: "), look.word}
		}
		h.stripes = append(h.stripes, s)
	}
	h.faultEnds = append(h.faultEnds, latest)
}

// crashBounds fits the recorded bounds of a crash to node n: it was down from its last answer to its next.
func crashBounds(n history.NodeID, bounds [4]event, answers *nodeAnswers) [4]event {
	confirmed := bounds[1].us
	if up := answers.lastUp(n, confirmed); up > bounds[0].us {
		bounds[0] = eventAt(up)
	}
	if back := answers.downUntil(n, confirmed); back > bounds[3].us {
		bounds[3] = eventAt(back)
	}
	return bounds
}

// addDowntime adds a stripe for a node that was down by itself. A slow restart has one already, from its fault.
func (h *nodeHistory) addDowntime(d NodePeriod, answers *nodeAnswers) {
	from, to := eventAt(d.From.Microseconds()), eventAt(d.To.Microseconds())
	isRestart := slices.ContainsFunc(h.stripes, func(s stripe) bool {
		return s.node == d.Node && s.Class == classDown && s.From <= from.us && from.us <= s.To
	})
	if isRestart {
		return
	}

	// An exit is noticed only some time later.
	up := eventAt(cmp.Or(answers.lastUp(d.Node, from.us), from.us))
	s := newStripe(d.Node, classDown, [4]event{up, from, to, to})
	s.Text, s.Labels = "down: it had exited, or was still starting", []string{"down"}
	h.stripes = append(h.stripes, s)
}

// arrangeLanes returns a lane for each of the nodes, with those of the stripes that belong to it. A last lane, if it is
// needed, takes the faults of unknown nodes.
//
// Leaders have the top track. If sharesTopTrack is set, faults may use it too while the node does not lead.
func arrangeLanes(nodes []history.NodeID, stripes []stripe, sharesTopTrack bool) []lane {
	var lanes []lane
	prefix := needlessPrefix(nodes)
	for _, n := range append(slices.Clone(nodes), "") {
		l := lane{Name: cmp.Or(clip(string(n), nameRunes), anyNodeLane), node: n}
		l.ShortName = clip(l.Name, shortNameRunes)
		if rest, ok := strings.CutPrefix(string(n), prefix); ok && prefix != "" {
			l.ShortName = clip("…"+rest, shortNameRunes)
		}

		for _, s := range stripes {
			if s.node == n && s.Class == classLeader {
				l.place(s, 0)
			}
		}
		for _, s := range stripes {
			if s.node == n && s.Class != classLeader {
				l.place(s, l.freeTrack(s, sharesTopTrack))
			}
		}

		if n != "" || len(l.Stripes) > 0 {
			lanes = append(lanes, l)
		}
	}
	return lanes
}

// shortNameRunes is how much of a node's name fits beside its lane.
const shortNameRunes = 14

// needlessPrefix returns the words with which all the names begin, if the names are too long to be told apart with them.
func needlessPrefix(nodes []history.NodeID) string {
	isLong := func(n history.NodeID) bool { return len(n) > shortNameRunes }
	if len(nodes) < 2 || !slices.ContainsFunc(nodes, isLong) {
		return ""
	}

	prefix := string(nodes[0])
	for _, n := range nodes {
		for !strings.HasPrefix(string(n), prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	return prefix[:strings.LastIndexAny(prefix, "-_./: ")+1]
}

func (l *lane) place(s stripe, track int) {
	s.Track = track
	l.Stripes = append(l.Stripes, s)
	l.Tracks = max(l.Tracks, track+1)
}

// freeTrack returns the highest track on which s overlaps no other stripe.
func (l *lane) freeTrack(s stripe, sharesTopTrack bool) int {
	var isTaken [maxTracks]bool
	isTaken[0] = !sharesTopTrack
	for _, other := range l.Stripes {
		if other.From == s.From || other.From < s.To && s.From < other.To {
			isTaken[other.Track] = true
		}
	}

	if track := slices.Index(isTaken[:], false); track >= 0 {
		return track
	}
	return maxTracks - 1
}

// stylesOf returns the styles that the stripes use, for a legend.
func stylesOf(stripes []stripe) []stripeStyle {
	return slices.DeleteFunc(slices.Clone(stripeStyles), func(style stripeStyle) bool {
		return !slices.ContainsFunc(stripes, func(s stripe) bool { return s.Class == style.Class })
	})
}

// A cut holds the links that one partition cuts. assets/lanes.js combines those of one moment, to tell who could hear
// whom. Times are in microseconds.
type cut struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Unheard has a set of bits for each lane. Bit j of Unheard[i] means that node i does not hear node j.
	Unheard []uint32 `json:"unheard"`
}

// cutsAmong returns a cut for each partition whose links the history records. There must be at most maxLanes nodes.
func cutsAmong(nodes []history.NodeID, r Report, c clock) (all []cut) {
	for _, f := range r.History.Faults {
		if r.lookOf(f.Kind).class != classCut || f.Links == history.Absent || len(all) == maxFaults {
			continue
		}

		unheard := make([]uint32, len(nodes))
		for link := range f.Links.Elements() {
			ends := nodesIn(link)
			if len(ends) != 2 {
				continue
			}
			sender, receiver := slices.Index(nodes, ends[0]), slices.Index(nodes, ends[1])
			if sender >= 0 && receiver >= 0 {
				unheard[receiver] |= 1 << sender
			}
		}

		from, to := c.span(f)
		all = append(all, cut{From: from, To: to, Unheard: unheard})
	}
	return all
}
