package child

import (
	"io"
	"os"
)

// IsScript reports whether the file at path begins with "#!".
func IsScript(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	start, _ := io.ReadAll(io.LimitReader(file, 2))
	return string(start) == "#!"
}
