// Package expect judges what a schedule expects in addition to a correct history. Examples are that logs agree,
// that a new leader appears, and that nothing is committed without a majority. It uses what the nodes reported
// during the run, and reads no clock.
//
// expect.go has the property and what its judges share; agree.go, leaders.go and commits.go have
// the judges, and observation.go is what is judged. To add an expectation, add its word to package
// nemesis and its judge to the table in expect.go.
package expect
