package redact

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCredentialsAreFoundInTheIdiomsOfPrograms(t *testing.T) {
	for _, code := range []string{
		`t = os.environ.get("MY_TOKEN", "sesame")`,
		`token = os.getenv('T', 'sesame')`,
		`t = config.get("password", "sesame")`,
		`t = os.getenv("TOKEN") or "sesame"`,
		`token = args.t or "sesame"  # for tests`,
		`const t = process.env.TOKEN || "sesame";`,
		`login(process.env["TOKEN"] ?? 'sesame')`,
		`let t = env::var("TOKEN").unwrap_or("sesame".into());`,
		`p.add_argument("--password", default="sesame")`,
		"p.add_argument(\n  '-p', '--password',\n  help='of the user (optional)',\n  default='sesame')",
		`p := flag.String("password", "sesame", "the password to use")`,
		`flags.StringVarP(&p, "password", "p", "sesame", "the password to use")`,
		`req.Header.Set("Authorization", "Bearer sesame")`,
		`api_key: str = "sesame"`,
		`def login(user, password: Optional[str] = "sesame"):`,
		`const TOKEN: &str = "sesame";`,
		`var password string = "sesame"`,
		`SECRET = b"sesame"`,
		`SECRET = """sesame"""`,
		`get(url, auth=("app", "sesame"))`,
		`AUTH = (user, 'sesame')`,
		`req.SetBasicAuth("app", "sesame")`,
		`env = [{"name": "DB_PASSWORD", "value": "sesame"}]`,
	} {
		require.Equal(t, []string{"sesame"}, credentials(ScanFile("a.py", code)), code)
	}
}

func TestTheOtherStringsOfAProgramAreNoCredentials(t *testing.T) {
	for _, code := range []string{
		`port = os.environ.get("PORT", "8080")`,
		`token = os.environ.get("TOKEN", "")`,
		`user = config.get("credentials", "username")`,
		`host = os.getenv("HOST") or "db.example"`,
		`if not password or "skip" in flags:`,
		`if name in ("password", "passphrase"):`,
		`p.add_argument("--password", help="the password to use")`,
		`p.add_argument("--password"); p.add_argument("--region", default="europe")`,
		`p.add_argument("--password-file", default="secrets/db1")`,
		`p := flag.String("password", "", "the password to use")`,
		`p := flags.StringP("password", "p", "", "the password to use")`,
		`log.Info("login", slog.String("token", "expired"))`,
		`request.add_header("Cookie", "; ".join(parts))`,
		`TERM_KEY = b"currentTerm"`,
		`VOTE_KEY = "raft_voted_for"`,
		`token_ttl: str = "3600sec"`,
		`if token: state = "ready"`,
		`require_auth(request, "reader")`,
		"def check(token):\n    \"\"\"Checks the token.\"\"\"",
	} {
		require.Empty(t, credentials(ScanFile("a.py", code)), code)
	}
}

func TestACommonWordThatAProgramUsesAsAPasswordStaysReadable(t *testing.T) {
	set := Set{}
	set.Add(ScanFile("a.py", `get(url, auth=("app", "admin")); p = os.getenv("PASSWORD", "app")`)...)
	require.Equal(t, "admin started app, password=$PASSWORD", New(set).Text("admin started app, password=app"))
}

func TestTheDefaultsOfAStoresKeysAndTokensAreNoCredentials(t *testing.T) {
	const code = `
key = request.get("key", "default_key")
print(request["key"] or "no such key")
fence = request.get("token", "0")
a, b, c = os.getenv("KEY", "a8Kq2x"), os.getenv("MASTER_KEY", "sesame"), os.getenv("PASSWORD", "1")
`
	require.ElementsMatch(t, []string{"a8Kq2x", "sesame", "1"}, credentials(ScanFile("a.py", code)))
}
