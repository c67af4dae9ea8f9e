package api

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unsafe"

	strict "github.com/go-json-experiment/json"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/replica"
)

// This file turns an HTTP request into a replica.Request, on the server. To add a path, edit parseRequest. To
// add an operation on a key, edit routeOp and parseKey. docs/raft/api.md documents the routes, which must stay
// compatible.

const (
	headerClient = "Senkei-Client"
	headerSeq    = "Senkei-Seq"
)

// bodyBytesMax limits the size of a request body. It is large enough for the largest transaction in the worst
// case, in which JSON expands every byte of the keys and values to a six-byte escape such as \u0000.
const bodyBytesMax = 6*limits.TxnBytesMax + 3*limits.TxnOpsMax*100

// parseRequest converts an HTTP request to a replica request.
func parseRequest(r *http.Request, path string) (replica.Request, *Error) {
	if rest, ok := strings.CutPrefix(path, "/kv/"); ok {
		return parseKey(r, rest)
	}
	if rest, ok := strings.CutPrefix(path, "/members/"); ok {
		return parseRemoveMember(r, rest)
	}
	switch path {
	case "/kv":
		return parseRange(r)
	case "/txn":
		return parseTxn(r)
	case "/members":
		return parseAddMember(r)
	case "/leader":
		return parseTransfer(r)
	default:
		return replica.Request{}, refuse(UnknownPath, "nothing is served at this path")
	}
}

// route identifies an operation on a key by its HTTP method and the path segment after the key. For example,
// POST /kv/x/cas is {"POST", "cas"}.
type route struct{ method, action string }

// parseKey parses a request on one key; path is the part after /kv/.
func parseKey(r *http.Request, path string) (replica.Request, *Error) {
	segment, action, more := strings.Cut(path, "/")
	if more && action == "" {
		return replica.Request{}, refuse(UnknownPath, "a slash follows the key; a slash within it is written %%2F")
	}
	key, err := url.PathUnescape(segment)
	if err != nil {
		return replica.Request{}, refuse(replica.Invalid, "the key is not escaped correctly: %v", err)
	}
	op, refusal := routeOp(route{r.Method, action})
	if refusal != nil {
		return replica.Request{}, refusal
	}
	if op == 0 {
		return parseRead(r, kv.Query{Key: key})
	}
	known := writeParams
	if op == kv.Put || op == kv.CompareAndSet {
		known = leasedWriteParams
	}
	params, refusal := parseParams(r, known)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	command := kv.Command{Op: op, Key: key, Lease: params.lease}
	switch op {
	case kv.Put, kv.Append:
		command.Value, refusal = readBody(r, limits.ValueBytesMax)
	case kv.CompareAndSet:
		refusal = parseExpectation(r, &command)
	case kv.Increment:
		refusal = parseIncrement(r, &command)
	case kv.Renew:
		refusal = parseRenewal(r, &command)
	}
	if refusal != nil {
		return replica.Request{}, refusal
	}
	return newWriteRequest(r, command, params.forward)
}

// routeOp returns the write operation that an HTTP method and action ask for, such as kv.Put for PUT. It
// returns 0 for a read.
func routeOp(to route) (kv.Op, *Error) {
	switch to {
	case route{http.MethodGet, ""}:
		return 0, nil
	case route{http.MethodPut, ""}:
		return kv.Put, nil
	case route{http.MethodDelete, ""}:
		return kv.Delete, nil
	case route{http.MethodPost, "cas"}:
		return kv.CompareAndSet, nil
	case route{http.MethodPost, "append"}:
		return kv.Append, nil
	case route{http.MethodPost, "increment"}:
		return kv.Increment, nil
	case route{http.MethodPost, "renew"}:
		return kv.Renew, nil
	}
	switch to.action {
	case "":
		return 0, refuse(UnknownMethod, "a key takes GET, PUT and DELETE")
	case "cas", "append", "increment", "renew":
		return 0, refuse(UnknownMethod, "%s takes POST", to.action)
	default:
		return 0, refuse(UnknownPath,
			"after a key comes nothing, /cas, /append, /increment or /renew; a slash within it is written %%2F")
	}
}

func parseRead(r *http.Request, q kv.Query) (replica.Request, *Error) {
	params, refusal := parseParams(r, readParams)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	return newReadRequest(q, params)
}

// parseRange parses GET /kv.
func parseRange(r *http.Request) (replica.Request, *Error) {
	if r.Method != http.MethodGet {
		return replica.Request{},
			refuse(UnknownMethod, "a range of keys can only be read; one key stands in the path, as in /kv/x")
	}
	params, refusal := parseParams(r, rangeParams)
	if refusal != nil {
		return replica.Request{}, refusal
	}
	q, err := params.keyRange.query()
	if err != nil {
		return replica.Request{}, refuse(replica.Invalid, "%v", err)
	}
	return newReadRequest(q, params)
}

