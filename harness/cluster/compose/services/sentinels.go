package services

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file tells Redis' Sentinels from its servers. Both often run the same image, and the Sentinels may be the larger
// group, but they store no data.

const (
	redisPort = 6379
	// sentinelName is the name of the Sentinels' group, and of their port in a description.
	sentinelName = "sentinel"
)

var (
	redisName = regexp.MustCompile(`(?i)redis|valkey`)
	// redisToolName matches web consoles, which are named after Redis but are no servers.
	redisToolName = regexp.MustCompile(`(?i)commander|insight`)
	// dataNodeName matches the names of servers, such as sentinel-demo-master.
	dataNodeName = regexp.MustCompile(`(?i)master|primary|replica|slave`)
)

// Sentinels returns the services that run only a Redis Sentinel. It returns nil unless some other service runs a Redis
// server, because a service that is named after Sentinel may otherwise run both.
func (p *Project) Sentinels() []*Service {
	var sentinels []*Service
	hasServer := false
	for _, s := range p.Services {
		switch {
		case p.IsJob(s.Name):
		case s.looksLikeSentinel():
			sentinels = append(sentinels, s)
		case s.looksLikeRedisServer():
			hasServer = true
		}
	}

	if !hasServer {
		return nil
	}
	return sentinels
}

// pairSentinels gives each node of the store one of the Sentinels, if those are services of their own and the
// description has a port for them. The description expects a Sentinel beside each server, and that one stands in for it.
func (l *Layout) pairSentinels(described []cluster.Port) {
	port := slices.IndexFunc(described, func(p cluster.Port) bool { return p.Name == sentinelName && p.Number != 0 })
	role := slices.IndexFunc(l.Roles, func(r cluster.Role) bool { return r.Name == sentinelName })
	if port <= 0 || role <= 0 {
		return
	}

	sentinels := l.Roles[role].Nodes
	for _, n := range sentinels {
		p := described[port]
		if own := l.Project.Service(string(n)).Ports; len(own) > 0 && !slices.Contains(own, p.Number) {
			p.Number = own[0]
		}
		l.ports[n] = []cluster.Port{p}
	}

	l.sentinels = map[history.NodeID]history.NodeID{}
	for i, n := range l.Roles[0].Nodes {
		l.sentinels[n] = sentinels[i%len(sentinels)]
	}
}

// ServerOf returns the node that answers the requests to the named port of node n. That is n itself, unless the port is
// that of a Sentinel which runs as another service.
func (l *Layout) ServerOf(n history.NodeID, port string) history.NodeID {
	if sentinel, ok := l.sentinels[n]; ok && port == sentinelName {
		return sentinel
	}
	return n
}

func (s *Service) looksLikeSentinel() bool {
	args := slices.Concat(s.Entrypoint, s.Command)
	if slices.Contains(args, "--sentinel") || len(args) > 0 && strings.HasSuffix(args[0], "-sentinel") {
		return true
	}
	if dataNodeName.MatchString(s.Name) || slices.Contains(s.Ports, redisPort) {
		return false
	}
	return strings.Contains(strings.ToLower(s.Name), "sentinel") || strings.Contains(path.Base(s.Image), "-sentinel")
}

func (s *Service) looksLikeRedisServer() bool {
	words := strings.Join(slices.Concat([]string{s.Name, s.Image}, s.Command), " ")
	if looksLikeHelper(s) || redisToolName.MatchString(words) {
		return false
	}
	return redisName.MatchString(words) || dataNodeName.MatchString(s.Name) || slices.Contains(s.Ports, redisPort)
}
