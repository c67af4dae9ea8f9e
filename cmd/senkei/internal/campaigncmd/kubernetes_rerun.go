package campaigncmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
)

// kubernetesNotice tells the user that the command must first rebuild senkei with the Kubernetes client.
// Packaged binaries include the client, and so never show it.
const kubernetesNotice = "senkei: this binary was built without the Kubernetes client, " +
	"which few users need and which " +
	"slows every build. Building one with it now, which takes a minute or two the first time. To skip this step, " +
	"use a packaged senkei, or build with -tags kubernetes."

// rerunWithKubernetes rebuilds senkei from source with the Kubernetes libraries, and reruns cmd in that
// binary. Packaged binaries already include the libraries.
func rerunWithKubernetes(cmd *cobra.Command, args ...string) error {
	root, err := binaries.SourceRoot()
	if err != nil {
		return usage.Errorf("this senkei was built without Kubernetes support; the packaged ones have it: %w", err)
	}
	fmt.Fprintln(cmd.ErrOrStderr(), kubernetesNotice)
	path, remove, err := binaries.BuildWithKubernetes(cmd.Context(), root)
	if err != nil {
		return err
	}
	defer remove()
	return cli.RunSenkei(cmd, path, ".", cli.CommandLine(cmd, args...)...)
}