func newReadRequest(q kv.Query, params queryParams) (replica.Request, *Error) {
	if err := q.Validate(); err != nil {
		return replica.Request{}, refuse(replica.Invalid, "%v", err)
	}
	return replica.Request{Read: &replica.Read{Query: q, Consistency: params.consistency}, Forward: params.forward}, nil
}

// newWriteRequest returns a replica.Request for the command c. It copies the client's session name and
// sequence number from the HTTP headers into the command, and then validates the command.
func newWriteRequest(r *http.Request, c kv.Command, forward bool) (replica.Request, *Error) {
	c.Client = r.Header.Get(headerClient)
	if text := r.Header.Get(headerSeq); text != "" {
		seq, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return replica.Request{}, refuse(replica.Invalid, "the header %s is no number: %q", headerSeq, text)
		}
		c.Seq = seq
	}
	if err := c.Validate(); err != nil {
		return replica.Request{}, refuse(replica.Invalid, "%v", err)
	}
	return replica.Request{Command: c, Forward: forward}, nil
}

// parseExpectation parses the body of a compare-and-set request, such as {"expect": "old", "value": "new"},
// into c.
func parseExpectation(r *http.Request, c *kv.Command) *Error {
	var given struct {
		Expect json.RawMessage `json:"expect"`
		Value  *string         `json:"value"`
	}
	text, refusal := readBody(r, bodyBytesMax)
	if refusal != nil {
		return refusal
	}
	err := decodeStrict(text, &given)
	switch {
	case err != nil:
	case given.Expect == nil || given.Value == nil:
		err = errors.New("expect or value is missing")
	case string(given.Expect) == "null":
		c.ExpectAbsent = true
	default:
		err = json.Unmarshal(given.Expect, &c.Expect)
	}
	if err != nil {
		return refuse(replica.Invalid, `the body must be {"expect": "old" or null, "value": "new"}: %v`, err)
	}
	c.Value = *given.Value
	return nil
}

// parseIncrement reads the body of an increment.
func parseIncrement(r *http.Request, c *kv.Command) *Error {
	given := struct {
		By int64 `json:"by"`
	}{By: 1}
	text, refusal := readBody(r, bodyBytesMax)
	if refusal != nil {
		return refusal
	}
	if text != "" {
		if err := decodeStrict(text, &given); err != nil {
			return refuse(replica.Invalid, `the body must be {"by": 5}, or empty to add 1: %v`, err)
		}
	}
	c.Delta = given.By
	return nil
}

// parseRenewal parses the body of a request to renew a key's lease, such as {"revision": 7}, into c.
func parseRenewal(r *http.Request, c *kv.Command) *Error {
	var given struct {
		Revision uint64 `json:"revision"`
	}
	text, refusal := readBody(r, bodyBytesMax)
	if refusal != nil {
		return refusal
	}
	if err := decodeStrict(text, &given); err != nil {
		return refuse(replica.Invalid, `the body must be {"revision": 7}: %v`, err)
	}
	c.Revision = given.Revision
	return nil
}

// decodeStrict decodes one JSON value. It rejects field names that are unknown, duplicated or in the wrong case, as
// well as invalid UTF-8 and lone surrogates. encoding/json would accept all of these, and could yield a different value
// from the one that the client sent.
func decodeStrict(text string, into any) error {
	if strings.Trim(text, " \t\r\n") == "" {
		return errors.New("it is empty")
	}
	return strict.Unmarshal([]byte(text), into, strict.RejectUnknownMembers(true))
}

// readBody reads the whole request body. It refuses a body that is longer than sizeBytesMax, even if the request
// declares no length.
func readBody(r *http.Request, sizeBytesMax int64) (string, *Error) {
	if r.ContentLength > sizeBytesMax {
		return "", refuse(replica.TooLarge, "the body has %d bytes, more than %d", r.ContentLength, sizeBytesMax)
	}
	if r.ContentLength >= 0 {
		sizeBytesMax = r.ContentLength
	}

	var data []byte
	var err error
	if body, mayBeLarge := r.Body.(*upload); mayBeLarge {
		data, err = body.readAll(sizeBytesMax)
	} else {
		data = make([]byte, r.ContentLength)
		_, err = io.ReadFull(r.Body, data)
	}

	switch {
	case errors.Is(err, errNoRoom), errors.Is(err, errSlowUpload):
		return "", refuse(replica.Overloaded, "%v", err)
	case err != nil:
		return "", refuse(replica.Invalid, "the body cannot be read: %v", err)
	case int64(len(data)) > sizeBytesMax:
		return "", refuse(replica.TooLarge, "the body has more than %d bytes", sizeBytesMax)
	}
	// Nothing else refers to the data slice, so the string can share the slice's memory instead of copying it.
	return unsafe.String(unsafe.SliceData(data), len(data)), nil
}
