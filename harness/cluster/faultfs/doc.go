// Package faultfs provides a FUSE file system that injects disk faults into one node. A Disk can lose power, be slow,
// stall, fail, fill up, corrupt a bit, or revert to an earlier copy. The package needs Linux, root, FUSE and system
// call tracing; see Available. Create a disk with New, and run the program in its Data directory. A simulation, which
// sees the program's system calls itself, uses NewDirect instead, and needs none of these.
//
// Every change goes straight to a backing directory, so readers see it at once. Before the change,
// the disk saves the affected bytes or directory entries in an undo log. A sync discards the changes
// that it covers, and CutPower undoes some or all of the others. Data is therefore certain to survive
// a power cut only if it was synced. README.md compares this model with real file systems.
package faultfs
