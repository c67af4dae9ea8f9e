package kubernetes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/gentype"
	"k8s.io/client-go/rest"
	restfake "k8s.io/client-go/rest/fake"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"

	"senkei/internal/campaign"
	"senkei/internal/dev/golden"
)

// attempt is the scripted outcome of one pod.
type attempt struct {
	exit   int32
	reason string
	log    string
	gone   bool // removed by hand
}

// fakeCluster fakes the API server and the Job controller. All pods of a Job finish as soon as it is created.
type fakeCluster struct {
	t        *testing.T
	campaign campaign.Campaign
	like     campaign.Result
	attempts map[int][]attempt // by shard number, in order; later attempts succeed
	logs     map[string]string // by pod name
	ended    bool              // whether Jobs end at once
	waits    string            // the reason why pods stay pending
	jobs     int
	away     func() error
	cluster  *Cluster
	tracker  clienttesting.ObjectTracker
	told     map[int][]campaign.Result
	said     []string
}

func newFakeCluster(t *testing.T, shards int) *fakeCluster {
	c, err := campaign.Read(strings.NewReader(fmt.Sprintf("name: a\nsimulations: [{profile: swarm, seeds: "+
		"1-1000, shards: %d}]", shards)))
	require.NoError(t, err)
	w := &fakeCluster{
		t: t, campaign: c, like: campaign.NewResult(c, "v1"), attempts: map[int][]attempt{}, logs: map[string]string{},
		told: map[int][]campaign.Result{}, ended: true, away: func() error { return nil },
	}
	codecs := serializer.NewCodecFactory(scheme)
	w.tracker = clienttesting.NewObjectTracker(scheme, codecs.UniversalDecoder())
	fake := &clienttesting.Fake{}
	fake.AddReactor("*", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		err := w.away()
		return err != nil, nil, err
	})
	fake.AddReactor("create", "jobs", w.runJob)
	fake.AddReactor("*", "*", clienttesting.ObjectReaction(w.tracker))
	w.cluster = &Cluster{Namespace: "ns", jobs: fakeJobs(fake), pods: podsWithLogs{fakePods(fake), w}}
	return w
}

// fakeJobs and fakePods use client-go's generic fake. Its typed fakes import every API group, which is more code to
// compile than all of Senkei.
func fakeJobs(fake *clienttesting.Fake) jobs {
	group := batchv1.SchemeGroupVersion
	return gentype.NewFakeClient(fake, "ns", group.WithResource("jobs"), group.WithKind("Job"),
		func() *batchv1.Job { return &batchv1.Job{} })
}

type fakePodClient = gentype.FakeClientWithList[*corev1.Pod, *corev1.PodList]

func fakePods(fake *clienttesting.Fake) *fakePodClient {
	group := corev1.SchemeGroupVersion
	return gentype.NewFakeClientWithList(fake, "ns", group.WithResource("pods"), group.WithKind("Pod"),
		func() *corev1.Pod { return &corev1.Pod{} },
		func() *corev1.PodList { return &corev1.PodList{} },
		func(to, from *corev1.PodList) { to.ListMeta = from.ListMeta },
		func(list *corev1.PodList) []*corev1.Pod { return gentype.ToPointerSlice(list.Items) },
		func(list *corev1.PodList, items []*corev1.Pod) { list.Items = gentype.FromPointerSlice(items) })
}

// podsWithLogs gives each pod its own log, which client-go's fake does not.
type podsWithLogs struct {
	*fakePodClient
	*fakeCluster
}

func (l podsWithLogs) GetLogs(name string, _ *corev1.PodLogOptions) *rest.Request {
	client := restfake.RESTClient{
		NegotiatedSerializer: serializer.NewCodecFactory(scheme).WithoutConversion(),
		GroupVersion:         corev1.SchemeGroupVersion,
		Client: restfake.CreateHTTPClient(func(*http.Request) (*http.Response, error) {
			return &http.Response{
				StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(l.logs[name])),
			}, l.away()
		}),
	}
	return client.Request()
}

