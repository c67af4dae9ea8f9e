package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/specs"
	"senkei/cmd/senkei/internal/cli"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
)

func TestBadInitialValueIsRefusedWithAnExample(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	path := filepath.Join(t.TempDir(), "h.jsonl")
	require.NoError(t, os.WriteFile(path, nil, 0o644))
	anything := []string{"register", "key-value", "versioned-register", "watched-register", "store", "owned-mutex"}
	for _, m := range specs.All() {
		refused := 0
		for _, bad := range []string{`"no"`, "1.5", "-1", "0", "[null]", `["a"]`, `{"a":"b"}`, "true", "1e300"} {
			code, stdout, stderr := senkei("check", path, "--model", m.ID, "--initial", bad)
			if code == cli.ExitUnknown { // nothing happened
				continue
			}
			refused++
			require.Equal(t, cli.ExitUsage, code, stdout+stderr)
			example := regexp.MustCompile(`such as ('[^']+'|\S+?)(,| or|\n)`).FindStringSubmatch(stderr)
			require.NotNil(t, example, "%s %s: %s", m.ID, bad, stderr)
			code, stdout, stderr = senkei("check", path, "--model", m.ID, "--initial", strings.Trim(example[1], "'"))
			require.Equal(t, cli.ExitUnknown, code, "%s: %s%s", m.ID, stdout, stderr)
		}
		if refused == 0 {
			require.Contains(t, anything, m.ID)
		}
	}
}

func TestInitialParsesKeysAndValues(t *testing.T) {
	var wrong strings.Builder
	for _, c := range []struct {
		texts []string
		every history.Value
		keys  map[string]history.Value
		wrong bool
	}{
		{[]string{`{"x": 1}`}, `{"x":1}`, nil, false},
		{[]string{`"x=1"`}, `"x=1"`, nil, false},
		{[]string{`x={"y":1}`, "0"}, "0", map[string]history.Value{"x": `{"y":1}`}, false},
		{[]string{`x="a=b"`, `a=b="c"`}, "", map[string]history.Value{"x": `"a=b"`, "a=b": `"c"`}, false},
		{[]string{"7=1", `"7"=2`, "=3"}, "", map[string]history.Value{"7": "1", `"7"`: "2", "": "3"}, false},
		{[]string{"x=null"}, "", map[string]history.Value{"x": ""}, false},
		{[]string{"1", "2"}, "", nil, true},
		{[]string{"x=1", "x=2"}, "", nil, true},
		{[]string{"x=held"}, "", nil, true},
		{[]string{"x="}, "", nil, true},
		{[]string{""}, "", nil, true},
	} {
		initial, err := parseInitial(c.texts)
		if c.wrong {
			require.Error(t, err)
			fmt.Fprintf(&wrong, "%v\n", err)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, c.every, initial.Every, c.texts)
		require.Len(t, initial.Keys, len(c.keys), c.texts)
		for key, v := range c.keys {
			require.Equal(t, v, initial.Of(key), c.texts)
		}
	}
	golden.Equal(t, "initial", wrong.String())
}

func TestCertificateRecordsInitialValues(t *testing.T) {
	s := newTranscript(t)
	path, cert := "testdata/certificates/register.jsonl", filepath.Join(t.TempDir(), "c")
	s.senkei(cli.ExitInvalid, "check", path, "--initial", "17", "--certificate", cert)
	for _, args := range [][]string{nil, {"--initial", "17"}, {"--initial", "a=17", "--initial", "b=17"}} {
		s.senkei(0, append([]string{"verify", path, cert}, args...)...)
	}
	s.senkei(cli.ExitInvalid, "verify", path, cert, "--initial", "18")
	s.senkei(cli.ExitUsage, "verify", path, cert, "--initial", "c=17")
}

// The certificates were written by commit 0ade458.
func TestCertificatesOfVersion2StillHold(t *testing.T) {
	s := newTranscript(t)
	s.senkei(0, "verify", "testdata/certificates/register.jsonl", "testdata/certificates/register-2.certificate",
		"--initial", "17")
	s.senkei(0, "verify", "testdata/certificates/bank.jsonl", "testdata/certificates/bank-2.certificate")
}

func TestConvertWritesInitialValues(t *testing.T) {
	path, out := filepath.Join("testdata", "certificates", "register.jsonl"), filepath.Join(t.TempDir(), "h.jsonl")
	code, stdout, stderr := senkei("convert", path, "--initial", "17", "--initial", "b=null", "-o", out)
	require.Zero(t, code, stdout+stderr)
	h, err := history.ReadFile(out)
	require.NoError(t, err)
	require.Len(t, h.Ops, 4)
	require.Equal(t, history.Input{F: history.Write, Key: "a", Value: "17"}, h.Ops[0].In)
	newTranscript(t).senkei(cli.ExitInvalid, "check", out)
}

func TestConvertWritesAFirstWriteOnlyToRegisters(t *testing.T) {
	path, s := filepath.Join(t.TempDir(), "h.jsonl"), newTranscript(t)
	for _, c := range []struct {
		f, value, initial string
		refused           bool
	}{
		{"push", "1", "[7]", true},
		{"push", "1", "7", true},
		{"append", `"a"`, `["x"]`, true},
		{"append", `"a"`, `"x"`, false},
		{"delete", "null", "7", false},
		{"read", "null", "7", false},
	} {
		require.NoError(t,
			os.WriteFile(path, []byte(`{"process":0,"type":"invoke","f":"`+c.f+`","value":`+c.value+"}\n"), 0o600))
		if c.refused {
			stdout, _ := s.senkei(cli.ExitUsage, "convert", path, "--initial", c.initial)
			require.Empty(t, stdout, c)
		} else {
			s.senkei(0, "convert", path, "--initial", c.initial)
		}
	}
}

func TestVerifyComparesTheInitialValuesOfTransactions(t *testing.T) {
	for _, c := range []struct {
		reads   string
		checked []string       // the flags of senkei check
		codes   map[string]int // by the values of --initial for senkei verify
	}{
		{`["r","a",17],["r","b",17]`, []string{"--initial=17"}, map[string]int{
			"": 0, "17": 0, "a=17 b=17": 0, `{"a":17,"b":17}`: 0,
			"18": cli.ExitInvalid, "a=17": cli.ExitInvalid, "null": cli.ExitInvalid, "c=17": cli.ExitUsage,
		}},
		{`["r","a",null]`, nil, map[string]int{"null": 0, "17": cli.ExitInvalid}},
		{`["r","a",[1,2]]`, []string{"--initial=[1,2]"}, map[string]int{"a=[1,2]": 0, "[2,1]": cli.ExitInvalid}},
		{`["r","a",[]],["append","a",1]`, nil, map[string]int{"[]": 0, "[2]": cli.ExitInvalid}},
	} {
		path := writeTempFile(t, `{"type":"ok","process":0,"f":"txn","value":[`+c.reads+"]}\n")
		cert := filepath.Join(t.TempDir(), "c")
		code, stdout, stderr := senkei(append([]string{"check", path, "--certificate", cert}, c.checked...)...)
		require.Zero(t, code, stdout+stderr)
		for values, want := range c.codes {
			args := []string{"verify", path, cert}
			for value := range strings.FieldsSeq(values) {
				args = append(args, "--initial", value)
			}
			code, stdout, stderr = senkei(args...)
			require.Equal(t, want, code, "%s with %s: %s%s", c.reads, values, stdout, stderr)
		}
	}
}
