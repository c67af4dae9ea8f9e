package declared

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/protocol"
)

func TestRawResponseWithholdsCredentials(t *testing.T) {
	headers := http.Header{"Set-Cookie": {"session=1"}, "Served-By": {"n3"}, "Date": {"today"}}
	require.Equal(t, "200\nServed-By: n3\nSet-Cookie: (withheld)\n7", rawResponse(protocol.Response{Status: 200, Headers: headers, Text: "7"}))
}
