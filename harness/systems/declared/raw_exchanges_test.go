package declared

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/protocol"
	"senkei/history"
	"senkei/internal/base/exchange"
)

func TestExchangesMarkTheStepsThatLeadOn(t *testing.T) {
	d := read(t, `system: kv
promise: {consistency: linearizable}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects:
  register:
    write:
      steps:
        - {http: "GET /{{.Key}}", answers: [{status: 200, is: next}]}
        - {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
`)
	c := New(d, Options{}).Open(fixedServer(t, 200, "", nil), history.OnRegister)
	defer c.Close()

	var list exchange.List
	_, err := c.Invoke(exchange.NewContext(t.Context(), &list), history.Input{F: history.Write, Key: "k", Value: "1"})
	require.NoError(t, err)
	require.Equal(t, exchange.List{{Request: "GET /k", Reply: "200", Next: true}, {Request: "PUT /k\n1", Reply: "200"}}, list)
}

func TestRawResponseWithholdsCredentials(t *testing.T) {
	headers := http.Header{"Set-Cookie": {"session=1"}, "Served-By": {"n3"}, "Date": {"today"}}
	require.Equal(t, "200\nServed-By: n3\nSet-Cookie: (withheld)\n7", rawResponse(protocol.Response{Status: 200, Headers: headers, Text: "7"}))
}
