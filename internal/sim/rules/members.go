package rules

import (
	"fmt"
	"slices"
	"strings"
)

// checkMembers checks that the leader n adds or removes only one member at a time (see OneChange). It
// compares the members in n's current status with those in its previous status, which are passed as "before".
func (ck *Checker) checkMembers(n *node, before []string) {
	now, commit, last := n.status.Members, n.status.Commit, uint64(len(n.log))
	differ := 0
	for _, id := range slices.Concat(before, now) {
		if slices.Contains(before, id) != slices.Contains(now, id) {
			differ++
		}
	}
	if differ == 0 {
		return
	}
	did := fmt.Sprintf("%s leads term %d and changed the members from %s to %s",
		n.id, n.status.Term, strings.Join(before, ", "), strings.Join(now, ", "))
	switch {
	case differ > 1:
		ck.fail(OneChange, n, "%s in one step", did)
	case !n.reportsLog || commit > last:
	case commit < n.lastChangeIndex:
		ck.fail(OneChange, n, "%s when entry %d, with the change before, was not committed", did, n.lastChangeIndex)
	case commit == 0 || n.log[commit-1].Term != n.status.Term:
		ck.fail(OneChange, n, "%s when it had committed no entry of that term", did)
	}
	n.lastChangeIndex = last
}
