package simcontainer

import (
	"context"
	"os"
	"sync"
	"time"

	"golang.org/x/term"
)

// resizeInterval is how often the size of the user's terminal is compared with the container's.
const resizeInterval = 250 * time.Millisecond

// terminal is the user's terminal. The container then gets one too, so that the command shows its progress, wraps its
// lines and colours its verdict.
type terminal struct {
	output int // file descriptor
	input  int // file descriptor, or -1 if the container does not read the keyboard
}

// findTerminal returns the terminal of c, or nil unless all its streams are terminals. A container's terminal would mix
// standard output with standard error, and could not pass on the end of a piped input.
func findTerminal(c Command) *terminal {
	t := &terminal{output: terminalDescriptor(c.Stdout), input: -1}
	if t.output < 0 || terminalDescriptor(c.Stderr) < 0 {
		return nil
	}
	if c.Debugs {
		if t.input = terminalDescriptor(c.Stdin); t.input < 0 {
			return nil
		}
	}
	return t
}

// terminalDescriptor returns the file descriptor of a stream that is a terminal, and otherwise -1.
func terminalDescriptor(stream any) int {
	if file, ok := stream.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return int(file.Fd())
	}
	return -1
}

// size returns the height and the width, or zeros if they are unknown.
func (t *terminal) size() [2]uint {
	width, height, _ := term.GetSize(t.output)
	return [2]uint{uint(max(height, 0)), uint(max(width, 0))}
}

// lend gives the terminal to the container, until release is called. It calls resize with the terminal's size, at once
// and after each change.
//
// If the container reads the keyboard, it gets each key as it is pressed. So Ctrl-C halts the debugged node, as usual.
func (t *terminal) lend(ctx context.Context, resize func([2]uint)) (release func()) {
	var cooked *term.State
	if t.input >= 0 {
		cooked, _ = term.MakeRaw(t.input) // if this fails, the debugger gets whole lines
	}

	ctx, cancel := context.WithCancel(ctx)
	var resizer sync.WaitGroup
	resizer.Go(func() {
		ticker := time.NewTicker(resizeInterval)
		defer ticker.Stop()

		var known [2]uint
		for ctx.Err() == nil {
			if size := t.size(); size != known {
				known = size
				resize(size)
			}
			select {
			case <-ticker.C:
			case <-ctx.Done():
			}
		}
	})

	return func() {
		cancel()
		resizer.Wait()
		if cooked != nil {
			_ = term.Restore(t.input, cooked) // the terminal may be gone
		}
	}
}
