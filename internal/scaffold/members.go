package scaffold

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"senkei/internal/scaffold/gosource"
)

// This file drafts a node's ID and the list of its peers, in the form that the server expects. The evidence is a
// setting's default and usage, the commands in the README, and what the server's code does with the value.

// examples returns the values that the README gives to a setting.
func (s *Server) examples(setting gosource.Setting) []string { return examplesIn(s.readme, setting) }

func examplesIn(text string, setting gosource.Setting) (values []string) {
	name := `--?` + regexp.QuoteMeta(strings.TrimLeft(setting.Name, "-")) + `(?:=| +)`
	switch setting.Source {
	case gosource.Env:
		name = regexp.QuoteMeta(setting.Name) + `=`
	case gosource.Argument:
		return nil
	}
	for _, match := range regexp.MustCompile(`\s`+name+`["']?([^\s"'`+"`"+`]+)`).FindAllStringSubmatch(text, -1) {
		values = append(values, match[1])
	}
	return values
}

// repetitions returns the most times that one command in the README gives a flag.
func (s *Server) repetitions(setting gosource.Setting) (most int) {
	for command := range strings.Lines(strings.ReplaceAll(s.readme, "\\\n", " ")) {
		if strings.Count(command, setting.Name) > 1 && !strings.ContainsAny(command, "`|") { // not prose, or a table
			most = max(most, len(examplesIn(command, setting)))
		}
	}
	return most
}

// A listFormat is the way in which a setting lists nodes.
type listFormat struct {
	separator    string // between two nodes
	pair         string // between a node's ID and its address; empty if the list has no IDs
	scheme       string // such as "http://"
	hasBarePorts bool   // whether an address is only a port
	isRepeated   bool   // whether the flag is given once for each node, in place of a separator

	twoPorts twoPortEntry // what follows the ID, if an entry has two ports

	firstID       string // the first ID of the example, if any
	hasNumericIDs bool
	rejectsZero   bool // whether no ID in the list may be 0
	omitsOwnNode  bool

	isShown      bool   // whether an example or the code shows the form of an entry
	unfitExample string // an example in a form that cannot be drafted
}

var (
	// exampleAddress matches an address as examples write it, such as "localhost:7001", ":7001" or "host:port".
	exampleAddress = regexp.MustCompile(`(?i)(?:\d+\.\d+\.\d+\.\d+|[a-z][\w.-]*)?:(?:\d{2,5}\b|[a-z_]*port\w*)`)
	// addressWordInList matches a word that stands for an address after an ID, as in "id=addr".
	addressWordInList = regexp.MustCompile(`(?i)^((?:id|name|node)\w*[=@:,])\w*(?:addr|url|host)\w*`)
	// listShape matches the first entry of an example whose addresses have been replaced by "\x00". It captures the
	// entry's ID, what follows that ID, the scheme and the separator.
	listShape = regexp.MustCompile(`^(?:([\w-]+)([=@:,/|]))?(\w+://)?\x00(?:([,;|]).*)?$`)

	// portsOnly matches a list of several ports, with or without IDs, such as "8001,8002" or "1=8001,2=8002".
	portsOnly = wholeName(`(\w+[=@])?\d{4,5}([,;|](\w+[=@])?\d{4,5})+`)
	barePort  = regexp.MustCompile(`\b\d{4,5}\b`)

	exampleNoise = strings.NewReplacer("<", "", ">", "", "$", "", `"`, "", "'", "", "`", "", "(", " ", ")", " ", "[", "", "]", "")
	digits       = wholeName(`\d+`)

	saysOthers = regexp.MustCompile(`(?i)\b(other|others|exclud\w+|except|without|not includ\w+)\b`)
	saysAll    = regexp.MustCompile(`(?i)\b(all|every|includ\w+|incl)\b`)
)

