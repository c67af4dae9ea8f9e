// Package nemesis describes faults as data: what a fault is, whom it hits, when. Planning and
// binding are pure; only Inject and Heal touch a cluster, through its capabilities. The package
// reads no clock and starts nothing: the harness decides when a step is due.
//
// fault.go defines a fault, and how it acts through a capability. kind.go defines a kind, and has the table of
// kinds. Each kind has a file of its own, which it shares only with kinds that differ in a single thing:
//
//	halt                   processes killed, terminated, without power, or paused
//	partition, traffic     links cut, links worse in several ways
//	share                  packets lost, doubled, overtaken, or corrupted
//	member, transfer       members removed, the leadership handed over
//	replace, disk, clock   servers lost with their disks, disks in trouble, wrong clocks
//
// Shared by several kinds: targets.go (who is hit), route.go and links.go (on which links), shapes.go
// (which links a partition cuts), budget.go (what a store need not survive).
//
// step.go and schedule.go read and write schedules, and expect.go has the words for what must be
// observed. plan.go draws a schedule from a seed, and draw.go is what kinds draw from. mix.go names ways
// to do so, and scenes.go has short plays around one moment of the protocol.
//
// To add a kind, write its file, call Describe in it, and add a row to the table.
package nemesis
