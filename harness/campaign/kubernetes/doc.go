// Package kubernetes runs the shards of a campaign on a cluster, as an Indexed Job. Senkei adds nothing that
// schedules, retries or stores. The Job holds the campaign, so any senkei that finds the Job can continue it.
// Results arrive through the pods' logs, which are not trusted. Start at Connect, NewJob and Cluster.Run.
//
//	job.go      NewJob: the Job that runs shards; what a pod is told, and what its exit codes mean
//	cluster.go  Cluster: the three kinds of requests that are made of the API server
//	run.go      Cluster.Run: one Job after the other until no shard is missing
//	collect.go  what the pods of a Job have said, each shard as it ends
package kubernetes
