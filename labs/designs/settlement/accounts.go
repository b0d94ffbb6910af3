package settlement

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/linear"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file judges L9. It also checks each account as a linearizable object, without trusting the sizes that nodes report.
// An entry's change of an account is then a write that starts when its payment is first requested, and has completed when a
// client learns that the payment is posted. The log gives the order of the writes.

// A version is the state of an account after an entry. Versions are numbered from 1.
type version struct {
	account string
	number  int
}

// linearizable judges every client account that was read.
func (j *judge) linearizable(f *facts) history.Result {
	for _, shard := range f.book.Shards {
		if f.book.Logs[shard].First > 0 {
			return history.Skipped("the start of the log of shard %s was compacted before an auditor read it", shard)
		}
	}
	read := map[string]bool{}
	var ops []linear.Op
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(s.Balance)
		if l := f.book.Logs[ledger.Shard(out.Account)]; !ok || ledger.Own(out.Account) || l == nil || out.Size > l.End() {
			continue
		}
		read[out.Account] = true
		ops = append(ops, linear.From(op, version{account: out.Account}, [2]int64{out.Posted, out.Pending}))
	}
	reads := len(ops)
	for _, account := range sortedKeys(read) {
		log := f.book.Logs[ledger.Shard(account)]
		for k, v := range f.book.Accounts[account] {
			p := f.book.Payments[log.At(v.Index).Payment]
			if p == nil {
				return history.Doubted("the auditors did not read the entry that accepted payment %s", log.At(v.Index).Payment)
			}
			request := cmp.Or(f.request(p), &history.Op{})
			ops = append(ops, linear.Op{
				Index: request.Index, Client: "the ledger", In: version{account, k + 1}, Out: struct{}{},
				Call: request.Call, Return: f.reportedAs(p, s.Posted), Outcome: history.OK,
			})
		}
	}
	r := linear.CheckEach(f.accountModel, ops, linear.Budget{Confirm: f.h.Confirm}).Result()
	if r.Verdict == history.Pass {
		r.Reason = fmt.Sprintf("the reads of %s are linearizable", plural.Count(len(read), "account"))
	}
	r.Evidence = map[string]any{"accounts": len(read), "account_reads": reads}
	return judging.Named(anomaly.WrongBalance, r)
}

// accountModel returns the model of an account, whose state is the number of its last version.
func (f *facts) accountModel(account string) linear.Model[int] {
	balance := func(number int) ledger.Version {
		if number == 0 {
			return ledger.Version{}
		}
		return f.book.Accounts[account][number-1]
	}
	show := func(number int) string {
		return fmt.Sprintf("%d with %d reserved", balance(number).Posted, balance(number).Pending)
	}
	return linear.Model[int]{
		Name: "account", Show: show,
		Step: func(at int, in, out any) (int, error) {
			v := in.(version)
			if v.number > 0 {
				if v.number != at+1 {
					return at, fmt.Errorf("the last change of the account is change %d", at)
				}
				return v.number, nil
			}
			if now := balance(at); out != nil && out.([2]int64) != [2]int64{now.Posted, now.Pending} {
				return at, fmt.Errorf("the account holds %s", show(at))
			}
			return at, nil
		},
		Key: func(in any) string { return in.(version).account },
		Binds: func(in, _ any) (gives, needs []string) { // a change depends on all earlier changes
			if v := in.(version); v.number > 0 {
				return []string{fmt.Sprint(v.number)}, []string{fmt.Sprint(v.number - 1)}
			}
			return nil, []string{linear.Everything}
		},
		Say: func(in, out any) string {
			if v := in.(version); v.number > 0 {
				before, after := balance(v.number-1), balance(v.number)
				payment := f.book.Logs[ledger.Shard(account)].At(after.Index).Payment
				if after.Posted == before.Posted {
					return fmt.Sprintf("change %d by payment %s: %+d reserved",
						v.number, payment, after.Pending-before.Pending)
				}
				return fmt.Sprintf("change %d by payment %s: %+d", v.number, payment, after.Posted-before.Posted)
			}
			read, _ := out.([2]int64)
			return fmt.Sprintf("read a balance of %d with %d reserved", read[0], read[1])
		},
	}
}

// strictBalances judges the balances of L9. It reports a right balance at an outdated log size only if no balance is wrong.
func (j *judge) strictBalances(f *facts) history.Result {
	type ack struct {
		op   *history.Op
		size uint64
	}
	acks := map[string][]ack{} // by shard: the size that its log definitely had when an operation returned
	reads := 0
	var outdated history.Result
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case s.Paid:
			acks[ledger.Home(out.Payment)] = append(acks[ledger.Home(out.Payment)], ack{op, out.Index + 1})
		case s.Balance:
			acks[ledger.Shard(out.Account)] = append(acks[ledger.Shard(out.Account)], ack{op, out.Size})
		}
	}
	for _, shard := range f.book.Shards {
		list := acks[shard]
		ends := slices.Clone(list)
		slices.SortStableFunc(ends, func(a, b ack) int { return cmp.Compare(a.op.Return, b.op.Return) })
		var high ack
		at := 0
		for _, a := range list { // in the order of call
			out, read := a.op.Out.(s.Balance)
			if !read {
				continue
			}
			reads++
			for at < len(ends) && ends[at].op.Return < a.op.Call {
				if high.op == nil || ends[at].size > high.size {
					high = ends[at]
				}
				at++
			}
			if high.op != nil && a.size < high.size {
				r := f.staleBalance(a.op, high.op, high.size)
				if r.Anomaly == anomaly.WrongBalance {
					return judging.Graver(f.h, outdated, r)
				}
				outdated = outdated.Or(r)
			}
			if v, known := f.book.Balance(out.Account, a.size); known && (v.Posted != out.Posted || v.Pending != out.Pending && f.book.Logs[shard].First == 0) {
				r := byClient(a.op, "read that account %s holds %d with %d reserved, but the log at size %d gives %d with %d reserved",
					out.Account, out.Posted, out.Pending, a.size, v.Posted, v.Pending).As(anomaly.WrongBalance)
				return judging.Graver(f.h, outdated, citing(r, f.request(f.paymentAt(shard, v.Index))))
			}
		}
	}
	r := history.Passed("all %d balance reads were current and matched the log", reads).
		Summarized("%d balance reads were current", reads)
	return outdated.Or(judging.Enough(r, reads, 50, "balances were read"))
}

