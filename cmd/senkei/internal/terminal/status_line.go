package terminal

import (
	"fmt"
	"io"
	"sync"
	"time"

	"senkei/internal/base/textfmt"
)

// StatusLine displays a changing line of text. On a terminal the line is redrawn in place. Otherwise each update is
// printed as a new line.
type StatusLine struct {
	mu    sync.Mutex
	out   io.Writer
	Width int // 0 if the output is not a terminal
	drawn bool
}

// NewStatusLine returns a status line that writes to out.
func NewStatusLine(out io.Writer) *StatusLine {
	return &StatusLine{out: WithoutEscaping(out), Width: Width(out)}
}

// Redraw replaces the line with text, or prints a new line if the output is not a terminal.
func (l *StatusLine) Redraw(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text = textfmt.Escape(text)
	if l.Width == 0 {
		fmt.Fprintln(l.out, text)
		return
	}
	letters := []rune(text)
	if len(letters) > l.Width-1 {
		letters = append(letters[:l.Width-2], '…')
	}
	fmt.Fprintf(l.out, "%s%s", EraseSequence, string(letters))
	l.drawn = true
}

// EraseSequence is the control sequence that returns to the start of the line and clears it.
const EraseSequence = "\r\x1b[K"

// PrintPermanent prints a line that later redraws do not overwrite.
func (l *StatusLine) PrintPermanent(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.erase()
	fmt.Fprintln(l.out, WrapLine(textfmt.Escape(text), l.Width))
}

// Erase clears the current line.
func (l *StatusLine) Erase() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.erase()
}

// erase clears the current line, if one is drawn. l.mu must be held.
func (l *StatusLine) erase() {
	if l.drawn {
		fmt.Fprint(l.out, EraseSequence)
		l.drawn = false
	}
}

// RedrawInterval is how often a line is redrawn on a terminal.
const RedrawInterval = 250 * time.Millisecond

// Follow keeps the line up to date: it periodically calls text, and redraws the line with the result. The
// returned function stops the updates and prints the final text.
//
// On a terminal, the period is RedrawInterval. For any other output, it is logInterval.
func (l *StatusLine) Follow(logInterval time.Duration, text func(ended bool) string) (stop func()) {
	if l.Width > 0 {
		logInterval = RedrawInterval
	}
	end := startTicker(logInterval, func() { l.Redraw(text(false)) })
	return func() {
		end()
		l.Erase()
		fmt.Fprintln(l.out, WrapLine(textfmt.Escape(text(true)), l.Width))
	}
}

// startTicker calls show periodically in a new goroutine. The returned function stops the goroutine, and
// waits for any call in progress to finish.
func startTicker(every time.Duration, show func()) (stop func()) {
	over := make(chan struct{})
	var showing sync.WaitGroup
	showing.Go(func() {
		ticker := time.NewTicker(every)
		defer ticker.Stop()
		for {
			select {
			case <-over:
				return
			case <-ticker.C:
				show()
			}
		}
	})
	return func() {
		close(over)
		showing.Wait()
	}
}
