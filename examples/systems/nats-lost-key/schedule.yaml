# Each server purged its Raft logs for a first snapshot, and has synced later entries since.
- {at: 2s, for: 1s, fault: power, targets: all}
