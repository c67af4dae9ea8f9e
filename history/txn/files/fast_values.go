package files

import (
	"strings"

	"senkei/history"
)

// This file holds the fastParser's methods for the operations of a transaction. Each key and value must
// come out in exactly the canonical form that the general readers produce.

// parseTxnOps parses a transaction's list of reads and writes, such as [[:r 1 nil] [:w 2 3]].
func (u *fastParser) parseTxnOps() ([]history.Micro, bool) {
	from := len(u.ops)
	more, ok := u.openCollection('[', ']')
	for more && ok {
		u.ops = append(u.ops, history.Micro{})
		ok = u.parseTxnOp(&u.ops[len(u.ops)-1])
		if ok {
			more, ok = u.nextElement(']')
		}
	}
	return u.ops[from:], ok
}

// parseTxnOp reads [function key value].
func (u *fastParser) parseTxnOp(m *history.Micro) bool {
	if more, _ := u.openCollection('[', ']'); !more {
		return false
	}
	f, ok := u.parseWord()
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
	if more, _ := u.nextElement(']'); !more || !ok {
		return false
	}
	m.Key, ok = u.parseKey()
	if !ok {
		return false
	}
	if more, _ := u.nextElement(']'); !more {
		return false
	}
	if u.peek() == '[' {
		m.Value, ok = u.parseList()
	} else {
		m.Value, ok = u.parseScalar()
	}
	more, ends := u.nextElement(']')
	return ok && ends && !more
}

// parseKey reads a key in the form that history.KeyOf returns.
func (u *fastParser) parseKey() (string, bool) {
	if u.isEDN && u.peek() == ':' {
		return u.parseKeyword()
	}
	v, ok := u.parseScalar()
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
func (u *fastParser) parseScalar() (history.Value, bool) {
	switch c := u.peek(); {
	case c == '"':
		v, ok := u.parseString()
		// Leave an EDN string such as ":a" to the general reader, because it could be confused with the
		// keyword :a.
		return history.Value(v), ok && !(u.isEDN && v[1] == ':')
	case c == ':' && u.isEDN:
		keyword, ok := u.parseKeyword()
		return history.Value(`"` + keyword + `"`), ok
	case c == 'n':
		return history.Absent, u.parseNull()
	case c == 't' || c == 'f':
		word := u.readToken()
		return history.Value(word), word == "true" || word == "false"
	case c == '-':
		from := u.pos
		u.pos++
		n, ok := u.parseDigits()
		return history.Value(unsafeString(u.text[from:u.pos])), ok && n != "0"
	default:
		n, ok := u.parseDigits()
		return history.Value(n), ok
	}
}

// parseList reads a list. A list of integers is canonicalized in place, which is safe because the canonical
// text is never longer than the source.
func (u *fastParser) parseList() (history.Value, bool) {
	const limit = 18 // digits
	from := u.pos
	more, ok := u.openCollection('[', ']')
	to := from + 1 // where the next byte of the canonical text belongs
	for more && ok {
		begin := to
		for u.pos < len(u.text) && u.text[u.pos]-'0' <= 9 {
			u.text[to] = u.text[u.pos]
			u.pos++
			to++
		}
		switch n := to - begin; {
		case n == 0:
			return u.parseMixedList(u.text[from:to])
		case n > limit, n > 1 && u.text[begin] == '0':
			return "", false
		}
		more, ok = u.nextElement(']')
		if more && ok {
			u.text[to] = ','
			to++
		}
	}
	if !ok {
		return "", false
	}
	u.text[to] = ']'
	return history.Value(unsafeString(u.text[from : to+1])), true
}

// parseMixedList takes over when parseList meets an element that is not a non-negative integer, and returns
// the whole list. The argument is the canonical text so far. For [1 2 "a"], that is "[1,2,".
func (u *fastParser) parseMixedList(begin []byte) (history.Value, bool) {
	text := append([]byte(nil), begin...)
	for more, ok := true, true; more; {
		v, isScalar := u.parseScalar()
		if v == history.Absent {
			v = "null"
		}
		text = append(text, v...)
		more, ok = u.nextElement(']')
		if !ok || !isScalar {
			return "", false
		}
		if more {
			text = append(text, ',')
		}
	}
	return history.Value(append(text, ']')), true
}
