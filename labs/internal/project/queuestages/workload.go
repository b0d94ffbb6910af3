package queuestages

import (
	"cmp"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nodes"
)

// finalTimeout is how long a client repeats an unserved final request. It exceeds the recovery time of guarantee R1, so a
// client gives up only after R1 has been violated.
const finalTimeout = 10 * time.Second

// A role is the behavior of one client.
type role interface {
	next(c *labs.Client) (labs.Request, bool)  // under load
	final(c *labs.Client) (labs.Request, bool) // after the load
	done(c *labs.Client, op *history.Op)
}

// A workload gives each client a role, and holds the state that the roles share.
type workload struct {
	setup
	roles    map[nodes.ID]role
	members  map[string][]*consumer     // by consumer group
	unserved map[nodes.ID]time.Duration // by client: the first call of a final request that is still unserved
	now      time.Duration              // when the last operation returned
	sent     map[string]int             // the number of different records, by shard
	ends     map[string]int             // by shard: the highest acknowledged position, before stage 5
	latest   map[string]msg.Send        // by group: the last new send of its clients
	audited  map[nodes.ID]bool
	silenced map[string]bool // the consumer groups in which a member stops in the final phase
	operator *operator       // nil before stage 5
	visitors visitors
	long     longValue
	repeater project.Repeater
}

func newWorkload(s setup, r *rand.Rand) *workload {
	w := &workload{
		setup: s, roles: map[nodes.ID]role{}, members: map[string][]*consumer{}, unserved: map[nodes.ID]time.Duration{},
		sent: map[string]int{}, audited: map[nodes.ID]bool{}, silenced: map[string]bool{},
		ends: map[string]int{}, latest: map[string]msg.Send{}, long: newLongValue(r),
		// Leaves are so rare that their attempts must outlast the first 4 s of a fault, which A1 does not judge.
		repeater: project.Repeater{Attempts: 20},
	}
	if s.promotion {
		w.operator = newOperator(r)
	}
	return w
}

// Roles returns the number of clients that fill all roles: a producer in each region, and two members in each consumer group.
func (w *workload) Roles() int {
	if w.consumers {
		return 8 // see newRole
	}
	return len(w.cluster)
}

// Next implements labs.Workload.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if w.roles[c.ID] == nil {
		w.roles[c.ID] = w.newRole(c)
	}
	if body := w.repeater.Next(c, phase); body != nil {
		return atHome(c, body), true
	}
	if phase == history.Final {
		if since, waits := w.unserved[c.ID]; waits && w.now >= since+finalTimeout {
			return labs.Request{}, false
		}
		return w.roles[c.ID].final(c)
	}
	if w.operator != nil {
		if body := w.operator.next(c, w.groupOf(c), phase, w.now); body != nil {
			return atHome(c, body), true
		}
	}
	if _, produces := w.roles[c.ID].(*producer); produces && w.consumers {
		if body := w.visitors.next(c, w, phase); body != nil {
			return atHome(c, body), true
		}
	}
	return w.roles[c.ID].next(c)
}

// Done implements labs.Workload.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.now = op.Return
	_, rare := op.In.(msg.Leave)
	w.repeater.Done(c, op, rare, served(op))
	if served(op) {
		delete(w.unserved, c.ID)
	} else if op.Phase == history.Final {
		w.unserved[c.ID] = cmp.Or(w.unserved[c.ID], op.Call)
	}
	if w.operator != nil {
		w.operator.done(op)
	}
	if out, ok := op.Out.(msg.SendOK); ok && op.Outcome == history.OK {
		shard := op.In.(msg.Send).Shard
		w.ends[shard] = max(w.ends[shard], out.Seq)
	}
	w.roles[c.ID].done(c, op)
}

// consumerGroups returns the names of the groups that do the work.
func consumerGroups() []string { return []string{"billing", "search"} }

// newRole returns the role of a client. With consumers, the three nodes each get a producer, then a member of the first
// consumer group, then a member of the second one, and so on.
func (w *workload) newRole(c *labs.Client) role {
	n := clientNumber(c)
	if turn := (n - 1) / 3 % 3; w.consumers && turn > 0 {
		group := consumerGroups()[turn-1]
		m := newConsumer(w, group, n)
		w.members[group] = append(w.members[group], m)
		return m
	}
	return newProducer(w, n)
}

func (w *workload) groupOf(c *labs.Client) string { return w.cluster.GroupOf(project.Home(c)).Name }

func atHome(c *labs.Client, body any) labs.Request {
	return labs.Request{Body: body, To: []nodes.ID{project.Home(c)}}
}

// clientNumber returns 3 for the client c3.
func clientNumber(c *labs.Client) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(string(c.ID), "c"))
	return n
}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// percent returns true with a probability of n%.
func percent(r *rand.Rand, n int) bool { return r.IntN(100) < n }

// lastRead returns the position up to which a client has read after a reply.
func lastRead(in msg.Read, out msg.Records) int { return min(in.After+len(out.Records), out.End) }
