package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestTLSMistakesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		declaredtest.TinyWith("tls: {ca: none.pem}"):                              "ca: open ",
		declaredtest.TinyWith("tls: {verify: false, ca: a.pem}"):                  "either it or ca",
		declaredtest.TinyWith("tls: {cert: a.pem}"):                               "add key",
		declaredtest.TinyWith("tls: {ports: [admin]}"):                            `unknown port "admin"`,
		declaredtest.TinyWith("tls: {generate: true, ca: a.pem}"):                 "leave out ca",
		declaredtest.TinyWith("tls: {}") + "ready: [{redis: [PING]}]":             "only http and grpc can speak",
		declaredtest.TinyWith("tls: {generate: true}") + "endpoints: 127.0.0.1:1": "only nodes that Senkei starts",
	} {
		_, err := Read([]byte(text), "tiny.yaml", "/folder", nil)
		require.ErrorContains(t, err, want)
	}
}
