package multimaster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A replica is an analytics replica. It holds a copy of all ranges and pulls their changes periodically, so no transaction
// waits for it. Its watermark is the highest mark at which all ranges are closed and all their versions have arrived. Each
// query is answered as of one watermark across all ranges. Each region has one analytics replica.
type replica struct {
	mark    uint64          // the watermark; 0 until all ranges have been copied
	keys    []string        `inspect:"-"` // sorted
	has     map[string]*row // by key
	copies  map[string]*held
	order   []string // names of the ranges in copies, sorted
	waiting []query  // queries that need a higher watermark

	pages map[string][]Row `inspect:"-"` // by first key: recent pages, which later replies share if they are equal
	rows  []Row            `inspect:"-"` // scratch
}

// A row holds the versions of a key, starting with the latest one at or before the watermark.
type row struct{ versions []Change }

// A held records how far a range has been copied.
type held struct {
	epoch    uint64
	group    string
	from, to string
	index    uint64
	mark     uint64
	closed   uint64
	whole    uint64 // versions below this mark are missing, because the range was copied in full
	quiet    int    // intervals in a row without an answer from the owning group

	asked nodes.ID // the node that got the last pull
	sent  int      // pulls in this interval
}

type query struct {
	from  nodes.ID
	body  any
	left  int // pulls until it is refused
	rises int // of the watermark while it has waited
}

const (
	pulling     = "pull"                  // the timer
	queryWait   = 1250 * time.Millisecond // a query is refused after it has waited this long for its watermark
	pullSilent  = 500 * time.Millisecond  // a replica pulls from another member after this time without an answer
	pullsMost   = 3                       // per range and interval, so that redirects cannot loop
	pagesKept   = 256
	recountsMax = 1_000_000 // keys that an aggregate with overlapping spans may read beyond the number of all keys
)

// A Span is the keys from From up to To.
type Span struct {
	From string `json:"from" doc:"The first key."`
	To   string `json:"to" doc:"The key before which the span ends."`
}

// Scan asks an analytics replica for the first Limit non-empty keys of each span. All spans are read as of one watermark, which
// is at least After, so that a session's reads are monotonic.
type Scan struct {
	Spans []Span `json:"spans" doc:"The spans to read."`
	Limit int    `json:"limit" doc:"The maximum number of rows for each span. The built-in nodes take 0 for no limit."`
	After uint64 `json:"after,omitempty" doc:"The lowest acceptable watermark: the highest that the client has seen."`
}

// Scanned is the reply to Scan. It has each span's rows in key order. If a page has Limit rows, more may follow.
type Scanned struct {
	Watermark uint64  `json:"watermark" doc:"Names the snapshot that was read. A later snapshot has a higher watermark."`
	Pages     [][]Row `json:"pages" doc:"For each span, its keys that are not empty, in order."`
}

// A Row is a key with its value.
type Row struct {
	Key  string  `json:"key" required:"true" doc:"The key."`
	List []int64 `json:"list,omitempty" doc:"The key's list. The rows of find omit it."`
	Int  int64   `json:"int,omitempty" doc:"The key's integer."`
}

// Aggregate asks an analytics replica for the number of non-empty keys in some spans, and the sum of their integers.
type Aggregate struct {
	Spans []Span `json:"spans" doc:"The spans to read."`
	After uint64 `json:"after,omitempty" doc:"The lowest acceptable watermark: the highest that the client has seen."`
}

// Aggregated answers Aggregate.
type Aggregated struct {
	Watermark uint64 `json:"watermark" doc:"Names the snapshot that was read. A later snapshot has a higher watermark."`
	Count     int    `json:"count" doc:"The number of keys that are not empty."`
	Sum       int64  `json:"sum" doc:"The sum of their integers."`
}

// analyticsNode returns the analytics replica of this node's region, which is the region's last node.
func analyticsNode(env nodes.Env) nodes.ID {
	me, _ := env.Topology().Member(env.ID())
	members := env.Topology().In(me.Region)
	return members[len(members)-1]
}

// startReplica starts an analytics replica if this node is one.
func (n *node) startReplica(env nodes.Env) {
	if analyticsNode(env) != env.ID() {
		return
	}
	n.replica = &replica{has: map[string]*row{}, copies: map[string]*held{}}
	env.After(n.pullEvery, pulling)
}