// staleBalance returns the violation that a balance is from before a size of the log, which the operation seen had
// already shown. If the balance was different by then, the violation cites the last entry that changed it.
func (f *facts) staleBalance(read, seen *history.Op, size uint64) history.Result {
	out := read.Out.(s.Balance)
	shard := ledger.Shard(out.Account)
	r := citing(byClient(read, "read a stale balance of account %s at log size %d: client %s had already seen size %d of "+
		"shard %s at %s", out.Account, out.Size, seen.Client, size, shard, judging.Seconds(seen.Return)), seen)
	now, known := f.book.Balance(out.Account, size)
	if !known || now.Index < out.Size || now.Posted == out.Posted && now.Pending == out.Pending {
		return r.As(anomaly.StalePosition)
	}
	r.Reason += fmt.Sprintf("; the reply has %d with %d reserved, but entry %d had changed that to %d with %d reserved",
		out.Posted, out.Pending, now.Index, now.Posted, now.Pending)
	return f.withEntries(r, f.entry(shard, now.Index)).As(anomaly.WrongBalance)
}

// honestStatements judges the statements of L9.
func (j *judge) honestStatements(f *facts) history.Result {
	folded := 0
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(s.Statement)
		if !ok {
			continue
		}
		in := f.h.Ops[i].In.(s.GetStatement)
		if in.AsOf > 0 && out.Head.Size != in.AsOf {
			return byClient(&f.h.Ops[i], "requested a statement of account %s as of log size %d, but got one as of log size %d",
				in.Account, in.AsOf, out.Head.Size).As(anomaly.WrongStatement)
		}
		opening, lines, closing, known := f.book.Statement(out.Account, out.From, out.Head.Size)
		if !known {
			continue
		}
		folded++
		same := opening == out.Opening && closing == out.Closing && slices.EqualFunc(lines, out.Lines, func(a ledger.Line, b s.Line) bool { return a == ledger.Line(b) })
		if !same {
			r := byClient(&f.h.Ops[i], "got a statement of account %s from node %s for log sizes %d to %d whose balance goes from %d to %d in %s; "+
				"in the log, the balance goes from %d to %d in %s", out.Account, f.h.Ops[i].Node, out.From, out.Head.Size,
				out.Opening, out.Closing, plural.Count(len(out.Lines),
					"line"), opening, closing, plural.Count(len(lines), "line")).
				As(anomaly.WrongStatement)
			line, difference := firstDifference(lines, out.Lines)
			r.Reason += difference
			return citing(r, f.request(f.book.Payments[line.Payment]))
		}
	}
	back := checker.Monotonic{View: func(op *history.Op) (checker.Reading, bool) {
		out, ok := op.Out.(s.Statement)
		if !ok || op.In.(s.GetStatement).AsOf > 0 {
			return checker.Reading{}, false
		}
		boot, known := f.bootOf(op)
		of := fmt.Sprintf("the size of %s on %s (boot %d) for client %s", out.Head.Shard, op.Node, boot, clientOf(op.Client))
		return checker.Reading{Of: of, Number: int64(out.Head.Size)}, known
	}}.Check(f.h)
	if back.Verdict == history.Fail {
		return back.As(anomaly.NonmonotonicRead)
	}
	return judging.Enough(history.Passed("all %d account statements match the log",
		folded), folded, 20, "statements were served")
}

// firstDifference returns the first line that only one of two statements has, and a clause that names it for a reason.
// Both are empty if the statements have the same lines.
func firstDifference(want []ledger.Line, got []s.Line) (line ledger.Line, clause string) {
	for len(want) > 0 && len(got) > 0 && want[0] == ledger.Line(got[0]) {
		want, got = want[1:], got[1:]
	}
	switch {
	case len(want) > 0 && (len(got) == 0 || want[0].Index <= got[0].Index):
		line, clause = want[0], "; the statement lacks "
	case len(got) > 0:
		line, clause = ledger.Line(got[0]), "; only the statement has "
	default:
		return line, ""
	}
	clause += fmt.Sprintf("the line of %+d for entry %d", line.Amount, line.Index)
	if line.Payment != "" {
		clause += " of payment " + line.Payment
	}
	return line, clause
}

// bootOf returns how often the node of an operation may have started before it. After a restart, a node may serve an older
// size. known is false if the node may have restarted during the operation.
func (f *facts) bootOf(op *history.Op) (boot int, known bool) {
	for i := range f.h.Windows {
		if w := &f.h.Windows[i]; w.Start <= op.Return && slices.Contains(w.Down, op.Node) {
			if w.End >= op.Call {
				return 0, false
			}
			boot++
		}
	}
	return boot + 1, true
}
