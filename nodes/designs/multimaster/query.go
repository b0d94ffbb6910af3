package multimaster

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file answers the queries of an analytics replica.

const (
	reading   = "query"                 // the timer that continues a long query
	queryWait = 1250 * time.Millisecond // a query is refused after it has waited this long for its watermark

	turnKeys    = 16_384    // keys that a query reads before the node handles other events
	runningMax  = 64        // queries that need further turns
	recountsMax = 1_000_000 // keys that a query with overlapping spans may read beyond the number of all keys

	pagesKept    = 256
	pageKeptRows = 256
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

type query struct {
	from  nodes.ID
	body  any
	left  int // pulls until it is refused
	rises int // of the watermark while it has waited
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
	c := cursor{from: q.from, mark: r.mark}
	switch b := q.body.(type) {
	case Scan:
		c.spans, c.limit, c.scans = b.Spans, b.Limit, true
		c.pages = slices.Grow(c.pages, len(b.Spans))
		c.rows, r.rows = r.rows, nil
	case Aggregate:
		c.spans = b.Spans
	}
	switch reply := n.read(&c); {
	case reply != nil:
		env.Send(q.from, reply)
		if c.scans && cap(c.rows) <= pageKeptRows {
			r.rows = c.rows[:0]
		}
	case len(r.running) == runningMax:
		text := fmt.Sprintf("%d long queries are in progress, which is the limit", runningMax)
		env.Send(q.from, wire.Error{Code: wire.Unavailable, Text: text})
	default:
		r.running = append(r.running, c)
		if len(r.running) == 1 {
			env.After(time.Millisecond, reading)
		}
	}
}

// A cursor is the progress of a query. All its turns read at one watermark.
type cursor struct {
	from    nodes.ID
	mark    uint64
	spans   []Span // those that remain
	key     string // the next key in the first span, if a turn ended there
	visited int

	scans bool
	limit int
	pages [][]Row
	rows  []Row // of the current span
	bytes int

	count int
	sum   int64
	carry int // the exact sum is sum + carry * 2^64
}

// resumeQuery gives the oldest running query a turn.
func (n *node) resumeQuery(env nodes.Env) {
	r := n.replica
	if reply := n.read(&r.running[0]); reply != nil {
		env.Send(r.running[0].from, reply)
		r.running = slices.Delete(r.running, 0, 1)
	}
	if len(r.running) > 0 {
		env.After(time.Millisecond, reading)
	}
}

// read runs one turn of a query. It returns the reply, or nil if the query needs another turn.
func (n *node) read(c *cursor) (reply any) {
	r, until := n.replica, c.visited+turnKeys
	for ; len(c.spans) > 0; c.spans = c.spans[1:] {
		switch finished := n.readSpan(c, until); {
		case c.bytes > resultsMax:
			return refuseQuery("%s: use a lower limit or fewer spans", abortResults)
		case c.visited > r.has.Len()+recountsMax:
			return refuseQuery("the spans overlap in more keys than the limit of %d", recountsMax)
		case !finished:
			return nil
		case c.scans:
			c.pages = append(c.pages, r.page(c.spans[0].From, c.rows))
		}
		c.key, c.rows = "", c.rows[:0]
	}
	switch {
	case c.scans:
		return Scanned{Watermark: c.mark, Pages: c.pages}
	case c.carry != 0:
		return refuseQuery("the sum overflows a signed 64-bit integer: use smaller spans")
	}
	return Aggregated{Watermark: c.mark, Count: c.count, Sum: c.sum}
}

// readSpan reads the first span of c, and reports whether it finished before c.visited reached until.
func (n *node) readSpan(c *cursor, until int) bool {
	s := c.spans[0]
	for key, row := range n.replica.has.from(max(s.From, c.key)) {
		if s.To != "" && key >= s.To || c.limit > 0 && len(c.rows) == c.limit {
			break
		}
		if c.visited == until {
			c.key = key
			return false
		}
		c.visited++
		if n.bug == visibleOnArrival {
			c.add(key, &row.latest)
		} else if v := row.at(c.mark); v != nil {
			c.add(key, v)
		}
	}
	return true
}

func (c *cursor) add(key string, v *version) {
	if c.scans {
		c.rows = append(c.rows, Row{key, slices.Clip(v.list), v.value})
		c.bytes += resultSize(nil, c.rows[len(c.rows)-1:])
		return
	}
	sum := c.sum + v.value
	if v.value > 0 && sum < c.sum {
		c.carry++
	} else if v.value < 0 && sum > c.sum {
		c.carry--
	}
	c.count++
	c.sum = sum
}

// page returns a copy of the rows of a span. Most lists no longer change, so a page often equals an earlier one.
func (r *replica) page(from string, rows []Row) []Row {
	if len(rows) == 0 || len(rows) > pageKeptRows {
		return append([]Row{}, rows...)
	}
	same := func(a, b Row) bool { return a.Key == b.Key && a.Int == b.Int && slices.Equal(a.List, b.List) }
	page := r.pages[from]
	if len(page) < len(rows) || !slices.EqualFunc(page[:len(rows)], rows, same) {
		if r.pages == nil || len(r.pages) == pagesKept {
			r.pages = map[string][]Row{}
		}
		page = slices.Clone(rows)
		r.pages[from] = page
	}
	return slices.Clip(page[:len(rows)])
}
