package runner

import (
	"senkei/harness/cluster"
	"senkei/harness/cluster/diskloss"
	"senkei/harness/cluster/traits"
	"senkei/harness/record/rundir"
)

// savePowerCuts writes power-cuts.jsonl, if a node lost power.
func (r *run) savePowerCuts() error {
	var cuts []diskloss.Cut
	if reporter, err := cluster.As[traits.PowerCutReporter](r.cluster); err == nil {
		cuts = reporter.PowerCuts()
	}
	if len(cuts) == 0 {
		return nil
	}
	mask := r.secrets.Text
	for i, cut := range cuts {
		cuts[i].Point = mask(cut.Point)
		for j, loss := range cut.Losses {
			cut.Losses[j].Path = mask(loss.Path)
			cut.Losses[j].OldPath = mask(loss.OldPath)
			cut.Losses[j].CommittedBy = mask(loss.CommittedBy)
			cut.Losses[j].OvertakenBy = mask(loss.OvertakenBy)
		}
	}
	return rundir.WriteLines(r.dir.Files().PowerCuts(), cuts)
}
