package labs

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file implements the forms of the fault nemesis.Client. Under each form, a client still has one operation at a time
// in the history, so workloads and session guarantees need no special case.

const (
	// waitAfterFault is how long a patient or retrying client still waits after its fault, so that the system can recover.
	waitAfterFault = 5 * time.Second
	// longestWait is the timeout of a patient client's request. The end of a fault is not known in advance.
	longestWait = time.Hour
	// pipelineDepth is the number of requests that a client may leave unanswered within one deadline. Each of them has an
	// unknown outcome, which adds to the cost of checking linearizability.
	pipelineDepth = 8
	// eagerRequests is the number of requests that a client sends under a fault before its load may be thinned. A node needs
	// some seconds to notice an outage, and the load is thin by then.
	eagerRequests = 128
)

// A behavior is the effect of one fault on one client.
type behavior struct {
	form      string
	targets   []nodes.ID      // the client prefers the first
	first     uint64          // Client.Number at the start of the fault
	deadlines []time.Duration // of the requests that a pipelining client has stopped waiting for
}

// Behave gives a form of nemesis.Client to half of the clients in each region of the targets, until heal is called. Half
// of the clients in the targets' zones come first, and the other half stay as they are. The seed selects among equals.
// The form nemesis.Conflict applies to all clients of those regions.
func (f clientFaults) Behave(form string, targets []nodes.ID) (who []nodes.ID, heal func()) {
	if form == nemesis.Conflict {
		return f.contend(targets)
	}
	e := f.e
	near, _ := f.near(targets)
	near = rotated(near, e.o.Seed)
	spared := near[(len(near)+1)/2:]
	var chosen []*client
	given := map[*client]*behavior{}
	for _, region := range e.run.Topology.Regions() {
		members := e.run.Topology.In(region)
		if !slices.ContainsFunc(targets, func(id nodes.ID) bool { return slices.Contains(members, id) }) {
			continue
		}
		left := e.countClients(region, func(*client) bool { return true }) / 2
		for _, c := range slices.Concat(near, rotated(e.clients, e.o.Seed)) {
			if left == 0 || c.Region != region || given[c] != nil || slices.Contains(spared, c) {
				continue
			}
			left--
			given[c] = &behavior{form: form, targets: rotated(targets, uint64(left)), first: c.Number}
			c.behaviors = append(c.behaviors, given[c])
			chosen, who = append(chosen, c), append(who, c.ID)
		}
	}
	return who, f.undo(chosen, func(c *client) { c.endBehavior(given[c]) })
}

// rotated returns a copy of the list that starts at the index n modulo its length.
func rotated[T any](list []T, n uint64) []T {
	n %= uint64(max(1, len(list)))
	return slices.Concat(list[n:], list[:n])
}

func (e *engine) countClients(region string, counts func(*client) bool) (n int) {
	for _, c := range e.clients {
		if c.Region == region && counts(c) {
			n++
		}
	}
	return n
}

// nextBehavior returns the behavior for the client's next request, or nil. The newest fault wins. Even if faults overlap,
// they occupy at most half of a region's clients, so that the others still measure availability.
func (c *client) nextBehavior() *behavior {
	if len(c.behaviors) == 0 {
		return nil
	}
	occupied := c.e.countClients(c.Region, func(other *client) bool { return other.behaving != nil })
	if occupied >= c.e.countClients(c.Region, func(*client) bool { return true })/2 {
		return nil
	}
	return c.behaviors[len(c.behaviors)-1]
}

// eager reports whether a fault keeps the client at its full rate; see [eagerRequests].
func (c *client) eager() bool {
	return slices.ContainsFunc(c.behaviors, func(b *behavior) bool { return c.Number < b.first+eagerRequests })
}

// Prefers returns the nodes to which the fault nemesis.Client directs the next request. Only a workload that picks one of
// several possible nodes for Request.To needs to call it.
func (c *Client) Prefers() []nodes.ID {
	if c.upcoming == nil {
		return nil
	}
	return c.upcoming.targets
}

