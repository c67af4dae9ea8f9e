package scaffold

import (
	"regexp"
	"slices"
	"strings"

	"senkei/internal/scaffold/gosource"
)

// This file tells from the names of a server's settings what they mean. A setting whose meaning is not evident gets
// none, because a wrong value is harder to notice than a missing one.

// A meaning is what a setting tells a server.
type meaning int

const (
	noMeaning meaning = iota
	nodeID
	listenAddress // host:port, or only the port
	listenHost
	advertisedAddress
	memberList
	clusterSize
	joinAddress
	bootstrapSwitch
	dataPath
)

// An audience is the kind of callers for which a server has an address.
type audience string

const (
	forAnyone  audience = "server"
	forClients audience = "client"
	forHTTP    audience = "http"
	forRPC     audience = "rpc"
	forPeers   audience = "peer"
	forMetrics audience = "metrics"
)

// A knownSetting is a setting whose meaning is evident.
type knownSetting struct {
	gosource.Setting
	index    int // in the server's settings
	meaning  meaning
	audience audience
}

func wholeName(pattern string) *regexp.Regexp { return regexp.MustCompile("^(?:" + pattern + ")$") }

const (
	audienceWord = `(?:client|api|kv|service|http|web|rest|grpc|rpc|tcp|raft|peer|cluster|internal|paxos|metrics|` +
		`server|node|my|local|self)`
	addressWord = `(?:addr|address|port|endpoint|urls?)`
)

// meaningNames holds the usual names of settings, in lower case and without punctuation. The first match decides.
var meaningNames = []struct {
	meaning
	*regexp.Regexp
}{
	{nodeID, wholeName(`(raft)?(node|server|replica|peer|member|my|self|local)?(id|name|index|idx)|me|node|self|local`)},
	{clusterSize, wholeName(`(num|n)(nodes|replicas|servers)|(node|replica|server)count|clustersize`)},
	{advertisedAddress, wholeName(`(initial)?` + audienceWord + `?adv(ertised?)?` + audienceWord + `?` + addressWord + `?`)},
	{listenHost, wholeName(audienceWord + `?(listen|bind)?(host|ip)`)},
	{listenAddress, wholeName(audienceWord + `?((listen|bind)` + addressWord + `?|` + addressWord + `)|` +
		`(listen|bind)` + audienceWord + `s?` + addressWord + `?|http|grpc|rpc|raft|api|[hr]addr`)},
	{memberList, wholeName(`(initial|all|other|seed|` + audienceWord + `)?` +
		`(peers|members|nodes|cluster|servers|replicas|addrs|addresses|seeds)(list|addrs|addresses|urls|ports)?|(peer|node|server)list|` +
		`(all|other|` + audienceWord + `)?ports`)},
	{joinAddress, wholeName(`(raft)?join` + addressWord + `?`)},
	{bootstrapSwitch, wholeName(`(raft)?bootstrap(cluster)?`)},
	{dataPath, wholeName(`data|dir|db|storage|store|wal|path|` +
		`(raft)?(data|raft|db|database|storage|store|state|wal|work|base|vol|volume|snap|snapshot|persist)` +
		`(dir|directory|folder|path|file|root)`)},
}

var audienceNames = []struct {
	audience
	*regexp.Regexp
}{
	{forMetrics, regexp.MustCompile(`metrics`)},
	{forClients, regexp.MustCompile(`client|api|kv|service`)},
	{forHTTP, regexp.MustCompile(`http|web|rest|^haddr`)},
	{forPeers, regexp.MustCompile(`raft|peer|cluster|internal|paxos|^raddr`)},
	{forRPC, regexp.MustCompile(`rpc|tcp`)},
}

// classify returns the server's settings whose meaning is evident. Of those that mean the same, it returns one, and
// prefers a flag to an environment variable.
func (s *Server) classify() (known []knownSetting) {
	for _, wantsEnv := range []bool{false, true} {
		for i, setting := range s.settings {
			if (setting.Source == gosource.Env) != wantsEnv {
				continue
			}
			k := s.classifySetting(setting)
			k.index = i

			same := slices.IndexFunc(known, k.duplicates)
			switch {
			case k.meaning == noMeaning:
			case same < 0:
				known = append(known, k)
			case k.meaning == nodeID && !wantsEnv && hasSuffix(k.Name, "id") && !hasSuffix(known[same].Name, "id"):
				known[same] = k // a name beside an ID is only a label
			}
		}
	}
	return known
}

// duplicates reports whether a server needs only one of two settings.
func (k knownSetting) duplicates(other knownSetting) bool {
	if k.meaning != other.meaning {
		return false
	}

	isOfSameSource := k.Source == other.Source
	switch k.meaning {
	case dataPath: // the default of a further path is outside the node's folder only if it is absolute
		return !isOfSameSource || !strings.HasPrefix(k.Default, "/")
	case listenAddress: // a server may take a host in -addr, and a port in -port
		return k.audience == other.audience && (!isOfSameSource || k.isPortByName() == other.isPortByName())
	case listenHost, advertisedAddress:
		return k.audience == other.audience
	case memberList:
		return k.listsClientPorts() == other.listsClientPorts()
	}
	return true
}

