package play

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/sim/simulation"
)

// This file encodes a session as a link. The session goes into the fragment of the URL, which browsers never send to a
// server. Links that users have already shared must stay readable.

// Saved is the state that a shareable link encodes: a session's plan, and the time in the session at which
// the link opens.
type Saved struct {
	At   time.Duration   `json:"at"`
	Bug  string          `json:"bug,omitempty"` // the bug built into the node, if any
	Plan simulation.Plan `json:"plan"`
}

// A shareable URL carries a whole simulator session in compressed form. linkBytesMax limits the size of that
// session after decompression.
const linkBytesMax = 16 << 20

// Pack encodes s as a link: JSON, compressed with DEFLATE, in URL-safe base64.
func Pack(s Saved) (string, error) {
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.BestCompression)
	if err != nil {
		return "", err
	}
	if err := json.NewEncoder(w).Encode(s); err != nil {
		return "", fmt.Errorf("write the link: %w", err)
	}
	if err := w.Close(); err != nil {
		return "", fmt.Errorf("write the link: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(packed.Bytes()), nil
}

// Unpack decodes and validates a link made by Pack.
func Unpack(link string) (Saved, error) {
	var s Saved
	packed, err := base64.RawURLEncoding.DecodeString(strings.TrimSpace(link))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), linkBytesMax)).Decode(&s)
	}
	if err == nil {
		err = s.Plan.Validate()
	}
	outOfRange := s.At < 0 || s.At > 2*simulation.SafetyMax
	if err == nil && outOfRange {
		err = fmt.Errorf("it leads to the time %v", s.At)
	}
	if err != nil {
		return Saved{}, fmt.Errorf("the link is damaged or cut short: %w", err)
	}
	return s, nil
}

// Link returns a link to the current moment of the session.
func (p *Player) Link() (string, error) {
	return Pack(Saved{At: p.session.Now(), Bug: p.node.Bug, Plan: p.plan})
}

// Open replaces the current session with a shared one. link is the encoded session, as it appears in the
// URL that was shared.
//
// The Raft node can be built with a deliberate bug. Open fails unless this Player's node has the same bug as
// the node of the shared session, or neither has one.
func (p *Player) Open(link string) error {
	s, err := Unpack(link)
	if err != nil {
		return err
	}
	if s.Bug != p.node.Bug {
		return fmt.Errorf("the link is for a node with the bug %q, and this one has %q", s.Bug, p.node.Bug)
	}
	return p.load(s.Plan, s.At)
}

// Reset replaces the session with an idle cluster for the given seed (see simulation.Sandbox).
func (p *Player) Reset(seed uint64) error {
	return p.load(simulation.Sandbox(seed, p.node.New != nil), 0)
}

// The Failure method exports the session so far as the contents of a failure.json file, for "senkei replay".
//
// Such a file also records the outcome of the run. To get one, the method reruns the session and ends it like
// any simulation: it heals a majority of the servers and reads the keys one last time. If that run passes, the
// file's Class field, which names the kind of failure, is empty.
func (p *Player) Failure(version string) simulation.Failure {
	plan := p.truncatedPlan()
	f := simulation.NewFailure(plan, simulation.Run(plan, p.workload, simulation.Options{Node: p.node.New}), p.node.Bug,
		version)
	f.Node = p.node.Command
	f.Replay = "senkei replay failure.json"
	return f
}

// truncatedPlan returns the session's plan, cut off at the current time.
func (p *Player) truncatedPlan() simulation.Plan {
	plan, end := p.plan, min(p.plan.Safety, p.session.Now().Truncate(actionResolution)+actionResolution)
	if end == plan.Safety {
		return plan
	}
	plan.Safety = end
	plan.Operations = slices.DeleteFunc(slices.Clone(plan.Operations),
		func(op simulation.Operation) bool { return op.At >= end })
	var faults simulation.Faults
	for _, s := range plan.Faults {
		if s.At < end {
			s.For = min(s.For, end-s.At)
			faults = append(faults, s)
		}
	}
	plan.Faults, plan.Final = faults, nil
	plan.Interventions = slices.DeleteFunc(slices.Clone(plan.Interventions),
		func(i simulation.Intervention) bool { return i.At >= end })
	// End the shortened plan with one final read of each register that the remaining operations use.
	for _, op := range plan.Operations {
		read := history.Input{F: history.Read, Key: op.Key}
		onRegister := op.F == history.Write || op.F == history.Read || op.F == history.CAS
		if onRegister && !slices.Contains(plan.Final, read) {
			plan.Final = append(plan.Final, read)
		}
	}
	return plan
}
