package lakehouse

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
)

import l "faultlab/nodes/designs/lakehouse"

// A replayer applies commits to the oracle's tables in the order of their snapshots. It infers the effect of a commit
// with an unknown outcome from the next query that lists both tables.
type replayer struct {
	*plain
	pending, unknown []applied

	at      uint64     // the snapshot that the tables currently hold
	state   uint64     // the last snapshot that changed the tables
	open    bool       // an unknown commit may have made a snapshot since the last listing
	deletes []l.Delete // known deletes that were applied while open was true
}

// advance applies the known commits up to a snapshot.
func (r *replayer) advance(to uint64) {
	unexplained := to - r.at // snapshots that no known commit made
	for ; len(r.pending) > 0 && r.pending[0].snapshot <= to; r.pending = r.pending[1:] {
		c := r.pending[0]
		r.do(c.request)
		r.state, unexplained = c.snapshot, unexplained-1
		if b, is := c.request.(l.Delete); is {
			r.deletes = append(r.deletes, b)
		}
	}
	r.at = to
	r.open = r.open || unexplained > 0 && slices.ContainsFunc(r.unknown, func(c applied) bool { return c.snapshot <= to })
	if !r.open {
		r.deletes = nil
	}
}

// reconcile resolves commits with an unknown outcome from the result of op, a query that lists both tables at snapshot
// r.at. If the result shows the effect of such a commit, reconcile applies that effect to the oracle's tables. Any
// other difference between the result and the tables remains, so op still fails the comparison with the oracle.
func (r *replayer) reconcile(op *history.Op) {
	shown := map[string][]int64{}
	shown["sales"], _ = listed(op, "1")
	shown["stock"], _ = listed(op, "2")
	changes := r.db.TotalChanges()
	deleteUnshown := func(b l.Delete, among string) {
		r.exec(fmt.Sprintf("delete from %s where (%s\n) and sale not in (%s)%s", b.From, b.Where, commas(shown[b.From]), among))
	}
	r.unknown = slices.DeleteFunc(r.unknown, func(c applied) bool {
		b, is := c.request.(l.Append)
		sales := sold(b, "sales")
		if !is || c.snapshot > r.at || len(sales) == 0 || !slices.Contains(shown["sales"], sales[0]) {
			return false
		}
		r.do(b)
		for _, later := range r.deletes { // these deletes may have followed the append
			deleteUnshown(later, " and sale in ("+commas(sales)+")")
		}
		return true
	})
	for _, c := range r.unknown {
		if b, is := c.request.(l.Delete); is && c.snapshot <= r.at {
			deleteUnshown(b, "")
		}
	}
	if r.db.TotalChanges() > changes {
		r.state = r.at
	}
	r.open, r.deletes = false, nil
}

func commas(numbers []int64) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(numbers), "[]"), " ", ",")
}
