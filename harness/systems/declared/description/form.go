package description

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
)

// This file handles the section form, and the values that its steps take for the rest of the run.

// Forming describes a request that is sent at start-up to join the nodes into a cluster.
type Forming struct {
	RequestTemplate `yaml:",inline"`
	On              Scalar `yaml:"on" doc:"the nodes to ask: the first, every one, the others (all but the first), or the leader; if absent, the first and, if that refuses, the leader" words:"first every others leader"`
	For             Scalar `yaml:"for" doc:"send the request once for each other node, which templates get as {{.Other}}" words:"others"`
	After           Scalar `yaml:"after" doc:"each-start: also send the request to a node whenever it has started again; on is then every, unless it says otherwise" words:"each-start"`
}

// Repeats reports whether the step is also sent after each later start of a node.
func (f *Forming) Repeats() bool { return f.After.text != "" }

// Recipients returns the word for the nodes that get the step while the cluster forms; see [Forming.On].
func (f *Forming) Recipients() string {
	if f.On.text == "" && f.Repeats() {
		return "every"
	}
	return f.On.text
}

// RepeatsSteps reports whether a step of form is sent after each start.
func (d *Description) RepeatsSteps() bool {
	return slices.ContainsFunc(d.Form, func(f Forming) bool { return f.Repeats() })
}

// FormValues returns an empty default for each value that a step of form takes.
func (d *Description) FormValues() map[string]string {
	all := map[string]string{}
	for i := range d.Form {
		maps.Copy(all, d.Form[i].CaptureDefaults())
	}
	for _, role := range d.Roles {
		for i := range role.Value.Form {
			maps.Copy(all, role.Value.Form[i].CaptureDefaults())
		}
	}
	return all
}

// checkForm validates the steps of all roles, in the order in which they are sent.
func (d *Description) checkForm() error {
	taken := map[string]string{}
	for _, view := range d.PerRole() {
		for i := range view.Form {
			if err := view.checkFormStep(&view.Form[i], taken); err != nil {
				return err
			}
			maps.Copy(taken, view.Form[i].CaptureDefaults())
		}
	}

	// These headers serve all requests, so they can use nothing that belongs to one.
	for _, h := range d.Clients.Headers {
		if _, err := h.Value.fill(headerData{taken}); err != nil {
			return err
		}
	}
	return nil
}

// checkFormStep validates a step that follows those which have taken the given values.
func (d *Description) checkFormStep(f *Forming, taken map[string]string) error {
	switch {
	case f.On.text == "leader" && (d.Leader == nil || d.Leader.Role.text != d.role):
		return f.On.errorf("nothing says which of these nodes leads: write first, or add a line such as " +
			"leader: {http: GET /status, leader: PATH}")
	case f.Repeats() && f.On.text == "leader":
		return f.On.errorf("after a start, the step goes to the node that has started: write every, first or others")
	case f.Repeats() && f.For.text != "":
		return f.For.errorf("a step that follows each start is sent once: omit for, or after")
	}

	for _, name := range slices.Sorted(maps.Keys(d.FormValues())) {
		_, isTaken := taken[name]
		if use, found := findUse(reflect.ValueOf(f), `Taken\.`+regexp.QuoteMeta(name)); found && !isTaken {
			return use.errorf("no earlier step of form takes %s: move this step behind the one that does", name)
		}
	}
	for _, r := range f.Answers {
		if len(r.Take) > 0 && r.Is.text != "ok" {
			return r.Is.errorf("a step of form takes values only from an answer that is ok")
		}
	}
	return d.checkYesOrNo(&f.RequestTemplate)
}

// findUse returns a template within v that refers to a field, which is given as a regular expression.
func findUse(v reflect.Value, field string) (use Text, found bool) {
	reference := regexp.MustCompile(`\{\{([^{}]*\W)?\.` + field + `\b`)
	found = containsValue(v, func(t Text) bool {
		use = t
		return reference.MatchString(t.text)
	})
	return use, found
}

// headerData is the data for the templates of clients.headers.
type headerData struct{ Taken map[string]string }

// CommonHeaders returns the headers of every request over HTTP or gRPC. It leaves out a header that needs a value which
// has not been taken yet, as the request that logs in must go without a token.
func (d *Description) CommonHeaders(taken map[string]string) (headers [][2]string) {
	for _, h := range d.Clients.Headers {
		if value, err := h.Value.fill(headerData{taken}); err == nil { // checkForm has ruled out all other errors
			headers = append(headers, [2]string{h.Name.text, value})
		}
	}
	return headers
}
