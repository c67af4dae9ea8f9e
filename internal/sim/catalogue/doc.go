// Package catalogue measures how well the simulator detects the injectable bugs of node/bugs.
//
// [Measure] tests one bug. It first runs the bug's directed plan, a saved list of operations and faults that
// should trigger the bug. It then runs random plans, which [Mixed] generates from seeds. It records how often
// the bug is found, and by which check. [Page] formats the results as Markdown.
//
// The program must be built with all bugs compiled in (bugs.Every), as "senkei bugs find" arranges. In any
// other build the bugs are absent, and nothing is found.
package catalogue
