package txnfiles

import (
	"strings"

	"senkei/history"
)

// This file holds the fastParser's methods for the operations of a transaction. Each key and value must
// come out in exactly the canonical form that the general readers produce.

// parseTxnOps parses a transaction's list of reads and writes, such as [[:r 1 nil] [:w 2 3]].
func (p *fastParser) parseTxnOps() ([]history.Micro, bool) {
	from := len(p.ops)
	more, ok := p.openCollection('[', ']')
	for more && ok {
		p.ops = append(p.ops, history.Micro{})
		ok = p.parseTxnOp(&p.ops[len(p.ops)-1])
		if ok {
			more, ok = p.nextElement(']')
		}
	}
	return p.ops[from:], ok
}

// parseTxnOp reads [function key value].
func (p *fastParser) parseTxnOp(m *history.Micro) bool {
	if more, _ := p.openCollection('[', ']'); !more {
		return false
	}
	f, ok := p.parseWord()
	switch f {
	case "r", "read":
		m.F = history.Read
	case "w", "write":
		m.F = history.Write
	case "append":
		m.F = history.Append
	default:
		return false
	}
	if more, _ := p.nextElement(']'); !more || !ok {
		return false
	}
	m.Key, ok = p.parseKey()
	if !ok {
		return false
	}
	if more, _ := p.nextElement(']'); !more {
		return false
	}
	if p.peek() == '[' {
		m.Value, ok = p.parseList()
	} else {
		m.Value, ok = p.parseScalar()
	}
	more, ends := p.nextElement(']')
	return ok && ends && !more
}

// parseKey reads a key in the form that history.KeyOf returns.
func (p *fastParser) parseKey() (string, bool) {
	if p.isEDN && p.peek() == ':' {
		return p.parseKeyword()
	}
	v, ok := p.parseScalar()
	if !ok || v == history.Absent || v[0] != '"' {
		return string(v), ok && v != history.Absent
	}
	if text := string(v[1 : len(v)-1]); !mayBeJSON(text) {
		return text, true
	}
	return history.KeyOf(v), true
}

// mayBeJSON reports whether text, the content of a string, could be mistaken for a JSON value if it were
// written without quotes. Examples are 12 and null.
func mayBeJSON(text string) bool {
	switch text {
	case "", "null", "true", "false":
		return true
	}
	return strings.IndexByte(`"[{-0123456789`, text[0]) >= 0
}

// parseScalar reads a value other than a collection.
func (p *fastParser) parseScalar() (history.Value, bool) {
	switch c := p.peek(); {
	case c == '"':
		v, ok := p.parseString()
		// Leave an EDN string such as ":a" to the general reader, because it could be confused with the
		// keyword :a.
		return history.Value(v), ok && !(p.isEDN && v[1] == ':')
	case c == ':' && p.isEDN:
		keyword, ok := p.parseKeyword()
		return history.Value(`"` + keyword + `"`), ok
	case c == 'n':
		return history.Absent, p.parseNull()
	case c == 't' || c == 'f':
		word := p.readToken()
		return history.Value(word), word == "true" || word == "false"
	case c == '-':
		from := p.pos
		p.pos++
		n, ok := p.parseDigits()
		return history.Value(unsafeString(p.text[from:p.pos])), ok && n != "0"
	default:
		n, ok := p.parseDigits()
		return history.Value(n), ok
	}
}

// parseList reads a list. A list of integers is canonicalized in place, which is safe because the canonical
// text is never longer than the source.
func (p *fastParser) parseList() (history.Value, bool) {
	const limit = 18 // digits
	from := p.pos
	more, ok := p.openCollection('[', ']')
	to := from + 1 // where the next byte of the canonical text belongs
	for more && ok {
		begin := to
		for p.pos < len(p.text) && p.text[p.pos]-'0' <= 9 {
			p.text[to] = p.text[p.pos]
			p.pos++
			to++
		}
		switch n := to - begin; {
		case n == 0:
			return p.parseMixedList(p.text[from:to])
		case n > limit, n > 1 && p.text[begin] == '0':
			return "", false
		}
		more, ok = p.nextElement(']')
		if more && ok {
			p.text[to] = ','
			to++
		}
	}
	if !ok {
		return "", false
	}
	p.text[to] = ']'
	return history.Value(unsafeString(p.text[from : to+1])), true
}

// parseMixedList takes over when parseList meets an element that is not a non-negative integer, and returns
// the whole list. The argument is the canonical text so far. For [1 2 "a"], that is "[1,2,".
func (p *fastParser) parseMixedList(begin []byte) (history.Value, bool) {
	text := append([]byte(nil), begin...)
	for more, ok := true, true; more; {
		v, isScalar := p.parseScalar()
		if v == history.Absent {
			v = "null"
		}
		text = append(text, v...)
		more, ok = p.nextElement(']')
		if !ok || !isScalar {
			return "", false
		}
		if more {
			text = append(text, ',')
		}
	}
	return history.Value(append(text, ']')), true
}
