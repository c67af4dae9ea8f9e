package edn

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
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

// parse fills in e from the map f. The key and the values remain EDN forms.
//
// Fields that cannot affect a verdict, such as :node, may hold anything. An unknown field is dropped if
// ignored lists its name.
func (e *rawEvent) parse(f form.Form, ignored []string) error {
	e.line = f.Line
	if f.Kind != form.Map {
		return history.NewLineError(f.Line, "%s where a map should be; write one event as a map", f.Kind)
	}
	for i := 0; i < len(f.Items); i += 2 {
		if name := &f.Items[i]; name.Kind != form.Keyword {
			e.others = append(e.others, unknownField{name.String(), f.Items[i+1]})
			continue
		}
		if err := e.setField(f.Items[i].Text, &f.Items[i+1]); err != nil {
			return err
		}
	}
	e.others = slices.DeleteFunc(e.others, func(field unknownField) bool {
		return slices.Contains(ignored, field.name) || e.takeDetail(field)
	})
	return e.validate()
}

// takeDetail stores the field in e if [history.Event.SetDetail] accepts it.
func (e *rawEvent) takeDetail(field unknownField) bool {
	if e.Fault == nil && field.name != "error_kind" {
		return false
	}
	v, err := toValue(field.value)
	return err == nil && e.SetDetail(field.name, history.Value(strings.Clone(string(v))))
}

// unknownField is a field that history.Event does not have.
type unknownField struct {
	name  string
	value form.Form
}

// optionalFields lists the fields of history.Event in which nil means the same as a missing field.
var optionalFields = strings.Fields("process type f index time fault revision phase text node error")

// setField stores v as the event's field with the given name, such as "value" or "process".
func (e *rawEvent) setField(name string, v *form.Form) error {
	switch name {
	case "key":
		e.key = *v
	case "value":
		e.value = *v
	case "observed":
		e.observed = *v
	case "result":
		e.result = *v
	case "monitor":
		e.monitor = true
	default:
		if v.Kind == form.Nil && slices.Contains(optionalFields, name) {
			return nil
		}
		if err := e.parseField(name, v); err != nil {
			return history.NewLineError(v.Line, ":%s is %s; %v", name, excerpt(*v), err)
		}
	}
	return nil
}

// validate checks e after all of its fields have been parsed. It also looks for a key or a result that is
// stored under an alias, such as :register or :output.
func (e *rawEvent) validate() error {
	isAnonymous := e.Process == nil && e.Client == ""
	switch {
	case isAnonymous && e.Type == "" && e.F == "":
		return history.NewLineError(e.line, "the map has neither :process nor :type nor :f, so it is not an event; "+
			"Jepsen's events are in history.edn")
	case isAnonymous && !e.mayBeTransaction():
		return history.NewLineError(e.line, ":process is missing; write a client's number or name, or :nemesis")
	case e.monitor && e.isFromHarness(): // Encode writes monitor events as nemesis events
		e.Process = new(history.Monitor)
		e.Value = history.Value(e.value.Text)
	case len(e.others) > 0:
		if !e.hasKey() {
			e.key = e.takeKeyAliases()
		}
		if e.result.Line == 0 && e.Type == "ok" {
			e.result = e.takeResultAlias()
		}
	}
	return nil
}

// parseField parses v and stores it in e. The name says which field v is, such as "process", "type" or "f".
// The caller handles :key and :value.
func (e *rawEvent) parseField(name string, v *form.Form) error {
	switch name {
	case "process":
		if e.Client != "" { // the name in clientField overrides :process
			return nil
		}
		return e.parseProcess(v)
	case clientField:
		e.Process = nil
		return parseName(v, &e.Client)
	case "type":
		err := parseName(v, &e.Type)
		e.Type = history.EventType(e.Type)
		return err
	case "f":
		return parseName(v, &e.F)
	case "index":
		n, err := strconv.Atoi(v.Text)
		if v.Kind != form.Number || err != nil {
			return errors.New("write a whole number")
		}
		e.Index = &n
	case "time":
		e.parseTime(v)
		e.hasTime = true
	case "timestamp", "ts":
		if !e.hasTime && v.Kind != form.Nil {
			e.parseTime(v)
		}
	case "fault":
		if n, err := strconv.Atoi(v.Text); v.Kind == form.Number && err == nil {
			e.Fault = &n
		} else {
			e.others = append(e.others, unknownField{name, *v})
		}
	case "revision":
		if n, err := strconv.ParseUint(v.Text, 10, 64); v.Kind == form.Number && err == nil {
			e.Revision = n
		} else {
			e.others = append(e.others, unknownField{name, *v})
		}
	case "phase":
		e.Phase = parseLenient(v)
	case "text":
		e.Text = parseLenient(v)
	case "node":
		e.Node = history.NodeID(parseLenient(v))
	case "error":
		e.Error = v.String()
		if v.Kind == form.Text {
			e.Error = v.Text
		}
	default:
		e.others = append(e.others, unknownField{name, *v})
	}
	return nil
}

// parseTime sets the event's time from v, which may be a number, a string or an #inst literal.
func (e *rawEvent) parseTime(v *form.Form) {
	if v.Kind == form.Tagged && v.Text == "inst" {
		v = &v.Items[0]
	}
	e.Stamp(parseLenient(v))
}

func (e *rawEvent) parseProcess(v *form.Form) error {
	if n, err := strconv.ParseInt(v.Text, 10, 32); v.Kind == form.Number && err == nil && n >= 0 {
		e.Process = new(history.Process(n))
		return nil
	}
	if v.Kind == form.Number {
		e.Client = v.Text
		return nil
	}
	if err := parseName(v, &e.Client); err != nil {
		return errors.New("write a client's number or name, or :nemesis")
	}
	if e.Client == "nemesis" {
		e.Process, e.Client = new(history.Nemesis), ""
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
