package lakehouse

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: func(h *history.History) *facts {
		f := factsOf(h)
		f.t = t
		return f
	}}
	claim := func(id, name, statement string, c checker.Checker) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: statement, Under: labs.SafetyFaults, Checker: c}
	}
	right := func(least int, view func(f *facts) []checker.Answer) checker.Checker {
		return checker.Oracle{AtLeast: least, Answers: func(h *history.History) ([]checker.Answer, error) { return view(known.In(h)), nil }}
	}
	return slices.Concat([]labs.Guarantee{
		claim("T1", "row-once", "Every later snapshot has each acknowledged row exactly once, "+
			"until it is deleted. Rejected rows never appear. An unacknowledged row either appears and stays, "+
			"or never appears.",
			checker.All{checker.SetFull[int64]{View: rows, Strict: true, AtLeast: 40}, right(50, listings), known.Judge(enoughChanges)}),
		claim("T2", "all-tables-or-none",
			"An append to several tables is atomic: its rows are visible in all of those tables or in none.",
			checker.Atomic{Of: &checker.Transactions{View: appends}, AtLeast: 50}),
		claim("T3", "newest-is-newest", "A query that does not specify a snapshot never reads stale data. "+
			"Its snapshot is at least as new as every snapshot committed or read before the query started.",
			checker.Monotonic{View: newest, AtLeast: 200, Compared: true}),
		claim("T4", "snapshot-stays", fmt.Sprintf("A snapshot stays readable for %s after a newer one is committed, "+
			"unless an administrator expires it. Its rows are identical on every query engine, "+
			"even after compaction.", judging.Limit(l.Kept)), known.Judge(stays)),
		claim("T5", "answer-is-right", "Every query returns the rows that SQLite returns on plain tables with the snapshot's contents. Floats are compared to nine digits.",
			checker.All{right(200, queries), known.Judge(enoughSkips)}),
		claim("T6", "model-is-reproducible", "On every query engine, a linear model that is trained on a snapshot is "+
			"bit-identical to the exact least-squares fit of the snapshot's rows.", right(10, models)),
		claim("T8", "refused-for-cause", fmt.Sprintf("Malformed rows, unsafe predicates and invalid or nondeterministic queries are rejected. "+
			"Valid requests are never rejected, except for a commit that is still unfinished after %s.",
			judging.Limit(l.Open)), known.Judge(rejections)),
	}, available(t, known), implementation(t, known))
}

// implementation returns the implementation checks, which apply to the built-in nodes.
func implementation(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	check := func(id, name, statement string, judge func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: statement, Tier: labs.TierImplementation, Under: labs.SafetyFaults, Inside: true, Checker: known.Judge(judge),
		}
	}
	budget := func(g labs.Guarantee) labs.Guarantee {
		g.Timed, g.Inside = true, false
		return g
	}
	prompt := budget(check("T12", "prompt", fmt.Sprintf("Starting %s after a fault ends, 99%% of queries take at most %s, "+
		"and 99%% of commits take at most %s. The median commit takes at most %s.",
		judging.Limit(settling(t)), judging.Limit(queryMost), judging.Limit(commitMost), judging.Limit(commitMedian)), latency))
	prompt.Assumptions = append(prompt.Assumptions, withinCapacity)
	reports := budget(check("T17", "outage-is-reported", fmt.Sprintf("A query engine that cannot reach the catalog "+
		"still replies to 99%% of requests, if only with an error. It replies within %s to a query, "+
		"and within %s to a commit.", judging.Limit(queryWait), judging.Limit(commitWait)), reportsOutage))
	reports.Exercised = losesCatalog
	groups := l.Groups(t)
	return slices.Concat([]labs.Guarantee{
		check("T7", "nothing-leaks", fmt.Sprintf("Starting %s after the last fault and the last commit, "+
			"the object stores hold all objects of unexpired snapshots, and no other objects.",
			judging.Limit(judging.Failover(t)+cleanUp)), leaks),
		check("T9", "told-is-done", "Every acknowledged commit or admin operation has taken effect. If a commit was sent to only one engine, "+
			"and that engine reported it as not applied, it is never applied later.", acknowledged),
		labs.SameStates("T10", "same-states"),
		prompt,
	}, standard.Raft(t, groups, standard.RaftIDs{Elections: "T11", Votes: "T13", Operations: "T14", KeepUp: "T15"}), []labs.Guarantee{
		check("T16", "expires-on-time", fmt.Sprintf("A snapshot expires %s to %s after a newer one is committed. "+
			"A new catalog leader restarts that period. A pause, a slow disk or a link fault in the catalog may delay the expiry. "+
			"An unfinished commit is not aborted before it is %s old. An unexpired snapshot keeps all its objects, "+
			"and repeating a query on it reads the same number of bytes. "+
			"A query engine rejects a snapshot that it knows to have expired.",
			judging.Limit(l.Kept), judging.Limit(keptMost), judging.Limit(openLeast)), expiry),
		reports,
		standard.CleansUp("the catalog's Raft group has all its voters.", standard.MissingVoters(groups)),
		standard.GroupsCommit(groups),
	})
}

