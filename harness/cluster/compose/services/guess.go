package services

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// This file guesses which services of a compose file are replicas of one store, mainly from their names. To
// override the guess, the user names the nodes of the store under test in Choice.Nodes.

// A Group is a set of services in a compose file that we guess to be replicas of one program. The guess is based
// on similar names, such as db1 and db2, or failing that, on a shared image.
type Group struct {
	Name     string // the common part of their names, such as "etcd"
	Services []*Service
}

// Names returns the names of the group's services.
func (g Group) Names() []string {
	var names []string
	for _, s := range g.Services {
		names = append(names, s.Name)
	}
	return names
}

var (
	// replicaName matches a name with a replica number or letter, such as db1, db-02, db_b or node1-db. Its
	// submatches are the text before and after that number or letter.
	replicaName = regexp.MustCompile(`^(.*?)(?:[-_.]?[0-9]+|[-_.][a-z]|[A-Z])$|^(.*?)[-_.]?[0-9]+([-_.][^0-9]*)$`)
	// firstNodeName matches names such as "primary" or "seed". A service with such a name often belongs to
	// the same store as some numbered services, such as "replica1" and "replica2"; see joinFirstNodes.
	firstNodeName = regexp.MustCompile(`(?i)leader|primary|master|seed`)
	// helperName matches the names of services that store no data, although they are sometimes numbered like replicas.
	helperName = regexp.MustCompile(`(?i)client|proxy|nginx|init|setup|worker|exporter|app|^lb$`)
)

// stem returns a service's name without its replica number or letter: "db" for "db-02".
func stem(name string) string {
	m := replicaName.FindStringSubmatch(name)
	if m == nil {
		return name
	}
	return m[1] + m[2] + m[3]
}

// Groups finds the groups of services that look like replicas of one program. The group that is most likely
// to be the store under test comes first. The arguments help with that guess: system is the store's name,
// and port is its client port, or 0 if unknown.
//
// Services are grouped by name, as with db1 and db2. Only if that yields no group are they grouped by image.
// Images are a worse guide, because an init job or a load balancer often uses the same image as the nodes.
func (p *Project) Groups(system string, port int) []Group {
	candidates := slices.DeleteFunc(slices.Clone(p.Services), func(s *Service) bool { return p.IsJob(s.Name) })
	sentinels := p.Sentinels()
	candidates = slices.DeleteFunc(candidates, func(s *Service) bool { return slices.Contains(sentinels, s) })

	groups := groupBy(candidates, func(s *Service) string { return stem(s.Name) })
	groups = joinFirstNodes(groups)
	groups = slices.DeleteFunc(groups, func(g Group) bool { return len(g.Services) < 2 })
	if len(groups) == 0 {
		groups = groupBy(slices.DeleteFunc(candidates, looksLikeHelper), (*Service).source)
		for i := range groups {
			groups[i].Name = groups[i].Services[0].Name
		}
	}
	slices.SortStableFunc(groups, func(a, b Group) int {
		return cmp.Or(
			cmp.Compare(b.score(system, port), a.score(system, port)),
			cmp.Compare(len(b.Services), len(a.Services)),
		)
	})

	if len(sentinels) > 0 {
		groups = append(groups, Group{Name: sentinelName, Services: sentinels})
	}
	return groups
}

// Replicas returns the services of the likeliest group, or nil if no two services look alike.
func (p *Project) Replicas() []*Service {
	groups := p.Groups("", 0)
	if len(groups) == 0 || len(groups[0].Services) < 2 {
		return nil
	}
	return groups[0].Services
}

// OmissionAdvice returns a line break and the advice to leave out a service that cannot run. It returns "" if s is a
// replica or the only service.
func (p *Project) OmissionAdvice(s *Service) string {
	if len(p.Services) == 1 || slices.Contains(p.Replicas(), s) {
		return ""
	}
	return "\nIf the test does not need " + s.Name + `, leave it out: add "profiles: [unused]" to it and to any service ` +
		"that depends on it"
}

func looksLikeHelper(s *Service) bool { return helperName.MatchString(stem(s.Name)) }

// source returns the service's image name, or a string made from its build settings. Services with the same
// result run the same image.
func (s *Service) source() string {
	if s.Build != nil {
		return strings.Join([]string{s.Build.Context, s.Build.Dockerfile, s.Build.Inline, s.Build.Target}, "\x00")
	}
	return s.Image
}

func groupBy(services []*Service, key func(*Service) string) []Group {
	var groups []Group
	for _, s := range services {
		i := slices.IndexFunc(groups, func(g Group) bool { return g.Name == key(s) })
		if i < 0 {
			i = len(groups)
			groups = append(groups, Group{Name: key(s)})
		}
		groups[i].Services = append(groups[i].Services, s)
	}
	return groups
}

// joinFirstNodes handles stores whose first node is named differently from the rest. For example, grouping by
// name puts the service "primary" in one group, and "replica1" and "replica2" in another. If they run the same
// image, joinFirstNodes adds "primary" to the front of the replicas' group.
func joinFirstNodes(groups []Group) []Group {
	for _, lone := range groups {
		if len(lone.Services) != 1 || !firstNodeName.MatchString(lone.Name) {
			continue
		}
		for i, g := range groups {
			if len(g.Services) > 1 && g.Services[0].source() == lone.Services[0].source() {
				groups[i].Services = slices.Concat(lone.Services, g.Services)
				break
			}
		}
	}
	return groups
}

// score rates how likely it is that the group is the store under test. The weights are heuristic, and only the order of
// the scores matters.
func (g Group) score(system string, port int) int {
	first := g.Services[0]
	family, _, _ := strings.Cut(system, "-") // redis-cluster runs on the image of redis
	score := 0
	if family != "" && strings.Contains(g.Name, family) {
		score += 4
	}
	if slices.Contains(first.Ports, port) {
		score += 2
	}
	if family != "" && strings.Contains(first.Image, family) {
		score++
	}
	if looksLikeHelper(first) {
		score -= 3
	}
	if g.isCoordinator() {
		score--
	}
	return score
}

// isCoordinator reports whether the group is a coordination service, such as etcd or ZooKeeper. Such a
// service is often just a dependency of the store under test.
func (g Group) isCoordinator() bool {
	return slices.Contains([]string{"etcd", "zookeeper", "zk", "consul"}, g.Name)
}
