//go:build unix

package main

import "os"

// enableEscapes makes a terminal accept ANSI escape sequences, such as the one that erases a line, and reports
// whether it succeeded. Unix terminals always accept them, so there is nothing to do.
func enableEscapes(*os.File) bool { return true }
