package signature

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

const messageRunesMax = 120

// jsonMessage matches the fields of a structured log line that say what went wrong. The line may be cut short.
var jsonMessage = regexp.MustCompile(`"@?(?:msg|message|err|error)": ?"((?:[^"\\]|\\.)*)`)

// variableParts lists the rewrites of [Normalize], in order.
var variableParts = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`\x1b\[[0-9;]*m`), ""}, // colours
	{regexp.MustCompile(`[\pC\s#]+`), " "},     // # begins a comment among known failures
	{regexp.MustCompile(`\b((Mon|Tue|Wed|Thu|Fri|Sat|Sun),? )?(\d+ )?(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec) \d`), "0"},
	{regexp.MustCompile(`(^|[\s"'=(\[])(\.*|[A-Z]:)[/\\]([^\s"':]*[/\\])?`), "$1"}, // folders
	{regexp.MustCompile(`'(\\x..|\\?.)'`), "0"},                                    // a byte that a parser refused
	{regexp.MustCompile(`[\pL\d_]*\d[\pL\d_]*`), "0"},                              // numbers, IDs and keys
	{regexp.MustCompile(`([\s\[=(:])-0`), "${1}0"},
	{regexp.MustCompile(`0([-+:.,/ ]+0)*`), "0"}, // times, addresses and lists
	{regexp.MustCompile(`^(\[0\] ?|0:? | )+`), ""},
	{regexp.MustCompile(`0`), "N"},
}

var word = regexp.MustCompile(`[\w-]+`)

// Normalize returns a log message without the parts that differ between runs: times, numbers, folders and the names of
// the nodes.
func Normalize(message string, nodes []history.NodeID) string {
	var fields []string
	for _, match := range jsonMessage.FindAllStringSubmatch(message, -1) {
		fields = append(fields, match[1])
	}
	if len(fields) > 0 {
		message = strings.Join(fields, ": ")
	}
	message = word.ReplaceAllStringFunc(strings.ToValidUTF8(message, " "), func(w string) string {
		if slices.Contains(nodes, history.NodeID(w)) {
			return "0"
		}
		return w
	})
	for _, part := range variableParts {
		message = part.pattern.ReplaceAllString(message, part.replacement)
	}
	return textfmt.Truncate(strings.Join(strings.Fields(message), " "), messageRunesMax)
}

// BrokenRule is a violation of one of the simulator's rules.
type BrokenRule struct {
	Name    string // such as "leader completeness (I3)"
	Message string // such as "n2 lacks entry 7", or the message of a panic
	Reason  string // the message with its time, for people
}

// NewBrokenRule returns the violation of the named rule at the given virtual time.
func NewBrokenRule(name, message string, at time.Duration) BrokenRule {
	return BrokenRule{Name: name, Message: message, Reason: fmt.Sprintf("%s (at %v)", message, at.Round(time.Millisecond))}
}

// OfRule returns the failures of a simulated plan that broke a rule. seen holds the failures that clients saw.
func OfRule(rule BrokenRule, seen Failures) Failures {
	s := Signature{Property: rule.Name}
	if rule.Name == NoPanics {
		// The signatures in users' files end before a panic's stack, and before any place or time in brackets.
		message, _, _ := strings.Cut(rule.Message, "\n")
		message, _, _ = strings.Cut(message, " (at ")
		s.Place = Normalize(message, nil)
	}

	all := Failures{{Signature: s, Reason: rule.Reason}}
	for _, f := range seen {
		f.Secondary = true
		all = append(all, f)
	}
	return all
}

// NoPanics is the rule of the simulator whose violations differ by their messages.
const NoPanics = "no node panics"

// ruleTitles lists the rewrites of [RuleTitle].
var ruleTitles = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`^` + NoPanics + `(: panicked)?`), "panic"},
	{regexp.MustCompile(`^no node floods the network$`), "flood"},
	{regexp.MustCompile(`^a healed majority recovers$`), "liveness"},
	{regexp.MustCompile(`^differs from the node's design; no harm seen \((D\d+) (.+), in .+\)$`), "$2 ($1)"},
}

// RuleTitle returns the name by which people are told of a simulator's rule, given its [BrokenRule.Name] or the line of
// its signature. Those must not change, although some of them read as if the rule had held. Any other text is
// returned as it is.
func RuleTitle(name string) string {
	for _, title := range ruleTitles {
		name = title.pattern.ReplaceAllString(name, title.replacement)
	}
	return name
}
