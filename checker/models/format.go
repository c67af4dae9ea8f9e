package models

import (
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// maxShownElements is the maximum number of elements printed for a state.
const maxShownElements = 20

// formatElements formats the elements of a state, such as "{1, 2}".
func formatElements(open string, items []history.Value, end string) string {
	var texts []string
	for _, item := range items {
		texts = append(texts, item.String())
	}
	return open + textfmt.JoinTruncated(texts, maxShownElements) + end
}
