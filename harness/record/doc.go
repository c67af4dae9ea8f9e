// Package record defines the files of a run, which are all that running and judging share.
//
// A [Dir] holds them. Its test.json is a [Record]: the [Test] that was asked for, the facts [Derived] from the system,
// and the [Outcome]. Its result.json is a [Result]. The methods of these types say what their fields mean, wherever the
// runner and the verdict must agree on that.
//
// Files of earlier releases are brought into the current form as they are read, by the code in migrate*.go. That
// includes the signatures of a result, which is why [Dir.Sign] is in this package.
package record
