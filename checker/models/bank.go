package models

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"senkei/checker/model"
	"senkei/history"
)

// Bank models transfers between accounts. It follows Jepsen's bank workload. An account may be overdrawn. A
// read returns an atomic snapshot of all balances as a map, which may omit zero balances. The total is
// therefore the same in every read.
//
// Unless Begin sets the initial balances, the first read to take effect defines them. That read may return
// anything, because the accounts could have started with any balances. Every later read must be consistent
// with the first.
//
// The state is an immutable map of balances. A transfer costs two updates of the map, and a read costs one
// lookup per account.
type Bank struct {
	// knownAfter is a position in the history after which the balances are certainly known, because an
	// operation has read or set them. It is 0 if there is no such position. Bank.prepare computes it.
	knownAfter int
}

var _ model.Hinter[BankState] = Bank{}

// BankState maps accounts to their nonzero balances. Two reserved keys, unreadKey and hiddenKey, record
// which balances are unknown.
type BankState struct{ dict dict }

const (
	// unreadKey is a reserved key in a BankState. It is present for as long as the balances are unknown, that
	// is, until they are first read or set.
	unreadKey history.Value = "unread"
	// hiddenKey is a reserved key in a BankState. Its value lists the accounts that appear in no read, and
	// whose balances therefore stay unknown.
	hiddenKey history.Value = "unshown"
)

// String returns the balances, such as "{1: -3, 2: 3}".
func (s BankState) String() string {
	if s.dict.has(unreadKey) {
		return "what nobody had read yet"
	}
	var pairs []history.Value
	for _, account := range s.dict.keys() {
		if account != hiddenKey {
			pairs = append(pairs, history.Value(fmt.Sprintf("%s: %d", string(account), s.dict.count(account))))
		}
	}
	return formatElements("{", pairs, "}")
}

func (Bank) ID() string   { return "bank" }
func (Bank) Name() string { return "bank" }

// Admit accepts only reads and transfers. A transfer may move at most 10¹².
func (Bank) Admit(in history.Input) error {
	if in.F == history.Transfer {
		m, err := history.ParseTransfer(in.Value)
		if err == nil && m.Amount > addendMax {
			err = fmt.Errorf("an amount is at most %d", addendMax)
		}
		return err
	}
	return admitOnly(in, history.Read, history.Transfer)
}

func (m Bank) Hints() model.Hints[BankState] {
	return model.Hints[BankState]{
		Kind: m.kind, StateBytes: func(s BankState) int { return s.dict.bytes() },
		Prepare: m.prepare, Sums: sumsOfBank, Removable: removableReads(history.Read),
	}
}

// kind tells the search which operations leave the model's state unchanged (see model.Hints.Kind). Not every
// read does, because the model learns the balances from the first read. So a read counts as read-only only if
// it began after m.knownAfter, when the balances were already known.
func (m Bank) kind(op *history.Op) model.Kind {
	if op.In.F == history.Read && m.knownAfter > 0 && op.Invoke > m.knownAfter {
		return model.Finds
	}
	return model.Transforms
}

// prepare returns a Bank that knows from what time on the balances are known, so that the search can treat
// later reads as read-only. That time is the earliest completion of an operation that reads or sets all
// balances. prepare implements model.Hints.Prepare.
func (Bank) prepare(ops []history.Op) model.Model[BankState] {
	first := history.Never
	for i := range ops {
		if fixesBalances(&ops[i]) {
			first = min(first, ops[i].Complete)
		}
	}
	if first == history.Never {
		return Bank{}
	}
	return Bank{knownAfter: first}
}

// fixesBalances reports whether op makes the balances known: it is a successful read, or a write of all
// balances.
func fixesBalances(op *history.Op) bool {
	setsAll := op.In.F == history.Write && op.In.Value.IsMap()
	fixesAll := op.In.F == history.Read || setsAll
	return isAcked(*op) && fixesAll
}

// Begin returns the operations that set up the initial balances. v is either a map of balances, such as {"0":
// 60, "1": 40}, or one balance for all accounts. If v is Absent, the first read defines the balances.
func (Bank) Begin(v history.Value, ops []history.Op) ([]history.Op, error) {
	if v == history.Absent {
		// An account that no read shows has an unknown balance, because the first read does not define it
		// either. Tell the model which accounts these are, so that it does not expect reads to show them.
		if hidden := accountsOf(ops, false); len(hidden) > 0 {
			return []history.Op{setupStep(history.Write, history.List(hidden...))}, nil
		}
		return nil, nil
	}
	if balance, ok := parseInt(v, initialMax); ok {
		var all []history.Entry
		for _, account := range accountsOf(ops, true) {
			all = append(all, history.Entry{Key: account, Value: history.Int(balance)})
		}
		balances, err := history.Map(all...)
		return []history.Op{setupStep(history.Write, balances)}, err
	}
	malformed := !v.IsMap()
	for _, balance := range v.Entries() {
		_, isNumber := parseInt(balance, initialMax)
		malformed = malformed || !isNumber
	}
	if malformed {
		return nil, errors.New(`a bank begins with the balances of its accounts, whole numbers of at most 15 digits, ` +
			`such as '{"0":60,"1":40}'`)
	}
	return []history.Op{setupStep(history.Write, v)}, nil
}