func (k knownSetting) isPortByName() bool {
	return k.Type == gosource.Integer || hasSuffix(k.Name, "port")
}

func (k knownSetting) listsClientPorts() bool { return k.audience.isClients() }

// isClients reports whether the audience is evidently the store's clients.
func (a audience) isClients() bool { return a == forClients || a == forHTTP }

func hasSuffix(name, suffix string) bool { return strings.HasSuffix(strings.ToLower(name), suffix) }

var punctuation = strings.NewReplacer("-", "", "_", "", ".", "")

// shortNameMax is the length up to which a flag's name says less than that of its variable.
const shortNameMax = 2

func (s *Server) classifySetting(setting gosource.Setting) knownSetting {
	names := []string{setting.Name}
	switch {
	case setting.Source == gosource.Env:
		names = append(names, strings.TrimPrefix(setting.Name, s.envPrefix()))
	case setting.Source == gosource.Argument: // variables have names such as idStr
		names = append(names, strings.TrimSuffix(strings.TrimSuffix(setting.Name, "Str"), "Arg"))
	case len(setting.Name) <= shortNameMax:
		names = append(names, s.program.VariableOf(setting))
	}

	for _, name := range names {
		name = strings.ToLower(punctuation.Replace(name))
		k := knownSetting{Setting: setting, meaning: meaningOf(name, setting), audience: audienceOf(name)}
		if singleMemberName.MatchString(name) && (setting.SplitsAtCommas || s.repetitions(setting) > 1) {
			k.meaning = memberList
		}
		if k.meaning != noMeaning {
			return k
		}
	}

	if setting.Type == gosource.Text && saysAddress.MatchString(setting.Usage) && saysAdvertised.MatchString(setting.Usage) {
		return knownSetting{Setting: setting, meaning: advertisedAddress, audience: audienceOf(setting.Name)}
	}
	return knownSetting{}
}

var (
	// singleMemberName matches the names of flags that may be given once for each node.
	singleMemberName = wholeName(`(peer|member|node|replica|seed)` + addressWord + `?`)
	saysAdvertised   = regexp.MustCompile(`(?i)\b(advertis|announc)|\breachable by\b`)
)

// audienceOf returns the audience that the name of an address suggests.
func audienceOf(name string) audience {
	for _, a := range audienceNames {
		if a.MatchString(strings.ToLower(name)) {
			return a.audience
		}
	}
	return forAnyone
}

// envPrefix returns the first word of most of the server's environment variables, such as "KV_", or "" if they share
// none.
func (s *Server) envPrefix() string {
	counts, total := map[string]int{}, 0
	for _, setting := range s.settings {
		if setting.Source == gosource.Env {
			word, _, _ := strings.Cut(setting.Name, "_")
			counts[word]++
			total++
		}
	}
	for word, count := range counts {
		if count > max(2, total/2) {
			return word + "_"
		}
	}
	return ""
}

var (
	vagueIDName   = wholeName(`me|node|self|local`)
	saysAddress   = regexp.MustCompile(`(?i)\baddr|host:port|\burl\b`)
	vagueDataName = wholeName(`db|storage|store|wal|path`)
	pathWord      = regexp.MustCompile(`(?i)\b(dir|directory|folder|path|file)\b`)
	saysConfig    = regexp.MustCompile(`(?i)\b(file|path|json|ya?ml|toml)\b`)
)

// meaningOf returns the meaning of a setting with the given normalized name, if its type, default and usage agree.
func meaningOf(name string, s gosource.Setting) meaning {
	m := noMeaning
	for _, candidate := range meaningNames {
		if candidate.MatchString(name) {
			m = candidate.meaning
			break
		}
	}

	hasPort := exampleAddress.MatchString(s.Default)
	switch {
	case s.Type == gosource.Other || (s.Type == gosource.Bool) != (m == bootstrapSwitch):
		return noMeaning
	case m == nodeID && (hasPort || (vagueIDName.MatchString(name) && saysAddress.MatchString(s.Usage))):
		return listenAddress
	case name == "local": // unless it is an address, it may be anything
		return noMeaning
	case m == listenHost && hasPort:
		return listenAddress
	case s.Type == gosource.Integer && m != nodeID && m != listenAddress && m != clusterSize:
		return noMeaning
	case m == dataPath && hasPort:
		return noMeaning
	case m == memberList && saysConfig.MatchString(s.Default+" "+s.Usage):
		return noMeaning
	case m == dataPath && vagueDataName.MatchString(name) && !pathWord.MatchString(s.Usage) && !strings.ContainsAny(s.Default, "./"):
		return noMeaning // it may choose a storage engine
	}
	return m
}
