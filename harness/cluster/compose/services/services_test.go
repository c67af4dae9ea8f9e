package services

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// project returns a project with a service for each word NAME or NAME=IMAGE.
func project(words string) *Project {
	p := &Project{}
	for word := range strings.FieldsSeq(words) {
		name, image, _ := strings.Cut(word, "=")
		p.Services = append(p.Services, &Service{Name: name, Image: image})
	}
	return p
}

func TestNodesAreGuessedFromNames(t *testing.T) {
	for _, c := range []struct{ system, services, want string }{
		{"", "db1 db2 db3 haproxy init", "db1 db2 db3"},
		{"", "redis-init redis-node-0 redis-node-1", "redis-node-0 redis-node-1"},
		{"", "node_a node_b node_c web", "node_a node_b node_c"},
		{"", "nodeA nodeB ui", "nodeA nodeB"},
		{"", "node node2 node3", "node node2 node3"},
		{"", "n1-store n2-store grafana", "n1-store n2-store"},
		{"", "client1 client2 client3 server1 server2", "server1 server2"},
		{"", "etcd1 etcd2 etcd3 haproxy patroni1 patroni2 patroni3", "patroni1 patroni2 patroni3"},
		{"etcd", "etcd1 etcd2 etcd3 haproxy patroni1 patroni2 patroni3", "etcd1 etcd2 etcd3"},
		{"", "primary=pg replica1=pg replica2=pg master=other", "primary replica1 replica2"},
		{"", "alpha=kv beta=kv gamma=kv proxy=kv grafana=g", "alpha beta gamma"},
		{"redis", "cache=redis:7 web=mine", "cache"},
		{"redis-sentinel", "master=redis replica=redis sentinel1=redis sentinel2=redis sentinel3=redis", "master replica"},
		{"redis-sentinel", "master=redis sentinel1=redis sentinel2=redis slave1=redis slave2=redis", "master slave1 slave2"},
		{"redis-sentinel", "db1=redis db2=redis s1=x/redis-sentinel s2=x/redis-sentinel s3=x/redis-sentinel", "db1 db2"},
		// These run a server each, beside their Sentinel.
		{"redis-sentinel", "redis-sentinel-1=both redis-sentinel-2=both ui=redisinsight", "redis-sentinel-1 redis-sentinel-2"},
	} {
		groups := project(c.services).Groups(c.system, 0)
		require.Equal(t, c.want, strings.Join(groups[0].Names(), " "), c.services)
	}
}

func TestAJobIsNoNode(t *testing.T) {
	p := project("step0 step1 step2")
	p.Service("step1").DependsOn = []Dependency{{Service: "step0", Condition: Completed}}
	require.Equal(t, []string{"step1", "step2"}, p.Groups("", 0)[0].Names())
}

// store is a system with the given client port.
type store struct {
	cluster.System
	port int
}

func (store) Name() string { return "store" }

func (s store) Ports() []cluster.Port {
	return []cluster.Port{{Name: "client", Number: s.port}, {Name: "peer"}}
}

func TestLayoutHasNodesASecondTierAndHelpers(t *testing.T) {
	l, err := NewLayout(project("app1 app2 etcd1 etcd2 lb pg1 pg2"), store{port: 5432}, Choice{})
	require.NoError(t, err)
	require.Equal(t, []string{
		"Nodes: pg1:5432, pg2:5432 (a guess; --compose-nodes and --compose-port override it)",
		"Hit by faults, but not used by clients: etcd1, etcd2",
		"Also started: app1, app2, lb",
	}, l.Describe())
	require.Equal(t, []history.NodeID{"pg1", "pg2"}, l.Roles.ClientNodes())
}

func TestClientPortIsTheUsersThenTheSystemsThenTheFiles(t *testing.T) {
	p := project("db1 db2")
	p.Services[0].Ports = []int{8001, 9001}
	p.Services[1].Ports = []int{8002}
	for _, c := range []struct{ chosen, described, want int }{{1, 2, 1}, {0, 2, 2}, {0, 0, 8002}} {
		l, err := NewLayout(p, store{port: c.described}, Choice{Port: c.chosen})
		require.NoError(t, err)
		require.Equal(t, []cluster.Port{{Name: "client", Number: c.want}}, l.Ports("db2"))
	}
}

func TestLayoutErrorsNameTheRemedy(t *testing.T) {
	_, err := NewLayout(project("db1 db2"), store{}, Choice{})
	require.ErrorContains(t, err, "--compose-port")
	_, err = NewLayout(project("app"), store{port: 1}, Choice{})
	require.ErrorContains(t, err, "--compose-nodes")
	_, err = NewLayout(project("db1 db2"), store{port: 1}, Choice{Nodes: []string{"db3"}})
	require.ErrorContains(t, err, "the services are db1, db2")
	for _, names := range []string{"-db1 -db2", ".."} {
		_, err = NewLayout(project(names), store{port: 1}, Choice{})
		require.ErrorContains(t, err, "start with a letter or a digit")
	}
}

// watchedStore is a system with a port for Sentinels.
type watchedStore struct{ store }

func (watchedStore) Ports() []cluster.Port {
	return []cluster.Port{{Name: "redis", Number: 6379}, {Name: "sentinel", Number: 26379}}
}

func TestSentinelsApartAnswerForTheServers(t *testing.T) {
	p := project("db1=redis db2=redis db3=redis sentinel1=redis sentinel2=redis")
	p.Service("sentinel2").Ports = []int{5000}
	l, err := NewLayout(p, watchedStore{}, Choice{})
	require.NoError(t, err)

	require.Equal(t, []history.NodeID{"db1", "db2", "db3"}, l.Roles[0].Nodes)
	for n, sentinel := range map[history.NodeID]history.NodeID{"db1": "sentinel1", "db2": "sentinel2", "db3": "sentinel1"} {
		require.Equal(t, sentinel, l.ServerOf(n, "sentinel"))
		require.Equal(t, n, l.ServerOf(n, "redis"))
	}
	require.Equal(t, []cluster.Port{{Name: "sentinel", Number: 26379}}, l.Ports("sentinel1"))
	require.Equal(t, []cluster.Port{{Name: "sentinel", Number: 5000}}, l.Ports("sentinel2"))
}
