package cijobs

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file imitates the rights that a CI machine gives its jobs, without sudo or a new user.

// becomeNobody runs a command as a user who is not root. That user keeps the right to change users, for fakeSudo.
const becomeNobody = "setpriv --reuid 65534 --regid 65534 --clear-groups " +
	"--inh-caps +setuid,+setgid --ambient-caps +setuid,+setgid"

// fakeSudo clears the environment and resets PATH, as sudo does. It becomes root only after becomeNobody, so it gains
// nothing if the tests do not run as root.
const fakeSudo = `sudo() {
	${BECOME_ROOT-} env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME="$HOME" SENKEI_SEED="$SENKEI_SEED" "$@"
}`

// dropRoot hands the runner's folders to a user who is not root, and makes that user run the remaining steps.
func (r *runner) dropRoot() {
	if os.Geteuid() != 0 {
		return
	}
	require.True(r.t, r.shell(`chown -R 65534:65534 . "$RUNNER_TEMP"`))
	r.env["BECOME_ROOT"] = "setpriv --reuid 0 --regid 0 --clear-groups"
	r.isUnprivileged = true
}

// publicTempDir is like t.TempDir, but every user may enter the folder.
func publicTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "cijobs-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	require.NoError(t, os.Chmod(dir, 0o755))
	return dir
}
