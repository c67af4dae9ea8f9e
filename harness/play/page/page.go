// Package page puts the player together: one HTML file with its scripts, its style and the
// program, that needs nothing else. It is apart from package play, so that the program does not
// hold the page that holds it. Start at Build; this file puts the parts together.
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

//go:embed assets
var assets embed.FS

var whole = template.Must(template.ParseFS(assets, "assets/play.html"))

// Bug is what the page says of a bug of the catalogue.
type Bug struct {
	Name     string `json:"name"`
	Wrong    string `json:"wrong"`
	Symptom  string `json:"symptom"`
	Schedule string `json:"schedule"`
}

// History is one to begin with where people make up their own.
type History struct {
	Name string `json:"name"`
	Text string `json:"text"` // JSON Lines
}

// scripts are the page's own, in this order.
var scripts = []string{
	"program.js", "state.js", "histories.js", "ring.js", "messages.js", "logs.js", "server.js", "history.js", "verdict.js", "tour.js", "actions.js", "clock.js", "keys.js", "main.js",
}

// BytesMax bounds a page.
const BytesMax = 8 << 20

// page is what the template shows.
type page struct {
	Bug     string        // that the program was built with
	Node    string        // the command of the user's own node; a browser cannot run it, so the page asks its server
	Program template.HTML // compressed, in base64
	Bugs    template.JS   // what is known of bugs
	// Histories are those that the page offers.
	Histories template.JS

	style, script string
}

// assemble returns the player as one HTML file that needs nothing else.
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
	if err := whole.Execute(&out, &p); err != nil {
		return nil, err
	}
	if out.Len() > BytesMax {
		return nil, fmt.Errorf("the page would have %d bytes, more than the %d that it may have", out.Len(), BytesMax)
	}
	return out.Bytes(), nil
}

// pack compresses a program. Base64 adds a third, but a page that is opened from disk cannot read a file next
// to it.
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

// Asking returns a page without a program, which makes its calls to the server that it comes from. That one runs nodes
// with this command.
func Asking(command string) ([]byte, error) { return assemble(program{node: command}, nil, nil) }

// Policy lets the page load nothing, and run its own script and WebAssembly alone.
func (p *page) Policy() string {
	digest := func(text string) string {
		sum := sha256.Sum256([]byte(text))
		return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
	}
	policy := fmt.Sprintf("default-src 'none'; img-src data:; base-uri 'none'; form-action 'none'; style-src %s; script-src %s 'wasm-unsafe-eval'",
		digest(p.style), digest(p.script))
	if p.Node != "" {
		policy += "; connect-src 'self'"
	}
	return policy
}

// Style is the page's style sheet.
func (p *page) Style() template.CSS { return template.CSS(p.style) }

// Script is all the page's script.
func (p *page) Script() template.JS { return template.JS(p.script) }
