package redact

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheLastWordOfANameTellsACredential(t *testing.T) {
	for _, name := range []string{
		"password", "PGPASSWORD", "DB_PASSWORD_2", "DBPassword", "--root-pass", "MYSQL_PWD", "authToken", "X-Vault-Token",
		"Authorization", "x-api-key", "apikey", "AWS_ACCESS_KEY_ID", "secret_key", "client.secret", "requirepass", "Cookie",
		"dbpass", "rootpw", "APP_SECRETS", "APP_KEY", "X-Auth", "api_keys",
	} {
		require.True(t, IsCredential(name, "sesame"), name)
	}
	for _, name := range []string{
		"mode", "user", "password_file", "token_ttl", "max_tokens", "key_prefix", "keyspace", "partition_key", "public_key",
		"author", "auth_mode", "bypass", "passes", "PWD", "OLDPWD", "monkey", "id", "fencing_token", "signature",
	} {
		require.False(t, IsCredential(name, "abc123def"), name)
	}
}

func TestTheValueDecidesUnderAnAmbiguousName(t *testing.T) {
	require.True(t, IsCredential("key", "AIza93kfw02"))
	require.True(t, IsCredential("REDISCLI_AUTH", "hunter2"))
	require.True(t, IsCredential("APP_TOKEN_RW", "hunter2"))
	require.True(t, IsCredential("X-Session-Id", "hunter2"))
	require.False(t, IsCredential("password_min_length", "12"))
	require.False(t, IsCredential("auth", "scram-sha-256"))
	require.False(t, IsCredential("key", "health"))
	require.False(t, IsCredential("auth", "basic"))
	require.False(t, IsCredential("use_token", "false"))
	require.False(t, IsCredential("--private-key", "certs/n1.key"))
}

func credentials(settings []Setting) []string {
	set := Set{}
	set.Add(settings...)
	return slices.Sorted(maps.Values(set))
}

func TestCredentialsAreFoundInRequestsAndCommands(t *testing.T) {
	for text, want := range map[string][]string{
		"GET /kv/a?token=abc&mode=fast":                    {"abc"},
		"GET /kv?api_key=a%2Fb":                            {"a%2Fb", "a/b"},
		`{"user": "me", "password": "two \"words\""}`:      {`two "words"`},
		`sh -c "curl -d '{\"token\":\"abc\"}'"`:            {"abc"},
		"curl -H 'Authorization: Bearer abc.def' /":        {"abc.def"},
		"Authorization: Basic bWU6c2VzYW1l":                {"bWU6c2VzYW1l", "sesame"},
		"curl -u me:sesame /":                              {"sesame"},
		"PASSWORD=sesame ./server --token abc --mode fast": {"abc", "sesame"},
		"postgres://me:sesame@db/shop":                     {"sesame"},
		"me:sesame@tcp(db)/shop":                           {"sesame"},
		"host=db password=sesame user=me":                  {"sesame"},
		"CREATE USER me PASSWORD 'it''s'":                  {"it's"},
		"CREATE USER me IDENTIFIED BY 'sesame'":            {"sesame"},
		"redis://:ses/ame@db":                              {"ses/ame"},
		"redis-cli -p 1 -a sesame ping":                    {"sesame"},
		"mysql -u root -psesame":                           {"sesame"},
		"<password>sesame</password>":                      {"sesame"},

		"GET /get?key=health&max_tokens=3":          nil,
		"the password is wrong":                     nil,
		`--password "$PASSWORD" --token=$(cat tok)`: nil,
		"Authorization: Bearer ${TOKEN}":            nil,
		"http://db:4001/a@b":                        nil,
	} {
		require.Equal(t, want, credentials(Scan(text)), text)
	}
}

func TestAFlagsValueMayBeTheNextWord(t *testing.T) {
	args := []string{"--password=a b&c", "--token", "abc", "--use-token", "--mode", "fast", "AUTH", "hunter2", "-u", "me:sesame"}
	require.Equal(t, []string{"a b&c", "abc", "hunter2", "sesame"}, credentials(ScanArgs(args)))
}

func TestCredentialsAreFoundInFilesButExpressionsAreNot(t *testing.T) {
	for _, c := range []struct {
		name, content string
		want          []string
	}{
		{".env", "\ufeffexport DB_PASSWORD=two words\r\nMODE=fast\r\n", []string{"two words"}},
		{".env", "PASSWORD=[a,b]c\n", []string{"[a,b]c"}},
		{"redis.conf", "port 6379\nrequirepass sesame\n# a password is needed\n", []string{"sesame"}},
		{"app.toml", "[auth]\ntoken = 'abc' # rotated\nttl = 3\n", []string{"abc"}},
		{"app.yaml", "secret:\n  backend: file\nauth:\n  password: a;b\n", []string{"a;b"}},
		{"app.conf", "password=$ecret\ntoken=${TOKEN}\nsecret=$SECRET\n", []string{"$ecret"}},
		{"users.acl", "user default on >sesame ~* +@all\n", []string{"sesame"}},
		{"app.json", "{\"password\":\n \"abc\", \"api_keys\": [\"def\", \"ghi\"]}", []string{"abc", "def", "ghi"}},
		{"token.txt", "sesame\n", []string{"sesame"}},
		{"start.sh", "TOKEN=abc exec store --password \"$1\"\n", []string{"abc"}},
		{"store.py", "PASSWORD = 'sesame'\nget('/kv?token=abc123')\n", []string{"abc123", "sesame"}},
		{"store.py", "password = args.password\nif token == 'x':\n    login(token=token)\n", nil},
		{"store", "#!/usr/bin/python3\ntoken = line.split()\n", nil},
	} {
		require.Equal(t, c.want, credentials(ScanFile(c.name, c.content)), c.content)
	}
}

func FuzzScannedCredentialsCanBeMasked(f *testing.F) {
	f.Add(`{"password": "a\"b"} token=1 redis://u:p@h`)
	f.Fuzz(func(t *testing.T, text string) {
		set := Set{}
		set.Add(slices.Concat(Scan(text), ScanFile("a.conf", text), ScanArgs([]string{text, text}))...)
		require.Equal(t, strings.Count(text, "\n"), strings.Count(maskLog(t, New(set), text, 7), "\n"))
	})
}

func TestAMentionOfACredentialCountsAnywhereInAText(t *testing.T) {
	for _, text := range []string{
		"WWW-Authenticate", "Set-Cookie", "X-Token-Ttl", "X-Secret-Id", "X-Password", "X-Api-Key", "ApiKey", "X-Jwt",
		"requirepass x", "pwd_file", "credentials: []",
	} {
		require.True(t, MentionsCredential(text), text)
	}
	for _, text := range []string{"Idempotency-Key", "X-Key", "ETag", "httpWorkers: 4"} {
		require.False(t, MentionsCredential(text), text)
	}
}
