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

// Bank is a number of accounts between which money is moved, after the workload bank of Jepsen. An
// account may be overdrawn. A read returns a map of all accounts with their balances at one
// moment, from which those with 0 may be missing. So the sum of what reads return never changes.
//
// Unless Begin says what the accounts begin with, nobody knows before the first read takes effect:
// whatever that returns and whatever was moved before, some first balances explain it. Every later
// read has to agree with the first.
//
// A transfer costs two of a dict's puts, a read a lookup for each account.
type Bank struct {
	// told is a position after which operations find balances that are known; 0 where there is none.
	told int
}

var _ model.Hinter[BankState] = Bank{}

// BankState holds the balances that are not 0, by account, and below names that no account has what
// is not known of them.
type BankState struct{ dict dict }

const (
	// unread stands there as long as nobody has read a balance.
	unread history.Value = "unread"
	// unshown has the list of the accounts that no read shows. What they hold is never known.
	unshown history.Value = "unshown"
)

// String returns the balances, such as "{1: -3, 2: 3}".
func (s BankState) String() string {
	if s.dict.has(unread) {
		return "what nobody had read yet"
	}
	var pairs []history.Value
	for _, account := range s.dict.keys() {
		if account != unshown {
			pairs = append(pairs, history.Value(fmt.Sprintf("%s: %d", string(account), s.dict.count(account))))
		}
	}
	return enumerate("{", pairs, "}")
}

func (Bank) ID() string   { return "bank" }
func (Bank) Name() string { return "bank" }

// Admit knows read, and transfer of at most twelve zeros.
func (Bank) Admit(in history.Input) error {
	if in.F == history.Transfer {
		m, err := history.ParseTransfer(in.Value)
		if err == nil && m.Amount > addendMax {
			err = fmt.Errorf("an amount is at most %d", addendMax)
		}
		return err
	}
	return only(in, history.Read, history.Transfer)
}

func (m Bank) Hints() model.Hints[BankState] {
	return model.Hints[BankState]{
		Kind: m.kind, StateBytes: func(s BankState) int { return s.dict.bytes() },
		Prepare: m.prepare, Sums: sumsOfBank, Removable: removableReads(history.Read),
	}
}

// kind knows reads that cannot be the first to find the balances.
func (m Bank) kind(op *history.Op) model.Kind {
	if op.In.F == history.Read && m.told > 0 && op.Invoke > m.told {
		return model.Finds
	}
	return model.Transforms
}

// prepare returns a Bank that knows when the first read, or what stands for it, had ended.
func (Bank) prepare(ops []history.Op) model.Model[BankState] {
	first := history.Never
	for i := range ops {
		if tellsBalances(&ops[i]) {
			first = min(first, ops[i].Complete)
		}
	}
	if first == history.Never {
		return Bank{}
	}
	return Bank{told: first}
}

// tellsBalances reports whether all balances are known once op has taken effect.
func tellsBalances(op *history.Op) bool {
	return told(*op) && (op.In.F == history.Read || op.In.F == history.Write && op.In.Value.IsMap())
}

// Begin takes the balances, such as {"0": 60, "1": 40}, or one balance that each account has. Where
// nothing is said, it finds out which accounts no read shows: money may go there and come from there.
func (Bank) Begin(v history.Value, ops []history.Op) ([]history.Op, error) {
	if v == history.Absent {
		if hidden := accountsOf(ops, false); len(hidden) > 0 {
			return []history.Op{step(history.Write, history.List(hidden...))}, nil
		}
		return nil, nil
	}
	if balance, ok := whole(v, startMax); ok {
		var all []history.Entry
		for _, account := range accountsOf(ops, true) {
			all = append(all, history.Entry{Key: account, Value: history.Int(balance)})
		}
		balances, err := history.Map(all...)
		return []history.Op{step(history.Write, balances)}, err
	}
	wrong := !v.IsMap()
	for _, balance := range v.Entries() {
		_, isNumber := whole(balance, startMax)
		wrong = wrong || !isNumber
	}
	if wrong {
		return nil, errors.New(`a bank begins with the balances of its accounts, whole numbers of at most 15 digits, such as '{"0":60,"1":40}'`)
	}
	return []history.Op{step(history.Write, v)}, nil
}

// accountsOf returns the accounts of some operations in ascending order: all, or those only that no
// read shows.
func accountsOf(ops []history.Op, all bool) []history.Value {
	met := map[history.Value]bool{} // whether it is among them
	for i := range ops {
		op := &ops[i]
		if m, err := history.ParseTransfer(op.In.Value); op.In.F == history.Transfer && err == nil {
			for _, account := range []history.Value{accountOf(m.From), accountOf(m.To)} {
				if _, known := met[account]; !known {
					met[account] = true
				}
			}
		}
		if op.In.F == history.Read && told(*op) {
			for account := range op.Out.Value.Entries() {
				met[accountOf(account)] = all
			}
		}
	}
	var some []history.Value
	for account, wanted := range met {
		if wanted {
			some = append(some, account)
		}
	}
	slices.Sort(some)
	return some
}

// accountOf returns the account that a value names. The names in an object of JSON are always texts,
// so the text "0" is the account 0.
func accountOf(v history.Value) history.Value {
	if text, isText := v.Text(); isText {
		if n, isNumber := whole(history.Value(text), math.MaxInt64); isNumber && history.Int(n) == history.Value(text) {
			return history.Value(text)
		}
	}
	return v
}

// Init returns accounts of which nothing is known.
func (Bank) Init() BankState { return BankState{dict{}.put(unread, history.Absent)} }

