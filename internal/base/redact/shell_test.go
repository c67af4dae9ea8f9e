package redact

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheDefaultOfAShellVariableIsItsCredential(t *testing.T) {
	for text, want := range map[string][]string{
		`DB_PASSWORD=${DB_PASSWORD:-sesame}`:      {"sesame"},
		`: "${DB_PASSWORD:=sesame}"`:              {"sesame"},
		`echo ${TOKEN-sesame}`:                    {"sesame"},
		`echo ${TOKEN:-"two words"}`:              {"two words"},
		`PASSWORD=${1:-sesame}`:                   {"sesame"},
		`store --password "${P:-${OLD:-sesame}}"`: {"sesame"},
		`store ${ARG:-${TOKEN:-sesame}}`:          {"sesame"},
		`url: ${db.password:sesame}`:              {"sesame"},

		`PORT=${PORT:-8080}`:                      nil,
		`PASSWORD=${PASSWORD:-}`:                  nil,
		`PASSWORD=${PASSWORD:-$OTHER}`:            nil,
		`PASSWORD=${PASSWORD:-$(cat file)}`:       nil,
		`PASSWORD=${PASSWORD:?must be set}`:       nil,
		`store ${PASSWORD:+--login} ${TOKEN:0:4}`: nil,
		`FILE=${PASSWORD_FILE:-/run/secrets/a}`:   nil,
	} {
		require.Equal(t, want, credentials(ScanFile("start.sh", text)), text)
		require.Equal(t, want, credentials(ScanArgs([]string{"sh", "-c", text})), text)
	}
}

func TestAScriptInAnArgumentMayBeginWithACredential(t *testing.T) {
	require.Contains(t, credentials(ScanArgs([]string{"sh", "-c", "PASSWORD=sesame exec store"})), "sesame")
}

func TestTheWordAfterTheUseOfAVariableIsNoCredential(t *testing.T) {
	for _, text := range []string{
		`echo "$DB_PASSWORD" > saved.txt`, `echo $TOKEN>saved.txt`, `echo "${TOKEN}" >> saved.txt`, `make-token > saved.txt`,
		`login $PASSWORD "db.example"`, `echo $TOKEN:suffix`,
	} {
		require.Empty(t, credentials(ScanFile("start.sh", text)), text)
	}
	require.Equal(t, []string{"sesame"}, credentials(ScanFile("a.php", `$password = "sesame";`)))
}
