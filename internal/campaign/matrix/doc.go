// Package matrix runs every combination of systems, bugs, workloads, faults, runtimes and seeds.
//
// [Read] parses a [Matrix] from YAML. [Run] executes its cells through the caller's
// Options.Execute, and saves each [Outcome] so that an interrupted matrix can resume. The package
// starts no processes itself. [Conclude] gives the verdict. [Summarize], [WritePage] and [WriteJUnit]
// format the outcomes for a terminal, as Markdown and as JUnit XML.
//
// "senkei matrix" and the live runs of a campaign both go through [Run] and [Tally]. They differ in the
// cells that come to no verdict. A matrix surveys what this machine can test, so it goes on after them.
// A campaign lists work that is required, so it ends with an error.
package matrix