// Step applies op. A write is a step to a first state: of all balances, or of the accounts that no
// read shows.
func (Bank) Step(s BankState, op history.Op) (next BankState, ok bool) {
	switch op.In.F {
	case history.Transfer:
		m, _ := history.ParseTransfer(op.In.Value)
		if s.dict.has(unread) {
			return s, true
		}
		return s.add(m.From, -m.Amount).add(m.To, m.Amount), true
	case history.Read:
		switch {
		case !told(op):
			return s, true
		case s.dict.has(unread):
			return s.read(op.Out.Value)
		default:
			return s, s.equals(op.Out.Value)
		}
	case history.Write:
		if op.In.Value.IsMap() {
			return s.read(op.In.Value)
		}
		return BankState{s.dict.put(unshown, op.In.Value)}, true
	default:
		panic(foreign("bank", op.In))
	}
}

// add puts an amount into an account, unless what that holds is never known.
func (s BankState) add(account history.Value, amount int64) BankState {
	account = accountOf(account)
	hidden, _ := s.dict.get(unshown)
	for other := range hidden.Elements() {
		if other == account {
			return s
		}
	}
	return BankState{s.dict.plus(account, amount)}
}

// read returns the state of which nobody knew a balance before these were told; ok is false if they
// are none.
func (s BankState) read(balances history.Value) (next BankState, ok bool) {
	next = BankState{s.dict.remove(unread)}
	for account, balance := range balances.Entries() {
		n, isNumber := whole(balance, 1<<62)
		if !isNumber {
			return s, false
		}
		next.dict = next.dict.plus(accountOf(account), n)
	}
	return next, balances.IsMap() || balances == history.Absent
}

// equals reports whether a map holds the balances and nothing else but zeros.
func (s BankState) equals(read history.Value) bool {
	size := s.dict.size
	if s.dict.has(unshown) {
		size--
	}
	if !read.IsMap() {
		return read == history.Absent && size == 0
	}
	met := 0
	for account, balance := range read.Entries() {
		n, isNumber := whole(balance, 1<<62)
		if !isNumber || n != s.dict.count(accountOf(account)) {
			return false
		}
		if n != 0 {
			met++
		}
	}
	return met == size
}

// Why says what the accounts held and, where money was made or lost, how much.
func (Bank) Why(s BankState, op history.Op) string {
	found, isRead := BankState{}.read(op.Out.Value)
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
		if account != unshown {
			sum += s.dict.count(account)
		}
	}
	return sum
}

// sumsOfBank says what ops add to the accounts and found in them, as one number: the sum of the
// balances, each times a number that belongs to the account.
func sumsOfBank(ops []history.Op) (model.Sums, bool) {
	s, hidden := model.Sums{Terms: make([]model.Term, len(ops))}, map[history.Value]bool{}
	times := func(account history.Value) uint64 {
		if account = accountOf(account); hidden[account] {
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
			n, isNumber := whole(balance, math.MaxInt64)
			if !isNumber {
				return s, false
			}
			t.Sum += uint64(n) * times(account)
		}
	}
	return s, true
}

// Explain reports money that was created or lost, or else the transfers that can't lead to what was read.
func (Bank) Explain(ops, some []history.Op, _ history.Op) []string {
	last := some[len(some)-1]
	found, isRead := BankState{}.read(last.Out.Value)
	if last.In.F != history.Read || !isRead {
		return nil
	}
	claim := fmt.Sprintf("%s's read%s found %s", who(last), last.On(), last.Out.Value)
	reads := withFunc(some, history.Read)
	was, by, known := total(ops, reads[0])
	if is := found.sum(); known && is != was && len(reads) <= 2 && (len(reads) == 2 || by == "") {
		if by == "" {
			by = "the accounts began with"
		}
		change := fmt.Sprintf("%d were lost", was-is)
		if is > was {
			change = fmt.Sprintf("%d came from nowhere", is-was)
		}
		return telling(fmt.Sprintf("%s, which makes %d, but %s %d: %s", claim, is, by, was, change))
	}
	moved, together := withFunc(some, history.Transfer), ""
	if len(moved) > 0 {
		together = " together with " + requests(moved)
	}
	switch {
	case len(reads) == 1:
		return telling(fmt.Sprintf("%s, but no combination of the transfers begun by then leads there%s", claim, together))
	case len(reads) == 2:
		first := reads[0]
		outside := func(op history.Op) bool { return !precedes(first, op) || !precedes(op, last) }
		if len(moved) > 0 && !slices.ContainsFunc(moved, outside) {
			return telling(fmt.Sprintf("%s after %s's read%s had found %s, but %s had been acknowledged in between, and no other transfers make up for that", claim, who(first), first.On(), first.Out.Value, requests(moved)))
		}
		return telling(fmt.Sprintf("%s, and %s's read%s found %s: no combination of transfers leads from one to the other%s", claim, who(first), first.On(), first.Out.Value, together))
	default:
		return nil
	}
}

// total returns how much money there is: what the accounts began with, or what a read found, and then by
// who found it. It is not known where money may have gone to accounts that no read shows.
func total(ops []history.Op, read history.Op) (sum int64, by string, known bool) {
	for _, op := range ops {
		if model.IsStep(op) {
			s, _ := BankState{}.read(op.In.Value)
			return s.sum(), "", op.In.Value.IsMap()
		}
	}
	s, known := BankState{}.read(read.Out.Value)
	return s.sum(), fmt.Sprintf("%s's read%s found", who(read), read.On()), known
}
