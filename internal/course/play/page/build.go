package page

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"senkei/internal/base/gocmd"
	"senkei/node/bugs"
)

// Build compiles the player to WebAssembly with the Go tool, from Senkei's source tree at root, and returns
// the HTML page. If bug is not empty, it names a known bug (see package bugs) to build into the reference
// node.
func Build(ctx context.Context, root, bug string) ([]byte, error) {
	all, err := bugs.All()
	if err != nil {
		return nil, err
	}
	var catalogue []Bug
	for _, b := range all {
		catalogue = append(catalogue, Bug{Name: b.Name, Wrong: b.Wrong, Symptom: b.Symptom, Schedule: b.Schedule})
	}
	histories, err := readHistories(filepath.Join(root, "docs", "course", "histories"))
	if err != nil {
		return nil, err
	}
	program, err := compile(ctx, root, bug)
	if err != nil {
		return nil, err
	}
	return assemble(program, catalogue, histories)
}

// program describes the code that runs a page's simulated nodes. There are two cases:
//
//   - The page uses the reference node, which runs in the browser. The field code holds the WebAssembly binary of
//     internal/course/play/wasm.
//   - The page uses the user's own node, which the page's HTTP server runs outside the browser. The field node holds
//     the command that starts it.
type program struct {
	node    string
	bug     string // the bug built into the node, if any
	code    []byte
	support []byte // wasm_exec.js of the Go release that compiled code
}

func compile(ctx context.Context, root, bug string) (program, error) {
	dir, err := os.MkdirTemp("", "senkei-play-")
	if err != nil {
		return program{}, err
	}
	defer os.RemoveAll(dir)
	out := filepath.Join(dir, "play.wasm")
	if err := bugs.Build(ctx, root, bug, "./internal/course/play/wasm", out, "GOOS=js", "GOARCH=wasm"); err != nil {
		return program{}, err
	}
	code, err := os.ReadFile(out)
	if err != nil {
		return program{}, err
	}
	goroot, err := gocmd.Command(ctx, root, "env", "GOROOT").Output()
	if err != nil {
		return program{}, fmt.Errorf("ask the Go tool for its root: %w", err)
	}
	support, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec.js"))
	if err != nil {
		return program{}, err
	}
	return program{bug: bug, code: code, support: support}, nil
}

// readHistories reads the example histories that the page offers for editing.
func readHistories(dir string) ([]History, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.jsonl"))
	if err != nil {
		return nil, err
	}
	var all []History
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		all = append(all, History{Name: strings.TrimSuffix(filepath.Base(path), ".jsonl"), Text: string(text)})
	}
	return all, nil
}
