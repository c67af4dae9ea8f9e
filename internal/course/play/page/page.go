// Package page assembles the player into one self-contained HTML file with its scripts, style and WebAssembly program.
// It is separate from package play, so that the program does not embed the page's assets.
package page

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
)

// The page embeds the Bug and History values as JSON, so its scripts in the assets directory depend on the JSON names.

//go:embed assets
var assets embed.FS

var pageTemplate = template.Must(template.ParseFS(assets, "assets/play.html"))

// Bug describes one of the known bugs that can be built into the reference node (see package bugs).
type Bug struct {
	Name     string `json:"name"`
	Wrong    string `json:"wrong"`
	Symptom  string `json:"symptom"`
	Schedule string `json:"schedule"`
}

// History is an example history that the user can edit.
type History struct {
	Name string `json:"name"`
	Text string `json:"text"` // JSON Lines
}

// scripts are the page's scripts, in the order in which they are concatenated.
var scripts = []string{
	"program.js", "state.js", "histories.js", "ring.js", "messages.js", "logs.js", "server.js", "history.js",
	"verdict.js", "tour.js", "actions.js", "clock.js", "keys.js", "main.js",
}

// BytesMax is the maximum size of a page.
const BytesMax = 8 << 20

// page is the data for the HTML template.
type page struct {
	Bug     string        // the bug built into the program, if any
	Node    string        // the command of a user's node, which the page's server runs
	Program template.HTML // compressed, in base64
	Bugs    template.JS   // the catalogue of bugs
	// Histories holds, as JSON, the sample histories of client operations that the page offers for the user
	// to edit.
	Histories template.JS

	style, script string
}

// assemble builds the web page of the interactive simulator, as one self-contained HTML file.
func assemble(program program, catalogue []Bug, histories []History) ([]byte, error) {
	code, err := pack(program.code)
	if err != nil {
		return nil, err
	}
	p := page{Bug: program.bug, Node: program.node, Program: template.HTML(code)}
	bugs, err := json.Marshal(catalogue)
	if err != nil {
		return nil, err
	}
	examples, err := json.Marshal(histories)
	if err != nil {
		return nil, err
	}
	p.Bugs, p.Histories = template.JS(bugs), template.JS(examples)
	style, err := assets.ReadFile("assets/play.css")
	if err != nil {
		return nil, err
	}
	var script bytes.Buffer
	script.Write(program.support)
	script.WriteString("\n(() => {\n\"use strict\";\n")
	for _, name := range scripts {
		text, err := assets.ReadFile("assets/" + name)
		if err != nil {
			return nil, err
		}
		script.Write(text)
	}
	script.WriteString("})();\n")
	p.style, p.script = string(style), script.String()
	var out bytes.Buffer
	if err := pageTemplate.Execute(&out, &p); err != nil {
		return nil, err
	}
	if out.Len() > BytesMax {
		return nil, fmt.Errorf("the page would have %d bytes, more than the %d that it may have", out.Len(), BytesMax)
	}
	return out.Bytes(), nil
}

// pack compresses a program with gzip and encodes it in base64, so that it can be inlined into the page. The script
// assets/program.js decodes it. Base64 adds a third to the size, but a page that is opened from disk cannot load a
// separate file.
func pack(code []byte) (string, error) {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		return "", err
	}
	if _, err := w.Write(code); err != nil {
		return "", err
	}
	if err := w.Close(); err != nil {
		return "", err
	}
	return base64.StdEncoding.EncodeToString(out.Bytes()), nil
}

// Asking returns a variant of the interactive simulator's web page that asks its HTTP server to carry out each
// action. The usual page runs the simulator in the browser, as WebAssembly, but a browser cannot run a user's
// own node program. command is how the server starts that program.
func Asking(command string) ([]byte, error) { return assemble(program{node: command}, nil, nil) }

// Policy returns the page's Content-Security-Policy. It allows only the page's own style, script and
// WebAssembly. If the page uses the user's own node, it also allows requests to the HTTP server that runs
// that node.
func (p *page) Policy() string {
	digest := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	policy := fmt.Sprintf("default-src 'none'; img-src data:; base-uri 'none'; form-action 'none'; style-src %s; "+
		"script-src %s 'wasm-unsafe-eval'",
		digest(p.style), digest(p.script))
	if p.Node != "" {
		policy += "; connect-src 'self'"
	}
	return policy
}

// Style returns the page's style sheet.
func (p *page) Style() template.CSS { return template.CSS(p.style) }

// Script returns the page's concatenated scripts.
func (p *page) Script() template.JS { return template.JS(p.script) }
