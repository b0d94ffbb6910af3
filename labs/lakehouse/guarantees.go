package lakehouse

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	l "faultlab/nodes/lakehouse"
	"faultlab/nodes/replicated"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, inside bool, c checker.Checker) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: inside, Checker: c}
	}
	// right holds answers against those that are as they should be.
	right := func(least int, view func(f *facts) []checker.Answer) checker.Checker {
		return checker.Oracle{AtLeast: least, Answers: func(h *history.History) ([]checker.Answer, error) { return view(known.In(h)), nil }}
	}
	return append([]labs.Guarantee{
		promise("T1", "row-once", "Each acknowledged row is in every later snapshot, once, until a delete that covers it; no refused one ever is; an unknown one is there for good or never.", true,
			checker.All{checker.SetFull[int64]{View: rows, Strict: true, AtLeast: 40}, right(50, listings), known.Judge(enoughChanges)}),
		promise("T2", "all-tables-or-none", "Rows of one append are visible in all its tables or in none.", false,
			checker.Atomic{Of: &checker.Transactions{View: appends}, AtLeast: 50}),
		promise("T3", "newest-is-newest", "A query that names no snapshot shows all that was acknowledged before it was asked, and nobody sees snapshots go back.", false,
			checker.Monotonic{View: newest, AtLeast: 200, Compared: true}),
		promise("T4", "snapshot-stays", "The same query at the same snapshot reads as much and gives the same rows, on every engine, for 30 s after there is a newer one, or until an administrator ends it, and then at none that has heard of its end; it gives them at the next one too, if that is a compaction.", true,
			known.Judge(stays)),
		promise("T5", "answer-is-right", "Each answer has the rows that SQLite gives on plain tables of the snapshot, floats to nine digits; NaN, null, empty and 4 KiB strings are among the data.", true,
			checker.All{right(200, queries), known.Judge(enoughSkips)}),
		promise("T6", "model-is-reproducible", "A model is, to the bit, what the same rows give anywhere.", true, right(10, models)),
		promise("T7", "nothing-leaks", "20 s after the last heal and commit the stores hold what kept snapshots name, and nothing else.", true, known.Judge(leaks)),
		promise("T8", "refused-for-cause", "What can be done is not refused, and what cannot be done is: rows of another shape, predicates with more in them than columns, queries that are none or would not have the same answer again, and a commit that has taken 10 s.", true,
			known.Judge(refusals)),
		promise("T9", "told-is-done", "What a client or an administrator is told is done has been done; and a commit of which the only engine that was asked says that nothing came of it is not done later.", true, known.Judge(done)),
		sameStates(),
		timed(promise("T12", "prompt", "When nothing has been wrong for 5 s, a query takes 0.5 s at most and a commit 2.5 s, and half of the commits 0.8 s.", false, known.Judge(prompt))),
	}, append(labs.Steady(l.Groups(t), [4]string{"T11", "T13", "T14", "T15"}), available(t)...)...)
}

// timed is a promise that is not judged on real time.
// sameStates is T10. The catalog's log is short, so its replicas report few digests.
func sameStates() labs.Guarantee {
	g := labs.SameStates("T10", "same-states")
	digests := g.Checker.(checker.Digests)
	digests.AtLeast = 10
	g.Checker = digests
	return g
}

func timed(g labs.Guarantee) labs.Guarantee {
	g.Timed = true
	return g
}

// listed are the rows of one table in a listing, by number.
func listed(op *history.Op, table string) (sales []int64, ok bool) {
	in, _ := op.In.(l.SQL)
	out, ok := op.Out.(l.Rows)
	if !ok || in.Text != listing {
		return nil, false
	}
	for _, row := range out.Rows {
		if string(row[0]) == table {
			n, _ := strconv.ParseInt(string(row[1]), 10, 64) // as the client has sent it
			sales = append(sales, n)
		}
	}
	return sales, true
}

// lasting says that a sale is one that nobody deletes: the first of each append.
func lasting(sale int64) bool { return sale%together == 1 }

// rows are the sales that nobody deletes, as a set.
func rows(op *history.Op) (s checker.SetOp[int64], ok bool) {
	if in, sells := op.In.(l.Append); sells {
		for _, sale := range sold(in, "sales") {
			if lasting(sale) {
				return checker.SetOp[int64]{Element: sale}, true
			}
		}
		return s, false
	}
	all, ok := listed(op, "1")
	if in, _ := op.In.(l.SQL); in.At > 0 {
		return s, false // it shows what was
	}
	return checker.SetOp[int64]{Read: true, All: slices.DeleteFunc(all, func(n int64) bool { return !lasting(n) })}, ok
}

func sold(in l.Append, table string) (sales []int64) {
	for _, row := range in.Rows[table] {
		n, err := strconv.ParseInt(string(row[0]), 10, 64)
		if err == nil {
			sales = append(sales, n)
		}
	}
	return sales
}

