package checker

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// bankReader reads Jepsen's bank workload with exact arithmetic. It translates each operation into a transfer or a
// [statement].
type bankReader struct {
	overdraft bool // balances may be negative
}

// WithNegativeBalances returns a variant of the model bank in which balances may be negative. ok is false for any other
// model.
func (m Model) WithNegativeBalances() (variant Model, ok bool) {
	if m.Name != "bank" {
		return m, false
	}
	variant = whole(m.Name, m.Words, bankReader{overdraft: true}, "transfers preserve the total of all accounts")
	variant.overdraft = true
	return variant, true
}

type bankTransfer struct {
	from, to string
	amount   amount
}

// A statement is the result of one read of all accounts. An account that the read omits has the balance 0.
type statement struct {
	accounts []accountBalance // sorted by account
	total    amount
	invalid  string // describes an entry that no correct bank returns; "" if there is none
}

type accountBalance struct {
	account string
	amount  amount
}

func (*bankReader) read(c call, p *premises) (any, error) {
	switch {
	case c.f == "transfer":
		return readTransfer(c)
	case c.f != "read":
		return nil, errUnknownOperation
	case !p.observed(c):
		return nil, nil
	}
	if c.answered.Kind == history.List {
		c.answered = byAccount(c.answered)
	}
	if err := p.collection(c, history.Map); err != nil {
		return nil, err
	}
	s, unreadable := statementOf(c.answered)
	if unreadable != "" {
		return nil, c.wrong("a number as a balance, not %s", unreadable)
	}
	return s, nil
}

// byAccount converts a list of balances to a map. An item is a row [account balance], or else the balance of the account
// whose number is the item's index.
func byAccount(balances history.Value) history.Value {
	var members []history.Value
	for i, item := range balances.List() {
		if row := item.List(); item.Kind == history.List && len(row) == 2 {
			members = append(members, row...)
		} else {
			members = append(members, history.Word(strconv.Itoa(i)), item)
		}
	}
	return history.Members(members...)
}

func readTransfer(c call) (any, error) {
	if c.Outcome == history.Failed {
		return nil, nil
	}
	v, err := operand(c)
	if err != nil {
		return nil, err
	}
	if c.Outcome == history.OK && repeatsTransfer(v, c.answered) {
		// The completion may fill in fields that the invocation left open.
		v = history.Members(slices.Concat(c.answered.List(), v.List())...)
	} else if err := acknowledged(c); err != nil {
		return nil, err
	}
	from, to := v.Get("from"), v.Get("to")
	n, ok := amountOf(v.Get("amount"))
	if !ok || from.Kind == history.Nil || to.Kind == history.Nil {
		return nil, errUnknownOperation
	}
	return bankTransfer{keyName(from), keyName(to), n}, nil
}

// repeatsTransfer reports whether a completion has some fields of a transfer, and none that contradicts the invocation.
func repeatsTransfer(invoked, completed history.Value) (repeats bool) {
	for _, field := range [...]string{"from", "to", "amount"} {
		a, b := invoked.Get(field), completed.Get(field)
		if b.Kind == history.Nil {
			continue
		}
		x, number := amountOf(a)
		y, also := amountOf(b)
		sameAmount := field == "amount" && number && also && x.compare(y) == 0
		if a.Kind != history.Nil && keyName(a) != keyName(b) && !sameAmount {
			return false
		}
		repeats = true
	}
	return repeats
}

// statementOf parses a map of balances. A null or NaN balance is an error of the system under test and makes the
// statement invalid. The second result describes any other balance that is not a number.
func statementOf(balances history.Value) (s statement, unreadable string) {
	list := balances.List()
	s.accounts = make([]accountBalance, 0, len(list)/2)
	for i := 0; i+1 < len(list); i += 2 {
		account, v := keyName(list[i]), list[i+1]
		n, ok := amountOf(v)
		if !ok {
			entry := fmt.Sprintf("%s in account %s", v, account)
			if f, _ := v.Float(); v.Kind != history.Nil && (v.Kind != history.Float || !math.IsNaN(f)) {
				return s, entry
			}
			s.invalid = entry + ", which is not a valid balance"
		}
		s.accounts, s.total = append(s.accounts, accountBalance{account, n}), s.total.plus(n)
	}
	slices.SortFunc(s.accounts, func(a, b accountBalance) int { return cmp.Compare(a.account, b.account) })
	for i := 1; i < len(s.accounts); i++ {
		if s.accounts[i].account == s.accounts[i-1].account {
			s.invalid = "account " + s.accounts[i].account + " twice"
		}
	}
	return s, ""
}

