package table

import "slices"

// This file suggests a --columns flag for a table whose column names are not recognized, for example because
// they are in another language. It names a column only if the contents leave no doubt, because a user who
// copies a wrong flag gets a wrong verdict.

// suggestColumnsFlag returns a --columns flag to suggest to a user whose column names we did not recognize,
// such as "--columns start=debut,end=fin,key=NAME".
//
// Here, the contents of "debut" and "fin" showed that they are the start and end times. NAME is a placeholder for
// the user to fill in. suggestColumnsFlag also records the columns that it identifies in l.
func (s *sample) suggestColumnsFlag(l *layout) (flag string) {
	var given []role
	pick := func(r role, test func(int) bool) {
		if column := s.findUnique(l, test); column >= 0 && !l.has(r) && l.usesRole(r) {
			s.assign(l, r, column)
			given = append(given, r)
		}
	}
	pick(roleEventType, func(i int) bool { return s.fitsRole(roleEventType, i) })
	pick(roleFunction, func(i int) bool { return s.all(i, s.isFunction) && !s.all(i, isOpcode) })
	exact := func(i int) bool { return s.all(i, isUnmistakableTime) && s.all(i, isTime) }
	pairs := slices.DeleteFunc(s.intervalCandidates(l), func(i int) bool { return !exact(i) || !exact(i+1) })
	if len(pairs) == 1 {
		pick(roleStart, func(i int) bool { return i == pairs[0] })
		pick(roleEnd, func(i int) bool { return i == pairs[0]+1 })
	}
	if !l.has(roleEnd) {
		pick(roleDuration, func(i int) bool { return s.hasUnit(i) && s.all(i, isTime) })
	}
	if l.has(roleDuration) {
		pick(roleStart, exact)
	}
	pick(roleStatus, func(i int) bool { return s.all(i, isNullOrStatus) && !s.all(i, isNullOrBoolean) })
	return s.formatColumnsFlag(l, given, s.rolesToAskFor(l), "NAME")
}

// rolesToAskFor returns the roles, such as start or key, for which an error message should ask the user to name
// a column. These always include the required roles that have no column yet.
func (s *sample) rolesToAskFor(l *layout) []role {
	lacking, left := l.missingRoles(s.hasArguments(l)), 0
	for i := range s.names {
		if !l.taken[i] && s.hasData(i) {
			left++
		}
	}
	// Say that we still need a column for the function, but three columns are unidentified. The other two
	// probably hold something optional, such as the client or the key. So ask about those too, the likeliest
	// first, until there is one question for each unidentified column.
	for _, r := range []role{roleClient, roleKey, roleResult, roleValue} {
		isCovered := l.has(r) || (r == roleResult && l.has(roleStatus))
		if len(lacking) < left && !isCovered && !slices.Contains(lacking, r) {
			lacking = append(lacking, r)
		}
	}
	return lacking
}

// findUnique looks among the non-empty columns that have no role yet. If exactly one of them passes test, it
// returns that column's index. Otherwise it returns -1.
func (s *sample) findUnique(l *layout, test func(int) bool) int {
	passes := func(i int) bool { return s.hasData(i) && test(i) }
	one := s.findFree(l, 0, passes)
	if one < 0 || s.findFree(l, one+1, passes) >= 0 {
		return -1
	}
	return one
}

func isNullOrStatus(cell string) bool {
	return isNullText(cell) || statusWords[normalizeWord(cell)] != outcomeNone
}

func isNullOrBoolean(cell string) bool {
	return isNullText(cell) || booleanWords[normalizeWord(cell)] != outcomeNone
}

func isFlag(cell string) bool { return isNullOrBoolean(cell) || cell == "0" || cell == "1" }
