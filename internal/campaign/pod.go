package campaign

// These environment variables tell a Kubernetes pod which shard to run. CampaignVariable holds the campaign's
// YAML. Kubernetes sets IndexVariable to the pod's index in its Indexed Job, counted from 0.
const (
	CampaignVariable = "SENKEI_CAMPAIGN"
	IndexVariable    = "JOB_COMPLETION_INDEX"
)

// PodFolder is a pod's output directory. Its contents are lost with the pod, unless a volume claim is mounted there.
const PodFolder = "/store"

// PodImage is the pods' default image, which "make image-farm" builds. Its name has a registry, so that a node that lacks
// the image does not pull a stranger's from Docker Hub.
const PodImage = "localhost/senkei/senkei"

// JobName returns the name of a campaign's Kubernetes Job. Equal campaigns have the same name.
func JobName(c Campaign) string { return c.Name + "-" + c.ID()[:8] }
