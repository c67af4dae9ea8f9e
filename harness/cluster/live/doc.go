// Package live holds the code shared by the runtimes that run real processes in real time, such as package local.
//
// Each such runtime embeds a Shell in its cluster type. The Shell keeps the run's clock, runs client
// operations and fault actions concurrently, and queues their results. The runtime itself starts and stops
// nodes, and injects process and network faults.
//
// A runtime can also use:
//   - Clocks and Disks, which add clock faults and disk faults.
//   - Shell.Equip, which adds status queries, membership changes and leadership transfer if the system has them.
//   - Each, Poll and Serves, which act on several nodes at once and wait for them.
package live
