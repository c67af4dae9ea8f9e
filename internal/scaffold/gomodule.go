package scaffold

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"

	"senkei/internal/base/textfmt"
	"senkei/internal/scaffold/gosource"
)

// This file chooses the server among the main packages of a Go module.

// GoSource is what a store's Go source says about its server.
type GoSource struct {
	Root    string   // the module's folder, or "" outside a module
	Server  *Server  // nil if none was found
	Others  []string // some other main packages, as a description writes them
	Problem string   // why there is no server, in sentences; empty outside a module
}

// A Server is a main package that may be the store's server.
type Server struct {
	Package string // its folder as a description writes it, such as "./cmd/server"

	root     string // the module's folder, or ""
	program  gosource.Program
	command  string             // the subcommand that serves, if any
	settings []gosource.Setting // those of the program itself, and of that subcommand
	readme   string             // may show how the server is started

	coordinator *Server // another program whose address the server takes, if any
}

// othersMax is the most main packages that a draft names besides the server.
const othersMax = 5

// FindServer looks for the store's server in the module around folder, which must be absolute. It prefers the packages
// below folder. Packages that cannot be read are left out.
func FindServer(folder string) GoSource {
	module := gosource.Open(folder)
	if module == nil {
		return GoSource{}
	}

	candidates := rankPrograms(module, folder, folder)
	if !slices.ContainsFunc(candidates, (*Server).isPlausible) {
		candidates = rankPrograms(module, folder, module.Root)
	}

	found := GoSource{Root: module.Root}
	i := slices.IndexFunc(candidates, func(s *Server) bool { return s.isPlausible() && s.program.Mains == 1 })
	crowded := slices.IndexFunc(candidates, (*Server).isPlausible)
	switch {
	case i >= 0:
		found.Server = candidates[i]
		found.Server.findCoordinator(candidates)
	case crowded >= 0:
		found.Problem = candidates[crowded].severalMainsError().Error() + "."
	default:
		found.Problem = "No main package of this module looks like a server. Senkei needs one that starts a single node, " +
			`with its addresses and its data folder as arguments: see "senkei help go-client".`
	}

	// Any of them may be the server, because nothing shows that a program listens through a library of another module.
	for _, s := range candidates {
		isAlternative := s != found.Server && s.program.Mains == 1
		if isAlternative && len(found.Others) < othersMax {
			found.Others = append(found.Others, s.Package)
		}
	}
	return found
}

// readServer reads the main package in dir, which the user has named, for a description in folder.
func readServer(folder, dir string) (GoSource, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return GoSource{}, err
	}
	program, err := gosource.ReadProgram(dir)
	if err != nil {
		return GoSource{}, err
	}

	var found GoSource
	var programs []*Server
	if module := gosource.Open(dir); module != nil {
		found.Root = module.Root
		programs = rankPrograms(module, folder, module.Root)
	}
	found.Server = newServer(program, folder, found.Root)
	found.Server.findCoordinator(programs)
	if program.Mains > 1 {
		return GoSource{}, found.Server.severalMainsError()
	}
	return found, nil
}

func (s *Server) severalMainsError() error {
	return fmt.Errorf("%s has %d main functions, so Go cannot build it as a package: move the server's into a folder of its own",
		textfmt.Escape(textfmt.ShellQuote(s.Package)), s.program.Mains)
}

// rankPrograms returns the main packages at or below top, for a description in folder. The one that most looks like a
// server comes first.
func rankPrograms(module *gosource.Module, folder, top string) (all []*Server) {
	scores := map[*Server]int{}
	for _, program := range module.Programs(top) {
		if !isClientProgram(program.Dir) {
			s := newServer(program, folder, module.Root)
			all, scores[s] = append(all, s), s.score()
		}
	}
	slices.SortStableFunc(all, func(a, b *Server) int { return cmp.Compare(scores[b], scores[a]) })
	return all
}

func newServer(program gosource.Program, folder, root string) *Server {
	s := &Server{root: root, program: program}
	s.Package, _ = packagePath(folder, program.Dir) // it fails only for a relative path
	for _, dir := range slices.Compact([]string{program.Dir, cmp.Or(root, folder)}) {
		text, _ := gosource.ReadRegularFile(filepath.Join(dir, "README.md")) // most folders have none
		s.readme += string(text) + "\n"
	}
	s.chooseCommand()
	return s
}