// bankStart returns the initial state of a bank. The state lists no accounts if the argument gives only a total.
func bankStart(initial history.Value, overdraft bool) (statement, error) {
	const want = `a bank starts with a total such as 100, or with non-negative balances such as {"1":50,"2":50}`
	if initial.Kind == history.List {
		initial = byAccount(initial)
	}
	if initial.Kind != history.Map {
		total, ok := amountOf(initial)
		if !ok || total.sign() < 0 && !overdraft {
			return statement{}, fmt.Errorf("%s, not with %s", want, initial)
		}
		return statement{total: total}, nil
	}
	s, unreadable := statementOf(initial)
	wrong := cmp.Or(unreadable, s.invalid)
	if b := s.overdrawn(); b != nil && !overdraft {
		wrong = fmt.Sprintf("%s in account %s (see --negative-balances)", b.amount, b.account)
	}
	if wrong != "" || len(s.accounts) == 0 {
		return statement{}, fmt.Errorf("%s, not with %s", want, cmp.Or(wrong, "no account"))
	}
	return s, nil
}

// overdrawn returns the lowest balance if it is negative, or nil.
func (s statement) overdrawn() (lowest *accountBalance) {
	for i := range s.accounts {
		if b := &s.accounts[i]; b.amount.sign() < 0 && (lowest == nil || b.amount.compare(lowest.amount) < 0) {
			lowest = b
		}
	}
	return lowest
}

func (s statement) has(account string) bool {
	_, found := slices.BinarySearchFunc(s.accounts, account, func(b accountBalance, account string) int {
		return cmp.Compare(b.account, account)
	})
	return found
}

// equal reports whether every account has the same balance in s and t.
func (s statement) equal(t statement) bool {
	funded := func(s statement) []accountBalance {
		return slices.DeleteFunc(slices.Clone(s.accounts), func(b accountBalance) bool { return b.amount.sign() == 0 })
	}
	return slices.EqualFunc(funded(s), funded(t), func(a, b accountBalance) bool {
		return a.account == b.account && a.amount.compare(b.amount) == 0
	})
}

func (s statement) String() string {
	var parts []string
	for _, b := range s.accounts {
		parts = append(parts, b.account+"="+b.amount.String())
	}
	return cmp.Or(strings.Join(parts, " "), "no accounts")
}

// A bankAudit holds a bank's history, sorted by invocation, while it is checked.
type bankAudit struct {
	reads     []*history.Op
	transfers []*history.Op   // those that may have moved money
	involved  map[string]bool // the accounts of all transfers that did not fail
	start     statement
	overdraft bool // balances may be negative
}

func (r *bankReader) check(h *history.History, p *premises) history.Result {
	a := bankAudit{involved: map[string]bool{}, overdraft: r.overdraft}
	for i := range h.Ops {
		op := &h.Ops[i]
		if t, is := op.In.(bankTransfer); !is {
			a.reads = append(a.reads, op)
		} else if op.Outcome != history.Failed {
			a.involved[t.from], a.involved[t.to] = true, true
			if t.amount.sign() != 0 && t.from != t.to {
				a.transfers = append(a.transfers, op)
			}
		}
	}
	if !slices.ContainsFunc(a.reads, func(op *history.Op) bool { return len(op.In.(statement).accounts) > 0 }) && !p.hasInitial() {
		return history.Scarce("no read returned an account")
	}
	if p.hasInitial() {
		a.start, _ = bankStart(*p.Initial, r.overdraft) // Model.Begins has validated it
	} else {
		total, source := a.inferTotal(h)
		a.start.total = total
		p.assume(fmt.Sprintf("the bank's total is %s, %s (see --initial)", total, source))
	}
	result, moves := a.balances(), a.transfersBetweenReads()
	if result.Verdict != history.Fail {
		if failure, found := a.unexplained(p); found {
			return failure
		}
	}
	switch {
	case result.Verdict != history.Pass:
	case len(a.reads) == 0:
		result = history.Scarce("the accounts were never read")
	case moves > 0 && a.frozen():
		result = history.Doubted("%s returned the same balances despite %s, so the snapshot may be frozen",
			plural.Count(len(a.reads), "read"), plural.Count(moves, "acknowledged transfer"))
	case len(a.reads) == 1 && !p.hasInitial():
		result = history.Doubted("the only read of all accounts has a total of %s, which cannot be verified: "+
			"record a second read, or give the initial total with --initial", a.start.total)
	}
	result.Evidence = map[string]any{"reads": len(a.reads), "transfers": moves}
	return result
}

