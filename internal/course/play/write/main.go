// This command writes the player's page to a file. It exists because it compiles much faster than senkei
// does.
//
// Usage: go run ./internal/course/play/write FILE [BUG]
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"senkei/internal/course/play/page"
	"senkei/node/bugs"
)

func main() {
	if len(os.Args) < 2 || len(os.Args) > 3 {
		fmt.Fprintln(os.Stderr, "usage: go run ./internal/course/play/write FILE [BUG]")
		os.Exit(254)
	}
	bug := ""
	if len(os.Args) == 3 {
		bug = os.Args[2]
	}
	if err := write(os.Args[1], bug); err != nil {
		fmt.Fprintln(os.Stderr, "play:", err)
		os.Exit(255)
	}
}

func write(path, bug string) error {
	root, err := bugs.FindRoot(".")
	if err != nil {
		return err
	}
	text, err := page.Build(context.Background(), root, bug)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o644)
}
