// Package labs lets a student reimplement a part of the node, and checks the result.
//
// A lab is a YAML file. It lists the functions to write, the scripts and tests that must pass, and some hints
// and questions. If you rename or move a function that a lab lists, update the lab.
//
// Lab.Start copies the source tree and replaces the listed functions with stubs, so a lab never drifts from
// the real code. Work.Check builds the student's version and checks the rules one by one.
package labs