// frame returns the log line of a pod that ran the shard.
func (c *fakeCluster) frame(number int, change func(*campaign.Result)) string {
	r := c.like
	r.Done = []campaign.Done{
		{
			Facts: campaign.Facts{Number: number, Part: "swarm register", Runs: 10},
			Cost:  campaign.Cost{Began: time.Unix(1, 0).UTC()},
		},
	}
	change(&r)
	var text bytes.Buffer
	require.NoError(c.t, campaign.WriteFrame(&text, r))
	return text.String()
}

// runJob plays the Job controller and the kubelets for a new Job.
func (c *fakeCluster) runJob(a clienttesting.Action) (bool, runtime.Object, error) {
	job := a.(clienttesting.CreateAction).GetObject().(*batchv1.Job).DeepCopy()
	if _, err := c.tracker.Get(a.GetResource(), "ns", job.Name); err == nil {
		return true, nil, apierrors.NewAlreadyExists(a.GetResource().GroupResource(), job.Name)
	}
	c.jobs++
	job.Namespace, job.UID = "ns", types.UID(fmt.Sprint("uid-", c.jobs))
	if c.ended {
		job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue}}
	}
	_, numbers, err := parseJob(job)
	require.NoError(c.t, err)
	for i, number := range numbers {
		for failures, over := 0, false; !over; failures++ {
			next := attempt{log: c.frame(number, func(*campaign.Result) {})}
			if all := c.attempts[number]; len(all) > 0 {
				next, c.attempts[number] = all[0], all[1:]
			}
			over = next.exit <= 2 && next.exit >= 0
			if next.gone {
				continue
			}
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
				Namespace: "ns", Name: fmt.Sprintf("%s-%d-%d-%d", job.Name, i, c.jobs, failures),
				UID:    types.UID(fmt.Sprint(c.jobs, i, failures)),
				Labels: map[string]string{batchv1.ControllerUidLabel: string(job.UID)},
				Annotations: map[string]string{
					batchv1.JobCompletionIndexAnnotation:   fmt.Sprint(i),
					batchv1.JobIndexFailureCountAnnotation: fmt.Sprint(failures),
				},
			}}
			pod.Status.Phase = corev1.PodFailed
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{
				{
					State: corev1.ContainerState{
						Terminated: &corev1.ContainerStateTerminated{
							ExitCode: next.exit, Reason: next.reason, Message: next.log,
						},
					},
				},
			}
			if c.waits != "" {
				pod.Status = corev1.PodStatus{
					Phase: corev1.PodPending,
					Conditions: []corev1.PodCondition{
						{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: c.waits},
					},
				}
			}
			c.logs[pod.Name] = next.log
			require.NoError(c.t, c.tracker.Add(pod))
		}
	}
	return true, job, c.tracker.Create(a.GetResource(), job, "ns")
}

func (c *fakeCluster) run(ctx context.Context) error {
	options := Options{Pods: 2, CPU: resource.MustParse("1"), Memory: resource.MustParse("1Gi")}
	return c.cluster.Run(ctx, c.campaign, c.missing(), options, c.like, Listener{
		Ended: func(r campaign.Result) error {
			c.told[r.Done[0].Number] = append(c.told[r.Done[0].Number], r)
			return nil
		},
		Progress: func(int) {},
		Tell:     func(text string) { c.said = append(c.said, text) },
	})
}

func (c *fakeCluster) missing() campaign.Numbers {
	return slices.DeleteFunc(campaign.AllNumbers(c.campaign), func(n int) bool { return len(c.told[n]) > 0 })
}

// requireEmpty fails the test if a Job or a pod remains.
func (c *fakeCluster) requireEmpty() {
	_, err := c.cluster.jobs.Get(c.t.Context(), campaign.JobName(c.campaign), metav1.GetOptions{})
	require.True(c.t, apierrors.IsNotFound(err))
}