// inferTotal returns the bank's probable initial total, and says which reads it comes from. Some read must have accounts.
//
// If money stays lost, most reads have the wrong total. The first read therefore decides, unless it may be wrong itself:
// it lacks both accounts and money, or a transfer may precede it and the second read contradicts it.
func (a *bankAudit) inferTotal(h *history.History) (total amount, source string) {
	reads := slices.DeleteFunc(slices.Clone(a.reads), func(op *history.Op) bool { return len(op.In.(statement).accounts) == 0 })
	first, common := reads[0].In.(statement), commonStatement(reads)
	excess := first.total.compare(common.total)
	if excess > 0 || excess < 0 && len(first.accounts) >= len(common.accounts) {
		mayPrecede := func(op history.Op) bool { // even a failed transfer may have moved money by mistake
			_, is := op.In.(bankTransfer)
			return is && !reads[0].Before(&op)
		}
		confirmed := first.total.compare(reads[1].In.(statement).total) == 0
		if confirmed || !slices.ContainsFunc(h.Ops, mayPrecede) {
			return first.total, "the total of its first read"
		}
	}
	return common.total, "the most common total of its reads"
}

// commonStatement returns a statement with the total that most of the reads have.
func commonStatement(reads []*history.Op) (common statement) {
	counts, most := map[string]int{}, 0
	for _, op := range reads {
		s := op.In.(statement)
		sum := s.total.String()
		if counts[sum]++; counts[sum] > most {
			common, most = s, counts[sum]
		}
	}
	return common
}

// balances checks each read by itself: its total is the bank's total, and no balance is negative unless
// overdrafts are allowed.
func (a *bankAudit) balances() history.Result {
	result := history.Passed("%s had the right totals and no account below its limit", plural.Count(len(a.reads), "read"))
	if a.overdraft {
		result = history.Passed("%s had the right totals", plural.Count(len(a.reads), "read"))
	}
	total := a.start.total
	for _, op := range a.reads {
		s := op.In.(statement)
		wrong, rounding := s.invalid, s.invalid == ""
		if b := s.overdrawn(); b != nil && rounding && !a.overdraft {
			wrong = fmt.Sprintf("%s in %s, below its limit of 0 (see --negative-balances)", b.amount, b.account)
			rounding = total.plus(b.amount).roundsTo(total)
		}
		if s.total.compare(total) != 0 && rounding {
			wrong = fmt.Sprintf("a total of %s instead of %s (%s)", s.total, total, s)
			rounding = s.total.roundsTo(total)
		}
		if wrong == "" {
			continue
		}
		failure := history.Refuted([]int{op.Index}, "%s read %s", name(op), wrong)
		if !rounding {
			return failure
		}
		result = roundingDoubt(failure)
	}
	return result
}

// unexplained finds a change of balances that no transfer explains: an account with money appears or disappears, or a
// read differs from the initial balances before the first transfer.
func (a *bankAudit) unexplained(p *premises) (failure history.Result, found bool) {
	all, idle := map[string]bool{}, map[string]bool{} // idle accounts hold money and are in no transfer
	collect := func(s statement) {
		for _, b := range s.accounts {
			all[b.account] = true
			if b.amount.sign() != 0 && !a.involved[b.account] {
				idle[b.account] = true
			}
		}
	}
	collect(a.start)
	for _, op := range a.reads {
		collect(op.In.(statement))
	}
	required := slices.Sorted(maps.Keys(idle))
	for _, op := range a.reads {
		s, ops := op.In.(statement), []int{op.Index}
		for _, account := range required {
			switch {
			case a.start.accounts != nil && !a.start.has(account):
				if s.has(account) {
					return history.Refuted(ops, "%s read account %s, which is not in --initial or in any transfer", name(op), account), true
				}
			case !s.has(account):
				return history.Refuted(ops, "%s omits account %s, which holds money and is in no transfer",
					name(op), account), true
			}
		}
		early := len(a.transfers) == 0 || op.Return < a.transfers[0].Call
		if early && a.start.accounts != nil && !s.equal(a.start) {
			return history.Refuted(ops, "%s read balances that differ from the initial ones, before any transfer", name(op)), true
		}
		if len(s.accounts) < len(all) {
			p.assume("an account that a read omits has the balance 0")
		}
	}
	return history.Result{}, false
}

// transfersBetweenReads counts the acknowledged transfers that have a read before them and a read after them.
func (a *bankAudit) transfersBetweenReads() (n int) {
	first, last := history.Endless, time.Duration(-1)
	for _, op := range a.reads {
		first, last = min(first, op.Return), max(last, op.Call)
	}
	for _, op := range a.transfers {
		if op.Outcome == history.OK && op.Call > first && op.Return < last {
			n++
		}
	}
	return n
}

// frozen reports whether all reads are equal.
func (a *bankAudit) frozen() bool {
	first := a.reads[0].In.(statement)
	return !slices.ContainsFunc(a.reads, func(op *history.Op) bool { return !op.In.(statement).equal(first) })
}
