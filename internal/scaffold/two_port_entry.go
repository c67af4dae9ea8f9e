package scaffold

import (
	"regexp"
	"strings"
)

// This file drafts the entries of a list that has two ports for each node, such as id=raftAddr=httpAddr or
// 1:localhost:7001:8001.

// A twoPortEntry is the part of such an entry that follows the node's ID. The zero value stands for none.
type twoPortEntry struct {
	fields       []entryField
	isOrderShown bool // whether a name tells the peers' port from the clients'
}

// An entryField is a host, a port or both.
type entryField struct {
	delimiter, scheme string // the texts before it
	hasHost           bool
	port              string // the name in the description, or "" for a host alone
}

var (
	entryID = regexp.MustCompile(`^\w[\w-]*`)
	// nextField matches the field at the start of a text. It captures the delimiter, the scheme, and either a whole
	// address or a word.
	nextField = regexp.MustCompile(`^([=@:,/|])(\w+://)?(?:(` + exampleAddress.String() + `)|([\w.-]+))`)

	portField    = regexp.MustCompile(`(?i)^\d{4,5}$|port`)
	hostField    = regexp.MustCompile(`(?i)(host|ip)(name)?$|^\d+\.\d+\.\d+\.\d+$`)
	addressField = regexp.MustCompile(`(?i)addr|url|endpoint`)
)

// parseTwoPortEntry reads the first entry of an example, and the separator that follows it, if any. The entry is the zero
// value unless it has an ID and exactly two ports.
func parseTwoPortEntry(word string) (id string, entry twoPortEntry, separator string) {
	if at := exampleAddress.FindStringIndex(word); at != nil && at[0] == 0 {
		return "", twoPortEntry{}, ""
	}
	id = entryID.FindString(word)
	rest := word[len(id):]

	var ports []int // the indexes of the fields that have one
	var audiences []audience
	for {
		// A comma separates entries, unless it also follows the ID.
		match := nextField.FindStringSubmatch(rest)
		if match == nil || (match[1] == "," && word[len(id)] != ',') {
			break
		}
		field, hasPort, ok := classifyField(match[3], match[4])
		if !ok {
			break
		}
		if hasPort {
			ports = append(ports, len(entry.fields))
			audiences = append(audiences, fieldAudience(match[3]+match[4]))
		}
		field.delimiter, field.scheme = match[1], match[2]
		entry.fields = append(entry.fields, field)
		rest = rest[len(match[0]):]
	}
	if id == "" || len(ports) != 2 || (rest != "" && !strings.Contains(",;|", rest[:1])) {
		return "", twoPortEntry{}, ""
	}

	// Most stores put the peers' port first.
	peer, client := ports[0], ports[1]
	if audiences[1] == forPeers || (audiences[0].isClients() && !audiences[1].isClients()) {
		peer, client = client, peer
	}
	entry.fields[peer].port, entry.fields[client].port = "peer", "client"

	isTelling := func(a audience) bool { return a == forPeers || a.isClients() }
	entry.isOrderShown = audiences[0] != audiences[1] && (isTelling(audiences[0]) || isTelling(audiences[1]))
	return id, entry, rest[:min(1, len(rest))]
}

// classifyField tells what a field holds, which an example gives as either a whole address or a word.
func classifyField(address, word string) (field entryField, hasPort, ok bool) {
	switch {
	case address != "":
		return entryField{hasHost: true}, true, true
	case portField.MatchString(word):
		return entryField{}, true, true
	case hostField.MatchString(word):
		return entryField{hasHost: true}, false, true
	}
	return entryField{hasHost: true}, true, addressField.MatchString(word) || audienceOf(word) != forAnyone
}

// fieldAudience returns the audience that a field's name suggests. Every field describes a peer, so any other word
// counts for more.
func fieldAudience(name string) audience {
	if a := audienceOf(strings.ReplaceAll(strings.ToLower(name), "peer", "")); a != forAnyone {
		return a
	}
	return audienceOf(name)
}

// template returns the template of the fields for node $n.
func (e twoPortEntry) template() (text string) {
	for _, field := range e.fields {
		text += field.delimiter + field.scheme
		switch {
		case field.port == "":
			text += "{{$.Host $n}}"
		case field.hasHost:
			text += `{{$.Addr "` + field.port + `" $n}}`
		default:
			text += `{{$.AnnouncedPort "` + field.port + `" $n}}`
		}
	}
	return text
}
