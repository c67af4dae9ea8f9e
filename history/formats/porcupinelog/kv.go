package porcupinelog

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/history/formats/edn/form"
)

// DecodeKV reads the log of a key-value store with get, put and append, such as Porcupine's c10-ok.txt.
// Each line is an EDN map with a string key and a string value. Invalid input gives a
// *history.LineError.
//
// The store does not distinguish an absent key from an empty string, so a get of "" found nothing, and
// a put of "" is a delete.
func DecodeKV(r io.Reader, o history.Options) (history.History, error) {
	a := history.NewAssembler(o)
	text, err := io.ReadAll(r)
	if err != nil {
		return history.History{}, fmt.Errorf("read history: %w", err)
	}
	forms := form.NewReader(string(text))
	for {
		f, err := forms.Next()
		var cut *form.Cut
		if errors.As(err, &cut) {
			a.Note("The file ends within what began on line %d: it is cut off and was left out.", cut.Line)
			a.IgnoreCut(cut.Line)
			return a.History()
		}
		if errors.Is(err, io.EOF) {
			return a.History()
		}
		var e history.Event
		if err == nil {
			e, err = parseKVEvent(f)
		}
		if err == nil {
			a.Inspect(f.Line, &e, unknownFields(f))
			err = a.Add(f.Line, e)
		}
		if err != nil {
			return history.History{}, err
		}
	}
}

// unknownFields returns the fields of an event that are not part of this format.
func unknownFields(f form.Form) (others []history.Field) {
	for i := 0; i+1 < len(f.Items); i += 2 {
		name := f.Items[i]
		if name.Kind != form.Keyword || !slices.Contains(kvFields, name.Text) {
			others = append(others, history.Field{
				Name: strings.TrimPrefix(name.String(), ":"), Text: f.Items[i+1].String(),
			})
		}
	}
	return others
}

// kvFields lists the fields of this format. The "time" field is accepted but not read, because the order of
// the lines gives the order of the events.
var kvFields = []string{"process", "type", "f", "key", "value", "time"}

// kvFuncs maps the function names in Porcupine's key-value log to Senkei's functions.
var kvFuncs = map[string]history.Func{"get": history.Read, "put": history.Write, "append": history.Append}

func parseKVEvent(f form.Form) (e history.Event, err error) {
	field := func(name string, kind form.Kind) form.Form {
		v, ok := f.Get(name)
		isValid := ok && v.Kind == kind
		if err == nil && !isValid {
			err = history.NewLineError(f.Line,
				"no event of the form {:process 3, :type :invoke, :f :put, :key \"x\", :value \"y\"}, because :%s is "+
					"not %s; correct it, or pass --format edn if the file is a history of Jepsen's", name, kind)
		}
		return v
	}
	process := field("process", form.Number).Text
	e.Type = field("type", form.Keyword).Text
	name := field("f", form.Keyword).Text
	e.Key = strings.Clone(field("key", form.Text).Text) // do not keep the whole input alive
	value, _ := f.Get("value")
	if name != "get" || e.Type == "ok" {
		value = field("value", form.Text)
	}
	if err != nil {
		return e, err
	}
	e.Process = new(history.Process)
	if e.Process.UnmarshalJSON([]byte(process)) != nil {
		return e, history.NewLineError(f.Line, "process %s is not a number from 0 to 2147483647; correct it", process)
	}
	function, known := kvFuncs[name]
	if !known {
		return e, history.NewLineError(f.Line, "f %q is unknown; write get, put or append", name)
	}
	e.Value = history.Text(value.Text)
	if value.Text == "" && function != history.Append {
		e.Value = "null"
		if function == history.Write {
			function = history.Delete
		}
	}
	e.F = string(function)
	return e, nil
}

// EncodeKV writes h in the format of DecodeKV. Failed operations, faults and times are omitted.
//
// It returns a *history.UnwritableError if h has any of these:
//   - a function other than read, write, delete and append;
//   - a value that is not a string;
//   - an empty string as a value, except in an append;
//   - a quote, a backslash or an unprintable character in a key or a value, since the format has no escapes.
func EncodeKV(w io.Writer, h history.History) error {
	return encode(w, h, func(e history.Event, op history.Op) (string, error) {
		if e.Type == "info" {
			return "", nil // the format has no info events, so the operation stays open
		}
		name := map[history.Func]string{history.Read: "get", history.Write: "put", history.Append: "append",
			history.Delete: "put"}[op.In.F]
		if name == "" {
			return "", errors.New("is not a read, write, delete or append, and such a log has nothing else")
		}
		value := "nil"
		if op.In.F != history.Read || e.Type == "ok" {
			text, isText := history.Value(e.Value).Text()
			empty := isText && text == "" && op.In.F != history.Append
			isOtherType := !isText && string(e.Value) != "null"
			if isOtherType || empty || !needsNoEscapes(text) {
				return "", errors.New("has a value that is not plain text, and such a log holds only text")
			}
			value = `"` + text + `"`
		}
		if !needsNoEscapes(op.In.Key) {
			return "", errors.New("has a key that such a log cannot write")
		}
		return fmt.Sprintf("{:process %s, :type :%s, :f :%s, :key \"%s\", :value %s}\n",
			e.Process, e.Type, name, op.In.Key, value), nil
	})
}

// needsNoEscapes reports whether text is printable and has no quote or backslash.
func needsNoEscapes(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) || r == '"' || r == '\\' })
}
