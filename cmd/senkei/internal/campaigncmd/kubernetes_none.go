//go:build !kubernetes

package campaigncmd

import (
	"errors"

	"github.com/spf13/cobra"

	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
)

// This file replaces kubernetes.go in a build without the Kubernetes libraries. When a command needs those
// libraries, it compiles another senkei binary that includes them, and reruns itself there.

// HasKubernetes reports whether this binary includes the Kubernetes libraries.
const HasKubernetes = false

func (f *podFlags) manifest(cmd *cobra.Command, file string) error {
	return rerunWithKubernetes(cmd, file)
}

func (f *campaignFlags) attach(cmd *cobra.Command, job string) error {
	return rerunWithKubernetes(cmd, job)
}

func (f *campaignFlags) runOnPods(
	*cobra.Command, campaignrunner.Session, *campaignProgress,
) ([]campaign.Result, error) {
	return nil, errors.New("this senkei was built without Kubernetes")
}
