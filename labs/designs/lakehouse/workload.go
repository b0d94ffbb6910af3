package lakehouse

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
)

const (
	deadline = queryWait + commitWait // applies to every request

	// Timeouts after which a client tries the next engine. A commit gets longer, because it may be queued.
	queryWait  = l.QueryTimeout + 200*time.Millisecond
	commitWait = l.CommitTimeout + 500*time.Millisecond

	// settled limits the writes in the recovery phase: a client writes only before its settled-th request of that
	// phase.
	settled = 8
	// together is the spacing of sale numbers. The sales of one append start at a multiple of together, plus 1. The
	// first sale of an append is never deleted.
	together = 10
	aDay     = 6 * together // sale numbers per day
	recent   = 12           // number of recent queries that are kept for repetition
	// aged sets the age of the old queries that are repeated. The target age is random, from aged to 2.25 times aged,
	// so some of their snapshots have expired.
	aged = l.Kept * 2 / 3
	// over is the minimum delay before a commit with an unknown outcome is retried. By then a stable leader has applied
	// or aborted the commit.
	over = l.Open + 3*time.Second
	// rejectedMost is the number of rejected retries after which the recovery phase sends no more retries. A retry of an
	// aborted commit is always rejected. After a long fault, such retries would displace the new writes that R1 needs.
	rejectedMost = 5
)

// listing is the query that returns the sale numbers of both tables, in row order.
const listing = "select 1,sale from sales union all select 2,sale from stock"

// A workload makes clients record sales, delete some of them, and query them. A sale is a row in one table or in both.
type workload struct {
	t     nodes.Topology
	sales int
	size  tableSize
	asked map[string][]pinned // recently answered queries, by the engine's region; "" has all regions
	past  []pinned            // all answered queries
	lost  []pinned            // commits with an unknown outcome, to be retried
	left  map[nodes.ID]bool   // clients whose last query got NotNow, and that fall back to a recent snapshot
	calm  map[nodes.ID]int
	final map[nodes.ID]int

	rejected int // retries that were rejected in the recovery phase

	made    map[uint64]bool // snapshots of acknowledged commits
	scanned uint64          // the last snapshot that was checked for being a compaction
	pairs   []l.SQL         // unsent queries on the snapshots before and after a compaction
}

type pinned struct {
	body any
	at   uint64
	when time.Duration
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{
		t: t, asked: map[string][]pinned{}, left: map[nodes.ID]bool{}, calm: map[nodes.ID]int{}, final: map[nodes.ID]int{},
		made: map[uint64]bool{}, scanned: 1, size: tableSize{unlisted: map[string]addition{}},
	}
}

// Roles returns the minimum number of clients, so that each store is listed by one client in the final phase.
func (w *workload) Roles() int { return len(l.Stores(w.t)) }

// Next returns a client's next request. In the final phase, each client lists either one store or both tables, and
// stops.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	switch phase {
	case history.Final:
		w.final[c.ID]++
		if stores := l.Stores(w.t); c.Place() < len(stores) {
			return labs.Request{Body: l.List{}, To: stores[c.Place():][:1], Deadline: deadline}, w.final[c.ID] == 1
		}
		return w.engine(c, l.SQL{Text: listing}), w.final[c.ID] == 1
	case history.Recovery:
		w.calm[c.ID]++
	}
	// After a NotNow the catalog may be unreachable, so the client reads a snapshot that its engine has cached (A3).
	if w.left[c.ID] && len(w.asked[c.Region]) > 0 {
		w.left[c.ID] = false
		return w.engine(c, w.asked[c.Region][c.Rand.IntN(len(w.asked[c.Region]))].ask()), true
	}
	// Writes stop soon after the last heal, so that garbage collection can finish before the stores are listed (T7).
	switch n := c.Rand.IntN(100); {
	case n < 15 && w.calm[c.ID] < settled && w.due(c):
		x := w.lost[0]
		w.lost = w.lost[1:]
		return w.engine(c, x.body), true
	case n < 15 && w.calm[c.ID] < settled && !w.size.full(): // while the tables are full, clients delete instead
		return w.engine(c, w.sell(c)), true
	case n < 18 && w.calm[c.ID] < settled:
		return w.engine(c, w.delete(c)), true
	case n < 32 || w.sales == 0:
		return w.engine(c, l.SQL{Text: listing}), true
	case n < 35 && c.Rand.IntN(8) == 0:
		return w.engine(c, unfit[c.Rand.IntN(len(unfit))]), true
	case n < 35:
		return w.engine(c, l.Train{Table: "sales", Target: "price", By: []string{"day", "sale"}[:1+c.Rand.IntN(2)]}), true
	case n < 60 && len(w.asked[c.Region]) > 0:
		return w.engine(c, w.again(c)), true
	case n < 65 && len(w.past) > 0:
		return w.engine(c, w.old(c)), true
	case n < 72 && len(w.pairs) > 0:
		b := w.pairs[0]
		w.pairs = w.pairs[1:]
		return w.engine(c, b), true
	}
	return w.engine(c, l.SQL{Text: w.query(c)}), true
}

