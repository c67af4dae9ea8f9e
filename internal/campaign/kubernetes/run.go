package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"senkei/internal/campaign"
)

// Listener receives the progress of a campaign. Its functions are never called concurrently.
type Listener struct {
	// Ended is called with each shard's result, possibly more than once. If it returns an error, Cluster.Run
	// fails with that error.
	Ended func(campaign.Result) error
	// Progress receives the number of active pods.
	Progress func(pods int)
	// Tell is called with a sentence about a problem, such as a failed pod. The sentence may contain untrusted text.
	Tell func(text string)
}

const (
	// pollInterval is the interval between two polls of the API server.
	pollInterval = time.Second
	// requestTimeout is the timeout of one request.
	requestTimeout = 30 * time.Second
	// outageMax is how long the API server may be unreachable before Senkei stops watching. The campaign keeps
	// running.
	outageMax = 30 * time.Minute
	// jobShardsMax limits the number of shards in one Job. Every pod receives the list of shard numbers as a
	// single command-line argument, whose size is limited.
	jobShardsMax = 16_000
)

// Run executes the shards listed in missing as a Kubernetes Job, passes their results to w, and then
// deletes the Job. Every result must have the same campaign and Senkei version as want, which the caller
// gets from campaign.NewResult.
//
// A nil error does not mean that every shard has a result. Run retries the shards that have none, but gives
// up if it makes no progress or if someone deletes the Job.
//
// If ctx ends or the API server stays unreachable, the Job keeps running, and the next call of Run resumes
// it.
func (c *Cluster) Run(
	ctx context.Context, of campaign.Campaign, missing campaign.Numbers, o Options, want campaign.Result, w Listener,
) error {
	if len(missing) == 0 { // an earlier call may have stopped before it removed the Job
		return c.deleteJob(ctx, campaign.JobName(of), w)
	}
	for len(missing) > 0 {
		job, own, err := c.createOrAdopt(ctx, of, missing[:min(len(missing), jobShardsMax)], o, w)
		if err != nil {
			return err
		}
		all := &collector{
			Cluster: c, Listener: w, want: want, delivered: map[int]bool{}, failures: map[int][]string{},
			tries: map[types.UID]int{},
		}
		if err := all.collect(ctx, job); err != nil {
			if errors.Is(err, errJobDeleted) {
				w.Tell("somebody has removed the Job " + job.Name + ", so that nothing is run any more")
				return nil
			}
			return err
		}
		if err := c.deleteJob(ctx, job.Name, w); err != nil {
			return err
		}
		before := len(missing)
		missing = slices.DeleteFunc(slices.Clone(missing), func(n int) bool { return all.delivered[n] })
		// Give up if we created this Job ourselves and it delivered no result at all. Running the same shards
		// in a new Job would most likely fail in the same way.
		if own && len(missing) == before {
			return nil
		}
	}
	return nil
}

// createOrAdopt creates the campaign's Job, or returns the existing one. The boolean result is true if this
// call created the Job.
func (c *Cluster) createOrAdopt(
	ctx context.Context, of campaign.Campaign, numbers campaign.Numbers, o Options, w Listener,
) (job *batchv1.Job, own bool, err error) {
	wanted, err := NewJob(of, numbers, o)
	if err != nil {
		return nil, false, err
	}
	for {
		err = c.retry(ctx, w, func(ctx context.Context) error {
			job, err = c.jobs.Create(ctx, wanted, metav1.CreateOptions{})
			return err
		})
		if err == nil && job.Spec.BackoffLimitPerIndex == nil {
			// An older API server silently drops backoffLimitPerIndex, the retry limit for each shard. It
			// then applies one failure limit to the whole Job. Kubernetes counts a pod that finds a bug as
			// failed, so a few findings would end the Job early.
			tooOld := errors.New("the cluster ignores backoffLimitPerIndex: Kubernetes 1.29 or later is needed")
			return nil, false, errors.Join(tooOld, c.deleteJob(ctx, job.Name, w))
		}
		if !apierrors.IsAlreadyExists(err) {
			return job, true, err
		}
		err = c.retry(ctx, w, func(ctx context.Context) error {
			job, err = c.jobs.Get(ctx, wanted.Name, metav1.GetOptions{})
			return err
		})
		if err == nil && job.DeletionTimestamp == nil {
			return job, false, nil
		}
		if err != nil && !apierrors.IsNotFound(err) {
			return nil, false, err
		}
		if err := sleepUntilNextPoll(ctx); err != nil { // an earlier Job is still being deleted
			return nil, false, err
		}
	}
}

// deleteJob deletes a Job and its pods. A Job that does not exist is not an error.
func (c *Cluster) deleteJob(ctx context.Context, name string, w Listener) error {
	return c.retry(ctx, w, func(ctx context.Context) error {
		err := c.jobs.Delete(ctx, name, metav1.DeleteOptions{
			PropagationPolicy: new(metav1.DeletePropagationBackground),
		})
		if apierrors.IsNotFound(err) {
			return nil
		}
		return err
	})
}

// Find looks up a Job by name, and returns the YAML of the campaign that it runs.
func (c *Cluster) Find(ctx context.Context, name string) (string, error) {
	var job *batchv1.Job
	err := send(ctx, func(ctx context.Context) (err error) {
		job, err = c.jobs.Get(ctx, name, metav1.GetOptions{})
		return err
	})
	if err != nil {
		return "", err
	}
	c.answered = true
	text, _, err := parseJob(job)
	return text, err
}

// send calls request with a timeout. It repeats the request once after a 401, because client-go renews an expired
// credential only then, and still returns that answer.
func send(ctx context.Context, request func(context.Context) error) error {
	attempt := func() error {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		return request(ctx)
	}

	err := attempt()
	if apierrors.IsUnauthorized(err) {
		return attempt()
	}
	return err
}

// retry sends a request, and retries transient errors for up to outageMax. It does not retry if the API server has
// never answered, because the configuration is then probably wrong.
func (c *Cluster) retry(ctx context.Context, w Listener, request func(context.Context) error) error {
	for since, reported := time.Now(), false; ; {
		err := send(ctx, request)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if !isTransient(err) {
			c.answered = true
			return err
		}
		if !c.answered || time.Since(since) > outageMax {
			return fmt.Errorf("the API server does not answer: %w", err)
		}
		if !reported {
			w.Tell(fmt.Sprintf("the API server does not answer; retrying: %v", err))
			reported = true
		}
		if err := sleepUntilNextPoll(ctx); err != nil {
			return err
		}
	}
}

// isTransient reports whether a retry may overcome err: a network error, or an API server that is overloaded
// or failing. Any other error is the server's final answer.
func isTransient(err error) bool {
	if err == nil {
		return false
	}
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return true
	}
	return status.Status().Code >= 500 || apierrors.IsTooManyRequests(err) || apierrors.IsTimeout(err)
}

// sleepUntilNextPoll waits for pollInterval, or until ctx ends.
func sleepUntilNextPoll(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(pollInterval):
		return nil
	}
}