// listed returns one table's sale numbers from the result of op. op must be a successful run of the SQL text in the
// constant "listing", which reads both tables. Otherwise ok is false. The argument table is "1" for sales, and "2" for
// stock.
func listed(op *history.Op, table string) (sales []int64, ok bool) {
	in, _ := op.In.(l.SQL)
	out, ok := op.Out.(l.Rows)
	if !ok || in.Text != listing {
		return nil, false
	}
	for _, row := range out.Rows {
		if string(row[0]) == table {
			n, _ := strconv.ParseInt(string(row[1]), 10, 64) // the workload writes only integers here
			sales = append(sales, n)
		}
	}
	return sales, true
}

// lasting reports whether a sale is the first of its append. The workload never deletes those sales.
func lasting(sale int64) bool { return sale%together == 1 }

// rows converts an operation into an add or a read for the set checker. The set contains the sales that the workload
// never deletes.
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
		return s, false // a read of an older snapshot may lack recent rows
	}
	return checker.SetOp[int64]{Read: true, All: slices.DeleteFunc(all, func(n int64) bool { return !lasting(n) })}, ok
}

func sold(in l.Append, table string) (sales []int64) {
	for _, row := range in.Rows[table] {
		if len(row) == 0 {
			continue
		}
		n, err := strconv.ParseInt(string(row[0]), 10, 64)
		if err == nil {
			sales = append(sales, n)
		}
	}
	return sales
}

// appends converts an operation into a list-append transaction on two lists, one per table. The lists contain only the
// sales that the workload never deletes.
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

// newest returns the snapshot number that op observed as the newest. For a commit, that is the created snapshot. For a
// query that names no snapshot, it is the snapshot that was read. ok is false for other operations. It is also false for
// a retry of another client's commit, because that commit's snapshot may be much older than the retry.
func newest(op *history.Op) (r checker.Reading, ok bool) {
	switch op.Out.(type) {
	case l.Committed, l.Rows, l.Model:
		ok = pinnedAt(op) == 0 && !repeats(op)
	}
	return checker.Reading{Of: "the snapshot number", Number: int64(snapshotOf(op))}, ok
}

// asked compares query results with the oracle's results, and returns the comparisons. The argument is a filter that
// selects the results to compare. A result is skipped if the oracle cannot compute it.
func (f *facts) asked(of func(a *answered) bool) (all []checker.Answer) {
	for i := range f.answers {
		if a := &f.answers[i]; of(a) && !a.open {
			x := checker.Answer{Op: a.op}
			var row int
			if row, x.Got, x.Want = differ(a.got, a.want); row > 0 {
				x.About = fmt.Sprintf("row %d in the result of %s (snapshot %d)", row, describe(&f.h.Ops[a.op]), a.at)
			}
			all = append(all, x)
		}
	}
	return all
}

// differ returns the number of the first row in which two results differ, counted from 1, and that row in each result.
// row is 0 if the results are equal.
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

// short returns the text of a row in quotes. It keeps at most 40 bytes on each side of the first position at which the
// two arguments differ.
func short(text, other string) string {
	at := 0
	for at < min(len(text), len(other)) && text[at] == other[at] {
		at++
	}
	return strconv.Quote(strings.TrimSpace(text[max(0, at-40):min(len(text), at+40)]))
}

func listings(f *facts) []checker.Answer {
	return f.asked(func(a *answered) bool { return a.text == listing })
}

func queries(f *facts) []checker.Answer {
	return f.asked(func(a *answered) bool { return !a.models && a.text != listing })
}

func models(f *facts) []checker.Answer { return f.asked(func(a *answered) bool { return a.models }) }

// enoughChanges passes if the run committed at least one delete and one compaction, and is inconclusive otherwise. A
// snapshot counts as a compaction unless a client's commit is known to have created it.
func enoughChanges(f *facts) history.Result {
	last := f.seenBefore(math.MaxInt64)
	deletes, compactions := 0, int(last)
	for _, c := range f.applied {
		if c.snapshot > last {
			break
		}
		compactions--
		if _, is := c.request.(l.Delete); is {
			deletes++
		}
	}
	r := history.Passed("the run had %s and %s", plural.Count(deletes, "delete"), plural.Count(compactions, "compaction"))
	return judging.Enough(judging.Enough(r, deletes, 1, "deletes were committed"), compactions, 1, "compactions were committed")
}

func enoughSkips(f *facts) history.Result {
	skips := 0
	for _, a := range f.answers {
		if a.skips > 0 {
			skips++
		}
	}
	return judging.Enough(history.Passed("%s skipped files that could not contain a matching row",
		plural.Count(skips, "query")), skips, 50, "queries skipped files")
}
