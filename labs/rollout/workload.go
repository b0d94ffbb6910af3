package rollout

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	r "faultlab/nodes/rollout"
)

const (
	usersMost  = 60 // whom a client speaks for at a time
	userStays  = 30 // requests, on average
	stateEvery = 100

	comparedLast = 5 // versions that are asked about in the end
)

// A workload has clients ask for users. Some are operators too: see operator.go.
type workload struct {
	layout    *r.Layout
	users     map[nodes.ID][]*user
	operators []func(c *labs.Client) any // the first clients: what each asks next as an operator; nil: nothing now
	releaser  *releaser
	final     map[nodes.ID]int
}

// A user has a number, and remembers the highest entry that it was answered at.
type user struct {
	number uint64
	seen   uint64
}

func newWorkload(t nodes.Topology, rand *rand.Rand) labs.Workload {
	w := &workload{layout: r.NewLayout(t), users: map[nodes.ID][]*user{}, releaser: &releaser{rand: rand}, final: map[nodes.ID]int{}}
	w.operators = []func(*labs.Client) any{w.releaser.next, freezes, meddles}
	return w
}

// Roles returns the number of clients that include all operators.
func (w *workload) Roles() int { return len(w.operators) }

// Next has a client ask for one of its users, or as an operator.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final {
		if n := w.final[c.ID]; n > 0 && c.Place() == 0 {
			return w.toControllers(c, r.Compare{Version: w.releaser.last - n + 1}), n <= comparedLast && n < w.releaser.last
		}
		return w.toControllers(c, r.State{}), w.final[c.ID] == 0
	}
	if place := c.Place(); place < len(w.operators) {
		if body := w.operators[place](c); body != nil {
			return w.toControllers(c, body), true
		}
	}
	if c.Rand.IntN(stateEvery) == 0 {
		return w.toControllers(c, r.State{}), true
	}
	u := w.user(c)
	servers := w.layout.Servers(c.Region)
	first := c.Rand.IntN(len(servers))
	return labs.Request{
		Body: r.Ask{User: u.number, Input: input(c.Rand.IntN(inputs)), Seen: u.seen},
		To:   slices.Concat(servers[first:], servers[:first]), Wait: 300 * time.Millisecond, Deadline: time.Second,
	}, true
}

// user is one of those whom a client speaks for. Their numbers are of its region.
func (w *workload) user(c *labs.Client) *user {
	all := w.users[c.ID]
	if len(all) < usersMost || c.Rand.IntN(userStays) == 0 {
		regions := uint64(len(w.layout.Regions))
		number := uint64(c.Rand.Uint32())/regions*regions + uint64(slices.Index(w.layout.Regions, c.Region))
		all = append(all, &user{number: number})
		w.users[c.ID] = all[max(0, len(all)-usersMost):]
		return all[len(all)-1]
	}
	return all[c.Rand.IntN(len(all))]
}

// toControllers is a request to the controller of the client's region, and then to the others.
func (w *workload) toControllers(c *labs.Client, body any) labs.Request {
	all := w.layout.Controllers
	first := slices.Index(w.layout.Regions, c.Region)
	return labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: 700 * time.Millisecond, Deadline: 2 * time.Second}
}

// Done notes what users have seen, and what operators were told.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	if a, ok := op.Out.(r.Answer); ok {
		for _, u := range w.users[c.ID] {
			if u.number == op.In.(r.Ask).User {
				u.seen = max(u.seen, a.Entry)
			}
		}
	}
	if c.Place() == 0 {
		w.releaser.done(op)
	}
	if _, compares := op.In.(r.Compare); op.Phase == history.Final && (compares || op.Outcome == history.OK) {
		w.final[c.ID]++
	}
}

func name(c *labs.Client) string { return fmt.Sprint(c.ID, "-", c.Number) }
