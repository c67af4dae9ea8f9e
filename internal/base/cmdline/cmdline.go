// Package cmdline builds the command lines that Senkei prints, so that they work when pasted into a POSIX shell.
package cmdline

import (
	"fmt"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
)

// A Command is a command line. It is immutable: each method returns a longer copy. The zero value has no words,
// and serves to build a list of flags.
type Command struct {
	words []string
}

// Senkei returns the command line of a subcommand, such as "replay" or "system check", with its operands.
// An operand that begins with a dash is taken for a path, and gets the prefix "./". Add flags with
// [Command.Flag] or [Command.Args].
func Senkei(subcommand string, operands ...any) Command {
	c := Command{}.Args("senkei").Args(strings.Fields(subcommand)...)
	for _, operand := range operands {
		word := fmt.Sprint(operand)
		if strings.HasPrefix(word, "-") {
			word = "./" + word
		}
		c = c.Args(word)
	}
	return c
}

// Flag appends --name and its value, formatted as by [fmt.Sprint]. The value true gives the bare flag.
func (c Command) Flag(name string, value any) Command {
	on, isBool := value.(bool)
	text := fmt.Sprint(value)
	switch {
	case on:
		return c.Args("--" + name)
	case isBool || strings.HasPrefix(text, "-"):
		return c.Args("--" + name + "=" + text)
	}
	return c.Args("--"+name, text)
}

// Args appends arguments as they are.
func (c Command) Args(args ...string) Command {
	return Command{slices.Concat(c.words, args)}
}

// String returns the command line, with each word quoted if necessary.
func (c Command) String() string {
	quoted := make([]string, len(c.words))
	for i, word := range c.words {
		quoted[i] = textfmt.ShellQuote(word)
	}
	return strings.Join(quoted, " ")
}
