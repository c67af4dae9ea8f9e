package table

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"senkei/history"
	"senkei/history/instant"
	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// layout records how a table is to be read. A role is the meaning of a column, such as client, key or start,
// and the layout says which column has each role. It also holds the conventions that were detected in the
// table's sample.
type layout struct {
	column [roleCount]int          // 0-based column; -1 for none
	names  [roleCount]string       // column name for messages
	unit   [roleCount]instant.Unit // time unit, if the column name has one
	taken  map[int]bool            // columns that have a role
	// keyColumns lists the columns that together form the key, such as a topic and a partition. It is nil
	// unless the key spans several columns.
	keyColumns        []int
	extraErrorColumns []int        // error columns other than the first
	successFlags      map[int]bool // columns in which false, not true, shows an error
	transferColumns   []int        // columns with the parts of a transfer; see sample.claimTransferColumns
	// funcsMarkedOK holds each kind of operation, such as write, for which some row has a status like "ok". A
	// blank status normally means success. But if the table says "ok" for some writes and nothing for others, the
	// blank ones may not have succeeded, so we treat their outcome as unknown.
	funcsMarkedOK   map[history.Func]bool
	reportsObserved bool // failed compare-and-sets report the value found; see sample.reportsObservedValues
	readsRepeatKey  bool // a read's value cell repeats its key; see sample.readsRepeatKey
	hasEmbeddedKeys bool // values look like {"key":"a","value":1}; see history.Value.Named
	newValueColumn  int  // separate column for the new value of a compare-and-set; -1 for none
	isZeroFilled    bool // unused fields hold 0; see sample.hasZeroFilledResults
	// hasURLKeys is set if the keys are request URLs or paths. hasManyHosts is set if those URLs name more
	// than one host.
	hasURLKeys, hasManyHosts bool
	startHoldsEnd            bool // the start column holds end times

	swaps                swapConventions
	isStatusFlag         bool           // the status column holds true and false, or 1 and 0
	hasStatusColumn      bool           // outcomes have a separate column
	isStatusUserAssigned bool           // --columns mentions the status role, if only as "status="
	resultsAreData       bool           // reads may return words such as "open"; see sample.writesStatusWords
	tokenPattern         *regexp.Regexp // pattern of lock tokens; see sample.tokenPattern

	onlyTransactions bool   // no column names the function, and each value is a transaction
	hasStatements    bool   // rows are statements of transactions
	skipped          []bool // see sample.skippedColumns
}

func (l *layout) has(r role) bool { return l.column[r] >= 0 }

// allKeyColumns returns a new list of the columns that form the key.
func (l *layout) allKeyColumns() []int {
	if l.keyColumns == nil && l.has(roleKey) {
		return []int{l.column[roleKey]}
	}
	return slices.Clone(l.keyColumns)
}

// errorColumns returns a new list of all error columns.
func (l *layout) errorColumns() []int {
	if !l.has(roleError) {
		return nil
	}
	return append([]int{l.column[roleError]}, l.extraErrorColumns...)
}

// hasEventRows reports whether a row is one event instead of one operation.
func (l *layout) hasEventRows() bool { return l.has(roleEventType) }

// hasPositions reports whether the table has the columns "first" and "last", which Encode writes. They give
// the positions of each operation's two events in the history.
func (l *layout) hasPositions() bool { return l.has(roleFirst) && l.has(roleLast) }

// usesRole reports whether role r applies to this table. For example, a table whose rows are events has a time column,
// but no start or end column.
func (l *layout) usesRole(r role) bool {
	switch r {
	case roleTime:
		return l.hasEventRows()
	case roleStart, roleEnd, roleLast:
		return !l.hasEventRows()
	case roleDuration:
		return !l.hasEventRows() && !(l.has(roleStart) && l.has(roleEnd))
	default:
		return true
	}
}

