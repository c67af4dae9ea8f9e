// Package kubernetes runs the shards of a campaign on a Kubernetes cluster.
//
// A campaign is an Indexed Job with one index per shard, so Kubernetes does all scheduling and retrying. The
// Job contains the campaign's YAML, so any senkei process that finds the Job can resume the campaign. Each
// pod prints its result to its log. The logs are untrusted input.
//
// [Connect] finds the cluster, [NewJob] builds the Job, and [Cluster.Run] runs it and collects the results.
package kubernetes
