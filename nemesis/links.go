package nemesis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Link is a one-way connection from one node to another. It is a cluster.Link with the text form "n1>n2",
// which schedule files use.
type Link cluster.Link

// String formats the link as "n1>n2", with the sender first.
func (l Link) String() string { return fmt.Sprintf("%s>%s", l.From, l.To) }

// MarshalText formats the link as "n1>n2", with the sender first.
func (l Link) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalYAML parses a link of the form "n1>n2", with the sender first.
func (l *Link) UnmarshalYAML(n ast.Node) error {
	var text string
	if err := yaml.NodeToValue(n, &text); err != nil {
		return err
	}
	from, to, ok := strings.Cut(text, ">")
	if !ok {
		return fmt.Errorf("link %.40q is not written like n1>n2", text)
	}
	*l = Link{From: history.NodeID(from), To: history.NodeID(to)}
	return nil
}

// LinksBetween returns the links that connect nodes of different groups, in both directions.
func LinksBetween(groups ...[]history.NodeID) []Link {
	var links []Link
	for i, a := range groups {
		for j, b := range groups {
			if i != j {
				links = append(links, LinksFromTo(a, b)...)
			}
		}
	}
	return links
}

// LinksFromTo returns the links from each node of the first list to each node of the second.
func LinksFromTo(from, to []history.NodeID) []Link {
	var links []Link
	for _, a := range from {
		for _, b := range to {
			links = append(links, Link{From: a, To: b})
		}
	}
	return links
}

// linksTouching returns, in sorted order, the links that start or end at a node in "some". The nodes
// argument lists all nodes of the cluster.
func linksTouching(some, nodes []history.NodeID) []cluster.Link {
	var links []Link
	for _, l := range LinksFromTo(nodes, nodes) {
		if l.From != l.To && touches(cluster.Link(l), some) {
			links = append(links, l)
		}
	}
	return sortedClusterLinks(links)
}

// touches reports whether either end of l is among nodes.
func touches(l cluster.Link, nodes []history.NodeID) bool {
	return slices.Contains(nodes, l.From) || slices.Contains(nodes, l.To)
}

// sortedClusterLinks sorts links in place and returns them as cluster.Links.
func sortedClusterLinks(links []Link) []cluster.Link {
	SortLinks(links)
	out := make([]cluster.Link, len(links))
	for i, l := range links {
		out[i] = cluster.Link(l)
	}
	return out
}

// SortLinks sorts links by their sender, and then by their receiver.
func SortLinks(links []Link) {
	slices.SortFunc(links, func(a, b Link) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
}

// describeCutLinks describes cut links, grouped by receiver, as in "n1 no longer hears n2, n3". The links must be
// sorted.
func describeCutLinks(links []Link) string {
	silent := map[history.NodeID][]history.NodeID{}
	for _, l := range links {
		silent[l.To] = append(silent[l.To], l.From)
	}
	var texts []string
	for _, n := range slices.Sorted(maps.Keys(silent)) {
		texts = append(texts, fmt.Sprintf("%s no longer hears %s", n, textfmt.JoinCommas(silent[n])))
	}
	return strings.Join(texts, "; ")
}

// checkLinksFree returns an error if an active fault already affects one of the links.
//
// The callback selects which of each fault's links count, such as Damage.Links. "how" is the last word of the
// error, as in "link n1>n2 is already cut".
func (v View) checkLinksFree(links []cluster.Link, how string, damaged func(Damage) []cluster.Link) error {
	for _, l := range links {
		for _, d := range v.Held {
			if slices.Contains(damaged(d), l) {
				return fmt.Errorf("link %s is already %s", Link(l), how)
			}
		}
	}
	return nil
}
