package protocol

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"senkei/history"
)

// Summarize returns a short form of a response, for use in error messages and traces.
func Summarize(a Response) string {
	message := Truncate(cmp.Or(a.ServerError, a.Text))
	if a.Status != 0 {
		return fmt.Sprintf("%d %s", a.Status, message)
	}
	return message
}

// QuoteAnswer is like summarize, but puts the store's words in quotes, so that Senkei's can follow. It escapes nothing,
// because masking would then miss a secret.
func QuoteAnswer(a Response) string {
	quoted := `"` + Truncate(strings.TrimSpace(cmp.Or(a.ServerError, a.Text))) + `"`
	if a.Status == 0 {
		return quoted
	}
	return strings.TrimSuffix(fmt.Sprintf("%d %s", a.Status, quoted), ` ""`)
}

// Truncate shortens a long string, so that a message can quote it.
func Truncate(message string) string {
	const most = 200
	if len(message) > most {
		message = strings.ToValidUTF8(message[:most], "") + "..."
	}
	return message
}

// Response is a server's response to one request.
type Response struct {
	Status      int    // HTTP status; 0 for other protocols
	ServerError string // the text of an error response; never set for HTTP
	Text        string // the whole response
	Doc         any    // the parsed response: a JSON value, or RawText
	Unsent      bool   // the server refused the connection, so the request was never sent
	Ambiguity   error  // non-nil if JSON parsers could disagree about the body; see ParseBody
	isUnframed  bool   // only the end of the connection marked the end of an HTTP body

	Headers http.Header // HTTP headers, or gRPC metadata
	Code    string      // gRPC status; empty for other protocols

	ServerName string // the name that a NATS server gave in its greeting; empty for other protocols
}

// RawText is a string that did not come from JSON, such as a Redis bulk string.
type RawText string

// IsRedirect reports whether the status asks the client to send its request elsewhere. That leaves out 303, which may
// point to the result of a request that took effect.
func (a Response) IsRedirect() bool {
	return slices.Contains([]int{
		http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect,
	}, a.Status)
}

// IsOutage reports whether the status says that the store is unavailable.
func (a Response) IsOutage() bool {
	return http.StatusBadGateway <= a.Status && a.Status <= http.StatusGatewayTimeout || a.Code == "UNAVAILABLE"
}

// IsServerFailure reports whether the answer says that the server has failed, and not something about the request.
func (a Response) IsServerFailure() bool {
	return a.Status >= http.StatusInternalServerError || a.IsOutage() || a.Unsent
}

// IsSuccess reports whether the protocol marks the answer as a success.
func (a Response) IsSuccess() bool {
	isHTTPSuccess := http.StatusOK <= a.Status && a.Status < http.StatusMultipleChoices
	return isHTTPSuccess || a.Status == 0 && a.ServerError == "" && !a.Unsent
}

// IsNotFound reports whether the status says that the key does not exist, or no longer does.
func (a Response) IsNotFound() bool {
	return a.Status == http.StatusNotFound || a.Status == http.StatusGone || a.Code == "NOT_FOUND"
}

// UnreadableKind returns the kind of error for an answer whose value cannot be read.
func (a Response) UnreadableKind() history.ErrorKind {
	if a.MayBeCutOff() {
		return history.ValueIncomplete
	}
	return history.ValueUnreadable
}

// MayBeCutOff reports whether a may be only the beginning of what the store meant to send. If nothing but the end of the
// connection marks the end of a body, the crash of its sender looks the same.
func (a Response) MayBeCutOff() bool {
	if !a.isUnframed {
		return false
	}
	err := json.NewDecoder(strings.NewReader(a.Text)).Decode(new(json.RawMessage))
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}
