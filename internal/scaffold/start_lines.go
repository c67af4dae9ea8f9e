package scaffold

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/base/textfmt"
	"senkei/internal/scaffold/gosource"
)

// This file writes the drafted settings of a server as lines of YAML.

// unusedMax is the most settings that a draft lists in comments.
const unusedMax = 40

// addSettings adds the lines for the server's settings. values holds the value of each that gets one, by its index.
func (d *startDraft) addSettings(s *Server, values map[int]settingValue) {
	var before, after []string // the flags before and after the subcommand
	arguments := map[int]int{} // the index of the setting, by its position
	for i, setting := range s.settings {
		v, isSet := values[i]
		flags := &after
		if setting.Command == "" {
			flags = &before
		}

		switch {
		case setting.Source == gosource.Argument:
			arguments[setting.Position] = i
		case !isSet:
			d.Unused = append(d.Unused, describeSetting(setting))
		case setting.Source == gosource.Env:
			d.Env = append(d.Env, setting.Name+": "+v.line(""))
		case setting.Source == gosource.ParsedFlag:
			*flags = append(*flags, setting.Name, v.line(""))
		case v.repeated != nil:
			for _, v := range v.repeated {
				*flags = append(*flags, v.line("--"+setting.Name+"="))
			}
		default:
			*flags = append(*flags, v.line("--"+setting.Name+"="))
		}
	}

	var command []string
	for _, word := range strings.Fields(s.command) {
		command = append(command, settingValue{template: word}.line(""))
	}
	raw, rest := d.positionalLines(s, arguments, values)
	d.Args = slices.Concat(before, command, raw, after, rest)
	if s.command == "" { // an index into os.Args counts the flags too
		d.Args = slices.Concat(raw, before, rest)
	}

	if extra := len(d.Unused) - unusedMax; extra > 0 {
		d.Unused = append(d.Unused[:unusedMax], fmt.Sprintf("and %d more", extra))
	}
}

// positionalLines returns the lines of the arguments that the server takes from os.Args, and of those that follow its
// flags. arguments holds the index of each such setting by its position.
func (d *startDraft) positionalLines(s *Server, arguments map[int]int, values map[int]settingValue) (raw, rest []string) {
	// An argument after the last known one is only mentioned, because it may be optional.
	count := 0
	for position, i := range arguments {
		if _, isSet := values[i]; isSet {
			count = max(count, position+1)
		}
	}
	for _, position := range slices.Sorted(maps.Keys(arguments)) {
		if setting := s.settings[arguments[position]]; position >= count && setting.Name != "" {
			d.Unused = append(d.Unused, describeSetting(setting))
		}
	}
	if count == 0 {
		return nil, nil
	}

	// The words of a subcommand are in os.Args too.
	last := s.settings[arguments[count-1]]
	first := 0
	if last.IsRaw {
		first = len(strings.Fields(s.command))
	}

	var lines []string
	for position := first; position < count; position++ {
		i, exists := arguments[position]
		v, isSet := values[i]
		switch {
		case !exists:
			lines = append(lines, settingValue{template: "EDIT", comment: fmt.Sprint("argument ", position+1)}.line(""))
		case !isSet:
			lines = append(lines, settingValue{template: "EDIT", comment: describeSetting(s.settings[i])}.line(""))
		case s.settings[i].IsRest && v.each != nil:
			lines = append(lines, v.each...)
		default:
			lines = append(lines, v.line(""))
		}
	}
	if last.IsRaw {
		return lines, nil
	}
	return nil, lines
}

// plainScalar matches the texts that are safe in YAML without quotes, unless they have ": " or " #".
var plainScalar = regexp.MustCompile(`^(--|[a-zA-Z])`)

// line returns prefix and the template as a YAML string, followed by the comment.
func (v settingValue) line(prefix string) string {
	text := textfmt.Escape(prefix + v.template)
	if !plainScalar.MatchString(text) || strings.Contains(text, ": ") || strings.Contains(text, " #") {
		text = "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	if v.comment != "" {
		text += "  # " + textfmt.Escape(v.comment)
	}
	return text
}

// describeSetting returns one line about a setting, such as: --level (default info): how much to log.
func describeSetting(s gosource.Setting) string {
	text := s.Name
	switch s.Source {
	case gosource.Flag:
		text = "--" + s.Name
	case gosource.Env:
		text = "$" + s.Name
	case gosource.Argument:
		text = strings.TrimSuffix(fmt.Sprintf("argument %d, %s", s.Position+1, s.Name), ", ")
	}

	// A duration's constant has no unit.
	if s.Default != "" && s.Default != "false" && s.Type != gosource.Other {
		text += " (default " + s.Default + ")"
	}
	if s.Usage != "" {
		text += ": " + s.Usage
	}
	return textfmt.Escape(textfmt.Truncate(strings.Join(strings.Fields(text), " "), 160))
}
