// Package senkei is the root of Senkei, a tool that tests distributed systems in the manner of Jepsen. Senkei
// runs clients against a cluster, injects faults such as partitions, crashes and clock skew, records every
// operation, and checks whether the history satisfies a consistency model. A verdict is valid, invalid or, if
// nothing was proved either way, unknown.
//
// Most users run the command senkei; see README.md. This package itself only embeds the [Dockerfile] and the
// [Source]. To use Senkei as a library, import one of these:
//
//   - [senkei/senkeitest] records and checks concurrent Go code in go test.
//   - [senkei/senkeitest/storetest] tests a replicated store as "senkei run" does.
//   - [senkei/history] defines operations and histories.
//   - [senkei/checker] defines properties and verdicts. [senkei/checker/linearizable] checks a history against
//     one of [senkei/checker/models].
//   - [senkei/harness] runs one of [senkei/workloads] under the faults of [senkei/nemesis], on a system and a runtime
//     that implement the interfaces of [senkei/harness/cluster].
//
// docs/checking/library.md introduces the library, and docs/dev/architecture.md maps the code.
package senkei

import "embed"

// Dockerfile is the repository's Dockerfile. Its targets node and agent build the images of the reference
// node and of its agent. For those, the build context must hold the Dockerfile, and the two static binaries in bin/.
//
//go:embed Dockerfile
var Dockerfile string

// Source holds Senkei's source tree and its manual, without the developers' tools. An installed senkei builds from it
// the programs that it does not contain, such as a node with a known bug or the driver of a simulation. Which files it
// holds may change with any release.
//
// Folders in which people start runs are embedded by pattern, so that their recordings stay out.
//
//go:embed go.mod go.sum Dockerfile README.md CONTRIBUTING.md *.go cmd/*/*.go cmd/senkei/internal/*/*.go
//go:embed checker harness history machine nemesis node senkeitest simtest workloads
//go:embed internal/base internal/run internal/sim internal/gosim internal/maelstrom internal/compose
//go:embed internal/campaign internal/certcheck internal/convert internal/course internal/hunt internal/replay
//go:embed internal/scaffold internal/serve internal/setupcheck internal/shrink internal/sweep internal/why
//go:embed internal/dev/golden internal/dev/testdir internal/dev/testlevel internal/dev/testport
//go:embed docs/*.md docs/*/*.md docs/*.yaml docs/exercises/*.yaml docs/course/histories/*.jsonl
//go:embed examples/schedules/*.yaml examples/python/*.py examples/python/*.yaml
//go:embed docs/course/ja/*.md examples/*/README.md examples/systems/*/README.md internal/dev/*/README.md
var Source embed.FS