// adopt applies a behavior, which may be nil, to the operation that is about to be sent. It never sends a request to a
// node that the workload did not name, and repeats only requests that the workload itself would repeat.
func (c *client) adopt(b *behavior) {
	lab, r, op := &c.e.lab, &c.request, &c.e.h.Ops[c.index]
	if b == nil || r.Exempt {
		return
	}
	target := slices.IndexFunc(b.targets, func(id nodes.ID) bool { return slices.Contains(r.To, id) })
	if target < 0 || lab.isAction(r.Body) {
		return
	}
	if b.form == nemesis.Retry {
		repeatable := 0 < r.Wait && r.Wait < r.Deadline
		if !repeatable || lab.Writes != nil && !lab.Writes(op) {
			return
		}
	} else {
		r.To, r.Wait = b.targets[target:target+1], 0
	}
	if b.form == nemesis.Patient || b.form == nemesis.Retry {
		c.deadline = op.Call + longestWait
	}
	c.behaving, op.ClientFault = b, b.form
}

// isAction reports whether a request is one of Lab.Actions.Kinds.
func (lab *Lab) isAction(request any) bool {
	if lab.Actions.Of == nil {
		return false
	}
	kind, _ := lab.Actions.Of(request)
	return kind != ""
}

// behaves reports whether the operation in progress has a form of nemesis.Client.
func (c *client) behaves(form string) bool { return c.behaving != nil && c.behaving.form == form }

// missReply sends the first attempt of a request that the client will retry. The reply counts as a late one.
func (c *client) missReply(to nodes.ID, wait time.Duration) {
	c.call(to, wait, func(reply any, ok bool) {
		if ok {
			c.e.noteLateReply(c.index, to, reply, true)
		}
	})
}

// stopWaiting ends the operation of a pipelining client with an unknown outcome, unless the pipeline is full.
func (c *client) stopWaiting() {
	b, now := c.behaving, c.e.cluster.Now()
	if !c.behaves(nemesis.Pipeline) || !slices.Contains(c.behaviors, b) {
		return
	}
	b.deadlines = slices.DeleteFunc(b.deadlines, func(deadline time.Duration) bool { return deadline <= now })
	if len(b.deadlines) < pipelineDepth {
		b.deadlines = append(b.deadlines, c.deadline)
		c.finish(now, nil, history.Unknown)
	}
}

// endBehavior removes a behavior, and gives a deadline to an operation that was waiting for that.
func (c *client) endBehavior(b *behavior) {
	c.behaviors = slices.DeleteFunc(c.behaviors, func(other *behavior) bool { return other == b })
	if c.behaving != b {
		return
	}
	now, wait := c.e.cluster.Now(), max(waitAfterFault, c.request.Deadline)
	switch b.form {
	case nemesis.Retry:
		c.deadline = now + wait
		c.try(now)
	case nemesis.Patient:
		c.deadline = now + wait
		c.e.sendAfter(wait, func() {
			if c.behaving == b {
				c.finish(c.e.cluster.Now(), nil, history.Unknown)
				c.proceed()
			}
		})
	}
}

func isClientFault(w history.Window) bool { return w.Kind == nemesis.Client }

// withoutClientFaults returns h without the windows of nemesis.Client, so that no checker can take one for an excuse.
func withoutClientFaults(h *history.History) *history.History {
	if !slices.ContainsFunc(h.Windows, isClientFault) {
		return h
	}
	view := *h
	view.Windows = slices.DeleteFunc(slices.Clone(h.Windows), isClientFault)
	return &view
}

// systemFaults returns s without the faults of the kind nemesis.Client.
func systemFaults(s nemesis.Schedule) nemesis.Schedule {
	ofClients := func(f nemesis.Fault) bool { return f.Kind == nemesis.Client }
	if !slices.ContainsFunc(s, ofClients) {
		return s
	}
	return slices.DeleteFunc(slices.Clone(s), ofClients)
}
