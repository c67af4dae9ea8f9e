package textfmt

import "fmt"

// Bytes formats a number of bytes in decimal units, as in "1.5 MB" or "20 kB".
func Bytes[N int64 | uint64 | float64](count N) string {
	const kilo = 1000
	units := []string{"B", "kB", "MB", "GB", "TB"}

	size, unit := float64(count), 0
	for size >= kilo && unit < len(units)-1 {
		size /= kilo
		unit++
	}

	if size < 10 && unit > 0 {
		return fmt.Sprintf("%.1f %s", size, units[unit])
	}
	return fmt.Sprintf("%.0f %s", size, units[unit])
}