// missingRoles returns the required roles that have no column. The value role is required only if
// hasArguments is set, which means that some operations take an argument.
func (l *layout) missingRoles(hasArguments bool) (roles []role) {
	need := []role{roleFunction, roleStart, roleEnd}
	if l.hasEventRows() {
		need = []role{roleFunction, roleClient}
	} else if l.hasPositions() {
		need = need[:1]
	}
	if hasArguments && l.transferColumns == nil {
		need = append(need, roleValue)
	}
	for _, r := range need {
		isImplied := (r == roleEnd && l.has(roleDuration)) || (r == roleFunction && l.onlyTransactions)
		if !l.has(r) && !isImplied {
			roles = append(roles, r)
		}
	}
	return roles
}

// assign records in l that a column has role r, along with the column's name and time unit.
func (s *sample) assign(l *layout, r role, column int) {
	l.column[r], l.taken[column] = column, true
	l.names[r] = strconv.Itoa(column + 1)
	if column < len(s.names) {
		l.names[r] = textfmt.Escape(s.names[column])
		_, l.unit[r] = cutUnit(s.names[column])
	}
}

// roleOrder is the order in which we look for the table's columns: first the column with the event type, then
// the one with the time, and so on. The columns that are easiest to recognize from their cells come first.
var roleOrder = []role{roleEventType, roleTime, roleFirst, roleLast, roleStart, roleEnd, roleDuration, roleFunction,
	roleClient, roleKey, roleExpected, roleValue, roleFound, roleSwapped, roleResult,
	roleStatus, roleError, roleNode, roleRevision}

// assignNamedRoles returns a new layout. It first assigns the roles that Options.Columns gives, and then
// assigns the other roles by column name. Required roles may still be missing afterwards.
func (s *sample) assignNamedRoles() (*layout, error) {
	l := &layout{taken: map[int]bool{}}
	for r := range l.column {
		l.column[r] = -1
	}
	for _, name := range slices.Sorted(maps.Keys(s.columns)) {
		column := s.columns[name]
		r, known := parseRole(name)
		if !known {
			return l, history.NewLineError(0, "--columns: there is no %q; choose one of %s",
				name, strings.Join(roleNames[:], ", "))
		}
		if column == "" {
			continue // the role is explicitly disabled
		}
		parts := []string{column}
		if (r == roleKey || r == roleError) && s.resolveColumn(column) < 0 {
			parts = strings.Split(column, "+")
		}
		for _, part := range parts {
			at := s.resolveColumn(part)
			if at < 0 {
				return l, history.NewLineError(0, "--columns: the table has no column %q; it has %s",
					part, s.describeColumns())
			}
			if r == roleStatus {
				r = s.roleOfStatusColumn(at)
			}
			if r == roleError && l.has(roleError) {
				l.extraErrorColumns = append(l.extraErrorColumns, at)
				l.taken[at] = true
				continue
			}
			s.assign(l, r, at)
			if r == roleKey && len(parts) > 1 {
				l.keyColumns = append(l.keyColumns, at)
			}
		}
	}
	for i := range s.width() {
		if s.isIgnored(i) {
			l.taken[i] = true
		}
	}
	for _, r := range roleOrder {
		if at := s.findByName(r, l); at >= 0 && !l.has(r) && !s.isUserAssigned(r) && l.usesRole(r) {
			s.assign(l, r, at)
		}
	}
	if s.foundHoldsValues(l) {
		s.assign(l, roleResult, l.column[roleFound])
		l.column[roleFound] = -1
	}
	lacksValue := !l.has(roleValue) && s.hasArguments(l)
	isKeyInferred := l.has(roleKey) && !s.isUserAssigned(roleKey)
	if k := l.column[roleKey]; lacksValue && isKeyInferred && s.hasNameOf(roleValue, k) {
		l.column[roleKey] = -1 // a column such as "item" is the value, since no other column holds one
		s.assign(l, roleValue, k)
	}
	s.findTransactions(l)
	if !s.isUserAssigned(roleKey) {
		s.findCompositeKey(l)
	}
	if l.has(roleError) && !s.isUserAssigned(roleError) {
		for i := range s.names {
			if !l.taken[i] && s.hasNameOf(roleError, i) {
				l.extraErrorColumns = append(l.extraErrorColumns, i)
				l.taken[i] = true
			}
		}
	}
	s.detectConventions(l)
	return l, nil
}