// pull sends a Pull for every known range, and refuses expired queries.
func (n *node) pull(env nodes.Env) {
	r := n.replica
	env.After(n.pullEvery, pulling)
	for _, name := range r.order {
		c := r.copies[name]
		c.asked, c.sent = "", 0
		c.quiet++
	}
	n.sendPulls(env)
	for i := range r.waiting {
		q := &r.waiting[i]
		q.left--
		if q.left < 0 {
			env.Send(q.from, q.expired(r.mark))
		}
	}
	r.waiting = slices.DeleteFunc(r.waiting, func(q query) bool { return q.left < 0 })
}

// sendPulls sends a Pull for each range whose presumed leader did not get the last one of this interval. The watermark needs
// all ranges, so a series of splits, moves and elections would stop it if each redirect had to wait for the next interval.
func (n *node) sendPulls(env nodes.Env) {
	r := n.replica
	if r == nil {
		return
	}
	want := r.mark + 1
	for _, name := range r.order {
		want = max(want, r.copies[name].mark, r.copies[name].whole)
	}
	for _, rng := range n.layout.Ranges {
		c := r.copies[rng.Name]
		if c == nil {
			c = &held{}
			r.copies[rng.Name] = c
			i, _ := slices.BinarySearch(r.order, rng.Name)
			r.order = slices.Insert(r.order, i, rng.Name)
		}
		if c.sent == 0 && c.quiet > periods(pullSilent, n.pullEvery) {
			n.doubt(rng.Name)
		}
		if to := n.groups.Leader(rng.Group); to != c.asked && c.sent < pullsMost {
			c.asked = to
			c.sent++
			env.Send(to, Pull{Range: rng.Name, Group: c.group, After: c.index, Want: want})
		}
	}
}

// onPulled applies the reply to a Pull.
func (n *node) onPulled(env nodes.Env, p Pulled) {
	r := n.replica
	if r == nil {
		return
	}
	c := r.copies[p.Range]
	if c == nil {
		return
	}
	n.learn(p.Places...)
	if p.Group != n.seat(p.Range).Group { // a member of both the old and the new owner sends no redirect
		n.learn(Place{p.Range, p.Epoch, p.Group})
	}
	if p.Group == n.seat(p.Range).Group { // a removed member may answer from a former owner's copy for ever
		c.quiet = 0
	}
	if p.Leader != "" {
		n.groups.Heard(p.Group, p.Leader)
	}
	switch same := p.Group == c.group; {
	case p.Epoch < c.epoch, same && p.Index <= c.index, !p.Whole && (!same || p.After > c.index):
		return // a stale reply, or nothing new
	case p.Whole:
		for _, v := range p.Changes {
			c.whole = max(c.whole, v.Mark)
		}
	}
	c.epoch, c.group, c.from, c.to, c.index, c.mark, c.closed = p.Epoch, p.Group, p.From, p.To, p.Index, p.Mark, max(c.closed, p.Closed)
	var added []string
	for _, v := range p.Changes {
		if r.has[v.Key] == nil {
			added = append(added, v.Key)
		}
		r.put(v)
	}
	r.keys = merge(r.keys, added, strings.Compare)
	n.advance(env)
}

// put adds a version of a key unless it is already known. Of several versions with the same mark, it keeps the last.
func (r *replica) put(v Change) {
	at := r.has[v.Key]
	if at == nil {
		at = &row{}
		r.has[v.Key] = at
	}
	if n := len(at.versions); n > 0 {
		switch last := at.versions[n-1]; {
		case v.N <= last.N:
			return
		case v.Mark == last.Mark:
			at.versions = at.versions[:n-1]
		}
	}
	at.versions = append(at.versions, v)
	for len(at.versions) > 1 && at.versions[1].Mark <= r.mark {
		at.versions = at.versions[1:]
	}
}

// advance raises the watermark as far as all ranges allow, provided that they cover all keys, and then retries waiting queries.
func (n *node) advance(env nodes.Env) {
	r := n.replica
	var spans []*held
	for _, name := range r.order {
		if c := r.copies[name]; c.group != "" {
			spans = append(spans, c)
		}
	}
	slices.SortFunc(spans, func(a, b *held) int { return strings.Compare(a.from, b.from) })
	end, closed, whole, all := "", ^uint64(0), uint64(0), false
	for _, c := range spans {
		if all || c.from != end {
			return // a range that was split off has not been copied yet
		}
		end, closed, whole = c.to, min(closed, c.closed), max(whole, c.whole)
		all = c.to == ""
	}
	if !all || closed <= r.mark || closed < whole {
		return
	}
	r.mark = closed
	waiting := r.waiting
	r.waiting = nil
	for _, q := range waiting {
		q.rises++
		n.ask(env, q)
	}
}

