package table

import (
	"regexp"
	"slices"
	"strings"
)

// This file handles tables whose keys are request URLs. Clients reach the same object through different nodes
// and with different query options. The host and the options are therefore not part of the key. For example,
// "/kv/a?consistent" and "http://n2/kv/a" both mean the key "/kv/a".

// urlPattern matches a path with an optional host and an optional query.
var urlPattern = regexp.MustCompile(`^((?i:https?)://[^/?#]*)?(/[^?#]*)(?:\?([^#]*))?$`)

// detectURLKeys reports whether some keys in the sample are URLs or paths, and if so, whether they differ in
// their host.
func (s *sample) detectURLKeys(l *layout) (hasURLKeys, hasManyHosts bool) {
	if !l.has(roleKey) || l.hasPositions() || s.isUserAssigned(roleKey) {
		return false, false
	}
	hosts := map[string]bool{}
	for _, row := range s.rows {
		if parts := urlPattern.FindStringSubmatch(l.cell(row, roleKey)); parts != nil {
			hosts[parts[1]] = true
		}
	}
	return len(hosts) > 0, len(hosts) > 1
}

// keyForURL returns the key of the object that a request URL refers to. It keeps only the query parameters that
// identify an object, such as id.
//
// If the table's URLs name several hosts, keyForURL drops the host too. We assume that those hosts are nodes of
// one replicated store, so that http://n1/kv/a and http://n2/kv/a are the same object.
func (l *layout) keyForURL(text string) string {
	if !l.hasURLKeys {
		return text
	}
	if !l.hasManyHosts && !strings.Contains(text, "?") {
		return text // there is nothing to strip
	}
	parts := urlPattern.FindStringSubmatch(text)
	if parts == nil {
		return text
	}
	host, path := parts[1], parts[2]
	names := slices.DeleteFunc(strings.Split(parts[3], "&"), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return !slices.Contains(commonNames[roleKey], foldName(name)) && !slices.Contains([]string{"id", "name"}, name)
	})
	if l.hasManyHosts {
		host = ""
	}
	slices.Sort(names)
	if len(names) > 0 {
		path += "?" + strings.Join(names, "&")
	}
	return host + path
}
