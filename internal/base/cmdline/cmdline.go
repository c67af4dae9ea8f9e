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
	subcommand string // empty unless this is a senkei command
	args       []string
}

// Senkei returns the command line of a subcommand, such as "replay" or "system check", with its operands.
// An operand that begins with a dash is taken for a path, and gets the prefix "./". Add flags with
// [Command.Flag] or [Command.Args].
func Senkei(subcommand string, operands ...any) Command {
	c := Command{subcommand: subcommand}
	for _, value := range operands {
		c = c.Args(operand(fmt.Sprint(value)))
	}
	return c
}

func operand(word string) string {
	if strings.HasPrefix(word, "-") {
		return "./" + word
	}
	return word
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
	return Command{c.subcommand, slices.Concat(c.args, args)}
}

// String returns the command line, with each word quoted if necessary. A senkei command is spelled as in its help.
func (c Command) String() string {
	words := c.args
	if c.subcommand != "" {
		words = slices.Concat([]string{"senkei"}, strings.Fields(c.subcommand), respell(c.subcommand, c.args))
	}
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = textfmt.ShellQuote(word)
	}
	return strings.Join(quoted, " ")
}
