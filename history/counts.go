package history

// Counts are numbers of operations by outcome.
//
// They are stored in a run's result.json, so the JSON names must not change (see docs/compatibility.md).
type Counts struct {
	OK      int `json:"ok"`
	Failed  int `json:"fail"`
	Unknown int `json:"info"`
}

// Total returns the number of operations.
func (c Counts) Total() int { return c.OK + c.Failed + c.Unknown }

// Add counts one operation.
func (c *Counts) Add(o Outcome) {
	switch o {
	case OK:
		c.OK++
	case Failed:
		c.Failed++
	default:
		c.Unknown++
	}
}
