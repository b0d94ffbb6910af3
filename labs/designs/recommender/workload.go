package recommender

import (
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

const (
	speakers = 18 // the number of clients over which the users are spread

	eager   = 20 // percentage of recommendation requests that are reserved for a client's first two users
	abroad  = 1  // percentage of recommendation requests that go to another region
	lates   = 10 // percentage of clicks that are reported late, as if the user had been offline
	repeats = 6  // percentage of acknowledged events that are sent again
	wrongs  = 1  // percentage of clicks that name the wrong exposure, and of exposures that name the wrong table
	doubles = 3  // percentage of timely clicks that the user makes twice
	tries   = 5  // the maximum number of attempts for an event that gets no reply
)

// A workload makes users request recommendations, and click items according to their tastes. Each client acts for some
// users of its region. The first client of each region also acts as an analyst.
type workload struct {
	t      nodes.Topology
	tastes *tastes
	users  map[nodes.ID]*device

	planted string          // the hash of the uploaded model that is built from the true tastes
	bad     string          // the hash of the uploaded model that fails validation
	began   map[string]bool // the experiments whose start was acknowledged
	ended   bool            // the end of experiment x3 was acknowledged
	wrong   int             // the number of invalid requests so far
	final   map[nodes.ID]int
}

// A device is the state of one client, including the events that it has yet to report.
type device struct {
	now   []event  // the events to report next, in order
	later []event  // the clicks that are held back, to be reported late
	wait  int      // the number of requests until those clicks are released
	saw   []string // the models that served it outside experiments, the most recent one last
	after int      // the position up to which it has read the log in the final phase
	done  bool
}

type event struct {
	body  any // a Seen or a Click; it gets its session and number when it is first sent
	tries int
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{t: t, tastes: newTastes(), users: map[nodes.ID]*device{}, began: map[string]bool{}, final: map[nodes.ID]int{}}
}

// Roles returns the minimum number of clients for a run. The users are divided among that many clients.
func (w *workload) Roles() int { return speakers }

// Next returns a client's next request. Pending events come first. Otherwise the request is usually for a
// recommendation, and occasionally an invalid request or an analyst's request.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	d := w.users[c.ID]
	if d == nil {
		d = &device{}
		w.users[c.ID] = d
	}
	if phase == history.Final {
		return w.read(c, d)
	}
	if d.wait--; d.wait < 0 && len(d.later) > 0 {
		d.now, d.later = append(d.now, d.later...), nil
	}
	if len(d.now) > 0 {
		e := &d.now[0]
		e.tries++
		e.body = named(e.body, replicated.Once{Session: c.Identity, Number: c.Number})
		return w.near(c, e.body), true
	}
	if c.Rand.IntN(100) < invalidShare {
		return w.near(c, w.invalid(c)), true
	}
	if c.Place() < 3 {
		if body := w.analyst(c, d, phase); body != nil {
			return w.near(c, body), true
		}
	}
	q := w.near(c, r.Recommend{User: name(w.someone(c))})
	if c.Rand.IntN(100) < abroad {
		q.To = w.t.In(regions[(c.Place()+1)%3])
	}
	return q, true
}

// someone picks one of the client's users at random. With probability 0.2, it picks only among the client's first two
// users, so that those two are much more active than the others.
func (w *workload) someone(c *labs.Client) int {
	mine := people / speakers
	if c.Rand.IntN(100) < eager {
		mine = 2
	}
	return c.Rand.IntN(mine)*speakers + c.Place()%speakers
}

// named returns the event with its session and sequence number set from o. An event that already has a session, from an
// earlier attempt, is returned unchanged.
func named(body any, o replicated.Once) any {
	switch b := body.(type) {
	case r.Seen:
		if b.Session == "" {
			b.Once = o
		}
		return b
	case r.Click:
		if b.Session == "" {
			b.Once = o
		}
		return b
	}
	return body
}

// analyst returns the next request of a client that acts as an analyst, or nil if no request is due. Three clients are
// analysts. The first uploads models and runs the experiments. The other two occasionally promote an earlier model.
func (w *workload) analyst(c *labs.Client, d *device, phase history.Phase) any {
	once := replicated.Once{Session: c.Identity, Number: c.Number}
	if c.Place() > 0 {
		if n := len(d.saw); n > 1 && c.Rand.IntN(8) == 0 && phase == history.Safety {
			return r.Promote{Once: once, Model: d.saw[c.Rand.IntN(n-1)]}
		}
		return nil
	}
	switch {
	case phase == history.WarmUp:
		return nil
	case !w.began["x2"]:
		return r.Experiment{Once: once, Name: "x2", Variants: []r.Variant{{Name: "a", Buckets: 140}, {Name: "b", Buckets: 140}}}
	case w.planted == "":
		return r.Offer{Once: once, Model: w.tastes.model()}
	case !w.began["x1"] && c.Number%8 == 0:
		return r.Experiment{Once: once, Name: "x1", Variants: inAnyOrder(c, r.Variant{Name: "a", Model: "popular", Buckets: 284}, r.Variant{Name: "b", Model: w.planted, Buckets: 285})}
	case w.began["x1"] && !w.began["x3"] && c.Number > 120: // variant a gets too few users for x3 to have a winner
		return r.Experiment{Once: once, Name: "x3", Variants: inAnyOrder(c, r.Variant{Name: "a", Model: "popular", Buckets: 1}, r.Variant{Name: "b", Model: w.planted, Buckets: 150})}
	case w.began["x3"] && !w.ended && c.Number > 220:
		return r.Experiment{Once: once, Name: "x3", End: true}
	case w.bad == "" && c.Number > 100:
		return r.Offer{Once: once, Model: worse()}
	case c.Number > 100 && c.Rand.IntN(10) == 0:
		return r.Promote{Once: once, Model: w.bad} // this model fails validation, so the request must be rejected
	case c.Rand.IntN(60) == 0:
		return r.Report{Experiment: []string{"x1", "x2", "x3"}[c.Rand.IntN(3)]}
	}
	return nil
}

