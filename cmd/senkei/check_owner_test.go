package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

func TestACompletionMayNameTheOwnerOfALock(t *testing.T) {
	// Each operation is its function, the invocation's value, and the completion's type and value.
	for name, c := range map[string]struct {
		operations string
		code       int
	}{
		"owners take turns":    {`acquire nil ok "ann", acquire nil fail nil, release nil ok "ann", acquire nil ok 7`, 0},
		"a stranger releases":  {`acquire nil ok "ann", release nil ok "bob"`, cli.ExitInvalid},
		"held twice":           {`acquire nil ok "ann", acquire nil ok "bob"`, cli.ExitInvalid},
		"an acquire timed out": {`acquire nil info nil, release nil ok "ann", acquire nil ok "bob"`, 0},
		"a release timed out":  {`acquire nil ok "ann", release nil info nil, acquire nil ok "bob", release nil ok "bob"`, 0},
		"a timeout acts once":  {`acquire nil info nil, release nil ok "ann", release nil ok "bob"`, cli.ExitInvalid},
		"two names":            {`acquire nil ok "ann", release "ann" ok "bob"`, cli.ExitUsage},
		"no name":              {`acquire nil ok nil, release nil ok nil`, cli.ExitUsage},
		"OK is no name":        {`acquire nil ok "OK", release "ann" ok nil`, cli.ExitUsage},
		"a status is no name":  {`acquire nil ok "ann", release nil ok false`, cli.ExitUsage},
	} {
		t.Run(name, func(t *testing.T) {
			var events []byte
			for process, operation := range strings.Split(c.operations, ",") {
				const event = "{:process %d, :f :%s, :type :%s, :value %s}\n"
				words := strings.Fields(operation)
				events = fmt.Appendf(events, event, process, words[0], "invoke", words[1])
				events = fmt.Appendf(events, event, process, words[0], words[2], words[3])
			}
			t.Chdir(t.TempDir())
			require.NoError(t, os.WriteFile("lock.edn", events, 0o644))

			requireExit(t, c.code, "check", "lock.edn", "--model=owned-mutex", "--certificate=lock.cert")
			if c.code != cli.ExitUsage {
				requireExit(t, 0, "verify", "lock.edn", "lock.cert")
			}
		})
	}
}

func TestATokenOrAStatusIsNotTakenForAnOwner(t *testing.T) {
	const events = `{:process 0, :f :acquire, :type :invoke, :value nil}
		{:process 0, :f :acquire, :type :ok, :value %s}
		{:process 0, :f :release, :type :invoke, :value %s}
		{:process 0, :f :release, :type :ok, :value %s}`

	for _, c := range []struct {
		acquired, asked, released string
		code                      int
	}{
		{`"ann"`, `"ann"`, `nil`, 0},
		{`"ann"`, `nil`, `"ann"`, 0},
		{`17`, `"ann"`, `nil`, cli.ExitUsage},
		{`"granted"`, `"ann"`, `"ann"`, cli.ExitUsage},
		{`"ann"`, `nil`, `"gave it back"`, cli.ExitUsage},
	} {
		file := writeTempFile(t, fmt.Sprintf(events, c.acquired, c.asked, c.released))
		requireExit(t, c.code, "check", file, "--model=owned-mutex")
	}
}
