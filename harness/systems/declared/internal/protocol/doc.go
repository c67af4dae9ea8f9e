// Package protocol sends single requests to a store over HTTP, gRPC, Redis, NATS and SQL. [NewConn] returns a connection,
// which turns a [Request] into a [Response]. The package knows nothing of descriptions, or of what a response means.
//
// A request is sent at most once, whatever the client library would do. An error wraps cluster.ErrNoEffect only if the
// request certainly had no effect.
package protocol
