package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/harness/systems/declared"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/compose/composefile"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/scaffold"
	"senkei/internal/run/systems"
)

type systemNewFlags struct {
	compose, goPackage, reflect string
	allow, protos               []string
}

// systemNewCommand returns "senkei system new".
func systemNewCommand() *cobra.Command {
	var f systemNewFlags
	cmd := &cobra.Command{
		Use:   "new [FILE]",
		Short: "Draft a description in FILE, by default system.yaml",
		Long: `The nodes come from the compose file beside FILE, or else from a main package of the Go module around
it. Senkei guesses the package's arguments from the flags that it defines. Only a package can be
simulated; --package chooses one even if there is a compose file.`,
		Args: usageArgs(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "system.yaml"
			if len(args) > 0 {
				path = args[0]
			}
			return writeFirstDescription(cmd, path, f)
		},
	}
	cmd.Flags().StringVar(&f.compose, "compose", "", "start from this compose `FILE` (default: the one beside FILE)")
	cmd.Flags().StringVar(&f.goPackage, "package", "", "start from the Go main package in this `FOLDER`")
	cmd.Flags().StringArrayVar(&f.allow, "compose-allow", nil, runcommand.ComposeAllowUsage)
	cmd.Flags().StringArrayVar(&f.protos, "proto", nil,
		"draft gRPC calls from this .proto `FILE` (default: one below FILE's folder that reads keys)")
	cmd.Flags().StringVar(&f.reflect, "reflect", "", "draft gRPC calls by asking the running server at `HOST:PORT`")
	return cmd
}

// findNodes fills in the store's compose project or its Go programs, if it has any. folder is that of the description.
func (f systemNewFlags) findNodes(ctx context.Context, folder string, in *scaffold.Input) (err error) {
	switch {
	case f.goPackage != "" && f.compose != "":
		return usage.Errorf("the nodes come from --compose or from --package, not from both; omit one")
	case f.goPackage != "":
		dir, err := filepath.Abs(f.goPackage)
		if err != nil {
			return err
		}
		program, err := scaffold.ReadProgram(folder, dir)
		if err != nil {
			return usage.Errorf("--package: %w", err)
		}
		in.Programs = []scaffold.Program{program}
	case f.compose != "" || composefile.Exists(folder):
		compose := cmp.Or(f.compose, folder)
		in.Project, err = composefile.Load(ctx, composefile.Options{Paths: []string{compose}, Allow: f.allow})
		if err != nil {
			return usage.Wrap(err)
		}
		in.Compose, err = relativePath(folder, compose)
	default:
		in.Programs = scaffold.FindPrograms(folder)
	}
	return err
}

// findMethods fills in the store's gRPC methods, if it has any. folder is that of the description.
func (f systemNewFlags) findMethods(ctx context.Context, folder string, in *scaffold.Input) (err error) {
	protos := f.protos
	switch {
	case f.reflect != "" && len(protos) > 0:
		return usage.Errorf("the methods come from --proto or from --reflect, not from both; omit one")
	case f.reflect != "":
		in.Methods, err = scaffold.ReflectMethods(ctx, f.reflect)
		if err != nil {
			return usage.Errorf("--reflect %s: %v; name the .proto files with --proto instead", f.reflect, err)
		}
	case len(protos) == 0:
		found := scaffold.FindProto(folder)
		if found == "" {
			return nil
		}
		protos = []string{found}
		fallthrough
	default:
		in.Methods, err = scaffold.ReadMethods(protos)
		if err != nil {
			return usage.Errorf("--proto: %v", err)
		}
	}
	if len(in.Methods) == 0 {
		return usage.Errorf("found no unary gRPC method; name the .proto file that has the service with --proto")
	}
	for _, path := range protos {
		relative, err := relativePath(folder, path)
		if err != nil {
			return err
		}
		in.Protos = append(in.Protos, relative)
	}
	return nil
}

// relativePath returns path as a description in folder would write it.
func relativePath(folder, path string) (string, error) {
	absolute, err := filepath.Abs(path)
	relative, _ := filepath.Rel(folder, absolute) // empty if they are on different drives
	return filepath.ToSlash(cmp.Or(relative, absolute)), err
}

func writeFirstDescription(cmd *cobra.Command, path string, f systemNewFlags) error {
	if _, err := os.Lstat(path); err == nil {
		return usage.Errorf("%s exists already; name another file", path)
	}
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return err
	}
	if !systems.IsDescriptionFile(path) {
		path = "./" + path // other commands would take it for the name of a built-in system
	}
	word := textfmt.ShellQuote(path)
	in := scaffold.Input{File: textfmt.Escape(word), Name: filepath.Base(folder), Known: declared.KnownNames()}
	if err := f.findNodes(cmd.Context(), folder, &in); err != nil {
		return err
	}
	if err := f.findMethods(cmd.Context(), folder, &in); err != nil {
		return err
	}
	if err := output.WriteFile(path, func(w io.Writer) error { return scaffold.Write(w, in) }); err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. Change the lines marked EDIT, then run: %s\n",
		textfmt.Escape(path), cmdline.Senkei("system check", path))
	if err != nil || in.Project == nil {
		return err
	}
	if programs := scaffold.FindPrograms(folder); len(programs) > 0 {
		dir := filepath.Dir(path)
		printLine(asCode(cmd.OutOrStdout()), "To simulate the Go program as well: %s",
			cmdline.Senkei("system new", filepath.Join(dir, "sim.yaml")).Flag("package", filepath.Join(dir, programs[0].Package)))
	}
	return nil
}
