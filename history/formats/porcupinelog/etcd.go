// Package porcupinelog reads and writes the two log formats that Porcupine ships under test_data. Use
// [DecodeEtcd] and [EncodeEtcd] for logs of Jepsen's old etcd test, and [DecodeKV] and [EncodeKV] for
// logs of a key-value store. Lines in any other form, and operations that a format cannot express, are
// errors.
package porcupinelog

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"

	"senkei/history"
)

// maxLineBytes bounds a line of an etcd log, which holds a handful of numbers.
const maxLineBytes = 64 << 10

// etcdLine matches an event in the console log of old versions of Jepsen, such as:
//
//	INFO  jepsen.util - 3	:invoke	:cas	[2 4]
var etcdLine = regexp.MustCompile(`^INFO\s+jepsen\.util\s+-\s+(\S+)\s+:(\w+)\s+:(\w[\w-]*)\s+(\S.*?)\s*$`)

// etcdValuePatterns holds the pattern of each function's value.
var etcdValuePatterns = map[string]*regexp.Regexp{
	"read":  regexp.MustCompile(`^(?:nil|([0-9]+))$`),
	"write": regexp.MustCompile(`^([0-9]+)$`),
	"cas":   regexp.MustCompile(`^\[([0-9]+) ([0-9]+)\]$`),
}

// DecodeEtcd reads a log of Jepsen's 2014 etcd test, such as Porcupine's etcd_*.log. The log holds reads,
// writes and compare-and-sets on one register. Invalid input gives a *history.LineError.
//
// Every :fail event becomes a failed operation, which had no effect and observed nothing. That includes a cas
// whose comparison failed, because the log does not record the value that the cas found.
func DecodeEtcd(r io.Reader, o history.Options) (history.History, error) {
	a := history.NewAssembler(o)
	tooLong := fmt.Sprintf("longer than %d KiB, which no line of such a log is; correct it", maxLineBytes>>10)
	in, lastLine := &lastByteReader{Reader: r}, 0
	err := history.EachLine(in, maxLineBytes, tooLong, func(number int, line string) error {
		e, err := parseEtcdEvent(number, line)
		if err != nil {
			return err
		}
		lastLine = number
		return a.Add(number, e)
	})
	if err != nil {
		return history.History{}, err
	}
	if '0' <= in.last && in.last <= '9' {
		a.MayBeCut(lastLine)
	}
	return a.History()
}

// lastByteReader remembers the last byte that was read.
type lastByteReader struct {
	io.Reader
	last byte
}

func (r *lastByteReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if n > 0 {
		r.last = b[n-1]
	}
	return n, err
}

func parseEtcdEvent(number int, line string) (e history.Event, err error) {
	parts := etcdLine.FindStringSubmatch(line)
	if parts == nil {
		return e, history.NewLineError(number,
			"no event of the form \"INFO  jepsen.util - 3 :invoke :write 4\"; correct the line")
	}
	e.Type, e.F = parts[2], parts[3]
	e.Process = new(history.Process)
	if parts[1] == ":nemesis" {
		*e.Process = history.Nemesis
		return e, nil
	}
	if err := e.Process.UnmarshalJSON([]byte(parts[1])); err != nil {
		return e, history.NewLineError(number, "%v; correct it", err)
	}
	if e.Type == "fail" || e.Type == "info" {
		return e, nil // the value may be :timed-out
	}
	form, known := etcdValuePatterns[e.F]
	if !known {
		return e, history.NewLineError(number, "f %q is unknown; write read, write or cas", e.F)
	}
	value := form.FindStringSubmatch(parts[4])
	switch {
	case value == nil:
		return e, history.NewLineError(number, "the value %s does not fit a %s; "+
			"write a number, nil for a read that is asked or found nothing, or [expected new] for a cas", parts[4], e.F)
	case e.F == "cas":
		e.Value = history.Value("[" + value[1] + "," + value[2] + "]")
	case value[1] == "":
		e.Value = history.Value("null")
	default:
		e.Value = history.Value(value[1])
	}
	return e, nil
}

// EncodeEtcd writes h in the format that DecodeEtcd reads. It omits faults, times, and operations with the
// outcome history.Failed. A cas that ran but found an unexpected value is written as a :fail event, without
// the value that it found.
//
// EncodeEtcd returns a *history.UnwritableError if h has any of these:
//   - a function other than read, write and cas;
//   - an operation with a key;
//   - a value other than a non-negative integer.
func EncodeEtcd(w io.Writer, h history.History) error {
	return encode(w, h, func(e history.Event, op history.Op) (string, error) {
		value := "nil"
		switch {
		case op.In.Key != "":
			return "", fmt.Errorf("has the key %q, and such a log has none", op.In.Key)
		case e.Type == "info":
			value = ":timed-out"
		case op.In.F == history.CAS:
			value = fmt.Sprintf("[%s %s]", op.In.Expect, op.In.Value)
		case string(e.Value) != "null":
			value = string(e.Value)
		}
		form := etcdValuePatterns[e.F]
		if form == nil || (e.Type != "info" && !form.MatchString(value)) {
			return "", errors.New("is not a read, write or cas of whole numbers from 0 on, " +
				"and such a log has nothing else")
		}
		return fmt.Sprintf("INFO  jepsen.util - %s\t:%s\t:%s\t%s\n", e.Process, e.Type, e.F, value), nil
	})
}

// encode writes the client events of h to w, and skips the events of failed operations.
//
// The callback line formats one event. That callback returns an error if the format cannot express the
// operation.
func encode(w io.Writer, h history.History, line func(history.Event, history.Op) (string, error)) error {
	events, err := h.Events()
	if err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	byInvoke := map[int]history.Op{}
	for _, op := range h.Ops {
		byInvoke[op.Invoke] = op
	}
	open := map[history.Process]history.Op{}
	out := bufio.NewWriter(w)
	for _, e := range events {
		if *e.Process < 0 {
			continue
		}
		if e.Type == "invoke" {
			open[*e.Process] = byInvoke[*e.Index]
		}
		op := open[*e.Process]
		if op.Outcome == history.Failed {
			continue
		}
		text, err := line(e, op)
		if err != nil {
			return &history.UnwritableError{Text: fmt.Sprintf("operation %d, %s, %v", op.ID, op, err)}
		}
		out.WriteString(text) // Flush reports any error
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	return nil
}
