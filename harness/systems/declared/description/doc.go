// Package description reads the YAML description of a store. A description specifies how to start the nodes, how to
// detect readiness and the leader, which requests each operation sends, and how to classify the responses.
//
// [Read] parses and validates one. The methods of [Description] then fill in its templates and apply its rules. Nothing
// here contacts a node: package declared does that.
//
// The package uses these terms:
//   - An object is a kind of data that clients work on, such as a register, a set or a lock.
//   - A function is a kind of operation on an object, such as read, write or cas.
//   - A request template gives the fields of one request, together with the rules that classify its response.
//   - A rule consists of conditions on a response and a verdict, such as ok, fail or info (unknown outcome).
//   - A known description, or known store, is a description that is built into Senkei. See [Known].
package description
