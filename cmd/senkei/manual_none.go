//go:build !player

package main

import "github.com/spf13/cobra"

// packagingCommands returns nil, so that ordinary builds do not compile the man page generator.
func packagingCommands() []*cobra.Command { return nil }
