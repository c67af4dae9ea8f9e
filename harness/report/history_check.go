package report

import (
	"io"

	"senkei/checker"
	"senkei/checker/pipeline"
)

// OfCheck returns the report of a history that was checked by itself, without a run.
//
// A check of isolation levels loads the operations that the report shows only if [pipeline.Request.Report] is set.
func OfCheck(r *pipeline.Result) Report {
	r.Ops.SampleAround(checker.CoreOf(r.Verdict.Evidence))
	page := Report{
		Name: r.Title(), Workload: r.Model, Duration: r.Ops.Duration, Verdict: r.Verdict,
		Consistency: r.Consistency, History: r.Ops.History, All: r.Ops.ByKeyIfSampled(), Notes: r.Notes,
	}
	if r.Levels != nil {
		page.Workload = string(r.Levels.Level)
	}
	return page
}

// WriteCheck writes the report that [OfCheck] returns. It serves as [pipeline.Request.RenderReport].
func WriteCheck(w io.Writer, r *pipeline.Result) error {
	return Write(w, OfCheck(r))
}
