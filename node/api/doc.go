// Package api implements a node's HTTP/JSON interface (Handler) and its Go client (Client).
//
// It defines the format of requests and responses. It also classifies each failure as definite, which means that the
// operation had no effect, or as in doubt. All decisions about the data belong to the Store behind the handler.
// docs/raft/api.md documents the routes, which must stay compatible.
package api
