package why

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"senkei/harness/cluster/diskloss"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/internal/gosim/trace"
)

// This file finds the code that wrote the data that a power cut took.

// lossesTested bounds the losses of one power cut that get an experiment.
const lossesTested = 6

// isChange reports whether an event is a call that changes or syncs a file.
func isChange(e trace.Event) bool { return e.Path != "" && e.Kind != trace.Open }

// loss stands for the losses of one power cut that come from the same code.
type loss struct {
	diskloss.Loss               // the first of them
	kill          trace.Event   // of its node
	calls         []trace.Event // that the cut undid, with a sync that had begun
	repairs       []trace.File  // whose sync would have prevented them all

	// The continuations after the cut, as it was and with the repairs. They have no runs if the loss is untested.
	unsynced, synced diagnosis.Share
}

// matters reports whether the failure came back with the loss, and never without it.
func (l *loss) matters() bool {
	return l.unsynced.Failed > 1 && l.synced.Runs() == shareRuns && l.synced.Failed == 0
}

// findLosses returns the losses of the power cuts that had begun when the failure became certain, the latest first.
func (in *investigation) findLosses() ([]*loss, error) {
	cuts, err := in.run.Dir.PowerCuts()
	until := in.moment()
	for _, f := range in.faultsBegun() {
		until = max(until, f.SeenAt)
	}
	var losses []*loss
	since := map[string]uint64{} // by node: the step of its previous cut
	byCode := map[string]*loss{}
	for _, cut := range cuts {
		node := string(cut.Node)
		kill, ok := in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.Kill && e.Node == node && e.At == cut.At })
		if !ok || cut.At > until {
			continue
		}
		calls := in.events(func(e trace.Event) bool {
			return e.Node == node && isChange(e) && since[node] < e.Step && e.Step < kill.Step
		})
		since[node] = kill.Step
		for _, lost := range cut.Losses {
			undone := undoneCalls(lost, calls)
			if len(undone) == 0 {
				continue
			}
			key := fmt.Sprint(kill.Step, lost.Kind, in.code.stackOf(undone[0]))
			if byCode[key] == nil {
				byCode[key] = &loss{Loss: lost, kill: kill, calls: undone}
				losses = append(losses, byCode[key])
			}
			byCode[key].repairs = append(byCode[key].repairs, repairsOf(node, lost)...)
		}
	}
	slices.SortStableFunc(losses, func(a, b *loss) int { return cmp.Compare(b.kill.Step, a.kill.Step) })
	return losses, err
}

func repairsOf(node string, l diskloss.Loss) []trace.File {
	files := []trace.File{{Node: node, Path: l.Path}}
	if l.Kind != diskloss.Data {
		files = append(files, trace.File{Node: node, Path: path.Dir(l.Path)})
	}
	return files
}

// undoneCalls returns those of a node's calls before a power cut that l undid. It follows the file back through renames.
func undoneCalls(l diskloss.Loss, calls []trace.Event) []trace.Event {
	var undone []trace.Event
	name := l.Path
	finishedSyncs := map[goroutineID]bool{}
	for _, e := range slices.Backward(calls) {
		if rest, ok := strings.CutPrefix(name, e.NewPath); ok && e.Kind == trace.Rename && (rest == "" || rest[0] == '/') {
			name = e.Path + rest
		}
		if e.Path != name {
			continue
		}
		if e.Kind == trace.EndSync {
			finishedSyncs[goroutineOf(e)] = true
			continue
		}
		if l.Kind == diskloss.Data && e.Kind == trace.BeginSync && finishedSyncs[goroutineOf(e)] {
			break
		}
		if l.Kind == diskloss.Data || e.Kind == trace.Create || e.Kind == trace.Rename || e.Kind == trace.Remove {
			undone = append(undone, e)
		}
		if e.Kind == trace.Create || e.Kind == trace.Remove || e.Kind == trace.Rename && l.Kind == diskloss.Rename {
			break
		}
	}
	slices.Reverse(undone)
	return undone
}

// testLosses returns the losses. For those of the latest fault, it finds out whether the failure needs them, by syncing
// their files just before the cut.
func (in *investigation) testLosses(ctx context.Context) ([]*loss, error) {
	losses, err := in.findLosses()
	kills := in.latestKills()
	if err != nil || !in.hasMoment() || len(losses) == 0 || len(kills) == 0 || losses[0].kill.Step < kills[0].Step {
		return losses, err
	}
	cut := diagnosis.Share{Step: losses[0].kill.Step}
	unsynced := in.after
	if cut.Step != unsynced.Step {
		if unsynced, err = in.branch(ctx, cut, shareRuns, trace.Probe{}); err != nil || unsynced.Failed == 0 {
			return losses, err
		}
	}
	for _, l := range losses[:min(len(losses), lossesTested)] {
		if l.kill.Step != cut.Step {
			break
		}
		l.unsynced, l.synced = unsynced, cut
		for l.synced.Runs() < shareRuns && l.synced.Failed == 0 {
			if l.synced, err = in.branch(ctx, l.synced, 1, trace.Probe{Sync: l.repairs, SyncAt: cut.Step}); err != nil {
				return losses, err
			}
		}
	}
	return losses, nil
}

// dropBystanders removes the losses of files without data, if another loss matters. Such a file seems to matter as well
// if it shares the directory, because its repair syncs that.
func dropBystanders(losses []*loss) []*loss {
	if !slices.ContainsFunc(losses, func(l *loss) bool { return l.matters() && !l.TookNoData() }) {
		return losses
	}
	return slices.DeleteFunc(losses, func(l *loss) bool { return l.TookNoData() })
}

// lossEvidence shows the losses that matter, or the latest ones if none is known to.
func (in *investigation) lossEvidence(losses []*loss) evidence {
	if slices.ContainsFunc(losses, (*loss).matters) {
		losses = filter(losses, (*loss).matters)
	}

	// Lock files and the like must not displace a loss of data.
	losses = slices.Clone(losses)
	slices.SortStableFunc(losses, func(a, b *loss) int { return trueFirst(!a.TookNoData(), !b.TookNoData()) })

	ev := evidence{title: "Not synced when the power failed", limit: shortList}
	for _, l := range losses {
		text := fmt.Sprintf("At %s, %s lost %s. ", facts.Seconds(l.kill.At), l.kill.Node, l.Loss)
		switch {
		case l.matters():
			text += fmt.Sprintf("With a sync just before, %s continuations fail; without, %s.", l.synced, l.unsynced)
		case l.synced.Failed > 0:
			text += "Syncing this alone does not prevent the failure."
		default:
			text += "Whether that matters is not known."
		}

		// The site is the last change that was undone, and not a sync that came too late for it.
		o := observation{text: text, calls: in.code.callTree(l.calls, mainCallsMax)}
		for _, call := range l.calls {
			if call.Kind != trace.BeginSync {
				o.site = in.code.stackOf(call)
			}
		}
		ev.add(o)
	}
	return ev
}
