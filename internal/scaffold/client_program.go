package scaffold

import (
	"bytes"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"text/template"

	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/usage"
	"senkei/internal/scaffold/gosource"
)

// This file writes a client program into the user's Go module. The program uses only the standard library of Go 1.15,
// so it adds no requirement to that module.

// ClientFolder is the folder of the client program beside a description, unless the user names another.
const ClientFolder = "senkeiclient"

// The files of a client program: the one that the user fills in, and the one that talks to Senkei.
const clientFile, protocolFile = "client.go", "protocol.go"

var (
	//go:embed protocol.go.tmpl
	protocolSource []byte

	//go:embed client.go.tmpl
	clientSource   string
	clientTemplate = template.Must(template.New("client").Delims("<%", "%>").Parse(clientSource))
)

// isClientProgram reports whether dir holds a client program that was drafted before.
func isClientProgram(dir string) bool {
	mark, _, _ := bytes.Cut(protocolSource, []byte("\n"))
	text, err := gosource.ReadRegularFile(filepath.Join(dir, protocolFile))
	return err == nil && bytes.HasPrefix(text, mark)
}

// A clientProgram is a client program that has just been written. The zero value stands for none.
type clientProgram struct{ dir string }

// writeClientProgram writes a client program into the new folder dir. If dir holds one already, it writes nothing, so
// that several descriptions can share the user's work.
func writeClientProgram(dir string, source GoSource) (clientProgram, error) {
	if isClientProgram(dir) {
		return clientProgram{}, nil
	}
	if _, err := os.Lstat(dir); err == nil {
		return clientProgram{}, usage.Errorf("%s exists already; name a new folder for the client program with --program", dir)
	}

	absolute, err := filepath.Abs(dir)
	if err != nil {
		return clientProgram{}, err
	}
	module := gosource.Open(filepath.Dir(absolute))
	if module == nil {
		return clientProgram{}, usage.Errorf(`the client program %s would be in no Go module; run "go mod init" first`, dir)
	}
	var client bytes.Buffer
	if err := clientTemplate.Execute(&client, struct{ Hints []hint }{findHints(module, absolute, source.Server)}); err != nil {
		return clientProgram{}, err
	}

	if err := os.Mkdir(dir, 0o777); err != nil {
		return clientProgram{}, usage.Errorf("create the folder of the client program: %w", err)
	}

	// The protocol's file comes last, because it marks the program as complete.
	p := clientProgram{dir}
	err = output.WriteFile(filepath.Join(dir, clientFile), output.Bytes(client.Bytes()))
	if err == nil {
		err = output.WriteFile(filepath.Join(dir, protocolFile), output.Bytes(protocolSource))
	}
	if err != nil {
		return clientProgram{}, errors.Join(err, p.remove())
	}
	return p, nil
}

// unfilledFile returns the path of the file that the user must fill in, or "".
func (p clientProgram) unfilledFile() string {
	if p.dir == "" {
		return ""
	}
	return filepath.Join(p.dir, clientFile)
}

// remove takes the program back.
func (p clientProgram) remove() error {
	if p.dir == "" {
		return nil
	}
	_ = os.Remove(filepath.Join(p.dir, protocolFile)) // if one remains, so does the folder, and that is reported
	_ = os.Remove(filepath.Join(p.dir, clientFile))
	return os.Remove(p.dir)
}

// A hint is a comment on what the user's functions could call.
type hint struct {
	Title string
	Lines []string
}

// The most client types, and the most functions of each, that hints name.
const hintsMax, hintLinesMax = 3, 10

// peerMethod matches the signatures of RPCs that only nodes call.
var peerMethod = regexp.MustCompile(`(?i)^\w+\.\w*(Vote|AppendEntr|InstallSnapshot|Heartbeat|TimeoutNow)`)

// findHints returns the client types of the module, and the net/rpc methods of its server, which may be nil. It prefers
// the types beside the client program's folder, dir.
func findHints(module *gosource.Module, dir string, server *Server) (hints []hint) {
	add := func(title string, lines []string) {
		h := hint{Title: textfmt.Escape(title)}
		for _, line := range lines[:min(len(lines), hintLinesMax)] {
			h.Lines = append(h.Lines, textfmt.Escape(line))
		}
		if len(lines) > 0 {
			hints = append(hints, h)
		}
	}

	clients := module.Clients(filepath.Dir(dir))
	if len(clients) == 0 {
		clients = module.Clients(module.Root)
	}
	for _, c := range clients[:min(len(clients), hintsMax)] {
		add("This may be the store's client, in "+c.Package, c.Functions)
	}
	if server != nil {
		var signatures []string
		title := "Connect with " + server.program.RPC.Dial + " to call these methods of the server"
		hasMainTypes := false
		for _, method := range server.program.RPC.Methods {
			if !peerMethod.MatchString(method.Signature) {
				signatures = append(signatures, method.Signature)
				hasMainTypes = hasMainTypes || method.HasMainTypes
			}
		}
		if hasMainTypes {
			title += ". Package main cannot be imported, so declare copies of its types here"
		}
		add(title, signatures)
	}
	return hints
}
