package description

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const plainDescription = `system: plain
promise: {consistency: linearizable}
ports: {client: 0}
objects:
  register:
    write: {http: "PUT /kv?key={{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
`

func TestCredentialsAreSecretsHoweverTheyAreGiven(t *testing.T) {
	const (
		planted = "zq7planted"
		server  = "processes: {server: {binary: sh}}\n"
	)
	for name, c := range map[string]struct{ fields, file string }{
		"a default":            {fields: server + "vars: {api_key: zq7planted}"},
		"a part of a default":  {fields: server + "vars: {dsn: 'postgres://me:zq7planted@db'}"},
		"a variable's use":     {fields: server + "vars: {p: zq7planted}\nclients: {password: '{{.Vars.p}}'}"},
		"a password":           {fields: server + "clients: {password: zq7planted}"},
		"a header":             {fields: server + "clients: {headers: {Authorization: Bearer zq7planted}}"},
		"an encoded login":     {fields: server + `ready: [{http: GET /, headers: {Authorization: 'Basic {{base64 "me:zq7planted"}}'}}]`},
		"a cookie":             {fields: server + "clients: {headers: {Cookie: 'id=zq7planted; a=b'}}"},
		"a signing key":        {fields: server + "clients: {sigv4: {region: r, service: s, access-key: a, secret-key: zq7planted}}"},
		"a query":              {fields: server + "ready: [{http: 'GET /{{print 1}}?token=zq7planted&n={{print 2}}'}]"},
		"a body":               {fields: server + `form: [{http: POST /users, body: '{"password": "zq7planted"}'}]`},
		"a comment":            {fields: server + "# password: zq7planted"},
		"an argument":          {fields: "processes: {server: {binary: sh, args: [--token, zq7planted]}}"},
		"an environment":       {fields: "processes: {server: {binary: sh, env: {PGPASSWORD: zq7planted}}}"},
		"a given file":         {fields: "processes: {server: {binary: sh, files: {a.conf: 'requirepass zq7planted'}}}"},
		"a fault's command":    {fields: server + "faults: {x: {inject: [curl, -H, 'X-Token: zq7planted']}}"},
		"a named file":         {"processes: {server: {binary: sh, args: ['--config={{.Folder}}/a']}}", "DB_PASSWORD=zq7planted\n"},
		"a file of a password": {"processes: {server: {binary: sh, args: [--password-file, '{{.Folder}}/a']}}", "zq7planted\n"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(folder, "a"), []byte(c.file), 0o600))
			d, err := Read([]byte(plainDescription+c.fields), "plain.yaml", folder, nil)
			require.NoError(t, err)
			require.NotContains(t, d.Redact("saw "+planted), planted)
			require.Equal(t, plainDescription, d.Redact(plainDescription))
		})
	}
}

func TestOtherSettingsAreNoSecrets(t *testing.T) {
	d := read(t, plainDescription+`
vars: {mode: strings2, token_ttl: 30s, use_token: "true", password: ""}  # token: the fencing number
processes:
  server: {binary: sh, args: [--tls-key, n1.key, --password-file, missing, "--password={{.Vars.password}}"]}
ready: [{http: "GET /get?key=health", answers: [{status: 200, where: {token: value123}, is: ok}]}]
`)
	require.Nil(t, d.Secrets())
}

func TestKnownStoresHaveNoSecretsOfTheirOwn(t *testing.T) {
	for _, name := range []string{"etcd", "nats", "postgresql", "mariadb", "redis-cluster", "redis-sentinel"} {
		d, err := ReadKnown(name, nil)
		require.NoError(t, err)
		require.Nil(t, d.Secrets(), name)
	}
}

func TestOnlyAStoreWithCommandsInheritsCredentials(t *testing.T) {
	t.Setenv("DEPLOY_TOKEN", "zq7planted")
	const server = "processes: {server: {binary: sh}}\n"
	require.Nil(t, read(t, plainDescription+server).Secrets())
	require.Equal(t, "$DEPLOY_TOKEN", read(t, plainDescription+server+"faults: {x: {inject: [env]}}").Redact("zq7planted"))
}

func TestExportedCredentialsGiveTheSameDescription(t *testing.T) {
	t.Setenv("SENKEI_SET_P", "")
	t.Setenv("SENKEI_SET_P_2", "")
	text := []byte(plainDescription + `vars: {p: "", mode: a}
processes: {server: {binary: sh}}
clients: {password: "{{.Vars.p}}"}`)
	export := func(password string) []string {
		d, err := Read(text, "plain.yaml", "/", map[string]string{"p": password, "mode": "b"})
		require.NoError(t, err)
		overrides := []string{"mode=b", "p=" + password}
		require.NoError(t, d.ExportSecrets(overrides))
		return overrides
	}
	require.Equal(t, []string{"mode=b", "p=env:SENKEI_SET_P"}, export("sesame"))
	require.Equal(t, []string{"mode=b", "p=env:SENKEI_SET_P_2"}, export("1"))

	stored := map[string]string{"p": "env:SENKEI_SET_P"}
	d, err := Read(text, "plain.yaml", "/", stored)
	require.NoError(t, err)
	require.Equal(t, "sesame", d.Clients.Password.text)

	t.Setenv("SENKEI_SET_P", "")
	d, err = Read(text, "plain.yaml", "/", stored)
	require.NoError(t, err)
	require.ErrorContains(t, d.CheckSecrets(), "pass --set p=VALUE again")
}

func TestCredentialsAreFoundInTheFilesThatAProgramUses(t *testing.T) {
	const planted = "zq7planted"
	for name, c := range map[string]struct {
		files    map[string]string
		isSecret bool
	}{
		"an import":          {map[string]string{"load.py": "import os, settings", "settings.py": `PASSWORD = "zq7planted"`}, true},
		"a package's module": {map[string]string{"load.py": "from app.db import X", "app/db.py": `TOKEN = "zq7planted"`}, true},
		"a .env":             {map[string]string{"load.py": "load_dotenv()", ".env": "DB_PASSWORD=zq7planted"}, true},
		"an include": {
			map[string]string{"load.py": `open("c/a.ini")`, "c/a.ini": "include b.ini", "c/b.ini": "# a.ini\ntoken=zq7planted"}, true,
		},
		"a named folder": {map[string]string{"conf/a.ini": "token=zq7planted"}, true},

		"another program": {map[string]string{"load.py": "import os", "other.py": `PASSWORD = "zq7planted"`}, false},
		"an output":       {map[string]string{"load.py": `open("out.log", "w")`, "out.log": "token=zq7planted"}, false},
		"a description":   {map[string]string{"load.py": "# see a.yaml", "a.yaml": "system: a\nwhere: {token: zq7planted}"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := readProject(t, t.TempDir(), c.files)
			require.Equal(t, c.isSecret, d.Redact(planted) != planted)
		})
	}
}
