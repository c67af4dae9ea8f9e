// Package matrix runs every combination of systems, bugs, workloads, faults, runtimes and seeds.
//
// [Read] parses a [Matrix] from YAML. [Run] executes its cells through the caller's
// Options.Execute, and saves each [Outcome] so that an interrupted matrix can resume. The package
// starts no processes itself. [Summarize], [WritePage] and [WriteJUnit] format the outcomes for a
// terminal, as Markdown and as JUnit XML.
package matrix
