package analytics

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
	"faultlab/nodes/replicated"
)

// The metrics that users report, and the parameters of the workload. visits and income each have a popular page and a
// rare page, whose names share a prefix. Secret-shared reports take by far the most CPU time, so the regions take turns
// sending them.
const (
	visits, rareVisits = "visits/p1", "visits/p12"
	health             = "health/p1"
	income, rareIncome = "income/p1", "income/p12"

	deadline = 2 * time.Second // the deadline of a query

	together = 5 // people in one batch of events
	sharing  = 9 // people in one batch of secret-shared reports for the popular page
	cheating = 9 // invalid reports in one batch for the rare page
	travels  = 2 // percentage of event batches that are sent to another region, which must refuse them
	hasty    = 5 // percentage of queries, except about income, that name a window that may still be open
)

// A workload makes each client upload the events of some users and also send queries. The clients form three groups,
// and the clients of a group share one consumer.
type workload struct {
	t       nodes.Topology
	clients map[nodes.ID]*app
	windows map[string]int // by region: the highest window that an acknowledgement has named
	keys    map[string]map[nodes.ID][]byte
	names   [3]int           // for each group of clients: the number of its current consumer
	roots   map[string][]int // by region: the sizes of the audit trail that proofs have shown
	wrong   int              // number of invalid requests so far
}

// An app is the state of one client.
type app struct {
	people int       // index of the next user who reports
	again  []any     // batches with an unknown outcome, which the client resends
	asked  []a.Ask   // queries that got a final reply, other than a refusal for lack of budget
	open   []a.Ask   // queries that have no final reply yet
	final  int       // dashboards read in the final phase; 1000 once the client has searched a disk
	last   *a.Events // the last batch of events that was acknowledged
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{t: t, clients: map[nodes.ID]*app{}, windows: map[string]int{}, keys: map[string]map[nodes.ID][]byte{}, roots: map[string][]int{}}
}

func (w *workload) app(c *labs.Client) *app {
	x := w.clients[c.ID]
	if x == nil {
		x = &app{}
		w.clients[c.ID] = x
	}
	return x
}

// Roles returns the number of clients that a run needs. With that many clients, the workload can search every node's
// disk and read every consumer's dashboard.
func (w *workload) Roles() int { return max(len(w.t.Members), 2*len(w.names)) }

// Next returns a client's next request: an upload, a query, a dashboard read, a proof request or an invalid request. In
// the final phase, it returns the final retries, dashboard reads and disk searches.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	x := w.app(c)
	if phase == history.Final {
		body := w.look(c, x)
		if s, searches := body.(a.Search); searches {
			return labs.Request{Body: s, To: w.t.IDs()[c.Place() : c.Place()+1], Deadline: time.Second}, true
		}
		return w.near(c, body), body != nil
	}
	var body any
	switch n := c.Rand.IntN(100); {
	case n >= 100-invalidPercent:
		body = w.invalidRequest(c, x)
	case n < 30:
		body = w.ask(c, x, phase)
	case n < 42:
		body = a.Dashboard{Consumer: w.consumer(c, w.names[w.purse(c)]), Metric: visits}
	case n < 52:
		body = w.proof(c, x)
	case n < 55 && len(x.asked) > 0:
		body = x.asked[c.Rand.IntN(len(x.asked))]
	}
	if body == nil {
		body = w.report(c, x)
	}
	q := w.near(c, body)
	if _, events := body.(a.Events); events && c.Rand.IntN(100) < travels {
		regions := w.t.Regions()
		q.To = w.t.In(regions[(slices.Index(regions, c.Region)+1)%len(regions)])
	}
	return q, true
}

// near returns a request that tries the nodes of the client's region in turn. A query gets longer timeouts than other
// requests, because it must be committed first by the budget group and then by each queried region.
func (w *workload) near(c *labs.Client, body any) labs.Request {
	r := labs.Near(w.t, c, body)
	if _, asks := body.(a.Ask); asks {
		r.Wait, r.Deadline = 650*time.Millisecond, deadline
	}
	return r
}

func (w *workload) id(c *labs.Client) string { return fmt.Sprint(c.ID, ":", c.Number) }