// accountsOf returns the accounts that ops mention, sorted. If `all` is false, it returns only the accounts
// that appear in no read.
func accountsOf(ops []history.Op, all bool) []history.Value {
	met := map[history.Value]bool{} // by account: whether to return it
	for i := range ops {
		op := &ops[i]
		if m, err := history.ParseTransfer(op.In.Value); op.In.F == history.Transfer && err == nil {
			for _, account := range []history.Value{canonicalAccount(m.From), canonicalAccount(m.To)} {
				if _, known := met[account]; !known {
					met[account] = true
				}
			}
		}
		if op.In.F == history.Read && isAcked(*op) {
			for account := range op.Out.Value.Entries() {
				met[canonicalAccount(account)] = all
			}
		}
	}
	var values []history.Value
	for account, wanted := range met {
		if wanted {
			values = append(values, account)
		}
	}
	slices.Sort(values)
	return values
}

// canonicalAccount returns the canonical name of an account. JSON object keys are always strings, so the
// string "0" names account 0.
func canonicalAccount(v history.Value) history.Value {
	if text, isText := v.Text(); isText {
		n, isNumber := parseInt(history.Value(text), math.MaxInt64)
		if isNumber && history.Int(n) == history.Value(text) {
			return history.Value(text)
		}
	}
	return v
}

// Init returns the state in which all balances are unknown.
func (Bank) Init() BankState { return BankState{dict{}.put(unreadKey, history.Absent)} }

// Step applies a client's transfer or read.
//
// It also applies the synthetic write that [Bank.Begin] uses to set up the initial state. That write holds
// either a map of all balances, or a list of the accounts whose balances are unknown and must not be tracked.
func (Bank) Step(s BankState, op history.Op) (next BankState, ok bool) {
	switch op.In.F {
	case history.Transfer:
		m, _ := history.ParseTransfer(op.In.Value)
		if s.dict.has(unreadKey) {
			return s, true
		}
		return s.add(m.From, -m.Amount).add(m.To, m.Amount), true
	case history.Read:
		switch {
		case !isAcked(op):
			return s, true
		case s.dict.has(unreadKey):
			return s.withBalances(op.Out.Value)
		default:
			return s, s.equals(op.Out.Value)
		}
	case history.Write:
		if op.In.Value.IsMap() {
			return s.withBalances(op.In.Value)
		}
		return BankState{s.dict.put(hiddenKey, op.In.Value)}, true
	default:
		panic(unsupportedFunc("bank", op.In))
	}
}

// add credits amount to an account. It does nothing if the account's balance is not tracked, because no read
// ever shows that account (see hiddenKey).
func (s BankState) add(account history.Value, amount int64) BankState {
	account = canonicalAccount(account)
	hidden, _ := s.dict.get(hiddenKey)
	for other := range hidden.Elements() {
		if other == account {
			return s
		}
	}
	return BankState{s.dict.plus(account, amount)}
}

// withBalances returns s with its balances set for the first time. s must hold no balances yet. ok is false
// unless the argument is a map of integers or history.Absent.
func (s BankState) withBalances(balances history.Value) (next BankState, ok bool) {
	next = BankState{s.dict.remove(unreadKey)}
	for account, balance := range balances.Entries() {
		n, isNumber := parseInt(balance, 1<<62)
		if !isNumber {
			return s, false
		}
		next.dict = next.dict.plus(canonicalAccount(account), n)
	}
	return next, balances.IsMap() || balances == history.Absent
}

// equals reports whether the result of a read matches the balances. The result may list or omit accounts with
// a zero balance.
func (s BankState) equals(read history.Value) bool {
	size := s.dict.size
	if s.dict.has(hiddenKey) {
		size--
	}
	if !read.IsMap() {
		return read == history.Absent && size == 0
	}
	met := 0
	for account, balance := range read.Entries() {
		n, isNumber := parseInt(balance, 1<<62)
		if !isNumber || n != s.dict.count(canonicalAccount(account)) {
			return false
		}
		if n != 0 {
			met++
		}
	}
	return met == size
}

// Why explains a refused read by comparing its result with the balances in s. If the two have different
// totals, it states those too.
func (Bank) Why(s BankState, op history.Op) string {
	found, isRead := BankState{}.withBalances(op.Out.Value)
	if !isRead {
		return fmt.Sprintf("it returned %s, which is not a map of accounts with their balances", op.Out.Value)
	}
	text := fmt.Sprintf("it returned %s but the accounts held %s", op.Out.Value, s)
	if is, was := found.sum(), s.sum(); is != was {
		text += fmt.Sprintf("; what it returned sums to %d, not to %d", is, was)
	}
	return text
}