// listFormatOf returns the format of a list of nodes.
func (p *startPlan) listFormatOf(list gosource.Setting) listFormat {
	var f listFormat
	for _, text := range slices.Concat([]string{list.Default, list.Usage}, p.examples(list)) {
		for _, word := range strings.Fields(exampleNoise.Replace(text)) {
			// A list of ports is read like one of addresses without hosts.
			word = strings.TrimRight(word, ".,:")
			if portsOnly.MatchString(word) && !f.isShown {
				f.hasBarePorts = true
			}
			if f.hasBarePorts && portsOnly.MatchString(word) {
				word = barePort.ReplaceAllString(word, ":$0")
			}

			f.learn(word)
		}
	}

	// The code is better evidence than the examples. But a colon may only separate a host from its port.
	use := p.program.UseOf(list)
	if separator := use.Separators[0]; len(separator) == 1 && strings.Contains(",;| ", separator) {
		f.learnFromParts(use)
		f.separator = separator
		if pair := use.Separators[1]; len(pair) == 1 && (strings.Contains("=@,/|", pair) || pair == f.pair) {
			if f.twoPorts.fields == nil {
				f.pair, f.isShown = pair, true
			}
			f.hasNumericIDs = f.hasNumericIDs || use.HasIntegerParts
		} else if pair == "" {
			f.isShown = true
		}
	}
	f.isRepeated = list.Source == gosource.Flag && p.repetitions(list) > 1 && f.separator == "" && !list.SplitsAtCommas
	f.separator = cmp.Or(f.separator, ",")
	f.rejectsZero = use.RejectsZeroParts
	f.hasBarePorts = f.hasBarePorts || use.HasPortParts || hasSuffix(list.Name, "ports")

	f.omitsOwnNode = p.omitsOwnNode(list, f)
	return f
}

// omitsOwnNode reports whether a node's list leaves that node out, going by the list's name and usage. The draft always
// names the alternative.
func (p *startPlan) omitsOwnNode(list gosource.Setting, f listFormat) bool {
	name := strings.ToLower(list.Name)
	if saysOthers.MatchString(list.Usage) || strings.HasPrefix(name, "other") {
		return true
	}

	needsOwnEntry := p.find(listenAddress) == nil || f.twoPorts.fields != nil
	if id := p.find(nodeID); id != nil {
		needsOwnEntry = needsOwnEntry || p.program.UseOf(id.Setting).IsIndex
	}
	return strings.Contains(name, "peer") && !saysAll.MatchString(list.Usage) && !needsOwnEntry
}

// learnFromParts takes the format from the names of the variables that receive the parts of an entry, such as id, host
// and port.
func (f *listFormat) learnFromParts(use gosource.Use) {
	if len(use.PartNames) < 2 || slices.Contains(use.PartNames, "") {
		return
	}

	word := strings.Join(use.PartNames, use.Separators[1])
	var parts listFormat
	parts.learn(word)
	switch {
	case parts.twoPorts.fields != nil, parts.isShown && !f.isShown:
		f.learn(word)
	case !f.isShown && len(use.PartNames) > 2:
		f.unfitExample = cmp.Or(f.unfitExample, word)
	}
}

// learn takes the format from a word, if that is the first or a better example of a list.
func (f *listFormat) learn(word string) {
	id, entry, separator := parseTwoPortEntry(word)
	if entry.fields == nil {
		f.learnOnePort(word)
		return
	}

	if f.twoPorts.fields == nil || (entry.isOrderShown && !f.twoPorts.isOrderShown) {
		f.twoPorts, f.pair = entry, entry.fields[0].delimiter
	}
	if !anyDigit.MatchString(f.firstID) { // a real ID says more than the word "id"
		f.firstID, f.hasNumericIDs = id, digits.MatchString(id)
	}
	f.separator, f.isShown = cmp.Or(f.separator, separator), true
}

func (f *listFormat) learnOnePort(word string) {
	shape := exampleAddress.ReplaceAllString(word, "\x00")
	shape = addressWordInList.ReplaceAllString(shape, "$1\x00")
	if !strings.Contains(shape, "\x00") {
		return
	}

	match := listShape.FindStringSubmatch(shape)
	switch {
	case match == nil && !f.isShown:
		f.unfitExample = cmp.Or(f.unfitExample, word)
	case match == nil:
	case !f.isShown || (f.pair == "" && match[2] != ""): // a usage may mention host:port before it shows an entry
		f.firstID, f.pair, f.scheme, f.separator = match[1], match[2], match[3], match[4]
		f.hasNumericIDs, f.isShown = digits.MatchString(f.firstID), true
	default:
		f.separator = cmp.Or(f.separator, match[4])
		f.scheme = cmp.Or(f.scheme, match[3])
	}
}

// An idStyle is the way in which a server names nodes.
type idStyle int

const (
	byName idStyle = iota
	fromZero
	fromOne
)

var (
	saysFromZero = regexp.MustCompile(`(?i)\b((from|at|between) (0|zero)\b|(0|zero)[- ](based|indexed))|[(\[]0 ?[-,.]`)
	saysFromOne  = regexp.MustCompile(`(?i)\b((from|at|between) (1|one)\b|(1|one)[- ](based|indexed)|positive|non-?zero)|[(\[]1 ?[-,.]|> ?0`)
	saysIndex    = regexp.MustCompile(`(?i)\b(index|position)\b`)
)