// report returns a client's next upload. The upload is a new batch of events, a new batch of secret-shared reports, or
// a repeat of an earlier batch. If secret-shared reports are due and the region's public keys are not known, report
// returns a request for the keys instead.
func (w *workload) report(c *labs.Client, x *app) any {
	if len(x.again) > 0 && c.Rand.IntN(2) == 0 {
		return x.again[0]
	}
	if turn(c.Region, w.windows[c.Region]) {
		switch n := c.Rand.IntN(20); {
		case w.keys[c.Region] == nil:
			return a.Keys{Region: c.Region}
		case n < 5:
			return w.share(c, income, w.next(c, x, sharing), 0)
		case n == 5:
			b := w.share(c, rareIncome, nil, cheating)
			at := c.Rand.IntN(len(b.Boxes))
			b.Boxes[at] = b.Boxes[at][:c.Rand.IntN(50)] // a truncated box cannot be decrypted
			return b
		case n < 9:
			return w.share(c, rareIncome, w.next(c, x, 1), cheating)
		}
	}
	if x.last != nil && c.Rand.IntN(12) == 0 {
		return *x.last // repeats a batch that was already acknowledged
	}
	b := a.Events{ID: w.id(c)}
	for _, user := range w.next(c, x, together) {
		b.Events = append(b.Events,
			a.Event{User: user, Metric: visits, Bucket: c.Rand.IntN(a.Buckets), Mark: a.Mark(c.Rand)},
			a.Event{User: user, Metric: health, Bucket: a.Draw(c.Rand, truth(user, health)), Mark: a.Mark(c.Rand)})
		if c.Rand.IntN(12) == 0 {
			b.Events = append(b.Events, a.Event{User: user, Metric: rareVisits, Bucket: c.Rand.IntN(a.Buckets), Mark: a.Mark(c.Rand)})
		}
	}
	return b
}

// turn reports whether a region's clients send secret-shared reports in the given window. The regions take turns, so
// each region sends such reports in every third window.
func turn(region string, window int) bool { return window > 0 && window%3 == int(region[0])%3 }

// next returns the names of the next n users who send reports. With probability 1/8, it first moves the app's position
// in its list of users back by n, so that some users report twice.
func (w *workload) next(c *labs.Client, x *app, n int) (users []string) {
	mine := people / 6
	if c.Rand.IntN(8) == 0 {
		x.people = max(0, x.people-n)
	}
	for range n {
		users = append(users, name(c.Region, c.Place()/3*mine+x.people%mine, false))
		x.people++
	}
	return users
}

// share returns a batch of secret-shared reports. The batch starts with one valid report for each given user, and ends
// with invalid reports. The parameter cheats is the number of invalid reports.
func (w *workload) share(c *labs.Client, metric string, users []string, cheats int) a.Shared {
	var buckets []int
	for _, user := range users {
		buckets = append(buckets, truth(user, metric))
	}
	for range cheats {
		users, buckets = append(users, name(c.Region, c.Rand.IntN(people*people), true)), append(buckets, -1)
	}
	id := w.id(c)
	return a.Shared{ID: id, Users: users, Metric: metric, Sealed: a.Split(c.Rand, id, w.keys[c.Region], buckets)}
}

func (w *workload) purse(c *labs.Client) int { return c.Place() / 2 % len(w.names) }

func (w *workload) consumer(c *labs.Client, n int) string {
	return fmt.Sprintf("k%d.%d", w.purse(c), n)
}

// ask returns a new query or repeats an earlier one. It returns nil if no suitable window exists yet.
func (w *workload) ask(c *labs.Client, x *app, phase history.Phase) any {
	if len(x.open) > 0 && c.Rand.IntN(2) == 0 {
		return x.open[c.Rand.IntN(len(x.open))]
	}
	if len(x.asked) > 0 && c.Rand.IntN(8) == 0 {
		return x.asked[c.Rand.IntN(len(x.asked))]
	}
	b := a.Ask{ID: w.id(c), Consumer: w.consumer(c, w.names[w.purse(c)]), Metric: visits, Epsilon: []int{1, 1, 1, 2, 2, 4}[c.Rand.IntN(6)]}
	switch n := c.Rand.IntN(20); {
	case n < 4:
		b.Metric = health
	case n < 6:
		b.Metric = rareVisits
	case n < 9:
		b.Metric = income
	case n < 11:
		b.Metric = rareIncome
	}
	regions := w.t.Regions()
	if b.Metric == income || b.Metric == rareIncome {
		region := regions[c.Rand.IntN(len(regions))]
		for b.Window = w.windows[region] - 1; b.Window > 0 && !turn(region, b.Window); {
			b.Window--
		}
		b.Regions = []string{region}
	} else {
		first := c.Rand.IntN(len(regions))
		b.Regions = slices.Clone(regions[first : first+1+c.Rand.IntN(len(regions)-first)])
		b.Window = w.windows[b.Regions[0]]
		for _, name := range b.Regions {
			b.Window = min(b.Window, w.windows[name])
		}
		if phase != history.Safety || c.Rand.IntN(100) >= hasty {
			b.Window -= 1 + c.Rand.IntN(2)
		}
		if c.Rand.IntN(25) == 0 && w.windows[b.Regions[0]] > 1 {
			b.Window = 1 // the region may have deleted this window
		}
	}
	if b.Window < 1 {
		return nil
	}
	return b
}

