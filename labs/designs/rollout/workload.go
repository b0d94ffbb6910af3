package rollout

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	r "faultlab/nodes/designs/rollout"
)

const (
	usersMost  = 60 // users that one client acts for at a time
	userStays  = 30 // average number of requests per user
	stateEvery = 100

	comparedLast = 5 // latest versions whose shadow results are read in the final phase
)

// A workload makes clients send requests on behalf of users. The lowest-numbered clients also act as operators, which
// release versions, roll them back and freeze deployments.
type workload struct {
	layout    *r.Layout
	users     map[nodes.ID][]*user
	operators []func(c *labs.Client) any // for each of the first clients, its next operator request or nil
	releaser  *releaser
	final     map[nodes.ID]int
}

// A user has a number, and remembers the highest entry in any answer that it got.
type user struct {
	number uint64
	seen   uint64
}

func newWorkload(t nodes.Topology, rand *rand.Rand) labs.Workload {
	w := &workload{layout: r.NewLayout(t), users: map[nodes.ID][]*user{}, releaser: &releaser{rand: rand}, final: map[nodes.ID]int{}}
	w.operators = []func(*labs.Client) any{w.releaser.next, freezes, meddles}
	return w
}

// Roles returns the minimum number of clients, which is one per operator.
func (w *workload) Roles() int { return len(w.operators) }

// Next returns a client's next request, which is either an operator's request or a user's request. In the final phase,
// each client reads the rollout state. The client that releases versions then also reads the results of the latest
// shadow tests.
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

// user returns the user for a client's next request. It creates a new user while the client has fewer than 60 users.
// After that, it replaces the oldest user with a new user with probability 1/30, and otherwise picks an existing user
// at random. Each user's number is chosen so that the user belongs to the client's region.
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

// toControllers addresses a request to the controller of the client's region, and after a timeout to the other
// controllers.
func (w *workload) toControllers(c *labs.Client, body any) labs.Request {
	all := w.layout.Controllers
	first := slices.Index(w.layout.Regions, c.Region)
	return labs.Request{Body: body, To: slices.Concat(all[first:], all[:first]), Wait: 700 * time.Millisecond, Deadline: 2 * time.Second}
}

// Done records the entry that a user has seen, and passes the first client's results to the releaser.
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
