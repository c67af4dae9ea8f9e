//go:build !darwin && !windows

package processes

// macOS and Windows can list all processes at once, so each has its own snapshot function. Keep this file in step with
// snapshot_darwin.go and snapshot_windows.go.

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
