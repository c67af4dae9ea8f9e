package record

import (
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/rundir"
)

// WriteDiagnosis passes the texts in the result of "senkei why" through mask, and stores it with the run. The reports show
// it once the run has been judged again.
func (d Dir) WriteDiagnosis(why *diagnosis.Diagnosis, mask func(string) string) error {
	for i, sentence := range why.Summary {
		why.Summary[i] = mask(sentence)
	}
	for i, line := range why.Log {
		why.Log[i] = mask(line)
	}
	maskItems(why.Places, mask)
	for _, section := range why.Sections {
		maskItems(section.Items, mask)
	}
	return rundir.WriteJSON(d.Files().Diagnosis(), why)
}

func maskItems(items []diagnosis.Item, mask func(string) string) {
	for i, item := range items {
		items[i].Text = mask(item.Text)
		for j, reason := range item.Reasons {
			item.Reasons[j] = mask(reason)
		}
		for j, call := range item.Calls {
			item.Calls[j].Source = mask(call.Source)
			item.Calls[j].Note = mask(call.Note)
		}
	}
}
