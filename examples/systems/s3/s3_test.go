// Package s3 tests the known system s3 as a user would run it: on a mock, and on versitygw if that is installed.
package s3

import (
	"encoding/pem"
	"io"
	"io/fs"
	"log"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testport"
	"senkei/internal/dev/testprogram"
)

// Fake credentials. Each contains the word "confidential", which must not appear in any output.
const (
	accessKey    = "confidential-access"
	secretKey    = "confidential/secret+key"
	sessionToken = "confidential-token=="
)

// tester runs the command with the given credentials, and no others.
type tester struct {
	binary string
	env    []string
}

func newTester(t *testing.T, token string) tester {
	binary := testprogram.Build(t, "senkei/cmd/senkei")
	return tester{binary, append(os.Environ(),
		"AWS_ACCESS_KEY_ID="+accessKey, "AWS_SECRET_ACCESS_KEY="+secretKey, "AWS_SESSION_TOKEN="+token)}
}

func (te tester) withSecretKey(key string) tester {
	return tester{te.binary, append(slices.Clone(te.env), "AWS_SECRET_ACCESS_KEY="+key)}
}

// command returns the output of a command, after checking that it has no secret.
func (te tester) command(t *testing.T, args ...string) string {
	cmd := exec.Command(te.binary, args...)
	cmd.Env = te.env
	output, _ := cmd.CombinedOutput() // the exit code repeats the verdict
	require.NotContains(t, string(output), "confidential")
	return string(output)
}

// run requires a verdict. It returns the text of the run's files, after checking that they have no secret.
func (te tester) run(t *testing.T, verdict string, args ...string) string {
	store := t.TempDir()
	require.Contains(t, te.command(t, append([]string{"run", "--results=" + store}, args...)...), "\n"+verdict+": ")
	var all strings.Builder
	require.NoError(t, filepath.WalkDir(store, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		require.False(t, strings.Contains(string(text), "confidential"), "%s has a secret", path)
		all.Write(text)
		return err
	}))
	return all.String()
}

func TestMockGatewaysOverHTTPS(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	s := newTester(t, sessionToken)
	store := &mockStore{objects: map[string][]byte{}, puts: map[string]int{}}
	ca := filepath.Join(t.TempDir(), "ca.pem")
	var urls []string
	for range 3 {
		gateway := httptest.NewUnstartedServer(store)
		gateway.Config.ErrorLog = log.New(io.Discard, "", 0) // Senkei probes each port without a handshake
		gateway.StartTLS()
		t.Cleanup(gateway.Close)
		urls = append(urls, gateway.URL)
		certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: gateway.Certificate().Raw})
		require.NoError(t, os.WriteFile(ca, certificate, 0o644)) // all gateways share one certificate
	}
	with := func(args ...string) []string {
		return append(args, "--set=endpoints="+strings.Join(urls, ","), "--set=ca="+ca, "--set=prefix=a test/")
	}

	t.Run("wrong key", func(t *testing.T) {
		t.Parallel()
		check := with("system", "check", "s3", "--set=bucket=atomic")
		require.Contains(t, s.withSecretKey("confidential-but-wrong").command(t, check...), "SignatureDoesNotMatch")
		require.Contains(t, s.withSecretKey("").command(t, check...), "AWS_SECRET_ACCESS_KEY, which is not set")
	})
	t.Run("VALID", func(t *testing.T) {
		t.Parallel()
		require.Contains(t, s.command(t, with("system", "check", "s3", "--set=bucket=atomic")...), "\nOK: ")
		files := s.run(t, "VALID", with("--system=s3", "--time=2s", "--set=bucket=flaky")...)
		require.True(t, strings.Contains(files, "$AWS_SESSION_TOKEN"), "the recorded errors quote the masked token")
	})
	t.Run("INVALID", func(t *testing.T) {
		t.Parallel()
		s.run(t, "INVALID", with("--system=s3", "--workload=set", "--time=2s", "--set=bucket=racy")...)
	})
}

// startGateways starts three gateways on one folder, and returns their addresses.
func startGateways(t *testing.T, flags ...string) string {
	folder := t.TempDir()
	var addresses []string
	for range 3 {
		address := testport.Reserve(t)
		args := append([]string{"--quiet", "--port=" + address, "posix"}, flags...)
		gateway := exec.CommandContext(t.Context(), "versitygw", append(args, folder)...)
		gateway.Env = []string{"ROOT_ACCESS_KEY=" + accessKey, "ROOT_SECRET_KEY=" + secretKey}
		require.NoError(t, gateway.Start())
		t.Cleanup(func() { _ = gateway.Wait() }) // the end of the test kills it
		addresses = append(addresses, address)
	}
	return strings.Join(addresses, ",")
}

func TestVersityGatewaysNeedFileLocks(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	if _, err := exec.LookPath("versitygw"); err != nil {
		t.Skip("versitygw is not installed; make test-images builds it")
	}
	s := newTester(t, "")
	for verdict, flags := range map[string][]string{"VALID": nil, "INVALID": {"--disable-object-lock-file"}} {
		s.run(t, verdict, "--system=s3", "--set=endpoints="+startGateways(t, flags...), "--set=create_bucket=true",
			"--workload=set", "--time=4s")
	}
	for verdict, locks := range map[string]string{"VALID": "true", "INVALID": "false"} {
		s.run(t, verdict, "--system=gateways.yaml", "--set=locks="+locks, "--runtime=local", "--nemesis=none",
			"--workload=set", "--time=4s")
	}
}