func TestEachShardIsDeliveredOnceDespitePodFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t, 8)
		w.attempts[2] = []attempt{
			{exit: 255, reason: "Error", log: "starting\nsenkei: the disk is away"}, {exit: 255, reason: "Error"},
		}
		w.attempts[3] = []attempt{{exit: 137, reason: "OOMKilled"}}
		w.attempts[4] = []attempt{{exit: 143, gone: true}}
		w.attempts[5] = []attempt{{exit: 0, gone: true}} // removed after it ended: its result is lost
		w.attempts[6] = []attempt{
			{exit: 1, log: w.frame(6, func(r *campaign.Result) { r.Done[0].Failed, r.Done[0].First = 1, 1 })},
		}
		require.NoError(t, w.run(t.Context()))
		require.Empty(t, w.missing())
		for number, all := range w.told {
			require.Len(t, all, 1, "shard %d", number)
		}
		broken := func(number int) []string { return w.told[number][0].Done[0].Broken }
		require.Equal(t, []string{"Error, exit code 255: senkei: the disk is away", "Error, exit code 255"}, broken(2))
		require.Equal(t, []string{"OOMKilled, exit code 137"}, broken(3))
		require.Equal(t, []string{"the pod vanished"}, broken(4))
		require.Equal(t, 1, w.told[6][0].Done[0].Failed)
		require.Equal(t, 2, w.jobs, "what was lost is run again by a second Job")
		w.requireEmpty()
	})
}

func TestAPIServerOutageLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t, 5)
		asked, from := 0, time.Time{}
		w.away = func() error {
			if asked++; asked == 5 { // among the first logs
				from = time.Now()
			}
			if !from.IsZero() && time.Since(from) < 20*time.Second {
				return errors.New("connection refused")
			}
			return nil
		}
		require.NoError(t, w.run(t.Context()))
		require.Empty(t, w.missing())
		require.Contains(t, strings.Join(w.said, "\n"), "does not answer")
		w.requireEmpty()
	})
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t, 1)
		w.away = func() error { return errors.New("connection refused") }
		golden.Says(t, w.run(t.Context()))
	})
}

func TestNewCollectorResumesTheJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t, 6)
		w.ended = false
		ctx, die := context.WithTimeout(t.Context(), time.Minute)
		defer die()
		asked := 0
		w.away = func() error {
			if asked++; asked == 9 {
				die()
			}
			return nil
		}
		require.ErrorIs(t, w.run(ctx), context.Canceled)
		before := len(w.told)
		require.NotZero(t, before)
		require.NotEmpty(t, w.missing())

		text, err := w.cluster.Find(t.Context(), campaign.JobName(w.campaign))
		require.NoError(t, err)
		require.Equal(t, string(w.campaign.Text()), text)
		go func() { // the Job ends while the second run is watching
			time.Sleep(5 * time.Second)
			job, _ := w.cluster.jobs.Get(t.Context(), campaign.JobName(w.campaign), metav1.GetOptions{})
			job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}}
			_ = w.tracker.Update(batchv1.SchemeGroupVersion.WithResource("jobs"), job, "ns")
		}()
		require.NoError(t, w.run(t.Context()))
		require.Empty(t, w.missing())
		require.Equal(t, 1, w.jobs)
		w.requireEmpty()
	})
}

func TestDeletedJobIsNotRecreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t, 3)
		w.ended = false
		w.waits = "0/1 nodes are available: Insufficient memory."
		go func() {
			time.Sleep(5 * time.Second)
			_ = w.tracker.Delete(batchv1.SchemeGroupVersion.WithResource("jobs"), "ns", campaign.JobName(w.campaign))
		}()
		require.NoError(t, w.run(t.Context()))
		require.Equal(t, 1, w.jobs)
		require.Len(t, w.said, 2, "what pods wait for is told once")
		golden.Says(t, w.said)
	})
}

func TestAJobWithoutPodsIsReportedOnce(t *testing.T) {
	for _, hasPods := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			w := newFakeCluster(t, 1)
			w.ended, w.waits = false, "Insufficient memory."
			w.attempts[1] = []attempt{{gone: !hasPods}}
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()

			require.ErrorIs(t, w.run(ctx), context.DeadlineExceeded)
			require.Len(t, w.said, 1)
			require.Equal(t, !hasPods, strings.Contains(w.said[0], "kubectl describe job "+campaign.JobName(w.campaign)))
		})
	}
}

func TestAnExpiredCredentialCostsOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for expiresAt := 1; expiresAt <= 6; expiresAt++ { // each request of a run in turn
			w := newFakeCluster(t, 1)
			asked := 0
			w.away = func() error {
				if asked++; asked == expiresAt {
					return apierrors.NewUnauthorized("expired")
				}
				return nil
			}
			require.NoError(t, w.run(t.Context()))
			require.Empty(t, w.missing())
			w.requireEmpty()
		}

		w := newFakeCluster(t, 1)
		w.away = func() error { return apierrors.NewUnauthorized("revoked") }
		require.True(t, apierrors.IsUnauthorized(w.run(t.Context())))
	})
}

func TestDollarSignsReachThePodsAndComeBack(t *testing.T) {
	const text = "a $ b $$ c $(HOME) $$$"
	job := &batchv1.Job{}
	job.Spec.Template.Spec = podSpec(text, campaign.Numbers{1}, Options{}, nil)
	require.Equal(t, "a $$ b $$$$ c $$(HOME) $$$$$$", job.Spec.Template.Spec.Containers[0].Env[0].Value)

	parsed, _, err := parseJob(job)
	require.NoError(t, err)
	require.Equal(t, text, parsed)
}

func TestPodsGetOnlyTheCredentialsOfTheCampaignsFile(t *testing.T) {
	t.Setenv("SENKEI_SET_PASSWORD", "pa$s")
	t.Setenv("MY_TOKEN", "mine")
	c := campaign.Campaign{Name: "live", Runs: &campaign.Runs{}}
	c.Runs.Arguments = []string{"--set=password=env:SENKEI_SET_PASSWORD", "--set", "token=env:MY_TOKEN"}

	job, err := NewJob(c, campaign.Numbers{1}, Options{})
	require.NoError(t, err)
	require.Equal(t, []corev1.EnvVar{{Name: "SENKEI_SET_PASSWORD", Value: "pa$$s"}}, job.Spec.Template.Spec.Containers[0].Env[1:])
}

func TestBadPodLogAffectsOnlyItsShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t, 6)
		hostile := map[int]string{
			1: w.frame(2, func(*campaign.Result) {}),
			2: w.frame(2, func(r *campaign.Result) { r.ID = "0123456789abcdef" }),
			3: w.frame(3, func(r *campaign.Result) { r.Version = "v2" }),
			4: strings.Repeat("senkei-result ", 3<<20),
			5: "\x1b[2J" +
				strings.Replace(w.frame(5, func(*campaign.Result) {}), "senkei-result ", "senkei-result 0", 1),
		}
		for number, log := range hostile {
			for range 20 {
				w.attempts[number] = append(w.attempts[number], attempt{log: log})
			}
		}
		require.NoError(t, w.run(t.Context()))
		require.Equal(t, campaign.Numbers(slices.Sorted(maps.Keys(hostile))), w.missing())
		require.Len(t, w.told[6], 1)
		w.requireEmpty()
	})
}

func TestManifestIsAValidJob(t *testing.T) {
	w := newFakeCluster(t, 40)
	o := Options{Pods: 16, CPU: resource.MustParse("1"), Memory: resource.MustParse("512Mi"), Claim: "runs"}
	job, err := NewJob(w.campaign, campaign.AllNumbers(w.campaign), o)
	require.NoError(t, err)
	var text bytes.Buffer
	require.NoError(t, Write(&text, job))
	var read batchv1.Job
	require.NoError(t, yaml.UnmarshalStrict(text.Bytes(), &read))
	carried, numbers, err := parseJob(&read)
	require.NoError(t, err)
	require.Equal(t, string(w.campaign.Text()), carried)
	require.Equal(t, campaign.AllNumbers(w.campaign), numbers)
	require.Equal(t, int32(40), *read.Spec.Completions)
	require.Equal(t, int32(16), *read.Spec.Parallelism)
	require.Equal(t, "runs", read.Spec.Template.Spec.Volumes[0].PersistentVolumeClaim.ClaimName)

	w.campaign.Histories = &campaign.Histories{Files: []string{"a.jsonl"}}
	_, err = NewJob(w.campaign, campaign.AllNumbers(w.campaign), o)
	golden.Says(t, err)
	w.campaign.Histories, w.campaign.Plans = nil, []string{strings.Repeat("x", campaignBytesMax)}
	_, err = NewJob(w.campaign, campaign.AllNumbers(w.campaign), o)
	golden.Says(t, err)
}