// after returns the lowest watermark at which the query can be answered.
func (q query) after() uint64 {
	switch b := q.body.(type) {
	case Scan:
		return max(1, b.After)
	case Aggregate:
		return max(1, b.After)
	}
	return 1
}

// expired returns the reply to a query whose watermark has not been reached. A replica whose watermark keeps rising is
// up to date, so no replica has issued the requested one.
func (q query) expired(mark uint64) wire.Error {
	if q.rises > 0 {
		return refuseQuery("after is %d, but the latest watermark is %d", q.after(), mark)
	}
	text := fmt.Sprintf("the query needs watermark %d, but an unavailable range holds it at %d", q.after(), mark)
	return wire.Error{Code: wire.Unavailable, Text: text}
}

func refuseQuery(format string, args ...any) wire.Error {
	return wire.Error{Code: wire.Precondition, Text: fmt.Sprintf(format, args...)}
}

// ask answers a query, or queues it until the watermark is high enough.
func (n *node) ask(env nodes.Env, q query) {
	r := n.replica
	switch {
	case r == nil:
		env.Send(q.from, refuseQuery("this node is not an analytics replica: send the query to %s", analyticsNode(env)))
		return
	case r.mark == 0 || r.mark < q.after() && n.bug != forgetsSession:
		env.Reached("multi-master: a query waited for the watermark")
		r.waiting = append(r.waiting, q)
		return
	}
	switch b := q.body.(type) {
	case Scan:
		env.Send(q.from, n.scan(b))
	case Aggregate:
		env.Send(q.from, n.aggregate(b))
	}
}

func (n *node) scan(q Scan) (reply any) {
	a, size := Scanned{Watermark: n.replica.mark}, 0
	a.Pages = slices.Grow(a.Pages, len(q.Spans))
	for _, s := range q.Spans {
		page := n.page(s, q.Limit)
		size += resultSize(nil, page)
		if size > resultsMax {
			return refuseQuery("%s: use a lower limit or fewer spans", abortResults)
		}
		a.Pages = append(a.Pages, page)
	}
	return a
}

func (n *node) aggregate(q Aggregate) (reply any) {
	a := Aggregated{Watermark: n.replica.mark}
	carry := 0 // the exact sum is a.Sum + carry * 2^64
	for _, s := range q.Spans {
		n.each(s, func(v Change) bool {
			sum := a.Sum + v.Int
			if v.Int > 0 && sum < a.Sum {
				carry++
			} else if v.Int < 0 && sum > a.Sum {
				carry--
			}
			a.Count++
			a.Sum = sum
			return true
		})
		if a.Count > len(n.replica.keys)+recountsMax {
			return refuseQuery("the spans overlap in more keys than the limit of %d", recountsMax)
		}
	}
	if carry != 0 {
		return refuseQuery("the sum overflows a signed 64-bit integer: use smaller spans")
	}
	return a
}

// page returns the first rows of a span. Most lists no longer change, so a page often equals an earlier one.
func (n *node) page(s Span, limit int) []Row {
	r := n.replica
	r.rows = r.rows[:0]
	n.each(s, func(v Change) bool {
		r.rows = append(r.rows, Row{v.Key, v.List, v.Int})
		return len(r.rows) != limit
	})
	if len(r.rows) == 0 {
		return []Row{}
	}
	same := func(a, b Row) bool { return a.Key == b.Key && a.Int == b.Int && slices.Equal(a.List, b.List) }
	page := r.pages[s.From]
	if len(page) < len(r.rows) || !slices.EqualFunc(page[:len(r.rows)], r.rows, same) {
		if r.pages == nil || len(r.pages) == pagesKept {
			r.pages = map[string][]Row{}
		}
		page = slices.Clone(r.rows)
		r.pages[s.From] = page
	}
	return slices.Clip(page[:len(r.rows)])
}

// each calls f with the version of each key in a span as of the watermark, until f returns false.
func (n *node) each(s Span, f func(Change) bool) {
	r := n.replica
	i, _ := slices.BinarySearch(r.keys, s.From)
	for ; i < len(r.keys) && (s.To == "" || r.keys[i] < s.To); i++ {
		versions := r.has[r.keys[i]].versions
		at := len(versions) - 1
		for at >= 0 && versions[at].Mark > r.mark && n.bug != visibleOnArrival {
			at--
		}
		if at >= 0 && !f(versions[at]) {
			return
		}
	}
}
