// Package rules holds the tests of the repository as a whole: its layers, its pure packages, its build files, and the
// form of its messages.
package rules
