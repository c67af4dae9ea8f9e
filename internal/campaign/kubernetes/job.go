package kubernetes

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"senkei/internal/base/redact"
	"senkei/internal/campaign"
)

// This file translates a campaign into a Kubernetes Job, and back.
//
// The Job is the only place that stores a running campaign's YAML and shard numbers. To resume the campaign,
// Senkei reads them back from the Job, so parseJob must be able to read whatever podSpec writes.

// container is the name of a pod's only container.
const container = "senkei"

const (
	// retriesMax is how many times a shard is retried if its pods fail.
	retriesMax = 5
	// podSecondsMax limits how long a shard's pod may run. It equals the longest duration that
	// campaign.ReadResult accepts for a shard, so the result of a longer run would be rejected anyway.
	podSecondsMax = 24 * 60 * 60
	// finishedJobSeconds is how long Kubernetes keeps a finished Job whose results nobody collected.
	finishedJobSeconds = 7 * 24 * 60 * 60
	// campaignBytesMax limits the size of the campaign's text. Pods receive the text in an environment variable, and
	// Linux limits the size of a variable.
	campaignBytesMax = 100 << 10
)

// Options configures the pods of a campaign.
type Options struct {
	Image  string            // campaign.PodImage if empty
	Pods   int               // maximum number that run at once
	CPU    resource.Quantity // per pod; CPU and Memory are each both request and limit
	Memory resource.Quantity
	Claim  string // volume claim for saved runs; if empty, they are lost with their pods
}

// NewJob returns an Indexed Job in which the pod with index i runs the shard numbers[i]. It fails if the
// campaign is too large for a pod. It also fails if the campaign checks history files, because pods cannot
// read this machine's files.
func NewJob(c campaign.Campaign, numbers campaign.Numbers, o Options) (*batchv1.Job, error) {
	text := string(c.Text())
	if len(text) > campaignBytesMax {
		return nil, fmt.Errorf("the campaign takes %d bytes, and a pod gets at most %d: leave plans out, "+
			"or put them into a campaign of their own", len(text), campaignBytesMax)
	}
	if c.Histories != nil {
		return nil, fmt.Errorf("histories are files of this machine: check them here, in a campaign of their own")
	}
	name, n := campaign.JobName(c), int32(len(numbers))
	labels := map[string]string{"app.kubernetes.io/name": "senkei", "app.kubernetes.io/instance": name}
	pod := podSpec(text, numbers, o, labels)
	pod.Containers[0].Env = append(pod.Containers[0].Env, exportedCredentials(c)...)

	return &batchv1.Job{
		TypeMeta:   metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"},
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels},
		Spec: batchv1.JobSpec{
			CompletionMode:          new(batchv1.IndexedCompletion),
			Completions:             &n,
			Parallelism:             new(min(n, int32(o.Pods))),
			BackoffLimitPerIndex:    new(int32(retriesMax)),
			MaxFailedIndexes:        &n, // a shard that finds a bug fails, but must not stop the others
			PodFailurePolicy:        failurePolicy(),
			TTLSecondsAfterFinished: new(int32(finishedJobSeconds)),
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       pod,
			},
		},
	}, nil
}

// exportedCredentials returns the variables into which Senkei has moved the credentials of the campaign's file. The user's
// own variables stay on this machine.
func exportedCredentials(c campaign.Campaign) (variables []corev1.EnvVar) {
	if c.Runs == nil {
		return nil
	}
	for _, name := range redact.ReferencedVariables(c.Runs.Arguments) {
		if value := os.Getenv(name); value != "" && strings.HasPrefix(name, redact.ExportPrefix) {
			variables = append(variables, corev1.EnvVar{Name: name, Value: escapeVariable(value)})
		}
	}
	return variables
}

// failurePolicy returns the rules by which Kubernetes decides whether to retry a failed pod. If no rule
// matches, as for exit code 255 or running out of memory, the pod is retried up to retriesMax times.
func failurePolicy() *batchv1.PodFailurePolicy {
	return &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{
		{ // The pod was evicted or lost its node. The retry does not count against the limit.
			Action: batchv1.PodFailurePolicyActionIgnore,
			OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{
				{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue},
			},
		},
		{ // A finding, an unknown verdict or an invalid campaign would only repeat, so do not retry.
			Action: batchv1.PodFailurePolicyActionFailIndex,
			OnExitCodes: &batchv1.PodFailurePolicyOnExitCodesRequirement{
				ContainerName: new(container), Operator: batchv1.PodFailurePolicyOnExitCodesOpIn,
				Values: []int32{campaign.ExitFinding, campaign.ExitUnknown, campaign.ExitUsage},
			},
		},
	}}
}

