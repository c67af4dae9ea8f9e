//go:build !darwin && !windows

package processes

// snapshot lists the live processes by querying each PID.
func snapshot() ([]entry, error) {
	ids, err := listPIDs()
	var entries []entry
	for _, id := range ids {
		if p, parent, lives := find(id); lives {
			entries = append(entries, entry{p, parent})
		}
	}
	return entries, err
}