// proof returns a request for an audit proof. It randomly picks either a query that got a final reply or the latest
// window that is known to be closed. It returns nil if it needs a closed window and no such window is known yet.
func (w *workload) proof(c *labs.Client, x *app) any {
	b := a.Proof{Region: c.Region, ID: fmt.Sprint("window ", w.windows[c.Region]-1)}
	if n := len(x.asked); n > 0 && c.Rand.IntN(4) > 0 {
		q := x.asked[c.Rand.IntN(n)]
		b.Region, b.ID = q.Regions[0], q.ID
	} else if w.windows[c.Region] < 2 {
		return nil
	}
	if shown := w.roots[b.Region]; len(shown) > 0 {
		b.Since = shown[c.Rand.IntN(len(shown))]
	}
	return b
}

// look returns a client's next request in the final phase, or nil if the client is done. Each client retries its
// unanswered queries. Some clients then read the dashboards of all their group's consumers, and one client for each
// node requests a search of that node's disk.
func (w *workload) look(c *labs.Client, x *app) any {
	if len(x.open) > 0 {
		return x.open[0]
	}
	n := x.final
	if c.Place()%2 == 0 && c.Place()/2 < len(w.names) && n <= w.names[w.purse(c)] {
		return a.Dashboard{Consumer: w.consumer(c, n)}
	}
	if c.Place() < len(w.t.Members) && n < 1000 {
		return a.Search{}
	}
	return nil
}

// Done updates the state of the client and of the workload with the result of an operation.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	x := w.app(c)
	// Deliberately invalid requests, including queries that reuse an ID, are never retried and change no state.
	if b, asks := op.In.(a.Ask); isInvalid(op.In) || asks && slices.ContainsFunc(x.asked, func(q a.Ask) bool { return q.ID == b.ID && q.About() != b.About() }) {
		return
	}
	refused, no := op.Out.(replicated.Refused)
	// In the final phase, only a successful read advances the client, so look repeats a read that failed.
	if op.Phase == history.Final && op.Outcome == history.OK {
		switch op.In.(type) {
		case a.Dashboard:
			x.final++
		case a.Search:
			x.final = 1000
		}
	}
	switch in := op.In.(type) {
	case a.Events, a.Shared:
		// A batch without a final reply is resent later. A refusal as old_key means that a node has a new key, so the
		// region's keys must be fetched again.
		x.again = slices.DeleteFunc(x.again, func(b any) bool { return batchID(b) == batchID(in) })
		if out, ok := op.Out.(a.Taken); ok {
			w.windows[c.Region] = max(w.windows[c.Region], out.Window)
			if b, plain := in.(a.Events); plain {
				x.last = &b
			}
		} else if refused.Why == a.WhyOldKey {
			delete(w.keys, c.Region)
		} else if !no {
			x.again = append(x.again, in)
		}
	case a.Keys:
		if out, ok := op.Out.(a.KeysOk); ok {
			w.keys[c.Region] = out.Keys
		}
	case a.Ask:
		x.open = slices.DeleteFunc(x.open, func(b a.Ask) bool { return b.ID == in.ID })
		pair := w.purse(c)
		switch {
		case refused.Why == a.WhyBudget:
			// The group moves on to a new consumer, unless another client of the group has already done so.
			if in.Consumer == w.consumer(c, w.names[pair]) {
				w.names[pair]++
			}
		case no || op.Outcome == history.OK:
			if !slices.ContainsFunc(x.asked, func(b a.Ask) bool { return b.ID == in.ID }) {
				x.asked = append(x.asked, in)
			}
		default:
			x.open = append(x.open, in)
		}
	case a.Proof:
		if out, ok := op.Out.(a.Proven); ok {
			w.roots[in.Region] = append(w.roots[in.Region], out.Size)
		}
	}
}

// abroad reports whether op is an upload that went to a node outside the client's region.
func abroad(op *history.Op) bool { return batchID(op.In) != "" && labs.RegionOf(op.Node) != op.Region }

// early reports whether op is a query that got no answer because its window was still open.
func early(op *history.Op) bool {
	no, _ := op.Out.(replicated.NotNow)
	return no.Why == a.WhyOpen
}

// batchID returns the ID of an upload, or "" for any other request.
func batchID(in any) string {
	switch b := in.(type) {
	case a.Events:
		return b.ID
	case a.Shared:
		return b.ID
	}
	return ""
}
