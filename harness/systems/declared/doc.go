// Package declared turns a YAML description into a system under test. Read a description with [ReadFile], and pass it to
// [New]. The resulting [System] launches the nodes, asks them for their state and their leader, and opens the clients
// that perform operations.
//
// Two principles keep the recorded history sound: a response that matches no rule has an unknown outcome, and
// an operation's requests are never retried.
//
// The rest of the work is done by the packages below this one:
//   - description reads and validates the YAML, fills in its templates, and applies its rules to responses.
//   - known holds the descriptions that are built into Senkei.
//   - internal/protocol sends requests over HTTP, gRPC, Redis, NATS and SQL.
//   - program runs the user's client programs and workload programs.
//   - systemcheck tries a description on a live cluster, for `senkei system check`.
package declared
