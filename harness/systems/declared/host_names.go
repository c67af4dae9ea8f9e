package declared

import (
	"net"
	"net/url"
	"strings"

	"senkei/history"
)

// nodeWithHost returns the node that a host name or an address refers to, or "" if there is none. The
// argument may look like db1, db1:4002 or http://db1:4001. Host names are known only for nodes that come from
// a compose file. s.mu must be held.
func (s *System) nodeWithHost(name string) history.NodeID {
	if u, err := url.Parse(name); err == nil && u.Host != "" {
		name = u.Host
	}
	if host, _, err := net.SplitHostPort(name); err == nil {
		name = host
	}
	return s.hosts[strings.ToLower(name)]
}

// learnHostNames records the host names of nodes. If several nodes share a name, that name is not used to identify any
// node. s.mu must be held.
func (s *System) learnHostNames(names map[history.NodeID][]string) {
	if len(names) == 0 {
		return
	}
	s.hosts = map[string]history.NodeID{}
	for id, hosts := range names {
		for _, host := range hosts {
			host = strings.ToLower(host)
			if other, seen := s.hosts[host]; seen && other != id {
				s.hosts[host] = ""
			} else {
				s.hosts[host] = id
			}
		}
	}
}
