package launch

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testdir"
	"senkei/node/certtest"
)

func TestARunBeginsWhileItsCertificatesAreValid(t *testing.T) {
	day := func(text string) time.Time {
		date, err := time.Parse(time.DateOnly, text)
		require.NoError(t, err)
		return date
	}
	for name, c := range map[string]struct {
		validities [][2]string
		want       string
	}{
		"none":                     {nil, "2027-01-01 00:00:00"},
		"valid on the default":     {[][2]string{{"2020-01-01", "2040-01-01"}}, "2027-01-01 00:00:00"},
		"issued later":             {[][2]string{{"2028-05-01", "2038-05-01"}}, "2028-05-02 00:00:00"},
		"one earlier day":          {[][2]string{{"2026-12-20", "2026-12-21"}}, "2026-12-20 12:00:00"},
		"an older one ends first":  {[][2]string{{"2028-05-01", "2038-05-01"}, {"2028-01-01", "2028-05-02"}}, "2028-05-01 12:00:00"},
		"one had expired before":   {[][2]string{{"2028-05-01", "2038-05-01"}, {"2020-01-01", "2021-01-01"}}, "2028-05-02 00:00:00"},
		"one lies in a far future": {[][2]string{{"2099-01-01", "2100-01-01"}}, "2027-01-01 00:00:00"},
	} {
		var certificates []*x509.Certificate
		for _, v := range c.validities {
			certificates = append(certificates, &x509.Certificate{NotBefore: day(v[0]), NotAfter: day(v[1])})
		}
		for _, today := range []string{"2028-05-01", "2031-01-01"} {
			require.Equal(t, c.want, dateWithin(certificates, day(today)).Format(time.DateTime), name)
		}
	}
}

func TestCertificatesAreFoundWhereSettingsNameThem(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "my certs")
	require.NoError(t, os.Mkdir(dir, 0o755))
	text := pem.EncodeToMemory(&pem.Block{
		Type: "CERTIFICATE", Bytes: certtest.New(t).Sign(func(*x509.Certificate) {}, "n1").Certificate[0],
	})
	certificate := filepath.Join(dir, "node.crt")
	require.NoError(t, os.WriteFile(certificate, text, 0o644))
	config := filepath.Join(testdir.Short(t), "server.conf")
	require.NoError(t, os.WriteFile(config, []byte(`tls { cert_file: "`+certificate+`" }`), 0o644))

	for setting, want := range map[string]bool{
		string(text):                      true,
		"--cert=" + certificate:           true,
		"CERTS=" + dir:                    true,
		"--config=" + config + ",/second": true,
		"--peer=http://n2:80/raft":        false,
	} {
		var in inputs
		in.searchText([]byte(setting), referencesMax)
		require.Equal(t, want, len(in.certificates) > 0, setting)
	}
}
