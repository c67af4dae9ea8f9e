// Package processes finds, inspects and signals local processes on all operating systems that Senkei supports.
//   - [Find] looks up one process.
//   - [Look] takes a snapshot of all processes.
//   - [Dialled] finds the socket that opened a TCP connection.
//
// On Linux the package uses /proc and netlink. Elsewhere it uses gopsutil, or direct system calls where
// gopsutil is too slow. The build tag "portable" selects the gopsutil implementation on Linux too, so that it
// can be tested there.
package processes
