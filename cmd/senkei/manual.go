//go:build player

package main

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"senkei/cmd/senkei/internal/cli"
)

// Only release binaries, which are built with the tag "player", include the man page generator. Other builds get
// packagingCommands from manual_none.go.

// packagingCommands returns the commands that are needed only to build release packages, such as the command that
// writes the man pages.
func packagingCommands() []*cobra.Command {
	return []*cobra.Command{{
		Use: "manual FOLDER", Short: "Write man pages", Hidden: true, Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			header := &doc.GenManHeader{Section: "1", Source: "Senkei " + versionText(), Manual: "Senkei"}
			if err := doc.GenManTree(cmd.Root(), header, args[0]); err != nil {
				return fmt.Errorf("write man pages: %w", err)
			}
			return nil
		},
	}}
}
