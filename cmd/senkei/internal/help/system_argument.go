package help

import (
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// AddSystemArgument lets cmd take the value of its flag --system as an argument. The command itself sees only the flag.
func AddSystemArgument(cmd *cobra.Command) {
	cmd.Use += " [SYSTEM]"
	cmd.Args = checkSystemArgument
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return cmd.Flags().Set("system", args[0])
	}
	cmd.ValidArgsFunction = func(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return withPrefix(systems.Names(), prefix), cobra.ShellCompDirectiveDefault
	}
}

func checkSystemArgument(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	name := args[0]
	isSystem := systems.IsDescriptionFile(name) || slices.Contains(systems.Names(), name)
	flag := cmd.Flag("system")
	switch {
	case !isSystem && cmd.HasSubCommands():
		return RejectUnknownCommand(cmd, args)
	case !isSystem:
		_, err := systems.Find(name)
		return err
	case len(args) > 1:
		return usage.Errorf("%s takes one system, but %q follows %q", cmd.CommandPath(), args[1], name)
	case flag.Changed && !isSameSystem(name, flag.Value.String()):
		return usage.Errorf("the argument names the system %s, but --system names %s; omit one", name, flag.Value)
	}
	return nil
}

func isSameSystem(a, b string) bool {
	return systems.IsDescriptionFile(a) == systems.IsDescriptionFile(b) && filepath.Clean(a) == filepath.Clean(b)
}
