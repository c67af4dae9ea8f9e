package models

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/sum"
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
	// balancesKnownAfter is a position in the history after which the balances are certainly known, because an
	// operation has read or set them. It is 0 if there is no such position. Bank.prepare computes it.
	balancesKnownAfter int
}

var _ model.Hinter[BankState] = Bank{}

// BankState maps accounts to their nonzero balances. Two reserved keys, balancesUnknownKey and untrackedKey,
// record which balances are unknown.
type BankState struct{ dict dict.Map }

const (
	// balancesUnknownKey is a reserved key in a BankState. It is present until the balances are first read or
	// set.
	balancesUnknownKey history.Value = "unread"
	// untrackedKey is a reserved key in a BankState. Its value lists the accounts whose balances the model does
	// not track. These accounts appear in transfers but in no read, so their balances can never be learned.
	untrackedKey history.Value = "unshown"
)

// String returns the balances, such as "{1: -3, 2: 3}".
func (s BankState) String() string {
	if s.dict.Has(balancesUnknownKey) {
		return "what nobody had read yet"
	}
	var pairs []history.Value
	for _, account := range s.dict.Keys() {
		if account != untrackedKey {
			pairs = append(pairs, history.Value(fmt.Sprintf("%s: %d", string(account), s.dict.Count(account))))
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

func (b Bank) Hints() model.Hints[BankState] {
	return model.Hints[BankState]{
		Kind: b.kind, StateBytes: func(s BankState) int { return s.dict.Bytes() },
		Prepare: b.prepare, Removable: removableReads(history.Read),
		Sums: func(ops []history.Op) (model.Sums, bool) { return sum.EncodeBank(ops, canonicalAccount) },
	}
}

// kind tells the search which operations leave the model's state unchanged (see model.Hints.Kind).
//
// The first read changes the state, because the model learns the balances from it. So kind vouches only for reads
// that began when the balances were certainly known already.
func (b Bank) kind(op *history.Op) model.Kind {
	if op.In.F == history.Read && b.balancesKnownAfter > 0 && op.Invoke > b.balancesKnownAfter {
		return model.Finds
	}
	return model.Transforms
}

// prepare implements model.Hints.Prepare. It returns a Bank that knows which reads in ops leave the state
// unchanged, which speeds up the search.
//
// A read changes the state only if the balances are still unknown. So prepare finds the earliest time at which an
// operation that reads or sets all balances has completed. A read that begins after that time changes nothing.
func (Bank) prepare(ops []history.Op) model.Model[BankState] {
	first := history.Never
	for i := range ops {
		if makesBalancesKnown(&ops[i]) {
			first = min(first, ops[i].Complete)
		}
	}
	if first == history.Never {
		return Bank{}
	}
	return Bank{balancesKnownAfter: first}
}

// makesBalancesKnown reports whether op is a successful read, or a successful write of all balances.
func makesBalancesKnown(op *history.Op) bool {
	setsAll := op.In.F == history.Write && op.In.Value.IsMap()
	fixesAll := op.In.F == history.Read || setsAll
	return inspect.IsAcked(*op) && fixesAll
}

// Begin returns the operations that set up the initial balances. v is either a map of balances, such as {"0":
// 60, "1": 40}, or one balance for all accounts. If v is Absent, the first read defines the balances.
func (Bank) Begin(v history.Value, ops []history.Op) ([]history.Op, error) {
	if v == history.Absent {
		// The model will learn the balances from the first read. But some accounts may appear only in transfers,
		// and never in a read. Their balances stay unknown, so tell the model not to track them.
		if untracked := accountsOf(ops, false); len(untracked) > 0 {
			return []history.Op{setupStep(history.Write, history.List(untracked...))}, nil
		}
		return nil, nil
	}
	if balance, ok := inspect.ParseInt(v, initialMax); ok {
		var all []history.Entry
		for _, account := range accountsOf(ops, true) {
			all = append(all, history.Entry{Key: account, Value: history.Int(balance)})
		}
		balances, err := history.Map(all...)
		return []history.Op{setupStep(history.Write, balances)}, err
	}
	malformed := !v.IsMap()
	for _, balance := range v.Entries() {
		_, isNumber := inspect.ParseInt(balance, initialMax)
		malformed = malformed || !isNumber
	}
	if malformed {
		return nil, errors.New(`a bank begins with the balances of its accounts, whole numbers of at most 15 digits, ` +
			`such as '{"0":60,"1":40}'`)
	}
	return []history.Op{setupStep(history.Write, v)}, nil
}

// accountsOf returns the accounts that ops mention, sorted. If "all" is false, it returns only the accounts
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
		if op.In.F == history.Read && inspect.IsAcked(*op) {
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
		n, isNumber := inspect.ParseInt(history.Value(text), math.MaxInt64)
		if isNumber && history.Int(n) == history.Value(text) {
			return history.Value(text)
		}
	}
	return v
}

// Init returns a state that holds no balances, only a marker that says that they are still unknown.
func (Bank) Init() BankState { return BankState{dict.Map{}.Put(balancesUnknownKey, history.Absent)} }

// Step applies a client's transfer or read, or the synthetic write with which [Bank.Begin] sets up the initial
// state.
func (Bank) Step(s BankState, op history.Op) (next BankState, ok bool) {
	switch op.In.F {
	case history.Transfer:
		m, _ := history.ParseTransfer(op.In.Value)
		if s.dict.Has(balancesUnknownKey) {
			return s, true
		}
		return s.add(m.From, -m.Amount).add(m.To, m.Amount), true
	case history.Read:
		switch {
		case !inspect.IsAcked(op):
			return s, true
		case s.dict.Has(balancesUnknownKey):
			return s.withBalances(op.Out.Value)
		default:
			return s, s.equals(op.Out.Value)
		}
	case history.Write:
		// Clients never write. This write was made up by Bank.Begin to set the initial state. If the user gave
		// initial balances, they are in op.In.Value, as a map.
		if op.In.Value.IsMap() {
			return s.withBalances(op.In.Value)
		}
		// The user gave no initial balances, so the model has to learn them from a read. op.In.Value lists the
		// accounts for which that is impossible, because they appear only in transfers. Do not track them.
		return BankState{s.dict.Put(untrackedKey, op.In.Value)}, true
	default:
		panic(unsupportedFunc("bank", op.In))
	}
}

// add credits amount to an account. It does nothing if the account's balance is not tracked, because no read
// ever shows that account (see untrackedKey).
func (s BankState) add(account history.Value, amount int64) BankState {
	account = canonicalAccount(account)
	untracked, _ := s.dict.Get(untrackedKey)
	for other := range untracked.Elements() {
		if other == account {
			return s
		}
	}
	return BankState{s.dict.Add(account, amount)}
}

// withBalances returns s with its balances set for the first time. s must hold no balances yet. ok is false
// unless the argument is a map of integers or history.Absent.
func (s BankState) withBalances(balances history.Value) (next BankState, ok bool) {
	next = BankState{s.dict.Remove(balancesUnknownKey)}
	for account, balance := range balances.Entries() {
		n, isNumber := inspect.ParseInt(balance, 1<<62)
		if !isNumber {
			return s, false
		}
		next.dict = next.dict.Add(canonicalAccount(account), n)
	}
	return next, balances.IsMap() || balances == history.Absent
}

// equals reports whether the result of a read matches the balances. The result may list or omit accounts with
// a zero balance.
func (s BankState) equals(read history.Value) bool {
	size := s.dict.Len()
	if s.dict.Has(untrackedKey) {
		size--
	}
	if !read.IsMap() {
		return read == history.Absent && size == 0
	}
	met := 0
	for account, balance := range read.Entries() {
		n, isNumber := inspect.ParseInt(balance, 1<<62)
		if !isNumber || n != s.dict.Count(canonicalAccount(account)) {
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

func (s BankState) sum() (total int64) {
	for account := range s.dict.All() {
		if account != untrackedKey {
			total += s.dict.Count(account)
		}
	}
	return total
}

// totalBalance adds up a map of balances. ok is false unless the argument is a map of integers or history.Absent.
func totalBalance(balances history.Value) (total int64, ok bool) {
	s, ok := BankState{}.withBalances(balances)
	return s.sum(), ok
}
