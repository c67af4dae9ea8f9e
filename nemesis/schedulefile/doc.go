// Package schedulefile reads handwritten schedules of faults.
//
// [Read] accepts the exact form of [nemesis.ReadSchedule], and also heal steps, faults without a duration, ranges of
// times, and the words of other tools. It works in two passes:
//
//  1. Each step is parsed on its own. vocabulary.go has the synonyms for faults, fields and values.
//  2. timeline.go plays the parsed steps on paper, to find when each fault ends, and returns plain steps.
//
// Reading goes on after a mistake, so that one error lists all of them.
package schedulefile
