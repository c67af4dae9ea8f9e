package terminal

import (
	"os"

	"golang.org/x/sys/windows"
)

// enableEscapes enables ANSI sequences on a console and reports success. Old consoles lack them.
func enableEscapes(terminal *os.File) bool {
	console := windows.Handle(terminal.Fd())
	var mode uint32
	return windows.GetConsoleMode(console, &mode) == nil &&
		windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// IsOutputClosed returns false. A closed pipe does not end a Windows process, so a command runs to its end.
func IsOutputClosed() bool { return false }
