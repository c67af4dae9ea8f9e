package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
)

// This file defines the JSON form of a transaction. Each compare has a key and one condition. Each operation is an
// object with a single field, whose name says what to do:
//
//	{"compares": [{"key": "x", "value": "1"}, {"key": "y", "revision": {"greater": 5}}, {"key": "z", "exists": false}],
//	 "then": [{"put": {"key": "x", "value": "2"}}, {"increment": {"key": "n", "by": 5}}],
//	 "else": [{"get": {"key": "x"}}, {"range": {"prefix": "a"}}]}
//
// The JSON names in this file are part of the HTTP API (docs/raft/api.md). Clients depend on them, so they must not change.

type txnJSON struct {
	Compares []compareJSON `json:"compares,omitempty"`
	Then     []opJSON      `json:"then,omitempty"`
	Else     []opJSON      `json:"else,omitempty"`
}

type compareJSON struct {
	Key      string             `json:"key"`
	Value    *condition[string] `json:"value,omitempty"`
	Revision *condition[uint64] `json:"revision,omitempty"`
	Exists   *bool              `json:"exists,omitempty"`
}

// condition is a comparison such as {"greater": 5}. A plain 5 is short for {"equal": 5}.
type condition[T string | uint64] struct {
	relation kv.Relation
	operand  T
}

