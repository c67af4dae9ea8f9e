package verdict

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"senkei/checker"
	"senkei/harness/record/assertions"
	"senkei/harness/record/rundir"
	"senkei/history"
)

// checkAssertions returns the verdict on the assertions that were collected from the nodes. The verdict is Invalid if
// an assertion failed, and Unknown if one is unreadable or no node ever wrote an assertion file.
//
// A "sometimes" assertion that never held is not a failure, because a short run may never reach it. The
// verdict's Reason says how many assertions never held.
func checkAssertions(dir rundir.Dir, nodes []history.NodeID) checker.Verdict {
	satisfied := map[string]bool{} // whether each reached or required assertion ever held, by ID
	hadFile := false
	var unreadableOn history.NodeID
	for _, n := range nodes {
		text, err := os.ReadFile(dir.NodeAssertions(n))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return checker.Verdict{Summary: checker.SummaryUnknown, Reason: err.Error()}
		}
		hadFile = true
		for line := range bytes.Lines(text) {
			a, ok := assertions.Parse(line)
			if ok && a.HasFailed() {
				return checker.Verdict{
					Status: checker.Invalid, Kind: assertions.Failed, Summary: "an assertion of the store failed",
					Reason: fmt.Sprintf("On %s, the assertion %s failed. Its details are in "+
						"nodes/%[1]s.assertions.jsonl.", n, a),
				}
			}
			if ok && a.Unreadable {
				unreadableOn = n
			}
			if ok && (a.Hit || a.MustHit) {
				satisfied[a.ID] = satisfied[a.ID] || a.IsSatisfied()
			}
		}
	}
	if unreadableOn != "" {
		return checker.Verdict{
			Summary: checker.SummaryUnknown,
			Reason: fmt.Sprintf("%s wrote an assertion that cannot be read, and it may have failed: see "+
				"nodes/%[1]s.assertions.jsonl", unreadableOn),
		}
	}
	if !hadFile {
		return checker.Verdict{
			Summary: checker.SummaryUnknown,
			Reason: "no node wrote the file of assertions: is the store built with the Antithesis SDK, and does " +
				"ANTITHESIS_SDK_LOCAL_OUTPUT name that file?",
		}
	}
	held := 0
	for _, ok := range satisfied {
		if ok {
			held++
		}
	}
	v := checker.Verdict{
		Status: checker.Valid,
		Reason: fmt.Sprintf("The store's own assertions: none failed, %d held, %d never came true.",
			held, len(satisfied)-held),
	}
	if held > 0 && held == len(satisfied) {
		v.Kind = checker.Measurement // there is nothing to warn of
	}
	return v
}
