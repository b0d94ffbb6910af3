package analytics

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	a "faultlab/nodes/analytics"
	"faultlab/nodes/replicated"
)

// What people report: pages that many see, and rare ones, whose names begin alike. Shared reports cost the most time by far,
// so regions take turns with them.
const (
	visits, rareVisits = "visits/p1", "visits/p12"
	health             = "health/p1"
	income, rareIncome = "income/p1", "income/p12"

	deadline = 2 * time.Second // of a question

	together = 5 // people whose events come in one batch
	sharing  = 9 // and whose reports do
	cheating = 9 // cheats among those of the rare page
	travels  = 2 // of a hundred batches go to another region, which may not take them
	hasty    = 5 // of a hundred questions are about a window that may be open
)

// A workload has each client be the app of some people, and a consumer too. Six clients of several regions share each consumer.
type workload struct {
	t       nodes.Topology
	clients map[nodes.ID]*app
	windows map[string]int // that are open, as far as anybody was told
	keys    map[string]map[nodes.ID][]byte
	names   [3]int           // how many consumers each six clients have had
	roots   map[string][]int // sizes of trails that were shown
	wrong   int              // senseless requests so far
}

// An app is what a client knows.
type app struct {
	people int       // who reports next
	again  []any     // batches of which nobody knows whether they count
	asked  []a.Ask   // that were answered
	open   []a.Ask   // that were not
	final  int       // looks so far
	last   *a.Events // that counted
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

// Roles returns the number of clients that search every node and read every budget.
func (w *workload) Roles() int { return max(len(w.t.Members), 2*len(w.names)) }

// Next has a client report, ask or look.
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

// near asks the nodes of a client's region, one after another. A question has more time than the rest: it goes to the budgets and to
// all regions that it is about, one after the other, and each writes it to a log.
func (w *workload) near(c *labs.Client, body any) labs.Request {
	r := labs.Near(w.t, c, body)
	if _, asks := body.(a.Ask); asks {
		r.Wait, r.Deadline = 650*time.Millisecond, deadline
	}
	return r
}

func (w *workload) id(c *labs.Client) string { return fmt.Sprint(c.ID, ":", c.Number) }

// report sends what people did.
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
			b.Boxes[at] = b.Boxes[at][:c.Rand.IntN(50)] // which nobody can open
			return b
		case n < 9:
			return w.share(c, rareIncome, w.next(c, x, 1), cheating)
		}
	}
	if x.last != nil && c.Rand.IntN(12) == 0 {
		return *x.last // again, though it counts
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

// turn says whether a region shares reports in a window.
func turn(region string, window int) bool { return window > 0 && window%3 == int(region[0])%3 }

// next are the people who report now. Some do so again soon.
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

// share makes reports that no node can read. Cheats send some that are not valid.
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

// ask has a consumer ask something new, or the same again.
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
			b.Window = 1 // which may be gone
		}
	}
	if b.Window < 1 {
		return nil
	}
	return b
}

// proof asks for a proof of an answer, or of a window.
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

// look has a client ask for all that it is owed, look at all dashboards of its consumers, and search a disk; nil: it is done.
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

// Done notes what a client was told.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	x := w.app(c)
	if b, asks := op.In.(a.Ask); isInvalid(op.In) || asks && slices.ContainsFunc(x.asked, func(q a.Ask) bool { return q.ID == b.ID && q.About() != b.About() }) {
		return
	}
	refused, no := op.Out.(replicated.Refused)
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

// abroad says that events went to another region than that of their people.
func abroad(op *history.Op) bool { return batchID(op.In) != "" && labs.RegionOf(op.Node) != op.Region }

// early says that a question is about a window that is still open, and was told so.
func early(op *history.Op) bool {
	no, _ := op.Out.(replicated.NotNow)
	return no.Why == a.WhyOpen
}

// batchID is that of events or reports, "" if it is neither.
func batchID(in any) string {
	switch b := in.(type) {
	case a.Events:
		return b.ID
	case a.Shared:
		return b.ID
	}
	return ""
}
