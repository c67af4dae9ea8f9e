package description

import (
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/grpc"
)

// This file rejects mistaken rules while a description is read. A rule matches a store's response and gives
// it a verdict, such as "ok" or "fail". A rule is mistaken if it can never match, or if its verdict makes no
// sense for the operation.
//
// Another mistake is a rule that counts a timeout as a failure. Only `senkei system check` reports that;
// see [Description.UnsoundFailRules].

// CanBeAbsent reports whether an operation of type f can run and find nothing, as a read of a missing key does.
// Only for such operations may the user classify a response as "absent".
func CanBeAbsent(f history.Func) bool {
	return f.RequiresResult() || f == history.CAS || f == history.Delete
}

// HasVerdict reports whether the field "is" of some rule has one of the given words.
func HasVerdict(rules []Rule, words ...string) bool {
	return slices.ContainsFunc(rules, func(r Rule) bool { return slices.Contains(words, r.Is.text) })
}

// checkClassifications checks that the user has classified the responses to the request q in a way that makes sense. f
// is the type of the operation that q belongs to, such as "read" or "write". For example, a response can mean
// "absent" for a read, but not for a write.
//
// An operation may consist of several requests. hasNextStep is true if another request follows q.
func (d *Description) checkClassifications(f Scalar, q *RequestTemplate, hasNextStep bool) error {
	for _, r := range q.Answers {
		if r.Is.text == "absent" && !CanBeAbsent(history.Func(f.text)) {
			return r.Is.errorf("a %s returns no value that could be absent: write ok if it happened, or fail if it "+
				"surely did not", f)
		}
	}
	for _, r := range d.rulesFor(q) {
		if err := r.checkClassification(f, hasNextStep); err != nil {
			return err
		}
	}
	if hasNextStep && !HasVerdict(q.Answers, "next") {
		return q.position().errorf("no answer leads to the next step: one of the rules has to say next")
	}
	return nil
}

// checkClassification validates r, one of the user's rules for classifying a response. It returns an error if
// the rule's result is impossible for an operation of type f. For example, only a compare-and-set can be
// "refused".
//
// hasNextStep is true if the operation has another request after the one that r applies to.
func (r *Rule) checkClassification(f Scalar, hasNextStep bool) error {
	if encoding, _ := r.encoding(); r.Each.text != "" && encoding != "" {
		return r.As.errorf("each already builds the value: omit as")
	}
	if r.Expects.text != "" && history.Func(f.text) != history.CAS {
		return r.Expects.errorf("only a cas expects something, and this rule also applies to %s: move it to the cas", f)
	}
	switch r.Is.text {
	case "refused":
		if history.Func(f.text) != history.CAS {
			return r.Is.errorf("only a cas can be refused: write fail, if %s surely had no effect then", f)
		}
		if r.Value.text == "" {
			return r.Is.errorf("a refused cas returns the value that it found: add value, or write fail")
		}
	case "compacted":
		if function := history.Func(f.text); function != history.Range && function != history.Follow {
			return r.Is.errorf("only the answer to a range or a follow can be compacted: write fail, if %s surely had no effect then", f)
		}
	case "ok":
		if history.Func(f.text).RequiresResult() && r.Value.text == "" {
			return r.Is.errorf("%s returns a result: add value with its path, or write absent", f)
		}
	case "next":
		if !hasNextStep {
			return r.Is.errorf("no step comes after this one: write ok")
		}
	}
	return nil
}

// checkSuccess returns an error if an operation can never succeed, because the user's YAML classifies none of
// its responses as "ok" or "absent". steps holds the requests that make up the operation.
func (d *Description) checkSuccess(f Scalar, steps []*RequestTemplate) error {
	succeeds := func(q *RequestTemplate) bool { return HasVerdict(q.Answers, "ok", "absent") }
	if slices.ContainsFunc(steps, succeeds) || HasVerdict(d.Clients.Answers, "ok", "absent") {
		return nil
	}
	return f.errorf("%s can never succeed: none of its rules says ok", f)
}

// checkCommonRules validates the rules that all operations share.
func (d *Description) checkCommonRules() error {
	protocols := map[string]bool{}
	for _, o := range d.Objects {
		for i := range o.Value {
			for _, q := range o.Value[i].Value.Requests() {
				protocols[q.Protocol()] = true
			}
		}
	}
	protocol := ""
	switch {
	case protocols["http"] && len(protocols) == 1:
		protocol = "http"
	case protocols["grpc"] && len(protocols) == 1:
		protocol = "grpc"
	case !protocols["http"] && !protocols["grpc"] && len(protocols) > 0:
		protocol = "another"
	}
	return checkRules(d.Clients.Answers, protocol, nil)
}

// checkRules rejects two kinds of useless rule: one that can never match, and one that is shadowed by an
// earlier rule.
//
// protocol is empty if the rules apply to several protocols. statements holds the SQL statements, if any,
// whose responses the rules examine.
func checkRules(rules []Rule, protocol string, statements []string) error {
	for i := range rules {
		r := &rules[i]
		if r.Error.Regexp != nil && protocol == "http" {
			return r.Error.errorf("error applies to Redis, NATS and SQL: for HTTP, use status or match")
		}
		if r.Error.Regexp != nil && protocol == "nats" && !r.Error.MatchString(nats.ErrNoResponders.Error()) {
			return r.Error.errorf("the only error of NATS itself is %q: JetStream reports its errors in the "+
				"answer, as in where: {error.err_code: \"10071\"}", nats.ErrNoResponders)
		}
		if err := r.Status.check(protocol); err != nil {
			return err
		}
		if r.Has.text != "" && r.Has.text == r.Lacks.text {
			return r.Lacks.errorf("no answer both has %s and lacks it: omit one of them", r.Has)
		}
		if err := r.checkPaths(protocol, statements); err != nil {
			return err
		}
		for _, before := range rules[:i] {
			if before.covers(r) {
				return r.Is.errorf("this rule is never reached: the one in line %d matches all of its answers, and "+
					"comes first", before.Is.line)
			}
		}
	}
	return nil
}