// podSpec returns the spec of an unprivileged pod that runs "senkei campaign shard". The text argument is
// the campaign's YAML.
func podSpec(text string, numbers campaign.Numbers, o Options, labels map[string]string) corev1.PodSpec {
	nobody := int64(65534)
	resources := corev1.ResourceList{corev1.ResourceCPU: o.CPU, corev1.ResourceMemory: o.Memory}
	store := corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	if o.Claim != "" {
		store = corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: o.Claim},
		}
	}
	return corev1.PodSpec{
		RestartPolicy:                corev1.RestartPolicyNever,
		ActiveDeadlineSeconds:        new(int64(podSecondsMax)),
		AutomountServiceAccountToken: new(false),
		EnableServiceLinks:           new(false),
		SecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: &nobody, RunAsGroup: &nobody, FSGroup: &nobody,
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		TopologySpreadConstraints: []corev1.TopologySpreadConstraint{{
			MaxSkew: 1, TopologyKey: corev1.LabelHostname, WhenUnsatisfiable: corev1.ScheduleAnyway,
			LabelSelector: &metav1.LabelSelector{MatchLabels: labels},
		}},
		Volumes: []corev1.Volume{
			{Name: "store", VolumeSource: store},
			{Name: "tmp", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}},
		},
		Containers: []corev1.Container{{
			Name:            container,
			Image:           cmp.Or(o.Image, campaign.PodImage),
			ImagePullPolicy: corev1.PullIfNotPresent,
			// Pass --jobs, so that Senkei starts one worker process for each CPU in the pod's limit. The
			// flag's default is runtime.NumCPU, which ignores that limit.
			Args: []string{
				"campaign", "shard", numbers.String(), "--out", campaign.PodFolder, "--jobs",
				strconv.FormatInt(o.CPU.Value(), 10),
			},
			Env:                      []corev1.EnvVar{{Name: campaign.CampaignVariable, Value: escapeVariable(text)}},
			WorkingDir:               campaign.PodFolder,
			Resources:                corev1.ResourceRequirements{Requests: resources, Limits: resources},
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			VolumeMounts: []corev1.VolumeMount{
				{Name: "store", MountPath: campaign.PodFolder}, {Name: "tmp", MountPath: "/tmp"},
			},
			SecurityContext: &corev1.SecurityContext{
				AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
				Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			},
		}},
	}
}

// escapeVariable returns the value that makes a container's variable hold text. Kubernetes expands "$(NAME)" in a value,
// and reduces "$$" to "$".
func escapeVariable(text string) string { return strings.ReplaceAll(text, "$", "$$") }

// unescapeVariable undoes [escapeVariable].
func unescapeVariable(value string) string { return strings.ReplaceAll(value, "$$", "$") }

// Write writes a Job as YAML, for kubectl apply.
func Write(w io.Writer, job *batchv1.Job) error {
	text, err := yaml.Marshal(job)
	if err != nil {
		return err
	}
	_, err = w.Write(text)
	return err
}

// parseJob recovers the campaign's text and the shard numbers from a Job that NewJob built. It expects the shard
// numbers in the container's third argument, where podSpec puts them.
func parseJob(job *batchv1.Job) (text string, numbers campaign.Numbers, err error) {
	if all := job.Spec.Template.Spec.Containers; len(all) == 1 && len(all[0].Args) > 2 {
		numbers, err = campaign.ParseNumbers(all[0].Args[2])
		for _, v := range all[0].Env {
			if v.Name == campaign.CampaignVariable && err == nil {
				return unescapeVariable(v.Value), numbers, nil
			}
		}
	}
	return "", nil, fmt.Errorf("the Job %s does not belong to a campaign", job.Name)
}

// completionIndex returns a pod's completion index, counted from 0, or -1 if it has none.
func completionIndex(pod *corev1.Pod) int {
	i, err := strconv.Atoi(pod.Annotations[batchv1.JobCompletionIndexAnnotation])
	if err != nil {
		return -1
	}
	return i
}
