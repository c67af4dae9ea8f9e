// Package verdict decides whether a run is valid, from the files in its [record.Dir] alone. It never sees a cluster.
//
// [Judge] checks the history against the workload's property, as far as the store promises it, and the run against the
// checks that properties.go lists. verdict.go merges their verdicts, and names every cause of an unknown one. Judge then
// writes the result and the reports.
package verdict