// again returns a request that repeats a recent query, usually a query from the client's region. The request reads the
// same snapshot as the original query, or the next snapshot.
func (w *workload) again(c *labs.Client) any {
	all := w.asked[[]string{"", c.Region, c.Region}[c.Rand.IntN(3)]]
	x := all[c.Rand.IntN(len(all))]
	if _, asks := x.body.(l.SQL); asks {
		x.at += uint64(c.Rand.IntN(5) / 3)
	}
	return x.ask()
}

// old returns a request that repeats an old query on its original snapshot. It picks a random age limit, whose minimum is
// the constant "aged". It then selects the oldest answered query within that limit. Ages are measured from the last
// answered query.
func (w *workload) old(c *labs.Client) any {
	from := w.past[len(w.past)-1].when - aged - time.Duration(c.Rand.Int64N(int64(aged*5/4)))
	i, _ := slices.BinarySearchFunc(w.past, from, func(x pinned, at time.Duration) int { return cmp.Compare(x.when, at) })
	return w.past[i].ask()
}

// ask returns the query, pinned to the snapshot x.at.
func (x *pinned) ask() any {
	switch b := x.body.(type) {
	case l.SQL:
		b.At = x.at
		return b
	case l.Train:
		b.At = x.at
		return b
	}
	panic("lakehouse: the workload cannot repeat a request of this type")
}

var cities = []l.Value{l.Text("ulm"), l.Text("köln"), l.Text("bern"), l.Text(""), l.Null}

// sell returns an append of 1 to 3 sales. Some values are edge cases, and 5% of the appends are invalid.
func (w *workload) sell(c *labs.Client) l.Append {
	b := l.Append{ID: fmt.Sprint(c.ID, "/", c.Number), Rows: map[string][][]l.Value{}}
	both := c.Rand.IntN(3) > 0
	w.sales += together
	for i := range 1 + c.Rand.IntN(salesMost) {
		sale, day := whole(w.sales+i+1), whole(w.sales/aDay)
		city, price := cities[c.Rand.IntN(len(cities))], l.Value(fmt.Sprintf("%.2f", float64(c.Rand.IntN(10000))/100))
		switch c.Rand.IntN(40) {
		case 0:
			city = l.Text(strings.Repeat("münster ", 456)) // 4 KiB
		case 1, 2:
			price = l.Null
		case 3, 4:
			price = l.Text("NaN")
		}
		b.Rows["sales"] = append(b.Rows["sales"], []l.Value{sale, day, city, price})
		if both {
			b.Rows["stock"] = append(b.Rows["stock"], []l.Value{sale, day, whole(-1 - c.Rand.IntN(3))})
		}
	}
	if c.Rand.IntN(20) == 0 {
		return spoil(c, b)
	}
	w.size.add(b)
	return b
}

func whole(n int) l.Value { return l.Value(fmt.Sprint(n)) }

func (w *workload) delete(c *labs.Client) l.Delete {
	b := l.Delete{ID: fmt.Sprint(c.ID, "/", c.Number), From: "sales"}
	if c.Rand.IntN(3) == 0 {
		b.From = "stock"
	}
	from := 1 + c.Rand.IntN(w.sales+1)
	b.Where = fmt.Sprintf("sale%%%d>1 and sale between %d and %d", together, from, from+10*together)
	if c.Rand.IntN(4) == 0 {
		b.Where = fmt.Sprintf("sale%%%d>1 and day<%d", together, w.sales/aDay-2)
	}
	if c.Rand.IntN(10) == 0 {
		b.Where = predicates[c.Rand.IntN(len(predicates))]
	}
	switch c.Rand.IntN(40) {
	case 0:
		b.ID = ""
	case 1:
		b.From = "margin"
	}
	return b
}

