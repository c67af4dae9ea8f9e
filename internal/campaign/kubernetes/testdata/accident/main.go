// Command accident wraps senkei in the pods of a test, and makes some of them fail. ACCIDENTS lists indexes with
// the failures of their first pods, such as 3=255,255;7=memory. A failure is an exit code, or running out of
// memory.
package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

func main() {
	failures, _ := strconv.Atoi(os.Getenv("FAILURES")) // of earlier pods; none is 0
	for one := range strings.SplitSeq(os.Getenv("ACCIDENTS"), ";") {
		index, what, _ := strings.Cut(one, "=")
		all := strings.Split(what, ",")
		if index != os.Getenv("JOB_COMPLETION_INDEX") || failures >= len(all) {
			continue
		}
		if all[failures] == "memory" {
			for held := [][]byte{}; ; {
				piece := make([]byte, 16<<20)
				for i := 0; i < len(piece); i += 4096 {
					piece[i] = 1
				}
				held = append(held, piece)
			}
		}
		code, _ := strconv.Atoi(all[failures])
		fmt.Fprintln(os.Stderr, "accident: as planned")
		os.Exit(code)
	}
	fmt.Fprintln(os.Stderr, syscall.Exec("/senkei", append([]string{"/senkei"}, os.Args[1:]...), os.Environ()))
	os.Exit(255)
}
