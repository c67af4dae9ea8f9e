package verdict

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/secondopinion"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/checker/violation"
	"senkei/harness/record"
	"senkei/harness/report"
	"senkei/history"
)

// This file writes timeline.html, Porcupine's picture of one key.

// writePorcupinePicture draws the key that the verdict is about, or else the busiest key. It removes the picture of an
// earlier verdict if there is nothing to draw, or no time.
func (rc *runChecker) writePorcupinePicture(ctx context.Context, h *parallel.History, r record.Result, lim checker.Limits) error {
	key := keyToDraw(h, r)
	ops, err := h.Lookup()(key)
	if err != nil {
		return err
	}

	// A workload may have a picture for every run. Any that is linearizable gets one for a violation.
	paint := secondopinion.Painter(rc.workload.Timeline)
	if core := rc.violationOf(key); core != nil && r.Porcupine != nil {
		h.Illustrate(ctx, checker.Verdict{Evidence: core})
		ops = rc.excerpt(r, ops, core)

		// The verdict may name other operations than the key's first violation does, as for a lost write.
		related := slices.Concat(violation.Listed(core), violation.Listed(checker.CoreOf(r.Checks.Evidence)))
		explained := secondopinion.PainterOf(rc.workload.Property, core, related)
		hasOwnPicture := paint != nil && !isBuiltIn(rc.workload)
		if explained != nil && !hasOwnPicture {
			paint = explained
		}
	}
	if paint == nil || len(ops) == 0 {
		_ = os.Remove(rc.dir.Timeline()) // there may be none
		return nil
	}

	ctx, stop := parallel.WithTimeShare(ctx, 30)
	defer stop()
	err = writePage(ctx, rc.dir.Timeline(), func(w io.Writer) error {
		var drawn bytes.Buffer
		if err := paint(ctx, history.History{Ops: ops, Faults: h.Faults}, lim, &drawn); err != nil {
			return err
		}
		confined, err := report.Confine(drawn.Bytes())
		if err == nil {
			_, err = w.Write(confined)
		}
		return err
	})
	if errors.Is(err, pipeline.ErrUnreported) {
		return nil
	}
	return err
}

// excerpt returns those of a key's operations that the picture of its violation shows, or nil if none would do.
func (rc *runChecker) excerpt(r record.Result, ops []history.Op, core *checker.Core) []history.Op {
	if proof := secondopinion.Proof(core); proof != nil {
		return proof
	}

	// A store that permits some anomalies may have had them before its violation, and a picture of all that came
	// before would blame the first of those.
	isStrict := !rc.test.Guarantees().MayLag() && rc.test.Crash != record.KeepsAcknowledged && len(rc.test.Outages) == 0
	if !isStrict || !confirmsKey(r.Porcupine, core.Key) {
		return nil
	}
	return secondopinion.Prefix(ops, core)
}

// keyToDraw returns the key of the run's violation, or a key on which the checkers disagree, or the busiest key.
func keyToDraw(h *parallel.History, r record.Result) string {
	if core := checker.CoreOf(r.Checks.Evidence); core != nil && slices.Contains(h.Keys(), core.Key) {
		return cmp.Or(violation.Shown(core).Key, core.Key)
	}
	if r.Porcupine != nil && len(r.Porcupine.Disputed) > 0 {
		return r.Porcupine.Disputed[0]
	}
	key, _ := h.BusiestKey()
	return key
}

// violationOf returns a copy of the evidence that a key breaks the workload's property, or nil if there is none.
func (rc *runChecker) violationOf(key string) *checker.Core {
	for _, part := range rc.byKey.Parts {
		if core := checker.CoreOf(part.Evidence); core != nil && part.Key == key && part.Status == checker.Invalid {
			copied := *core
			return &copied
		}
	}
	return nil
}
