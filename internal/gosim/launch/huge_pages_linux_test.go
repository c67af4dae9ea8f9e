//go:build !portable

package launch

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/run/binaries"
)

func TestARewrittenExecutableRunsWithItsConstantsReadOnly(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "program")
	require.NoError(t, binaries.LinkOrCopy(self, path))
	require.NoError(t, rewriteInHugePages(path))
	require.NoError(t, exec.Command(path, "-test.list=^$").Run())

	file, err := elf.Open(path)
	require.NoError(t, err)
	defer file.Close()
	constants := file.Section(".rodata").Addr
	var flags elf.ProgFlag
	for _, p := range file.Progs {
		if p.Type == elf.PT_LOAD && p.Vaddr <= constants {
			flags = p.Flags
		}
	}
	require.Equal(t, elf.PF_R|elf.PF_X, flags)
}
