// Package spelling suggests corrections for misspelt names.
package spelling

import "strings"

// maxDistance is the largest number of edits that still counts as a typo.
const maxDistance = 2

// Nearest returns the name that the user most likely meant by the misspelling wrong, or "" if no name is
// close. It ignores case.
//
// If wrong is a prefix of some names, the first of those wins. Otherwise the name with the smallest edit
// distance wins, and the earlier name wins a tie. If a name contains a space, only its first word is compared
// and returned.
func Nearest(wrong string, names []string) string {
	wrong = strings.ToLower(wrong)
	best, bestDistance := "", maxDistance+1
	for _, name := range names {
		name, _, _ = strings.Cut(name, " ")
		lower := strings.ToLower(name)
		if strings.HasPrefix(lower, wrong) {
			return name
		}
		if d := editDistance(wrong, lower); d < bestDistance {
			best, bestDistance = name, d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between a and b, in bytes.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1) // row[j] is the distance between a[:i] and b[:j]
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replace := diagonal
			if a[i] != b[j] {
				replace++
			}
			diagonal = row[j+1]
			row[j+1] = min(replace, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