type relationsJSON[T string | uint64] struct {
	Equal    *T `json:"equal,omitempty"`
	NotEqual *T `json:"not_equal,omitempty"`
	Less     *T `json:"less,omitempty"`
	Greater  *T `json:"greater,omitempty"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *condition[T]) UnmarshalJSON(data []byte) error {
	if !strings.HasPrefix(string(data), "{") {
		c.relation = kv.Equal
		return json.Unmarshal(data, &c.operand)
	}
	var given relationsJSON[T]
	if err := decodeStrict(string(data), &given); err != nil {
		return err
	}
	named := 0
	for i, operand := range []*T{given.Equal, given.NotEqual, given.Less, given.Greater} {
		if operand != nil {
			c.relation, c.operand = kv.Relation(i+1), *operand
			named++
		}
	}
	if named != 1 {
		return errors.New("a condition has one of equal, not_equal, less and greater")
	}
	return nil
}

// MarshalJSON implements json.Marshaler.
func (c condition[T]) MarshalJSON() ([]byte, error) {
	if c.relation == kv.Equal {
		return json.Marshal(c.operand)
	}
	return json.Marshal(map[string]T{c.relation.String(): c.operand})
}

type opJSON struct {
	Put       *textJSON `json:"put,omitempty"`
	Append    *textJSON `json:"append,omitempty"`
	Delete    *keyJSON  `json:"delete,omitempty"`
	Get       *keyJSON  `json:"get,omitempty"`
	Increment *addJSON  `json:"increment,omitempty"`
	Range     *keyRange `json:"range,omitempty"`
}

type keyJSON struct {
	Key string `json:"key"`
}

type textJSON struct {
	Key   string  `json:"key"`
	Value *string `json:"value"`
}

type addJSON struct {
	Key string `json:"key"`
	By  *int64 `json:"by,omitempty"` // defaults to 1
}

// parseTxn parses POST /txn.
func parseTxn(r *http.Request) (replica.Request, *Error) {
	if r.Method != http.MethodPost {
		return replica.Request{}, refuse(UnknownMethod, "a transaction takes POST")
	}
	params, refusal := parseParams(r, writeParams)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	text, refusal := readBody(r, bodyBytesMax)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	txn, err := decodeTxn(text)
	if err != nil {
		return replica.Request{}, refuse(replica.Invalid,
			`the body must be a transaction such as `+
				`{"compares": [{"key": "x", "value": "1"}], "then": [{"put": {"key": "x", "value": "2"}}]}: %v`, err)
	}
	return newWriteRequest(r, kv.Command{Op: kv.Transact, Txn: txn}, params.forward)
}

// smallTxnBytes is the body size up to which decodeTxn skips the hasLongList check. A body this small cannot
// take much memory to decode.
const smallTxnBytes = 8 << 10

// hasLongList reports whether a JSON text contains an array that is too long for any transaction. It protects
// the decoder: decoding a long array of empty objects takes about fifty times as much memory as the text.
// hasLongList only scans the tokens and stores nothing. It leaves syntax errors to the decoder.
func hasLongList(text string) bool {
	tokens := jsontext.NewDecoder(strings.NewReader(text), jsontext.AllowDuplicateNames(true))
	for {
		if _, err := tokens.ReadToken(); err != nil {
			return false
		}
		if kind, length := tokens.StackIndex(tokens.StackDepth()); kind == '[' && length > limits.TxnOpsMax {
			return true
		}
	}
}

// decodeTxn converts a transaction from its JSON form.
func decodeTxn(text string) (*kv.Txn, error) {
	if len(text) > smallTxnBytes && hasLongList(text) {
		return nil, fmt.Errorf("it has a list of more than %d compares or operations", limits.TxnOpsMax)
	}
	var given txnJSON
	if err := decodeStrict(text, &given); err != nil {
		return nil, err
	}
	txn := &kv.Txn{}
	for i, c := range given.Compares {
		compare, err := c.compare()
		if err != nil {
			return nil, fmt.Errorf("compare %d: %w", i, err)
		}
		txn.Compares = append(txn.Compares, compare)
	}
	var err error
	txn.Then, err = decodeOps("then", given.Then)
	if err != nil {
		return nil, err
	}
	txn.Else, err = decodeOps("else", given.Else)
	if err != nil {
		return nil, err
	}
	return txn, nil
}

func (c compareJSON) compare() (kv.Compare, error) {
	var all []kv.Compare
	if c.Value != nil {
		all = append(all, kv.Compare{Key: c.Key, Target: kv.Value, Relation: c.Value.relation, Value: c.Value.operand})
	}
	if c.Revision != nil {
		all = append(all, kv.Compare{
			Key: c.Key, Target: kv.Revision, Relation: c.Revision.relation, Revision: c.Revision.operand,
		})
	}
	if c.Exists != nil {
		relation := kv.Equal
		if !*c.Exists {
			relation = kv.NotEqual
		}
		all = append(all, kv.Compare{Key: c.Key, Target: kv.Exists, Relation: relation})
	}
	if len(all) != 1 {
		return kv.Compare{}, errors.New("it must have a key and one of value, revision and exists")
	}
	return all[0], nil
}

func decodeOps(branch string, given []opJSON) ([]kv.TxnOp, error) {
	var ops []kv.TxnOp
	for i, g := range given {
		op, err := g.operation()
		if err != nil {
			return nil, fmt.Errorf("operation %d of %s: %w", i, branch, err)
		}
		ops = append(ops, op)
	}
	return ops, nil
}

func (o opJSON) operation() (kv.TxnOp, error) {
	var all []kv.TxnOp
	for _, text := range []*textJSON{o.Put, o.Append} {
		if text != nil && text.Value == nil {
			return kv.TxnOp{}, errors.New("its value is missing")
		}
	}
	if o.Put != nil {
		all = append(all, Put(o.Put.Key, *o.Put.Value))
	}
	if o.Append != nil {
		all = append(all, Append(o.Append.Key, *o.Append.Value))
	}
	if o.Delete != nil {
		all = append(all, Delete(o.Delete.Key))
	}
	if o.Get != nil {
		all = append(all, Get(o.Get.Key))
	}
	if o.Increment != nil {
		by := int64(1)
		if o.Increment.By != nil {
			by = *o.Increment.By
		}
		all = append(all, Increment(o.Increment.Key, by))
	}
	if o.Range != nil {
		q, err := o.Range.query()
		if err != nil {
			return kv.TxnOp{}, err
		}
		all = append(all, Range(q))
	}
	if len(all) != 1 {
		return kv.TxnOp{}, errors.New("it must be one of put, append, delete, get, increment and range")
	}
	return all[0], nil
}

// encodeTxn reverses decodeTxn.
func encodeTxn(txn *kv.Txn) string {
	given := txnJSON{Then: encodeOps(txn.Then), Else: encodeOps(txn.Else)}
	for _, c := range txn.Compares {
		j := compareJSON{Key: c.Key}
		switch c.Target {
		case kv.Value:
			j.Value = &condition[string]{c.Relation, c.Value}
		case kv.Revision:
			j.Revision = &condition[uint64]{c.Relation, c.Revision}
		case kv.Exists:
			exists := c.Relation == kv.Equal
			j.Exists = &exists
		}
		given.Compares = append(given.Compares, j)
	}
	return string(marshal(given))
}

func encodeOps(ops []kv.TxnOp) []opJSON {
	var all []opJSON
	for _, op := range ops {
		var j opJSON
		switch {
		case op.Query != nil && op.Query.Range:
			j.Range = &keyRange{From: &op.Query.Key, Limit: op.Query.Limit}
			if op.Query.End != "" {
				j.Range.To = &op.Query.End
			}
		case op.Query != nil:
			j.Get = &keyJSON{op.Query.Key}
		case op.Op == kv.Put:
			j.Put = &textJSON{op.Key, &op.Value}
		case op.Op == kv.Append:
			j.Append = &textJSON{op.Key, &op.Value}
		case op.Op == kv.Delete:
			j.Delete = &keyJSON{op.Key}
		default:
			j.Increment = &addJSON{op.Key, &op.Delta}
		}
		all = append(all, j)
	}
	return all
}