func (s BankState) sum() (sum int64) {
	for account := range s.dict.all() {
		if account != hiddenKey {
			sum += s.dict.count(account)
		}
	}
	return sum
}

// sumsOfBank implements the Sums hint. It encodes each transfer and each read as a single number, so that the checker
// can treat the bank like a counter. Each account gets a weight, which is a hash of its name. A read is encoded as the
// weighted sum of the balances. A transfer is encoded as the change that it causes in that sum.
func sumsOfBank(ops []history.Op) (model.Sums, bool) {
	s, hidden := model.Sums{Terms: make([]model.Term, len(ops))}, map[history.Value]bool{}
	times := func(account history.Value) uint64 {
		account = canonicalAccount(account)
		if hidden[account] {
			return 0
		}
		return xxhash.Sum64String(string(account)) | 1
	}
	for i := range ops {
		op, t := &ops[i], &s.Terms[i]
		found := op.Out.Value
		switch {
		case op.In.F == history.Transfer:
			m, _ := history.ParseTransfer(op.In.Value)
			t.Sum = uint64(m.Amount) * (times(m.To) - times(m.From))
			continue
		case op.In.F == history.Write && !op.In.Value.IsMap():
			for account := range op.In.Value.Elements() {
				hidden[account] = true
			}
			continue
		case op.In.F == history.Write:
			found = op.In.Value
		}
		t.Reads = true
		for account, balance := range found.Entries() {
			n, isNumber := parseInt(balance, math.MaxInt64)
			if !isNumber {
				return s, false
			}
			t.Sum += uint64(n) * times(account)
		}
	}
	return s, true
}

// Explain describes a read whose result is impossible. If the read shows the wrong total, Explain says how
// much money was created or lost. Otherwise it says that no combination of the transfers leads to that
// result.
func (Bank) Explain(ops, essential []history.Op, _ history.Op) []string {
	last := essential[len(essential)-1]
	found, isRead := BankState{}.withBalances(last.Out.Value)
	if last.In.F != history.Read || !isRead {
		return nil
	}
	claim := fmt.Sprintf("%s's read%s found %s", clientName(last), last.On(), last.Out.Value)
	reads := filterByFunc(essential, history.Read)
	was, by, known := bankTotal(ops, reads[0])
	showsTotal := len(reads) == 2 || (len(reads) < 2 && by == "") // known from a second read or the initial balances
	if is := found.sum(); known && is != was && showsTotal {
		if by == "" {
			by = "the accounts began with"
		}
		change := fmt.Sprintf("%d were lost", was-is)
		if is > was {
			change = fmt.Sprintf("%d came from nowhere", is-was)
		}
		return asSentences(fmt.Sprintf("%s, which makes %d, but %s %d: %s", claim, is, by, was, change))
	}
	moved, together := filterByFunc(essential, history.Transfer), ""
	if len(moved) > 0 {
		together = " together with " + listRequests(moved)
	}
	switch {
	case len(reads) == 1:
		return asSentences(fmt.Sprintf("%s, but no combination of the transfers begun by then leads there%s",
			claim, together))
	case len(reads) == 2:
		first := reads[0]
		outside := func(op history.Op) bool { return !precedes(first, op) || !precedes(op, last) }
		if len(moved) > 0 && !slices.ContainsFunc(moved, outside) {
			return asSentences(fmt.Sprintf("%s after %s's read%s had found %s, but %s had been acknowledged in "+
				"between, and no other transfers make up for that", claim, clientName(first), first.On(),
				first.Out.Value, listRequests(moved)))
		}
		return asSentences(fmt.Sprintf(
			"%s, and %s's read%s found %s: no combination of transfers leads from one to the other%s",
			claim, clientName(first), first.On(), first.Out.Value, together))
	default:
		return nil
	}
}

// bankTotal returns the total amount of money in the bank. It takes the total from the initial balances if
// they were given, and otherwise from the result of the given read. `known` is false if the total is
// unreliable, because there are accounts whose balances no read returned.
//
// If the total comes from the read, `by` holds the words that introduce it in a message. In "process 1's read
// found 100", `by` is everything before the number. Otherwise `by` is empty.
func bankTotal(ops []history.Op, read history.Op) (sum int64, by string, known bool) {
	for _, op := range ops {
		if model.IsStep(op) {
			s, _ := BankState{}.withBalances(op.In.Value)
			return s.sum(), "", op.In.Value.IsMap()
		}
	}
	s, known := BankState{}.withBalances(read.Out.Value)
	return s.sum(), fmt.Sprintf("%s's read%s found", clientName(read), read.On()), known
}