// roleOfStatusColumn returns the role of a column that --columns calls the status. That is another role if the
// column is a flag whose name shows that false is no failure.
func (s *sample) roleOfStatusColumn(column int) role {
	name := s.canonicalName(column)
	switch {
	case !s.all(column, isFlag):
		return roleStatus
	case s.hasNameOf(roleError, column), isDoubtFlagName(name):
		return roleError
	case s.hasNameOf(roleFound, column):
		return roleFound
	case s.hasNameOf(roleSwapped, column), isSwapFlagName(name):
		return roleSwapped
	}
	return roleStatus
}

// detectConventions records in l the conventions of the program that wrote the table. For example, some
// programs write 0 for "no result", and some use URLs as keys. Call it after the columns have their roles.
func (s *sample) detectConventions(l *layout) {
	l.startHoldsEnd = !l.has(roleStart) && l.has(roleEnd) && l.has(roleDuration)
	if l.startHoldsEnd {
		l.column[roleStart], l.names[roleStart], l.unit[roleStart] = l.column[roleEnd], l.names[roleEnd],
			l.unit[roleEnd]
		l.column[roleEnd], l.unit[roleEnd] = -1, instant.Detect
	}
	l.hasStatusColumn = l.hasPositions() || s.hasData(l.column[roleStatus])
	l.isStatusUserAssigned = s.isUserAssigned(roleStatus)
	l.successFlags = map[int]bool{}
	for i := range s.names {
		l.successFlags[i] = isSuccessFlagName(s.canonicalName(i)) || isSwapFlagName(s.canonicalName(i))
	}
	// In a column such as "code", 0 may well mean success.
	status := l.column[roleStatus]
	isDeclaredFlag := l.isStatusUserAssigned && s.all(status, isFlag) && !s.hasNameOf(roleStatus, status)
	l.isStatusFlag = l.successFlags[status] || (isDeclaredFlag && !s.readsDataWhere(l, status, isFalse))
	l.swaps = s.detectSwapConventions(l)
	l.resultsAreData = l.isStatusUserAssigned && s.writesStatusWords(l)
	l.tokenPattern = s.tokenPattern(l)
	l.funcsMarkedOK = s.funcsMarkedOK(l)
	l.readsRepeatKey = s.readsRepeatKey(l)
	l.hasEmbeddedKeys = s.hasEmbeddedKeys(l)
	l.hasURLKeys, l.hasManyHosts = s.detectURLKeys(l)
	l.newValueColumn = -1
	if !s.isUserAssigned(roleValue) {
		l.newValueColumn = s.claimNewValueColumn(l)
		l.transferColumns = s.claimTransferColumns(l)
	}
	l.isZeroFilled = s.hasZeroFilledResults(l)
	l.reportsObserved = l.hasPositions() || s.reportsObservedValues(l)
}

// findCompositeKey sets l.keyColumns if several columns together form the key, such as a topic and a
// partition. It sorts them by name, as the JSON reader does, so that both formats give the same key.
func (s *sample) findCompositeKey(l *layout) {
	// Do not look for further parts of the key if the key column has a name like "key" or "k". Unlike "topic",
	// such a name suggests that the column holds the whole key.
	if !l.has(roleKey) || strings.HasPrefix(s.canonicalName(l.column[roleKey]), "k") {
		return
	}
	for i, name := range s.names {
		isAvailable := i == l.column[roleKey] || !l.taken[i]
		isKeyCell := func(cell string) bool { return !fields.IsNetworkState(name, cell) }
		if isAvailable && fields.IsKey(name) && s.some(i, isKeyCell) {
			l.keyColumns = append(l.keyColumns, i)
		}
	}
	if len(l.keyColumns) < 2 {
		l.keyColumns = nil
	}
	slices.SortFunc(l.keyColumns, func(a, b int) int { return cmp.Compare(foldName(s.names[a]), foldName(s.names[b])) })
	for _, i := range l.keyColumns {
		l.taken[i] = true
	}
}