// appends are transactions over two lists, of the rows that nobody deletes.
func appends(op *history.Op) (ops []txn.Op, ok bool) {
	if in, sells := op.In.(l.Append); sells {
		for _, table := range []string{"sales", "stock"} {
			for _, sale := range sold(in, table) {
				if lasting(sale) {
					ops = append(ops, txn.Op{Kind: txn.Append, Key: table, Value: sale})
				}
			}
		}
		return ops, len(ops) > 0
	}
	if in, _ := op.In.(l.SQL); in.At > 0 {
		return nil, false
	}
	for i, table := range []string{"sales", "stock"} {
		all, lists := listed(op, strconv.Itoa(i+1))
		if !lists {
			return nil, false
		}
		ops = append(ops, txn.Op{Kind: txn.Read, Key: table, List: slices.DeleteFunc(all, func(n int64) bool { return !lasting(n) })})
	}
	return ops, true
}

// newest is the snapshot that a commit made, or that a query showed which named none.
func newest(op *history.Op) (r checker.Reading, ok bool) {
	r.Of = "the catalog"
	switch out := op.Out.(type) {
	case l.Committed:
		r.Number = int64(out.Snapshot)
		return r, !repeats(op) // else it may have been made long ago
	case l.Rows:
		in, _ := op.In.(l.SQL)
		r.Number = int64(out.At)
		return r, in.At == 0
	case l.Model:
		in, _ := op.In.(l.Train)
		r.Number = int64(out.At)
		return r, in.At == 0
	}
	return r, false
}

// asked are the answers of a sort, with those that are right.
func (f *facts) asked(of func(a *answered) bool) (all []checker.Answer) {
	for i := range f.answers {
		if a := &f.answers[i]; of(a) {
			x := checker.Answer{Op: a.op}
			var row int
			if row, x.Got, x.Want = differ(a.got, a.want); row > 0 {
				x.About = fmt.Sprintf("row %d of %s at snapshot %d", row, strings.Replace(a.text, listing, "the listing", 1), a.at)
			}
			all = append(all, x)
		}
	}
	return all
}

// differ returns the number of the first row in which two answers differ, and what it is in both; 0 if it is in none.
func differ(a, b []string) (row int, inA, inB string) {
	for i := range max(len(a), len(b)) {
		switch {
		case i >= len(a):
			return i + 1, "missing", short(b[i], "")
		case i >= len(b):
			return i + 1, short(a[i], ""), "missing"
		case a[i] != b[i]:
			return i + 1, short(a[i], b[i]), short(b[i], a[i])
		}
	}
	return 0, "", ""
}

// short is a row from shortly before it differs from another.
func short(text, other string) string {
	at := 0
	for at < min(len(text), len(other)) && text[at] == other[at] {
		at++
	}
	return strconv.Quote(text[max(0, at-20):min(len(text), at+20)])
}

func listings(f *facts) []checker.Answer {
	return f.asked(func(a *answered) bool { return a.text == listing })
}

func queries(f *facts) []checker.Answer {
	return f.asked(func(a *answered) bool { return !a.models && a.text != listing })
}

func models(f *facts) []checker.Answer { return f.asked(func(a *answered) bool { return a.models }) }

// enoughChanges wants a delete and a compaction.
func enoughChanges(f *facts) history.Result {
	deletes, compactions := 0, 0
	for _, e := range f.log {
		op, asked := f.commits[e.Commit]
		if !asked && e.Number > 0 {
			compactions++
		} else if _, deleted := f.h.Ops[op].In.(l.Delete); asked && deleted {
			deletes++
		}
	}
	r := history.Passed("%d deletes and %d compactions were done", deletes, compactions)
	return judging.Enough(judging.Enough(r, deletes, 1, "deletes"), compactions, 1, "compactions")
}

func enoughSkips(f *facts) history.Result {
	skips := 0
	for _, a := range f.answers {
		if a.skips > 0 {
			skips++
		}
	}
	return judging.Enough(history.Passed("%d queries skipped files", skips), skips, 50, "queries skipped files")
}

// stays wants equal answers of equal snapshots, and all objects of those that are kept.
func stays(f *facts) history.Result {
	for i := range f.h.Events {
		e := &f.h.Events[i]
		if b, ok := e.Event.(l.Lacking); ok {
			if oldest, _ := f.until(e.At); b.At >= oldest {
				return history.Refuted(nil, "%s found object %s of snapshot %d in no store at %.3f s, and that snapshot is kept", e.Node, b.Name, b.At, e.At.Seconds())
			}
		}
	}
	for _, judge := range []func(f *facts) history.Result{(*facts).kept, overdue, ended} {
		if r := judge(f); r.Verdict == history.Fail {
			return r
		}
	}
	type question struct {
		text  string
		state uint64
	}
	first := map[question]*answered{}
	read := map[question]*answered{} // by snapshot
	again, over := 0, 0
	for i := range f.answers {
		a := &f.answers[i]
		if same := read[question{a.text, a.at}]; same == nil {
			read[question{a.text, a.at}] = a
		} else if same.bytes != a.bytes {
			return history.Refuted([]int{min(same.op, a.op), max(same.op, a.op)}, "%s read %d bytes at snapshot %d, and then %d", a.text, same.bytes, a.at, a.bytes)
		}
		q := question{a.text, a.state}
		before := first[q]
		if before == nil {
			first[q] = a
			continue
		}
		if again++; before.at != a.at {
			over++
		}
		if !a.models && !slices.EqualFunc(before.rows, a.rows, slices.Equal) {
			return history.Refuted([]int{min(before.op, a.op), max(before.op, a.op)}, "%s has other rows, or in another order, at snapshot %d than at snapshot %d, though nothing was changed in between",
				strings.Replace(a.text, listing, "the listing", 1), before.at, a.at)
		}
	}
	r := history.Passed("%d queries were asked again of the same rows, %d of them over a compaction", again, over)
	return judging.Enough(judging.Enough(judging.Enough(r, again, 30, "queries were asked again"), over, 1, "queries were asked again over a compaction"), f.removed, 1, "objects were removed meanwhile")
}

