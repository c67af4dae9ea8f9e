package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"senkei/internal/base/textfmt"
	"senkei/internal/campaign"
)

// collector polls one Job, reads the result of each finished pod from the pod's log, and delivers the result
// to Listener.Ended.
//
// It deletes a pod only after it has delivered the pod's result. If the collector is interrupted, a new one
// can therefore take over simply by reading the pods that remain.
type collector struct {
	*Cluster
	Listener
	want      campaign.Result   // the campaign and version that each pod's result must have
	numbers   campaign.Numbers  // the shard number of each of the Job's indexes
	delivered map[int]bool      // shard numbers whose result was delivered
	failures  map[int][]string  // the reasons why pods failed, by index
	tries     map[types.UID]int // failed reads of each pod's log; at logReadsMax the pod is ignored
	stuck     string            // the last reported reason why a pod cannot start

	lastActive     time.Time // when the Job last had a pod, or when the collector began
	isIdleReported bool      // the user knows that the Job has had no pod since lastActive
}

// errJobDeleted means that someone deleted the Job, which cancels the campaign.
var errJobDeleted = errors.New("the Job was removed")

// logReadsMax is the number of attempts to read a result from a finished pod's log.
const logReadsMax = 10

// idleMax is how long a Job may be without pods before the collector says so.
const idleMax = 10 * time.Second

// messageRunesMax limits the length of a pod's status message when the collector quotes it.
const messageRunesMax = 120

// collect polls the Job and delivers results until the Job has finished. It returns errJobDeleted if the Job is
// deleted or replaced.
func (c *collector) collect(ctx context.Context, job *batchv1.Job) (err error) {
	_, c.numbers, err = parseJob(job)
	if err != nil {
		return err
	}

	c.lastActive = time.Now()
	for {
		// Fetch the Job's status before listing its pods. If the status says that the Job has finished, no
		// pod can start later, so the list is complete.
		var now *batchv1.Job
		err := c.retry(ctx, c.Listener, func(ctx context.Context) (err error) {
			now, err = c.jobs.Get(ctx, job.Name, metav1.GetOptions{})
			return err
		})
		replaced := err == nil && now.UID != job.UID
		if apierrors.IsNotFound(err) || replaced {
			return errJobDeleted
		}
		if err != nil {
			return err
		}
		all, err := c.pollPods(ctx, job)
		if err != nil {
			return err
		}
		c.Progress(int(now.Status.Active))
		if all && isJobFinished(now) {
			return nil
		}
		c.reportIfIdle(job)
		if err := sleepUntilNextPoll(ctx); err != nil {
			return err
		}
	}
}

// reportIfIdle tells the user once that the Job has had no pods for idleMax. If a quota or an admission policy refuses the
// pods, Kubernetes keeps trying. It gives the reason only in an event, which Senkei may lack the right to read.
func (c *collector) reportIfIdle(job *batchv1.Job) {
	if c.isIdleReported || time.Since(c.lastActive) < idleMax {
		return
	}
	c.isIdleReported = true
	c.Tell(fmt.Sprintf("the Job has no pods, which a quota or a policy may refuse; see kubectl describe job %s -n %s",
		job.Name, c.Namespace))
}

// isJobFinished reports whether a Job has completed or failed, so that it starts no more pods.
func isJobFinished(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		isFinal := c.Type == batchv1.JobComplete || c.Type == batchv1.JobFailed
		return isFinal && c.Status == corev1.ConditionTrue
	})
}

// pollPods lists the Job's pods and delivers the results of those that have finished. It returns false if it
// could not read a finished pod's log and should try again.
func (c *collector) pollPods(ctx context.Context, job *batchv1.Job) (all bool, err error) {
	var list *corev1.PodList
	err = c.retry(ctx, c.Listener, func(ctx context.Context) (err error) {
		list, err = c.pods.List(ctx, metav1.ListOptions{
			LabelSelector: batchv1.ControllerUidLabel + "=" + string(job.UID),
		})
		return err
	})
	if err != nil {
		return false, err
	}
	all = true
	var done []corev1.Pod
	for _, pod := range list.Items {
		i, why := completionIndex(&pod), failureReason(&pod)
		if i < 0 || i >= len(c.numbers) || c.tries[pod.UID] >= logReadsMax {
			continue
		}

		c.lastActive, c.isIdleReported = time.Now(), false
		switch {
		case !isPodFinished(&pod):
			if what := pendingReason(&pod); what != "" && what != c.stuck {
				c.stuck = what
				c.Tell(fmt.Sprintf("pod %s waits: %s", pod.Name, textfmt.Truncate(what, messageRunesMax)))
			}
		case why != "":
			c.recordFailure(&pod, i, why)
		default:
			done = append(done, pod)
		}
	}
	for _, pod := range done { // a separate pass, so that all failed attempts are recorded first
		taken, err := c.deliver(ctx, &pod, completionIndex(&pod), list.Items)
		if err != nil {
			return false, err
		}
		all = all && taken
	}
	return all, nil
}

