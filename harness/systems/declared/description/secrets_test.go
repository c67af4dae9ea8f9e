package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestMistakesWithSecrets(t *testing.T) {
	t.Setenv("TEST_TOKEN", "")
	require.EqualError(t, read(t, declaredtest.SecretDescription).CheckSecrets(),
		"token comes from the environment variable TEST_TOKEN, which is not set")

	t.Setenv("TEST_TOKEN", "hunter2")
	for text, want := range map[string]string{
		declaredtest.SecretDescription + `form: [{http: "{{.Vars.token}}"}]`:                    `"$TEST_TOKEN" is not a request`,
		strings.Replace(declaredtest.SecretDescription, "env:TEST_TOKEN", "env:$TEST_TOKEN", 1): "without $",
	} {
		_, err := Read([]byte(text), "guarded.yaml", "/", nil)
		require.ErrorContains(t, err, want)
	}

	d, err := ReadKnown("postgresql", map[string]string{"password": "env:TEST_TOKEN"})
	require.NoError(t, err)
	require.Equal(t, "hunter2", d.Clients.Password.text)
}

func TestTheFieldsThatARunStoresAreMasked(t *testing.T) {
	t.Setenv("TEST_TOKEN", "hunter2")
	d := read(t, declaredtest.SecretDescription+`about: "behind {{.Vars.token}}"
logs: {fail: ["leaked {{.Vars.token}}"]}`)
	require.Equal(t, "behind $TEST_TOKEN", d.About.text)
	require.Equal(t, []string{"leaked $TEST_TOKEN"}, d.LogChecks().Fail)
	require.Equal(t, `leaked $TEST_TOKEN (before masking, this line matched: "leaked $TEST_TOKEN")`, d.Secrets().LogLine("leaked hunter2"))
}

func TestRoleVarsCanBeSecrets(t *testing.T) {
	text := strings.NewReplacer(
		"like: etcd, vars: {port: 4001}", `like: postgresql, vars: {password: "env:TEST_TOKEN"}`,
		`.Addrs "client"`, `.Addrs "sql"`,
	).Replace(declaredtest.TieredDescription)
	t.Setenv("TEST_TOKEN", "")
	require.ErrorContains(t, read(t, text).CheckSecrets(), "TEST_TOKEN, which is not set")

	t.Setenv("TEST_TOKEN", "hunter2")
	t.Setenv("TEST_EXTRA", "swordfish")
	d := read(t, text+`vars: {extra: "env:TEST_EXTRA"}`)
	require.Equal(t, "hunter2", d.ForNode("meta1").Clients.Password.text)
	require.Equal(t, "$TEST_TOKEN $TEST_EXTRA", d.Redact("hunter2 swordfish"))
}
