package porcupine

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/anishathalye/porcupine"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/minimize"
	"senkei/checker/model"
	"senkei/history"
)

// These constants limit the size of a visualization, so that a browser can still display it. For an illegal
// history, Porcupine's output grows quadratically with the number of operations.
const (
	visualOpsMax   = 2000
	visualStepsMax = 200_000 // the total length of the partial linearizations drawn
)

// Visualize writes Porcupine's own picture of one key's history, as a self-contained HTML page. h holds the
// key's operations and all faults of the run, and the picture shows both. For a long history, only the
// beginning is drawn, and the page says so. If the drawn operations are not linearizable, the page opens at the
// violation.
//
// Operations that cannot affect the verdict, such as failed ones, are left out.
//
// Drawing the picture requires a search, which obeys ctx and lim. If that search is cut short, the page shows
// the partial linearizations found so far.
func Visualize[S comparable](
	ctx context.Context, m model.Model[S], lim checker.Limits, h history.History, w io.Writer,
) error {
	lim.MemoryBytes = cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	o := engine.ObjectOf(m)
	all := model.Relevant(h.Ops)
	// Let the model simplify the operations of unknown outcome, as it does before a check. This changes how
	// they are drawn. A write that timed out would otherwise extend to the end of the history. If a read
	// returned its value, the write must have happened by then, and is drawn as ending there.
	if prune := model.HintsOf(m).Prune; prune != nil {
		all = prune(all)
	}
	var info porcupine.LinearizationInfo
	drawn := min(len(all), visualOpsMax)
	for {
		_, info = explore(ctx, o, prefixOf(all, drawn), lim.MemoryBytes)
		if totalLinearizationLength(info) <= visualStepsMax {
			break
		}
		drawn /= 2
	}
	info.AddAnnotations(annotations(h.Faults, all, drawn))

	var page strings.Builder
	if err := porcupine.Visualize(porcupineModel(o.States()), info, &page); err != nil {
		return fmt.Errorf("draw %d operations: %w", drawn, err)
	}
	_, err := io.WriteString(w, openAtViolation(page.String()))
	return err
}

// openAtViolation extends the script of Porcupine's page, so that the page follows its own link "jump to first error"
// when it has loaded. The link does nothing if the history is legal.
func openAtViolation(page string) string {
	const jump = `
      addEventListener('load', () => document.querySelector('#jump-link').dispatchEvent(new Event('click')))
    `
	end := strings.LastIndex(page, "</script>")
	if end < 0 {
		return page
	}

	// Porcupine scrolls smoothly, which takes seconds on a wide page.
	script := strings.Replace(page[:end], "behavior: 'smooth'", "behavior: 'instant'", 1)
	return script + jump + page[end:]
}

var htmlEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "'", "&#39;")

// prefixOf returns the first n operations of a history, as they were known just before the next operation was
// invoked. Operations that were still open at that point get an unknown outcome. A legal history stays legal
// when it is cut in this way.
func prefixOf(all []history.Op, n int) []history.Op {
	if n == len(all) {
		return all
	}
	return minimize.Prefix(all[:n], history.Op{Complete: all[n].Invoke, End: all[n].Start})
}

// totalLinearizationLength adds up the lengths of the partial linearizations that Porcupine found. Porcupine's
// HTML output contains them all, so the total predicts the size of that file.
func totalLinearizationLength(info porcupine.LinearizationInfo) int {
	n := 0
	for _, partition := range info.PartialLinearizations() {
		for _, order := range partition {
			n += len(order)
		}
	}
	return n
}

// The function annotations returns the labels to draw beside the first n operations of a history. There is
// one label for each fault in that period, and a row for each kind, because faults overlap. If the history has more
// than n operations, another label says that it was cut short.
func annotations(faults []history.Span, all []history.Op, n int) []porcupine.Annotation {
	const faultColor, noteColor = "#f6c1c1", "#f3e2a0"
	end := lastEvent(prefixOf(all, n))
	var list []porcupine.Annotation
	for _, s := range faults {
		if s.From > end || len(all) > 0 && s.To < all[0].Invoke {
			continue
		}
		list = append(list, porcupine.Annotation{
			Tag: s.Kind, Start: int64(s.From), End: int64(min(s.To, end)),
			Description: s.Kind, Details: s.Text, BackgroundColor: faultColor,
		})
	}
	if n < len(all) {
		list = append(list, porcupine.Annotation{
			Tag: "note", Start: int64(end), End: int64(end), BackgroundColor: noteColor,
			Description: fmt.Sprintf("cut: the first %d of %d operations", n, len(all)),
		})
	}
	return list
}
