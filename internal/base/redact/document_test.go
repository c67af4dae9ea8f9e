package redact

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCredentialsAreFoundInTheStructureOfAFile(t *testing.T) {
	for _, c := range []struct{ name, content string }{
		{"a.yaml", "password: >-\n  zq7planted\n"},
		{"a.yaml", "password:\n  zq7planted\n"},
		{"a.yaml", "a: 1\n---\ntoken: |-\n  zq7planted\n"},
		{"a.yaml", "shared: &p zq7planted\npassword: *p\n"},
		{"a.yaml", "env:\n  - name: DB_PASSWORD\n    value: zq7planted\n"},
		{"a.yaml", "env:\n  - value: zq7planted\n    key: DB_PASSWORD\n"},
		{"a.yaml", "api_token:\n  - zq7planted\n"},
		{"a.yaml", "tokens: [zq7planted, b]\n"},
		{"a.yaml", "passwords:\n  admin: zq7planted\n"},
		{"a.yaml", "secrets:\n  db:\n    value: zq7planted\n"},
		{"a.yaml", "args:\n  - --password\n  - zq7planted\n"},
		{"a.json", `{"env": [{"value":"zq7planted","name":"DB_PASSWORD"}]}`},
		{"a.json", "\ufeff{\n\t\"tokens\": [\n\t\t\"a\",\n\t\t\"zq7planted\"\n\t]\n}"},
		{"a.json", `{"credentials": {"id": "application-1", "value": "zq7planted"}}`},
		{"a.json", `{"tokens": [{"name": "nightly-job", "value": "zq7planted"}]}`},
		{"a.xml", `<property name="password" value="zq7planted"/>`},
		{"a.xml", `<add key='ApiKey' value='zq7planted'/>`},
		{"a.xml", `<entry key="password">zq7planted</entry>`},
		{"a.xml", "<name>db.password</name>\n<value>zq7planted</value>"},
		{"a.toml", "[passwords]\nalice = \"zq7planted\"\n[server]\nregion = \"eu-west-1\"\n"},
		{"a.toml", "tokens = { alice = \"zq7planted\", ttl = \"3600sec\" }\n"},
		{"a.toml", "secret = \"\"\"\nzq7planted\n\"\"\"\n"},
		{"a.toml", "api_keys = [\n  'zq7planted', # of the job\n]\n"},
		{"a.ini", "[auth.tokens]\nalice = zq7planted\n"},
		{"netrc", "machine db login app password zq7planted\n"},
		{"netrc", "machine db\n  login app password zq7planted\n"},
	} {
		found := credentials(ScanFile(c.name, c.content))
		require.Contains(t, found, "zq7planted", c.content)
		require.Subset(t, []string{"zq7planted", "*p"}, found, c.content)
	}
}

func TestTheOtherValuesInAStructureAreNoCredentials(t *testing.T) {
	for _, content := range []string{
		"max_tokens: [1,2]\nnum_tokens: 256\ntoken_ttl: [3600sec]\n",
		"tokens: {ttl: 30s}\n",
		"tokens: [-9223372036854775808]\n",
		"env:\n  - name: region\n    value: eu-west-1\n",
		"env:\n  - name: PASSWORD_FILE\n    value: secrets/db1\n",
		"credentials: {file: /x/y}\n",
		"credentials:\n  user: application1\n  host: db-primary-1\n  profile: production\n  retries: 3\n",
		"passwords:\n  min_length: 12\n  policy: strict\n",
		"auth:\n  realm: production-1\n",
		"token:\n  audience: my-service-1\n",
		"secrets:\n  - db_password\n",
		"password: >-\n  ${PASSWORD}\n",
		"columns: [password, email_address]\n",
		"args: [--use-token, --verbose-2]\n",
		`<property name="region" value="eu-west-1"/>`,
		"[credentials]\nfile = /x/y\nusername = application1\n[server]\nzone = europe-west1\n",
		"[auth]\nrealm = production-1\n",
		"# the default password is weak\n",
	} {
		require.Empty(t, credentials(ScanFile("a.conf", content)), content)
	}
}

func TestABodyIsSearchedLikeAFile(t *testing.T) {
	body := `{"value": 1, "credentials": {"id":"app","value":"sesame"}, "passwords": {"alice": "wonder"}}`
	require.Equal(t, []string{"sesame", "wonder"}, credentials(Scan(body)))
}

func TestEachCredentialInAListIsMaskedByItself(t *testing.T) {
	for _, settings := range [][]Setting{{{"KV_TOKENS", "zq7first,zq7second"}}, Scan("KV_TOKENS=zq7first,zq7second store")} {
		require.Subset(t, credentials(settings), []string{"zq7first", "zq7second"})
	}
	require.Equal(t, []string{"one,two"}, credentials([]Setting{{"DB_PASS", "one,two"}}))
}

func TestAFileBeyondTheLimitsOfYAMLIsStillSearchedByLine(t *testing.T) {
	content := strings.Repeat("[", 100) + `{"password": "sesame"}` + strings.Repeat("]", 100)
	require.Equal(t, []string{"sesame"}, credentials(ScanFile("a.json", content)))
}

func TestTheKeysOfManyRowsAreNoCredentials(t *testing.T) {
	rows := func(count int) string {
		text := "password: sesame\nrows:\n"
		for i := range count {
			text += fmt.Sprintf("- {key: account%d}\n", i)
		}
		return text
	}
	require.Contains(t, credentials(ScanFile("rows.yaml", rows(3))), "account2")
	require.Equal(t, []string{"sesame"}, credentials(ScanFile("rows.yaml", rows(100))))
}
