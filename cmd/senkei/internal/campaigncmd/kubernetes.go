//go:build kubernetes

package campaigncmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/campaign"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/campaign/kubernetes"
	"senkei/internal/run/usage"
)

// This file holds the campaign code that needs the Kubernetes libraries. It is built only with the tag
// kubernetes. Anything here that other files use needs a stand-in in kubernetes_none.go.

// HasKubernetes reports whether this binary includes the Kubernetes libraries. The libraries are optional, because they
// lengthen the compile time by a quarter and few users need them.
const HasKubernetes = true

func (f *podFlags) options() (kubernetes.Options, error) {
	o := kubernetes.Options{Image: f.image, Pods: f.pods, Claim: f.claim}
	if err := usage.CheckRange("--pods", f.pods, 1, 10_000); err != nil {
		return o, err
	}
	for _, q := range []struct {
		flag, text string
		to         *resource.Quantity
	}{{"--pod-cpu", f.cpu, &o.CPU}, {"--pod-memory", f.memory, &o.Memory}} {
		var err error
		*q.to, err = resource.ParseQuantity(q.text)
		if err != nil || q.to.Sign() <= 0 {
			return o, usage.Errorf("%s %q: write an amount as Kubernetes does, such as 500m or 1Gi", q.flag, q.text)
		}
	}
	return o, nil
}

// manifest reads a campaign file, which describes a large batch of test runs, and prints the manifest of a
// Kubernetes Job that carries them out.
func (f *podFlags) manifest(cmd *cobra.Command, file string) error {
	o, err := f.options()
	if err != nil {
		return err
	}
	c, err := campaignrunner.ReadCampaign(file)
	if err != nil {
		return err
	}
	job, err := kubernetes.NewJob(c, campaign.AllNumbers(c), o)
	if err != nil {
		return usage.Wrap(err)
	}
	return kubernetes.Write(terminal.WithoutEscaping(cmd.OutOrStdout()), job)
}

// attach runs "senkei campaign attach". It reads the campaign from an existing Job, and then collects the
// Job's results as "senkei campaign run" does.
func (f *campaignFlags) attach(cmd *cobra.Command, job string) error {
	cluster, err := kubernetes.Connect()
	if err != nil {
		return usage.Wrap(err)
	}
	text, err := cluster.Find(cmd.Context(), job)
	if err != nil {
		return usage.Wrap(err)
	}
	c, err := campaign.Read(strings.NewReader(text))
	if err != nil {
		return usage.Errorf("the Job %s: %w", job, err)
	}
	return f.run(cmd, c)
}

// runOnPods runs the session's shards as a Kubernetes Job, and returns their results. It leaves out the shards that have
// a stored result.
func (f *campaignFlags) runOnPods(
	cmd *cobra.Command, s campaignrunner.Session, progress *campaignProgress,
) ([]campaign.Result, error) {
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	cluster, err := kubernetes.Connect()
	if err != nil {
		return nil, usage.Wrap(err)
	}

	collector, missing, err := s.Collect()
	if err != nil {
		return nil, err
	}
	stored := collector.Results()
	for _, r := range stored {
		progress.addResult(r)
	}
	if len(stored) > 0 { // the image behind the tag may have changed, which cannot be checked from here
		progress.PrintPermanent(fmt.Sprintf("Reusing the results of %d of %d shards, without checking that the image "+
			"is still the same. If it has changed, remove %s or choose another --results.", len(stored), len(s.Shards), s.Dir))
	}

	progress.PrintPermanent(fmt.Sprintf("Job %s in the namespace %s", campaign.JobName(s.Campaign), cluster.Namespace))
	err = cluster.Run(cmd.Context(), s.Campaign, missing, o, campaign.NewResult(s.Campaign, s.Version), kubernetes.Listener{
		Ended: func(r campaign.Result) error {
			isFirst, err := collector.Add(r)
			if isFirst {
				progress.addResult(r)
			}
			return err
		},
		Progress: progress.setPods,
		Tell:     progress.PrintPermanent,
	})
	return collector.Results(), err
}

// setPods records the number of running pods.
func (p *campaignProgress) setPods(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pods = n
}