func inAnyOrder(c *labs.Client, variants ...r.Variant) []r.Variant {
	if c.Rand.IntN(2) == 0 {
		slices.Reverse(variants)
	}
	return variants
}

// read returns a client's next request in the final phase. The first client of each region reads the region's whole log,
// and then the report of one experiment.
func (w *workload) read(c *labs.Client, d *device) (labs.Request, bool) {
	switch place := c.Place(); {
	case place >= 3 || d.done && (place == 2 && !w.began["x3"] || w.final[c.ID] > 0):
		return labs.Request{}, false
	case !d.done:
		return w.near(c, r.Log{Region: c.Region, After: d.after}), true
	default:
		return w.near(c, r.Report{Experiment: []string{"x1", "x2", "x3"}[place]}), true
	}
}

// near returns a request to the nodes of the client's region. It starts at a random node, so that a user is served by
// different nodes.
func (w *workload) near(c *labs.Client, body any) labs.Request {
	q := labs.Near(w.t, c, body)
	first := c.Rand.IntN(len(q.To))
	q.To = slices.Concat(q.To[first:], q.To[:first])
	return q
}

// Done updates a client's state after an operation. A recommendation leads to an exposure event, and an acknowledged
// exposure leads to clicks.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	if isInvalid(op.In) {
		return
	}
	d, now := w.users[c.ID], int(op.Return/time.Millisecond)
	if _, report := op.Out.(r.Reported); report && op.Phase == history.Final {
		w.final[c.ID]++
	}
	switch in := op.In.(type) {
	case r.Recommend:
		if out, ok := op.Out.(r.Recommended); ok && op.Phase != history.Final {
			if out.Model != popular && out.Variant == "" {
				d.saw = append(slices.DeleteFunc(d.saw, func(model string) bool { return model == out.Model }), out.Model)
			}
			if c.Rand.IntN(100) < wrongs {
				out.Table++ // that table may not exist yet
			}
			d.now = append(d.now, event{body: r.Seen{User: in.User, Shown: out.Shown, AtMs: now}})
		}
	case r.Seen:
		out, taken := op.Out.(r.Taken)
		if first := d.reported(c, op); taken && first {
			w.click(c, d, in, out.Position, now)
		}
	case r.Click:
		d.reported(c, op)
	case r.Log:
		if out, ok := op.Out.(r.Entries); ok {
			d.after += len(out.Entries)
			d.done = d.after == out.Last
		}
	case r.Experiment:
		w.began[in.Name] = w.began[in.Name] || op.Outcome == history.OK
		w.ended = w.ended || in.End && op.Outcome == history.OK
	case r.Offer:
		if out, ok := op.Out.(r.Offered); ok && w.planted == "" {
			w.planted = out.Model
		} else if ok {
			w.bad = out.Model
		}
	}
}

// reported handles the outcome of op, which sent the client's first pending event. If the outcome is unknown, the event
// stays queued for a retry, up to 5 attempts in total. With probability 0.06, an acknowledged event also stays queued,
// and is sent again as a duplicate. reported returns false if op will be retried, or if op was such a duplicate.
func (d *device) reported(c *labs.Client, op *history.Op) (first bool) {
	e := d.now[0]
	if op.Outcome == history.Unknown && e.tries < tries {
		d.now[0].body = op.In
		return false
	}
	first = e.tries < tries+1
	if op.Outcome == history.OK && first && c.Rand.IntN(100) < repeats {
		d.now[0].tries = tries + 1
		return true
	}
	d.now = d.now[1:]
	return first
}

// click generates a user's clicks on the items of an exposure, according to the user's tastes. Some clicks are reported
// late or twice, or name the wrong exposure.
func (w *workload) click(c *labs.Client, d *device, seen r.Seen, position, now int) {
	person := number(seen.User)
	for _, item := range seen.Items {
		if c.Rand.Float64() >= w.tastes.chance(person, item) {
			continue
		}
		b := r.Click{User: seen.User, Item: item, Seen: position, AtMs: now}
		if c.Rand.IntN(100) < wrongs {
			b.Seen--
		}
		if c.Rand.IntN(100) < lates {
			d.later, d.wait = append(d.later, event{body: b}), 20+c.Rand.IntN(40)
			continue
		}
		if d.now = append(d.now, event{body: b}); c.Rand.IntN(100) < doubles {
			d.now = append(d.now, event{body: b})
		}
	}
}