// idStyle returns the style of the server's IDs. p.members must be set.
func (p *startPlan) idStyle() idStyle {
	isNumeric, examples := p.members.hasNumericIDs, []string{p.members.firstID}
	for _, list := range p.program.PortLists {
		examples = append(examples, list.FirstKey)
	}
	var use gosource.Use
	var help, initial string
	if id := p.find(nodeID); id != nil {
		use, help, initial = p.program.UseOf(id.Setting), id.Usage, id.Default
		examples = append(examples, p.examples(id.Setting)...)
		isNumeric = isNumeric || use.IsInteger || digits.MatchString(initial) || slices.ContainsFunc(examples, digits.MatchString)
	}

	// Many servers take 0 for "not set", so a default of 0 says nothing.
	switch {
	case !isNumeric:
		return byName
	case use.RejectsZero || (p.members.rejectsZero && !use.IsIndex):
		return fromOne
	case saysFromZero.MatchString(help):
		return fromZero
	case saysFromOne.MatchString(help) || use.Base == 1:
		return fromOne
	case slices.Contains(examples, "0"):
		return fromZero
	case initial == "1" || slices.Contains(examples, "3"): // the last of three nodes
		return fromOne
	case use.IsIndex || use.RejectsNegative || initial == "-1" || saysIndex.MatchString(help):
		return fromZero
	}
	return fromOne
}

// ownID returns the template of a node's own ID.
func (style idStyle) ownID() string {
	return [...]string{byName: "{{.ID}}", fromZero: "{{sum .Number -1}}", fromOne: "{{.Number}}"}[style]
}

// template returns the template that lists the named port of the nodes. role is theirs, or "" for the node's own.
func (f listFormat) template(port, role string, style idStyle) string {
	return "{{range $i, $n := " + f.nodes(role) + "}}{{if $i}}" + f.separator + "{{end}}" + f.entry(port, role, style) + "{{end}}"
}

// repeated returns a value for each of the draft's nodes that the list has, for a flag that is given once for each.
func (f listFormat) repeated(port, role string, style idStyle) (values []settingValue) {
	count := defaultNodes
	if f.nodes(role) == ".Others" {
		count--
	}
	for i := range count {
		entry := strings.NewReplacer("{{$i}}", fmt.Sprint(i), "{{sum $i 1}}", fmt.Sprint(i+1)).Replace(f.entry(port, role, style))
		values = append(values, settingValue{template: fmt.Sprintf("{{$n := index %s %d}}%s", f.nodes(role), i, entry)})
	}
	values[0].comment = "once for each node, so test with --nodes 3"
	return values
}

// nodes returns the template expression for the nodes in the list.
func (f listFormat) nodes(role string) string {
	switch {
	case role != "":
		return `(.NodesOf "` + role + `")`
	case f.omitsOwnNode:
		return ".Others"
	}
	return ".Nodes"
}

// entry returns the template for the entry of node $n, whose position in the list is $i.
func (f listFormat) entry(port, role string, style idStyle) string {
	// A node may be told its position in the list, while the list has IDs of its own.
	if f.rejectsZero {
		style = fromOne
	}
	ids := [...]string{byName: "{{$n}}", fromZero: "{{$i}}", fromOne: "{{sum $i 1}}"}
	if role == "" { // the user may exchange .Nodes for .Others, whose positions are no IDs
		ids[fromZero], ids[fromOne] = "{{sum ($.NumberOf $n) -1}}", "{{$.NumberOf $n}}"
	}
	if f.twoPorts.fields != nil && role == "" {
		return ids[style] + f.twoPorts.template()
	}

	entry := f.scheme + `{{$.Addr "` + port + `" $n}}`
	if f.hasBarePorts {
		entry = `{{$.AnnouncedPort "` + port + `" $n}}`
	}
	if f.pair != "" {
		entry = ids[style] + f.pair + entry
	}
	return entry
}

// doubt returns what the user should check about the form of an entry, or "".
func (f listFormat) doubt() string {
	switch {
	case f.unfitExample != "" && f.firstID == "":
		return "EDIT: the server wants a list such as " + f.unfitExample
	case !f.isShown:
		return "EDIT: nothing shows the format of this list"
	case f.twoPorts.fields != nil && !f.twoPorts.isOrderShown:
		return "EDIT if the clients' port comes first in an entry"
	}
	return ""
}

// ownNodeDoubt names the other way to list a node's peers. The wrong one may only change the quorum, and go unnoticed.
func (f listFormat) ownNodeDoubt() string {
	if f.omitsOwnNode {
		return "EDIT if a node must list itself too: .Nodes in place of .Others"
	}
	return "EDIT if a node must not list itself: .Others in place of .Nodes"
}
