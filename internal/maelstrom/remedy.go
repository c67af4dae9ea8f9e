package maelstrom

import (
	"fmt"
	"strconv"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/maelstrom/workload"
)

// suggestRemedy returns a sentence that says how to fix the violation, if it is a common mistake, and otherwise "".
//
// It knows one mistake: a node returns a default such as 0 for a key that has no value, as a Go map does. Clients write
// only positive integers, so any other result of a read is such a default.
func (cr checkedRun) suggestRemedy(core *checker.Core) string {
	var remedy string
	var reads []history.Micro
	switch op := core.Culprit; cr.workload.Name {
	case workload.TxnRWRegister:
		remedy = "A key that has not been written must be read as null."
		for m := range op.Out.Value.Micros() {
			reads = append(reads, m)
		}
	case workload.LinKV:
		remedy = "A read of a key that has not been written must get error 20, key-does-not-exist."
		reads = []history.Micro{{F: op.In.F, Key: op.In.Key, Value: op.Out.Value}}
	}
	for _, read := range reads {
		n, _ := strconv.ParseInt(string(read.Value), 10, 64)
		if read.F == history.Read && read.Value != history.Absent && n <= 0 {
			return fmt.Sprintf("The read of key %s returned %s, which clients never write. %s",
				read.Key, textfmt.Excerpt(read.Value.String()), remedy)
		}
	}
	return ""
}
