package redact

import (
	"regexp"
	"strings"
)

// This file finds the settings of TOML and INI files whose table says that they are credentials, as [passwords] does.

var (
	tableHeader = regexp.MustCompile(`^\[+\s*([^\[\]]+?)\s*\]+\s*(?:[#;].*)?$`)
	inlineTable = regexp.MustCompile(`^([\w.-]+)\s*=\s*\{(.*)\}`)
	tableEntry  = regexp.MustCompile(`^\s*["']?([\w.@-]+)["']?\s*=`)
)

// scanTables returns the entries that take their meaning from the name of their table.
func scanTables(text string) (found []Setting) {
	table := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if header := tableHeader.FindStringSubmatch(line); header != nil {
			table = header[1]
		} else if inline := inlineTable.FindStringSubmatch(line); inline != nil {
			for entry := range strings.SplitSeq(inline[2], ",") {
				found = append(found, scanTableEntry(inline[1], entry)...)
			}
		} else {
			found = append(found, scanTableEntry(table, line)...)
		}
	}
	return found
}

func scanTableEntry(table, entry string) (found []Setting) {
	m := tableEntry.FindStringSubmatch(entry)
	if m == nil {
		return nil
	}
	key, rest := m[1], entry[len(m[0])-len("="):]

	name := memberName(table, key)
	if name == key {
		return nil
	}
	for _, value := range valuesAfter("", name, rest, configSyntax) {
		found = append(found, Setting{name, value})
	}
	return found
}
