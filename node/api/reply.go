package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"unicode/utf8"

	"senkei/node/kv"
	"senkei/node/replica"
)

// This file defines the replies that the client decodes, and the code with which the server encodes them. The
// server builds most of the JSON by hand, so a new field must be added both to the struct and to the encoder.
//
// The JSON names in this file are part of the HTTP API (docs/raft/api.md). Clients depend on them, so they must not change.

// Reply is the result of a completed operation on one key.
type Reply struct {
	// Value is the key's value after Get, or after a CompareAndSet whose comparison failed. After Increment it is the
	// sum.
	Value string `json:"value"`
	// The meaning of Found depends on the operation:
	//
	//   - Get, or a CompareAndSet whose comparison failed: the key exists.
	//   - Delete: the key existed.
	//   - Renew: the lease was renewed.
	Found   bool `json:"found"`
	Swapped bool `json:"swapped"` // whether CompareAndSet or Acquire stored the value
	// Revision is the key's revision, or 0 if the key does not exist.
	Revision uint64 `json:"revision"`
	// Consistency is "lease" or "stale" if the read asked for that consistency level. It is empty for a linearizable
	// read.
	Consistency string `json:"consistency"`
}

// Item is a key with its value and revision.
type Item struct {
	Key      string `json:"key"`
	Value    string `json:"value"`
	Revision uint64 `json:"revision"`
}

// RangeReply is one page of the result of a range read.
type RangeReply struct {
	Items       []Item `json:"items"`       // in ascending order of keys
	More        bool   `json:"more"`        // further keys follow
	Revision    uint64 `json:"revision"`    // the latest revision that the read saw; a watch can resume there
	Consistency string `json:"consistency"` // see Reply
}

// Next returns the query for the page after r. Call it only if r.More is set. q must be the query that returned r.
func (r RangeReply) Next(q Query) Query {
	q.Key = r.Items[len(r.Items)-1].Key + "\x00"
	return q
}

// TxnReply is the result of a transaction.
type TxnReply struct {
	Succeeded bool       `json:"succeeded"` // every compare held
	Revision  uint64     `json:"revision"`  // the new revision of every key that the transaction wrote
	Results   []OpResult `json:"results"`   // one per operation of Then if it succeeded, otherwise of Else
}

// OpResult is the result of one operation of a transaction. Its fields have the same meaning as the fields of
// the same name in Reply and RangeReply.
type OpResult struct {
	Value    string `json:"value"`
	Found    bool   `json:"found"`
	Revision uint64 `json:"revision"`
	Items    []Item `json:"items"`
	More     bool   `json:"more"`
}

// writeReply writes the response to a successful request.
func (h *Handler) writeReply(w http.ResponseWriter, req replica.Request, reply replica.Reply) {
	switch {
	case req.Change != nil:
		writeJSON(w, Members{Members: toMembers(reply.Configuration)})
	case req.Transfer != nil:
		writeJSON(w, Leader{Leader: reply.Leader, LeaderAddress: h.address(reply.Leader)})
	default:
		writeResponse(w, http.StatusOK, encodeResult(req, reply.Result))
	}
}

// encodeResult returns the JSON for the result of a read or a command. It builds it by hand, because this is the hot
// path. The field names must match the JSON tags of Reply, RangeReply and TxnReply.
func encodeResult(req replica.Request, result kv.Result) []byte {
	b := make([]byte, 0, replyBytes(&result))
	b = append(b, '{')
	switch {
	case req.Read != nil:
		b = appendRead(b, req.Read.Query, result)
		if req.Read.Query.Range {
			b = appendRevision(append(b, ','), result.Revision)
		}
		if consistency := consistencyLabel(req.Read.Consistency); consistency != "" {
			b = append(append(append(b, `,"consistency":"`...), consistency...), '"')
		}
	case req.Command.Txn != nil:
		b = appendTxn(b, req.Command.Txn, result)
	default:
		b = appendWrite(b, req.Command.Op, result)
	}
	return append(b, '}', '\n')
}

func appendRead(b []byte, q kv.Query, result kv.Result) []byte {
	if !q.Range {
		return appendFound(b, result)
	}
	b = append(b, `"items":[`...)
	for i, item := range result.Items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendText(append(b, `{"key":`...), item.Key)
		b = appendText(append(b, `,"value":`...), item.Item.Value)
		b = append(appendRevision(append(b, ','), item.Item.Revision), '}')
	}
	return strconv.AppendBool(append(b, `],"more":`...), result.More)
}

