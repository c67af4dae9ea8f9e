package campaign

// The environment variables of a pod. The index is the pod's index in an Indexed Job, from 0.
const (
	CampaignVariable = "SENKEI_CAMPAIGN"
	IndexVariable    = "JOB_COMPLETION_INDEX"
)

// PodFolder is where a pod keeps what it records: a volume claim, or it goes with the pod.
const PodFolder = "/store"

// JobName names the Job of a campaign: two that ask for the same have the same.
func JobName(c Campaign) string { return c.Name + "-" + c.ID()[:8] }