// hasArguments reports whether the sample has an operation that requires an argument, such as a write.
func (s *sample) hasArguments(l *layout) bool {
	return s.some(l.column[roleFunction], func(cell string) bool {
		f := s.function(cell)
		return f.TakesArgument() && f != history.Acquire && f != history.Release // the argument of these two is optional
	})
}

// function returns the function, such as history.Read, that the text of a cell stands for. It returns "" if
// the text is not a known function name.
func (s *sample) function(cell string) history.Func {
	return cmp.Or(s.functions[cell], functionOf(cell))
}

// resolveColumn resolves a user-supplied column name or 1-based number to an index, or -1.
func (s *sample) resolveColumn(name string) int {
	if i := slices.Index(s.names, name); i >= 0 {
		return i
	}
	isSimilar := func(have string) bool { return foldName(have) == foldName(name) }
	if i := slices.IndexFunc(s.names, isSimilar); i >= 0 && foldName(name) != "" {
		return i
	}
	if n, err := strconv.Atoi(name); err == nil && n >= 1 && n <= s.width() {
		return n - 1
	}
	return -1
}

// findByName returns a column that has no role yet and whose name and cells both fit role r, or -1.
func (s *sample) findByName(r role, l *layout) int {
	wanted := commonNames[r]
	if r == roleEnd { // try unambiguous names first: a column "response" may hold results instead
		shared := func(name string) bool { return !isUnambiguousTimeName(roleEnd, name) }
		wanted = append(slices.DeleteFunc(slices.Clone(wanted), shared), wanted...)
		if l.has(roleStart) {
			wanted = append(slices.Clone(endNamesByStart[s.canonicalName(l.column[roleStart])]), wanted...)
		}
	}
	for _, want := range wanted {
		for i, name := range s.names {
			hasName := canonicalColumnName(name) == want || s.canonicalName(i) == want
			if l.taken[i] || !hasName || !s.fitsRole(r, i) {
				continue
			}
			if r != roleEnd || s.holdsEndTimes(l, i, want) {
				return i
			}
		}
	}
	return -1
}

// holdsEndTimes reports whether a column holds end times. name is the column's normalized name, which is
// often enough to tell. But a column called "return" or "response" may hold either end times or results, so
// holdsEndTimes then looks at its cells.
func (s *sample) holdsEndTimes(l *layout, column int, name string) bool {
	if isUnambiguousTimeName(roleEnd, name) {
		return true
	}
	isPartner := l.has(roleStart) && slices.Contains(endNamesByStart[s.canonicalName(l.column[roleStart])], name)
	isTimed := s.hasUnit(column)
	if !isTimed && s.isAlwaysSet(column) {
		isTimed = isPartner || s.all(column, isUnmistakableTime)
	}
	if !isTimed && s.findByName(roleDuration, l) >= 0 { // the duration gives the end
		return false
	}
	isCandidate := s.hasData(column) || isPartner
	return l.has(roleStart) && isCandidate && s.mayBeEndOf(l.column[roleStart], column)
}

// hasNameOf reports whether a column has one of the common names of role r.
func (s *sample) hasNameOf(r role, column int) bool {
	return slices.Contains(commonNames[r], s.canonicalName(column))
}

// canonicalName returns the normalized name of a column, without its time unit.
func (s *sample) canonicalName(column int) string {
	name, _ := cutUnit(cellAt(s.names, column))
	return canonicalColumnName(name)
}