// serveWord matches the usual names of the subcommand or the mode that starts a server.
var serveWord = regexp.MustCompile(`^((server|node) )?(serve|server|start|run|node|daemon|agent)$`)

// chooseCommand chooses the subcommand that serves: one that is named so, or else one that takes the server's
// addresses. The program itself wins a tie.
func (s *Server) chooseCommand() {
	commands := []string{""}
	for _, setting := range s.program.Settings {
		if !slices.Contains(commands, setting.Command) {
			commands = append(commands, setting.Command)
		}
	}

	best := -1
	for _, command := range commands {
		trial := *s
		trial.command = command
		trial.settings = slices.DeleteFunc(slices.Clone(s.program.Settings), func(setting gosource.Setting) bool {
			return setting.Command != "" && setting.Command != command
		})

		// A client's subcommand often has one or two settings that a server could have, such as -addr and -id.
		score := len(trial.classify())
		if serveWord.MatchString(command) {
			score += 10
		} else if command != "" {
			score -= 2
		}
		if score > best {
			best, *s = score, trial
		}
	}
}

var (
	serverName = regexp.MustCompile(`server|srv|node|replica|daemon|d$`)
	toolName   = regexp.MustCompile(
		`client|bench|tool|test|script|hack|stress|check|simul|mapreduce|^mr|^sim$|(cli|ctl|gen|load|repl|admin)$`)
	helperName = regexp.MustCompile(`example|demo|proxy|gateway|dashboard|monitor|master|coordinator|(^|/)(tools?|tests?)/`)
)

// isPlausible reports whether the program could be a server at all. A program with a tool's name is not, even if it
// listens: benchmarks start whole clusters.
func (s *Server) isPlausible() bool {
	name := filepath.Base(s.program.Dir)
	if serveWord.MatchString(s.command) {
		return true
	}
	if toolName.MatchString(name) && s.Package != "." {
		return false
	}
	if s.program.Mains > 1 { // its settings are those of several programs
		return s.listens()
	}
	return s.listens() || len(s.classify()) >= 2 || serverName.MatchString(name)
}

func (s *Server) listens() bool {
	return s.program.Listeners > 0 || s.program.HasUDPPort || len(s.program.Routes) > 0
}

// score is the higher, the more the program looks like the store's server.
func (s *Server) score() int {
	score := len(s.classify())
	if s.listens() {
		score += 5
	}
	if s.Package == "." || serverName.MatchString(filepath.Base(s.program.Dir)) {
		score += 3
	}
	if helperName.MatchString(s.Package) {
		score -= 3
	}
	return score
}

// operatorRoute matches the HTTP routes that a store has beside its clients' protocol, for operators and for its peers.
var operatorRoute = regexp.MustCompile(`(?i)^([A-Z]+ +)?(/api|/v\d)*/_?` +
	`(metrics|health|live|ready|debug|pprof|stat|ping|version|info|leader|join|cluster|admin|raft|rpc|gorpc|static)`)

// servesHTTP reports whether the server's clients evidently speak HTTP.
func (s *Server) servesHTTP() bool {
	isForClients := func(route string) bool { return !operatorRoute.MatchString(route) }
	return s.program.HasHandler || slices.ContainsFunc(s.program.Routes, isForClients)
}

// keyRoute matches a route that ends in a key, such as "GET /v1/{key}", "/data/:key" or "/kv/".
var keyRoute = regexp.MustCompile(`^(?:GET +)?(?:((?:/[\w.-]+)*/)[{:]key[.}]*|((?:/[\w.-]+)*/(?:kv|keys?)/)(?:[{:][^/]+)?)$`)

// keyPrefix returns the part of a key's URL path that precedes the key, or "" if no route looks like a key's.
func (s *Server) keyPrefix() string {
	for _, route := range s.program.Routes {
		if match := keyRoute.FindStringSubmatch(route); match != nil {
			return match[1] + match[2]
		}
	}
	return ""
}
