//go:build unix

package launch

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/run/systems"
	"senkei/node/certtest"
)

func TestInputFilesIncludeThoseOfTheClientsAndOfLargerClusters(t *testing.T) {
	identity := certtest.New(t).Sign(func(*x509.Certificate) {}, "client")
	key, err := x509.MarshalPKCS8PrivateKey(identity.PrivateKey)
	require.NoError(t, err)

	dir := t.TempDir()
	var want []string
	for name, text := range map[string][]byte{
		"cert.pem":    pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: identity.Certificate[0]}),
		"key.pem":     pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"kv.proto":    []byte(`syntax = "proto3"; import "types.proto";`),
		"types.proto": []byte(`syntax = "proto3";`),
		"n5.conf":     nil,
	} {
		want = append(want, filepath.Join(dir, name))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}

	example, err := os.ReadFile("../../../examples/gostore/gostore.yaml")
	require.NoError(t, err)
	text := strings.Replace(string(example), "args: [", `args: ["-config={{.Folder}}/{{.ID}}.conf", `, 1) +
		"clients: {tls: {cert: cert.pem, key: key.pem}, proto: [kv.proto]}\n"
	description := filepath.Join(dir, "kv.yaml")
	require.NoError(t, os.WriteFile(description, []byte(text), 0o600))

	sys, err := systems.Find(description)
	require.NoError(t, err)
	require.ElementsMatch(t, want, InputFiles(sys))
}
