package declared

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"senkei/harness/cluster"
)

// answerBytesMax bounds what a server may say to one request.
const answerBytesMax = 16 << 20

// httpLine asks over HTTP.
type httpLine struct {
	address string
	client  *http.Client
}

func newHTTPLine(address string) *httpLine {
	return &httpLine{address, &http.Client{
		Transport: &http.Transport{},
		// A redirect is an answer. Following it would ask a different node than the history says.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (l *httpLine) ask(ctx context.Context, r request) (answer, error) {
	req, err := http.NewRequestWithContext(ctx, r.words[0], "http://"+l.address+r.words[1], nil)
	if err != nil {
		return answer{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	if r.body != "" {
		req.Body, req.ContentLength = io.NopCloser(strings.NewReader(r.body)), int64(len(r.body)) // no GetBody, so it is sent once
	}
	if !r.reads && r.body == "" {
		// net/http repeats a request without a body when the server closes a connection that was
		// kept. That is harmless for what only reads; nothing else uses a kept connection.
		l.client.CloseIdleConnections()
	}
	for _, h := range r.headers {
		req.Header.Set(h[0], h[1])
	}
	if host := req.Header.Get("Host"); host != "" {
		req.Host = host
	}
	resp, err := l.client.Do(req)
	if err != nil {
		return answer{}, unsent(err)
	}
	defer resp.Body.Close()
	if r.stream != nil && resp.StatusCode == http.StatusOK {
		items, err := r.stream.read(resp.Body)
		return answer{status: resp.StatusCode, text: jsonText(items), doc: items}, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, answerBytesMax))
	if err != nil {
		return answer{}, err
	}
	doc, doubt := document(body)
	return answer{status: resp.StatusCode, text: string(body), doc: doc, doubt: doubt}, nil
}

func (l *httpLine) close() { l.client.CloseIdleConnections() }