func appendWrite(b []byte, op kv.Op, result kv.Result) []byte {
	switch op {
	case kv.CompareAndSet:
		b = append(b, `"swapped":`...)
		b = append(strconv.AppendBool(b, result.Swapped), ',')
		if result.Swapped {
			return appendRevision(b, result.Revision)
		}
		return appendFound(b, result)
	case kv.Delete, kv.Renew:
		return strconv.AppendBool(append(b, `"found":`...), result.Found)
	case kv.Increment:
		b = append(appendText(append(b, `"value":`...), result.Value), ',')
		return appendRevision(b, result.Revision)
	default:
		return appendRevision(b, result.Revision)
	}
}

func appendTxn(b []byte, txn *kv.Txn, result kv.Result) []byte {
	ops := txn.Then
	if !result.Succeeded {
		ops = txn.Else
	}
	b = strconv.AppendBool(append(b, `"succeeded":`...), result.Succeeded)
	b = appendRevision(append(b, ','), result.Revision)
	b = append(b, `,"results":[`...)
	for i, one := range result.Results {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, '{')
		if q := ops[i].Query; q != nil {
			b = appendRead(b, *q, one)
		} else {
			b = appendWrite(b, ops[i].Op, one)
		}
		b = append(b, '}')
	}
	return append(b, ']')
}

func appendFound(b []byte, result kv.Result) []byte {
	if !result.Found {
		return append(b, `"found":false`...)
	}
	b = append(b, `"found":true,"value":`...)
	b = append(appendText(b, result.Value), ',')
	return appendRevision(b, result.Revision)
}

func appendRevision(b []byte, revision uint64) []byte {
	return strconv.AppendUint(append(b, `"revision":`...), revision, 10)
}

// writeError writes the response to a failed request. The field names must match the JSON tags of Error.
func writeError(w http.ResponseWriter, e *Error) {
	b := append([]byte(nil), `{"code":`...)
	b = appendText(b, string(e.Code))
	b = appendText(append(b, `,"message":`...), e.Message)
	b = strconv.AppendBool(append(b, `,"definite":`...), e.Definite)
	if e.Leader != "" {
		b = appendText(append(b, `,"leader":`...), string(e.Leader))
	}
	if e.LeaderAddress != "" {
		b = appendText(append(b, `,"leader_address":`...), e.LeaderAddress)
	}
	if e.Operation != nil {
		b = strconv.AppendInt(append(b, `,"operation":`...), int64(*e.Operation), 10)
	}
	if e.Code == NotFound {
		b = append(b, `,"found":false`...)
	}
	if e.Consistency != "" {
		b = appendText(append(b, `,"consistency":`...), e.Consistency)
	}
	writeResponse(w, e.httpStatus(), append(b, '}', '\n'))
}

// appendText appends text to b as a JSON string. It has a fast path for the common case of ASCII text that
// needs no escapes.
func appendText(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c == '"' || c == '\\' || c >= utf8.RuneSelf {
			return append(b, marshal(text)...)
		}
	}
	b = append(b, '"')
	b = append(b, text...)
	return append(b, '"')
}

func writeJSON(w http.ResponseWriter, v any) {
	writeResponse(w, http.StatusOK, append(marshal(v), '\n'))
}

func marshal(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("api: marshal %T: %v", v, err)) // no type that this package marshals can fail
	}
	return b
}

// bufferedBytes is the size of net/http's response buffer. If a body fits into it, net/http sets
// Content-Length itself. For a larger body, writeResponse must set that header.
const bufferedBytes = 2048

// typeJSON is shared by all responses, and must not be modified.
var typeJSON = []string{"application/json"}

func writeResponse(w http.ResponseWriter, status int, body []byte) {
	h := w.Header()
	h["Content-Type"] = typeJSON
	if len(body) > bufferedBytes {
		h.Set("Content-Length", strconv.Itoa(len(body)))
	}
	w.WriteHeader(status)
	// If the write fails, the client sees a broken connection and treats the outcome as unknown.
	_, _ = w.Write(body)
}
