// Package cli holds the parts that senkei's commands share: exit codes, common flags such as --junit, --known and
// --check-time, the handling of Ctrl-C, and the forwarding of a command to another senkei process.
package cli

import (
	"context"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/internal/base/cmdline"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// OnKubernetes is the only value that the --on flag accepts. Without the flag, the campaign runs on this machine.
const OnKubernetes = "kubernetes"

// SubcommandName returns the words that follow "senkei", such as "system check". It is empty for the root.
func SubcommandName(cmd *cobra.Command) string {
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	return name
}

// storeFlags are the flags that name a store and where it runs.
var storeFlags = []string{
	"--system", "--set", "--binary", "--upgrade", "--pack", "--compose", "--compose-nodes", "--compose-port",
	"--compose-data", "--compose-allow", "--isolation", "--node-arg", "--bug",
}

// StoreCommandLine returns the command line of another senkei command, for the store that cmd's flags name.
func StoreCommandLine(cmd *cobra.Command, command string) cmdline.Command {
	return cmdline.Senkei(command).Args(GivenFlags(cmd, storeFlags...)...)
}

// GivenFlags returns those of the named flags that cmd was given, with their values.
func GivenFlags(cmd *cobra.Command, names ...string) []string {
	return slices.DeleteFunc(CommandLine(cmd), func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return !slices.Contains(names, name)
	})
}

// ListCommand returns a command that takes no arguments and prints a table. The write function prints tab-separated
// columns, and the command aligns them.
func ListCommand(name, short string, write func(ctx context.Context, w io.Writer) error) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short, Args: UsageArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			if err := write(cmd.Context(), w); err != nil {
				return err
			}
			return w.Flush()
		},
	}
}

// RefuseFlags returns a usage error if the user has set one of the named flags. why completes its sentence.
func RefuseFlags(flags *pflag.FlagSet, why string, names ...string) error {
	for _, name := range names {
		if flags.Changed(name) {
			return usage.Errorf("--%s %s", name, why)
		}
	}
	return nil
}

// CommandLine reconstructs cmd's arguments for another senkei process.
func CommandLine(cmd *cobra.Command, args ...string) []string {
	words := append(strings.Fields(cmd.CommandPath())[1:], args...)
	return append(words, runcommand.Args(cmd.Flags())...)
}

// ResultsUsage is the help text of --results.
const ResultsUsage = "the `FOLDER` in which runs are kept"

// GoSystems is [systems.Choices] without the stores that are not written in Go.
const GoSystems = systems.Reference + ", etcd, nats, or a YAML file that describes a Go store"

// Version is the commit or the module version that this binary was built from. Package main sets it.
var Version string

// CampaignVersion is the version on which all parts of a campaign must agree. Unlike Version, it is "devel" unless the
// linker has set it, because the build of the pods' image may know no commit. Package main sets it.
var CampaignVersion string