// query returns a random query. Most queries select a range of days, and a few are invalid.
func (w *workload) query(c *labs.Client) string {
	day := c.Rand.IntN(w.sales/aDay + 1)
	switch c.Rand.IntN(16) {
	case 0:
		return fmt.Sprintf("select city,count(*),sum(price),avg(price) from sales where day=%d group by city order by city", day)
	case 1, 2:
		return fmt.Sprintf("select sale from sales where price is null and day>=%d", day)
	case 3:
		return fmt.Sprintf("select s.sale,s.price,t.change from sales s join stock t on t.sale=s.sale where s.day between %d and %d order by s.sale", day, day+1)
	case 4:
		return fmt.Sprintf("select sale,price,rank() over (order by price desc,sale) from sales where day=%d", day)
	case 5:
		return fmt.Sprintf("select length(city),max(sale) from sales where sale>%d group by 1 order by 1", day*aDay)
	case 6:
		return fmt.Sprintf("select sum(change) from stock where day<%d", day)
	case 7:
		return fmt.Sprintf("select day,total(price*3)/7 from sales where city='ulm' and day>%d group by day", day-2)
	case 8:
		return "select sale from sales where city>'m' and city<'u'" // matches only the 4 KiB strings
	case 10:
		return fmt.Sprintf("select sale from sales where city='ULM' collate nocase and price>%d.5 and sale<=%d", c.Rand.IntN(100), day*aDay)
	case 11:
		return fmt.Sprintf("select sale,change from stock where day>%d.5 and change='-2' and change is not null", day-3)
	case 12:
		return fmt.Sprintf("select x'00ff',9e999,-9e999,max(sale),min(price) from sales where day=%d", day)
	case 9:
		return impossible[c.Rand.IntN(len(impossible))]
	}
	return fmt.Sprintf("select sale,city,price from sales where day=%d", day)
}

// engine addresses a request to the engine of the client's region, and after a timeout to the other engines.
func (w *workload) engine(c *labs.Client, body any) labs.Request {
	all := l.Engines(w.t)
	first := slices.Index(w.t.Regions(), c.Region)
	return labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: waitFor(body), Deadline: deadline}
}

// waitFor returns how long a client waits for one engine's reply.
func waitFor(request any) time.Duration {
	if isReadOnly(request) {
		return queryWait
	}
	return commitWait
}

// Done records the answered queries, which may be repeated, and the commits with an unknown outcome, which will be
// retried. It also updates the bound on the tables' size.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.size.update(op)
	if op.Outcome == history.Unknown && commitOf(op.In) != "" {
		w.lost = append(w.lost, pinned{body: op.In, when: op.Return})
	}
	switch out := op.Out.(type) {
	case l.Committed:
		w.findCompactions(c, out.Snapshot)
	case replicated.Refused:
		if repeats(op) && w.calm[c.ID] > 0 {
			w.rejected++
		}
	case replicated.NotNow:
		w.left[c.ID] = isReadOnly(op.In)
	case l.Rows:
		w.note(op.Node, pinned{op.In, out.At, op.Return})
	case l.Model:
		w.note(op.Node, pinned{op.In, out.At, op.Return})
	}
}

// findCompactions records the snapshot of an acknowledged commit, and looks for earlier snapshots that no acknowledged
// commit created. Such a snapshot is probably a compaction. To test it, findCompactions queues two queries, and each
// query runs on that snapshot and on the previous one.
func (w *workload) findCompactions(c *labs.Client, snapshot uint64) {
	const inFlight = 3 // snapshots whose acknowledgements may still arrive
	w.made[snapshot] = true
	for w.scanned+inFlight < snapshot {
		if w.scanned++; !w.made[w.scanned] {
			for _, text := range []string{listing, w.query(c)} {
				w.pairs = append(w.pairs, l.SQL{Text: text, At: w.scanned - 1}, l.SQL{Text: text, At: w.scanned})
			}
		}
	}
}

// commitOf returns the commit id of an Append or a Delete, and "" for any other request.
func commitOf(in any) string {
	switch b := in.(type) {
	case l.Append:
		return b.ID
	case l.Delete:
		return b.ID
	}
	return ""
}

// due reports whether client c should retry the oldest commit with an unknown outcome. The commit must come from another
// client. It must also be old enough: its age at the last answered query must exceed the constant "over". No commit
// is due once rejectedMost retries have been rejected in the recovery phase.
func (w *workload) due(c *labs.Client) bool {
	if w.rejected >= rejectedMost {
		return false
	}
	return len(w.lost) > 0 && len(w.past) > 0 && w.past[len(w.past)-1].when > w.lost[0].when+over && !strings.HasPrefix(commitOf(w.lost[0].body), string(c.ID)+"/")
}

// repeats reports whether op retries another client's commit. A commit's id starts with the name of its original
// client.
func repeats(op *history.Op) bool {
	id := commitOf(op.In)
	name, _, _ := strings.Cut(op.Client, ".")
	return id != "" && !strings.HasPrefix(id, name+"/")
}

func (w *workload) note(node string, x pinned) {
	w.past = append(w.past, x)
	m, _ := w.t.Member(nodes.ID(node))
	for _, of := range []string{"", m.Region} {
		all := append(w.asked[of], x)
		w.asked[of] = all[max(0, len(all)-recent):]
	}
}
