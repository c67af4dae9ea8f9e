package edn

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/history/edn/form"
)

// This file parses one EDN map into a rawEvent. It runs on the decoding goroutines, so it must not
// depend on other events.

// clientField is the field in which Encode writes a client's name. The name cannot go into :process, because Jepsen
// requires a number there.
const clientField = "senkei/client"

// rawEvent is an event whose values are still EDN forms.
type rawEvent struct {
	history.Event
	key                     form.Form // the :key field or an alias; extractKey handles keys in values
	value, observed, result form.Form
	others                  []unknownField
	line                    int
	monitor, hasTime        bool
}

// parse fills in p from the map f. The key and the values remain EDN forms.
//
// Fields that cannot affect a verdict, such as :node, may hold anything. An unknown field is dropped if
// `ignored` lists its name.
func (p *rawEvent) parse(f form.Form, ignored []string) error {
	p.line = f.Line
	if f.Kind != form.Map {
		return history.NewLineError(f.Line, "%s where a map should be; write one event as a map", f.Kind)
	}
	for i := 0; i < len(f.Items); i += 2 {
		if name := &f.Items[i]; name.Kind != form.Keyword {
			p.others = append(p.others, unknownField{name.String(), f.Items[i+1]})
			continue
		}
		if err := p.setField(f.Items[i].Text, &f.Items[i+1]); err != nil {
			return err
		}
	}
	p.others = slices.DeleteFunc(p.others, func(field unknownField) bool {
		return slices.Contains(ignored, field.name)
	})
	return p.validate()
}

// unknownField is a field that history.Event does not have.
type unknownField struct {
	name  string
	value form.Form
}

// optionalFields lists the fields of history.Event in which nil means the same as a missing field.
var optionalFields = strings.Fields("process type f index time fault revision phase text node error")

// setField stores v as the event's field with the given name, such as "value" or "process".
func (p *rawEvent) setField(name string, v *form.Form) error {
	switch name {
	case "key":
		p.key = *v
	case "value":
		p.value = *v
	case "observed":
		p.observed = *v
	case "result":
		p.result = *v
	case "monitor":
		p.monitor = true
	default:
		if v.Kind == form.Nil && slices.Contains(optionalFields, name) {
			return nil
		}
		if err := p.parseField(name, v); err != nil {
			return history.NewLineError(v.Line, ":%s is %s; %v", name, excerpt(*v), err)
		}
	}
	return nil
}

// validate checks p after all of its fields have been parsed. It also looks for a key or a result that is
// stored under an alias, such as :register or :output.
func (p *rawEvent) validate() error {
	isAnonymous := p.Process == nil && p.Client == ""
	switch {
	case isAnonymous && p.Type == "" && p.F == "":
		return history.NewLineError(p.line, "the map has neither :process nor :type nor :f, so it is not an event; "+
			"Jepsen's events are in history.edn")
	case isAnonymous && !p.mayBeTransaction():
		return history.NewLineError(p.line, ":process is missing; write a client's number or name, or :nemesis")
	case p.monitor && p.isFromHarness(): // Encode writes monitor events as nemesis events
		p.Process = new(history.Monitor)
		p.Value = history.Value(p.value.Text)
	case len(p.others) > 0:
		if !p.hasKey() {
			p.key = p.takeKeyAliases()
		}
		if p.result.Line == 0 && p.Type == "ok" {
			p.result = p.takeResultAlias()
		}
	}
	return nil
}

// parseField parses v and stores it in p. The name says which field v is, such as "process", "type" or "f".
// The caller handles :key and :value.
func (p *rawEvent) parseField(name string, v *form.Form) error {
	switch name {
	case "process":
		if p.Client != "" { // the name in clientField overrides :process
			return nil
		}
		return p.parseProcess(v)
	case clientField:
		p.Process = nil
		return parseName(v, &p.Client)
	case "type":
		err := parseName(v, &p.Type)
		p.Type = history.EventType(p.Type)
		return err
	case "f":
		return parseName(v, &p.F)
	case "index":
		n, err := strconv.Atoi(v.Text)
		if v.Kind != form.Number || err != nil {
			return errors.New("write a whole number")
		}
		p.Index = &n
	case "time":
		p.parseTime(v)
		p.hasTime = true
	case "timestamp", "ts":
		if !p.hasTime && v.Kind != form.Nil {
			p.parseTime(v)
		}
	case "fault":
		if n, err := strconv.Atoi(v.Text); v.Kind == form.Number && err == nil {
			p.Fault = &n
		} else {
			p.others = append(p.others, unknownField{name, *v})
		}
	case "revision":
		if n, err := strconv.ParseUint(v.Text, 10, 64); v.Kind == form.Number && err == nil {
			p.Revision = n
		} else {
			p.others = append(p.others, unknownField{name, *v})
		}
	case "phase":
		p.Phase = parseLenient(v)
	case "text":
		p.Text = parseLenient(v)
	case "node":
		p.Node = history.NodeID(parseLenient(v))
	case "error":
		p.Error = v.String()
		if v.Kind == form.Text {
			p.Error = v.Text
		}
	default:
		p.others = append(p.others, unknownField{name, *v})
	}
	return nil
}

// parseTime sets the event's time from v, which may be a number, a string or an #inst literal.
func (p *rawEvent) parseTime(v *form.Form) {
	if v.Kind == form.Tagged && v.Text == "inst" {
		v = &v.Items[0]
	}
	p.Stamp(parseLenient(v))
}

func (p *rawEvent) parseProcess(v *form.Form) error {
	if n, err := strconv.ParseInt(v.Text, 10, 32); v.Kind == form.Number && err == nil && n >= 0 {
		p.Process = new(history.Process(n))
		return nil
	}
	if v.Kind == form.Number {
		p.Client = v.Text
		return nil
	}
	if err := parseName(v, &p.Client); err != nil {
		return errors.New("write a client's number or name, or :nemesis")
	}
	if p.Client == "nemesis" {
		p.Process, p.Client = new(history.Nemesis), ""
	}
	return nil
}

// parseName reads a keyword, a string or a symbol.
func parseName(v *form.Form, to *string) error {
	switch v.Kind {
	case form.Keyword, form.Text, form.Other:
		*to = v.Text
		return nil
	default:
		return errors.New("write a keyword or a string")
	}
}

// parseLenient returns v as text, whatever kind of form it is. It is meant for fields whose content should
// never cause a parse error, such as :node.
func parseLenient(v *form.Form) string {
	var s string
	if parseName(v, &s) != nil {
		s = v.String()
	}
	return s
}