func isPodFinished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// pendingReason returns the reason why a pod cannot start, such as a full cluster or a missing image. It
// returns "" if the pod's status gives no reason.
func pendingReason(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return c.Message
		}
	}
	for _, s := range pod.Status.ContainerStatuses {
		if w := s.State.Waiting; w != nil && w.Message != "" {
			return w.Reason + ": " + w.Message
		}
	}
	return ""
}

// failureReason explains why a finished pod did not complete its shard, for example because it crashed.
//
// It returns "" if the pod exited with campaign.ExitValid, ExitFinding or ExitUnknown. All three mean that
// the shard ran to the end.
func failureReason(pod *corev1.Pod) string {
	for _, s := range pod.Status.ContainerStatuses {
		if t := s.State.Terminated; t != nil {
			if t.ExitCode >= campaign.ExitValid && t.ExitCode <= campaign.ExitUnknown {
				return ""
			}
			message := strings.TrimSpace(t.Message)
			message = message[strings.LastIndex(message, "\n")+1:]
			return strings.TrimSuffix(fmt.Sprintf("%s, exit code %d: %s", t.Reason, t.ExitCode, message), ": ")
		}
	}
	return cmp.Or(pod.Status.Reason, "it never ran") + " " + pod.Status.Message
}

// recordFailure records that a pod yielded no result, and reports the reason to the user. Later polls ignore
// the pod. The argument i is the pod's index in the Indexed Job.
func (c *collector) recordFailure(pod *corev1.Pod, i int, why string) {
	c.tries[pod.UID] = logReadsMax
	why = textfmt.Truncate(why, messageRunesMax)
	c.failures[i] = append(c.failures[i], why)
	c.Tell(fmt.Sprintf("shard %d, pod %s: %s", c.numbers[i], pod.Name, why))
}

// deliver reads the result from a pod's log, and passes it to Listener.Ended. It then deletes every finished
// pod of the same shard, including failed attempts. i is the pod's completion index, and "all" lists the
// Job's pods.
//
// A result of (false, nil) means that reading the log failed, and the caller should retry later.
func (c *collector) deliver(ctx context.Context, pod *corev1.Pod, i int, all []corev1.Pod) (taken bool, err error) {
	results, err := c.readResults(ctx, pod, c.numbers[i])
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	if err != nil {
		c.tries[pod.UID]++
		if c.tries[pod.UID] < logReadsMax {
			return false, nil
		}
		c.recordFailure(pod, i, err.Error())
		return true, nil
	}
	for _, r := range results {
		r.Done[0].Broken = c.earlierFailures(pod, i)
		if err := c.Ended(r); err != nil {
			return false, err
		}
	}
	c.delivered[c.numbers[i]] = true
	c.tries[pod.UID] = logReadsMax
	for _, p := range all {
		if completionIndex(&p) == i && isPodFinished(&p) {
			err := c.retry(ctx, c.Listener, func(ctx context.Context) error {
				return c.pods.Delete(ctx, p.Name, metav1.DeleteOptions{})
			})
			if err != nil && !apierrors.IsNotFound(err) {
				return false, err
			}
		}
	}
	return true, nil
}

// earlierFailures returns the reasons why earlier attempts at a pod's shard failed. i is the pod's completion
// index.
//
// A failed pod may have been deleted before the collector saw it. Kubernetes records the number of failed
// attempts in the annotations of the current pod, so each unseen attempt is listed with a generic reason.
func (c *collector) earlierFailures(pod *corev1.Pod, i int) []string {
	why, n := slices.Clone(c.failures[i]), 0
	for _, kind := range []string{
		batchv1.JobIndexFailureCountAnnotation, batchv1.JobIndexIgnoredFailureCountAnnotation,
	} {
		times, _ := strconv.Atoi(pod.Annotations[kind]) // a missing annotation counts as 0
		n += times
	}
	for len(why) < min(n, campaign.BrokenMax) {
		why = append(why, "the pod vanished")
	}
	return why[:min(len(why), campaign.BrokenMax)]
}

// readResults returns the results in a pod's log. Each result must be for the expected campaign, version and shard.
func (c *collector) readResults(ctx context.Context, pod *corev1.Pod, number int) ([]campaign.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	log, err := c.pods.GetLogs(pod.Name, &corev1.PodLogOptions{Container: container}).Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	results, err := campaign.ReadFrames(log)
	for _, r := range results {
		sameCampaign := r.Campaign == c.want.Campaign && r.ID == c.want.ID && r.Shards == c.want.Shards
		if !sameCampaign || r.Version != c.want.Version || r.Done[0].Number != number {
			return nil, errors.New("it is from another campaign, shard or version of Senkei")
		}
	}
	return results, err
}