// check returns an error if s lists a status that does not exist in the given protocol, such as NOT_FOUND in
// HTTP. If protocol is empty, s applies to several protocols, and any status is accepted.
func (s Statuses) check(protocol string) error {
	for _, one := range s {
		switch {
		case protocol == "http" && one.code != "":
			return one.errorf("%s is a status of gRPC: write one such as 200, or 2xx", one.code)
		case protocol == "grpc" && one.code == "":
			return one.errorf("gRPC names its statuses: write one such as OK, or NOT_FOUND")
		case protocol != "http" && protocol != "grpc" && protocol != "":
			return one.errorf("only HTTP and gRPC have a status: name the error")
		}
	}
	return nil
}

// covers reports whether r matches every response that other matches. The test is conservative: in doubt, the
// result is false.
func (r *Rule) covers(other *Rule) bool {
	namesError := func(s Status) bool { return s.code != "" && s.code != grpc.OK }
	if len(r.Status) == 0 && r.Error.Regexp == nil && slices.ContainsFunc(other.Status, namesError) {
		return false
	}
	if (r.Error.Regexp != nil) != (other.Error.Regexp != nil) {
		return false
	}
	if !r.Error.covers(other.Error) || !r.Match.covers(other.Match) {
		return false
	}
	if r.Has.text != "" && r.Has.text != other.Has.text {
		return false
	}
	if r.Lacks.text != "" && r.Lacks.text != other.Lacks.text {
		return false
	}
	if r.Expects.text != "" && r.Expects.text != other.Expects.text {
		return false
	}
	for _, want := range r.Where {
		if same, exists := other.Where.Get(want.Name.text); !exists || same.text != want.Value.text {
			return false
		}
	}
	return r.Status.covers(other.Status)
}

// covers reports whether p accepts every text that other accepts. It recognizes only two cases: p is unset,
// or the two patterns are identical.
func (p Pattern) covers(other Pattern) bool {
	if p.Regexp == nil {
		return true
	}
	return other.Regexp != nil && p.String() == other.String()
}

// covers reports whether s includes every status in other. An empty list stands for all statuses. The test is
// conservative: a class such as 2xx is covered only by that class, not by a list of single statuses.
func (s Statuses) covers(other Statuses) bool {
	if len(s) == 0 {
		return true
	}
	for _, narrow := range other {
		contains := func(wide Status) bool {
			return wide.code == narrow.code && wide.low <= narrow.low && narrow.high <= wide.high
		}
		if !slices.ContainsFunc(s, contains) {
			return false
		}
	}
	return len(other) > 0
}

// checkPaths rejects paths that can never exist in a response.
func (r *Rule) checkPaths(protocol string, statements []string) error {
	paths := []Scalar{r.Has, r.Lacks, r.Value, r.Revision}
	for _, t := range r.Take {
		paths = append(paths, t.Value)
	}
	for _, w := range r.Where {
		paths = append(paths, w.Name)
	}
	hasHeaders := protocol == "http" || protocol == "grpc" || protocol == ""
	for _, p := range paths {
		if strings.HasPrefix(p.text, headerPrefix) && !hasHeaders {
			return p.errorf("%s: only HTTP and gRPC answer with headers", p)
		}
		if group, ok := strings.CutPrefix(p.text, matchPrefix); ok && r.Match.Regexp != nil {
			if _, known := r.Match.group("", group); !known {
				return p.errorf("%s: match has no group %q: it has %d, each in ( )", p, group, r.Match.NumSubexp())
			}
			continue
		}
		top, _, _ := strings.Cut(p.text, ".")
		if len(statements) == 0 || top == "" {
			continue
		}
		if !slices.ContainsFunc(statements, func(s string) bool { return slices.Contains(resultFields(s), top) }) {
			return p.errorf("%s: such a statement answers with %s: use a path with that prefix",
				p, strings.Join(resultFields(statements[0]), " and "))
		}
	}
	return nil
}

// resultFields returns the top-level fields of the response to an SQL statement.
func resultFields(statement string) []string {
	if protocol.ReturnsRows.MatchString(statement) {
		return []string{"rows", "count"}
	}
	return []string{"affected"}
}

// checkStream rejects a stream that has no end, unless it is that of a lasting watch.
func (d *Description) checkStream(s *Stream) error {
	register, _ := d.Objects.Get(string(history.OnRegister))
	follow, _ := register.Get(string(history.Follow))
	switch {
	case s.IsLasting() && s != follow.Stream:
		return s.Items.errorf("only the stream of a follow without steps stays open: add until")
	case !s.IsLasting() && s.Canceled.text != "":
		return s.Canceled.errorf("canceled is for a stream that stays open: omit it, or until")
	case !s.IsLasting() && s.Compacted.text != "":
		return s.Compacted.errorf("compacted is for a stream that stays open: omit it, or until")
	case !s.IsLasting() && s.Progress.text != "":
		return s.Progress.errorf("progress is for a stream that stays open: omit it, or until")
	case s.Progress.text == "" && s.Created.text != "":
		return s.Created.errorf("created only says which values are no progress: omit it, or add progress")
	}
	return nil
}
