package yamlread

import "github.com/goccy/go-yaml/token"

// This file checks a text before it is parsed. The library's parser is recursive, and its work is quadratic in several
// ways:
//
//   - It gives each node a copy of its path, such as $.settings.nodes[2].
//   - It copies the entries of a mapping outside braces once for each entry.
//   - It inserts a token for each omitted value, which moves all later tokens.
//   - It handles documents and tags in similar ways.

const (
	// pathBytesMax bounds the total length of the nodes' paths.
	pathBytesMax = 256 << 20
	// movesMax bounds the tokens that omitted values make the parser move.
	movesMax = 500_000_000
	// marksMax bounds the tags and the markers of documents.
	marksMax = 1000
)

// A collection is a list or a mapping that has begun, and not yet ended.
type collection struct {
	column   int // of its dashes or keys; 0 if it is in brackets
	fields   int // so far
	keyBytes int // of its latest key
	isBraces bool

	awaitsColon bool // its latest field began with a question mark, and has had no colon
}

// nesting follows the structure of a text through its tokens.
type nesting struct {
	limits   Limits
	open     []collection // outermost first
	brackets int          // how many of those are in brackets; they are the innermost

	// prefixes counts the tags, anchors and indicators before the next value. The parser recurses for each.
	prefixes int
	hasColon bool // the current entry in brackets has had a colon, or holds further brackets
}

// checkTokens returns a *[LimitError] if the tokens exceed the limits.
func checkTokens(tokens token.Tokens, limits Limits) error {
	n := nesting{limits: limits}
	pathBytes, moves, marks := 0, 0, 0
	for i, t := range tokens {
		if limits.Plain && !isPlain(t) {
			return exceeds(NotPlain, t, "%q is YAML that is not supported here: write it out", t.Value)
		}

		switch t.Type {
		case token.TagType, token.DocumentHeaderType, token.DocumentEndType:
			marks++
		}
		if marks > marksMax {
			return exceeds(TooComplex, t, "it has more than %d tags and documents: remove some", marksMax)
		}

		if omitsValue(t) || n.endsBareKey(t) || t.Type == token.MappingKeyType {
			moves += len(tokens) - i
		}
		if moves > movesMax {
			return exceeds(TooComplex, t, "too many entries have no value: remove them")
		}

		if err := n.advance(t); err != nil {
			return err
		}
		pathBytes += n.pathBytes()
		if pathBytes > pathBytesMax {
			return exceeds(TooComplex, t, "too many values stand under long keys: shorten the keys")
		}
	}
	return nil
}

func isPlain(t *token.Token) bool {
	switch t.Type {
	case token.AnchorType, token.AliasType, token.MergeKeyType, token.MappingKeyType, token.TagType:
		return false
	}
	return true
}

// advance moves past the token t.
func (n *nesting) advance(t *token.Token) error {
	if n.beginsFieldInBraces(t) {
		n.open[len(n.open)-1].fields++
	}

	switch t.Type {
	case token.SequenceStartType, token.MappingStartType:
		n.open = append(n.open, collection{isBraces: t.Type == token.MappingStartType})
		n.brackets++
		n.prefixes = 0
		n.hasColon = false
	case token.SequenceEndType, token.MappingEndType:
		if n.brackets > 0 { // otherwise the parser stops here
			n.open = n.open[:len(n.open)-1]
			n.brackets--
		}
		n.hasColon = true
	case token.CollectEntryType:
		n.prefixes = 0
		n.hasColon = false
	case token.TagType, token.AnchorType, token.AliasType:
		n.prefixes++
	case token.SequenceEntryType:
		n.beginEntry(t.Position.Column)
	case token.MappingKeyType: // as in "? key", which needs no colon
		if c := n.beginEntry(t.Position.Column); n.brackets == 0 {
			c.fields++
			c.awaitsColon = true
		}
	case token.MappingValueType:
		key := keyBefore(t)
		c := n.beginEntry(key.Position.Column)
		c.keyBytes = len(key.Value)
		n.hasColon = true
		if n.brackets == 0 && !c.awaitsColon {
			c.fields++
		}
		c.awaitsColon = false
	}

	if len(n.open) > 0 && n.open[len(n.open)-1].fields > n.limits.Fields {
		return exceeds(TooManyFields, t, "a mapping has more than %d fields: remove some", n.limits.Fields)
	}

	indentation := len(n.open) - n.brackets
	if n.brackets > n.limits.Brackets || indentation > depthMax || n.prefixes > depthMax {
		return exceeds(TooDeep, t, "it is nested too deeply: flatten it")
	}
	return nil
}

// beginsFieldInBraces reports whether the next token t is the first of a field in braces. Such a field need not have a
// colon, as in {a, b}.
func (n *nesting) beginsFieldInBraces(t *token.Token) bool {
	isInBraces := n.brackets > 0 && n.open[len(n.open)-1].isBraces
	if !isInBraces || t.Type == token.MappingEndType || t.Type == token.CommentType {
		return false
	}

	previous := t.Prev
	for previous.Type == token.CommentType {
		previous = previous.Prev
	}
	return previous.Type == token.MappingStartType || previous.Type == token.CollectEntryType
}

// beginEntry returns the collection to which an entry belongs whose dash or key is in the given column. Outside brackets,
// the entry ends all collections that are indented further, and begins one if it is itself indented further.
func (n *nesting) beginEntry(column int) *collection {
	if n.brackets > 0 {
		n.prefixes++
		return &n.open[len(n.open)-1]
	}

	n.prefixes = 0
	for len(n.open) > 0 && n.open[len(n.open)-1].column > column {
		n.open = n.open[:len(n.open)-1]
	}
	if len(n.open) == 0 || n.open[len(n.open)-1].column < column {
		n.open = append(n.open, collection{column: column})
	}
	return &n.open[len(n.open)-1]
}

// keyBefore returns the last token of the key that a colon ends, or the colon itself if its line has no key.
func keyBefore(colon *token.Token) *token.Token {
	if key := colon.Prev; key != nil && key.Position.Line == colon.Position.Line {
		return key
	}
	return colon
}

// pathBytes estimates the length of the current node's path.
func (n *nesting) pathBytes() (sum int) {
	for _, c := range n.open {
		sum += len("[0]") + c.keyBytes
	}
	return sum
}

// endsBareKey reports whether the next token t is a comma that ends a key without a colon, as in {a, b}.
func (n *nesting) endsBareKey(t *token.Token) bool {
	return t.Type == token.CollectEntryType && n.brackets > 0 && n.open[len(n.open)-1].isBraces && !n.hasColon
}

// omitsValue reports whether t is a dash or a colon that may have no value after it.
func omitsValue(t *token.Token) bool {
	if t.Type != token.SequenceEntryType && t.Type != token.MappingValueType || t.Next == nil {
		return false
	}
	next := t.Next
	endsEntry := next.Type == token.CollectEntryType || next.Type == token.MappingEndType || next.Type == token.SequenceEndType
	isIndented := next.Position.Line == t.Position.Line || next.Position.Column > keyBefore(t).Position.Column
	beginsList := t.Type == token.MappingValueType && next.Type == token.SequenceEntryType &&
		next.Position.Column == keyBefore(t).Position.Column // a list need not be indented under its key
	return endsEntry || !isIndented && !beginsList
}