// kept wants snapshots to end when they are due, or when an administrator says so, and no query refused before.
func (f *facts) kept() history.Result {
	asked := slices.IndexFunc(f.h.Windows, func(w history.Window) bool { return w.Kind == "ops" && w.Form == "expire" })
	born, newest, oldest := map[uint64]time.Duration{}, uint64(0), uint64(0)
	for _, e := range f.log {
		if e.Number > 0 {
			newest = e.Number
			born[newest] = e.at
		}
		if expired := asked >= 0 && f.h.Windows[asked].Start <= e.at && e.Oldest == newest; e.Oldest > oldest && !expired && e.at-born[e.Oldest] < l.Kept {
			return history.Refuted(nil, "snapshot %d ended %.1f s after there was a newer one", e.Oldest-1, (e.at - born[e.Oldest]).Seconds())
		}
		oldest = e.Oldest
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		at := uint64(0)
		switch in := op.In.(type) {
		case l.SQL:
			at = in.At
		case l.Train:
			at = in.At
		}
		_, refused := op.Out.(replicated.Refused)
		if oldest, _ := f.until(op.Return); refused && at > 0 && at >= oldest && born[at] > 0 && born[at] < op.Call {
			return history.Refuted([]int{i}, "%s refused a query at snapshot %d, which is kept: %v", op.Node, at, op.Out)
		}
	}
	return history.Passed("snapshots were kept for their time")
}

const quiet = 20 * time.Second // after the last heal and commit

// leaks wants each store to have in the end what kept snapshots have, and nothing else. What has just ended may still be there.
func leaks(f *facts) history.Result {
	last := f.h.Healed
	for _, e := range f.log {
		if e.Number > 0 {
			last = max(last, e.at)
		}
	}
	var swept l.Swept
	for i := range f.h.Events {
		if b, ok := f.h.Events[i].Event.(l.Swept); ok {
			swept = b
		}
	}
	if f.h.End > last+quiet && swept.Open+swept.Copied > 0 {
		return history.Refuted(nil, "in the end %d commits are still under way, and %d copies were still missing", swept.Open, swept.Copied)
	}
	stores, objects := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(l.Listed)
		if !ok || op.Call < last+quiet {
			continue
		}
		has := map[string]bool{}
		for _, x := range out.Objects {
			has[x.Name] = true
		}
		must, may := f.objects(op.Return), f.objects(op.Call-quiet/2)
		top := f.topology()
		for _, name := range sorted(must) {
			if slices.Contains(l.Homes(top, name, must[name]), out.Store) && !has[name] {
				return history.Refuted([]int{i}, "%s does not have object %s, which a kept snapshot names", out.Store, name)
			}
		}
		for _, x := range out.Objects {
			cold, known := may[x.Name]
			if !known || !slices.Contains(l.Homes(top, x.Name, cold), out.Store) {
				return history.Refuted([]int{i}, "%s still has object %s of commit %s, and no kept snapshot names it there", out.Store, x.Name, x.Commit)
			}
		}
		stores++
		objects += len(has)
	}
	r := history.Passed("%d stores had %d objects, and no others than they were to have, after %d were removed", stores, objects, f.removed)
	return judging.Enough(judging.Enough(r, stores, 6, "stores could be looked at in time"), f.removed, 20, "objects were removed")
}

// objects are those that the snapshots kept at a time have, and whether their tables are cold.
func (f *facts) objects(at time.Duration) map[string]bool {
	oldest, log := f.until(at)
	cold := map[string]bool{}
	table, current := map[string]string{}, map[string]string{}
	for _, e := range log {
		if e.Cool+e.Warm != "" {
			cold[e.Cool+e.Warm] = e.Cool != ""
		}
		for _, x := range e.Changes {
			if e.Number <= oldest {
				for _, name := range append([]string{current[x.Table]}, x.Gone...) {
					delete(table, name)
				}
			}
			current[x.Table] = x.Next
			for _, name := range append([]string{x.Next}, x.Added...) {
				table[name] = x.Table
			}
		}
	}
	all := map[string]bool{}
	for name, t := range table {
		all[name] = cold[t]
	}
	return all
}
