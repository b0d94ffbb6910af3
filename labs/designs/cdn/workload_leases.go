package cdn

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
	"faultlab/nodes/replicated"
)

// This file holds the clients that test leases. Ordinary users rarely test a lease: an edge that is cut off keeps its
// lease for at most 2 s, and its users spend that time waiting for their first cache miss.
//
// Publishers and purgers continually change a few watched pages. A monitor at each edge reads a page right after each
// acknowledged change, which also caches the page for the next change. A publish that stalls is usually waiting for the
// lease of an unreachable cache. A monitor then transfers the origin's leadership, so that the new leader inherits that
// lease.

// The indexes of the lease testers among the clients. Each group is spread evenly over the regions.
const (
	firstMonitor   = 18
	firstPublisher = firstMonitor + monitors
	firstPurger    = firstPublisher + publishers
	testersEnd     = firstPurger + purgers

	monitors, publishers, purgers = 6, 3, 3
)

const (
	pagesEach    = 4  // watched pages per publisher
	publishOneIn = 12 // in each turn, a publisher publishes with probability 1/publishOneIn
	purgeOneIn   = 40 // in each turn, a purger purges with probability 1/purgeOneIn

	monitorWait   = 400 * time.Millisecond    // a monitor's timeout, which allows for a page that is not cached
	stalledAfter  = 500 * time.Millisecond    // longer than a publish takes without faults
	handOverPause = 2*cdn.Lease + time.Second // longer than the stall that a handover itself causes
)

// watched are the pages that the lease testers change: small public pages that users seldom request.
var watched = func() (names []string) {
	for n := cdn.Founding / 4; len(names) < publishers*pagesEach; n++ {
		if h := cdn.Founded(cdn.Name(n)); !h.Private && h.Size <= cdn.PartSize {
			names = append(names, cdn.Name(n))
		}
	}
	return names
}()

// leaseTesters is the shared state of the clients that test leases. Publishers and purgers change a few pages, and
// monitors read each changed page at every edge.
type leaseTesters struct {
	now       time.Duration      // when the last operation of any client returned
	unread    [monitors][]string // by monitor: the pages that changed since it read them, the latest last
	published [publishers]int    // by publisher: the number of its publishes

	pending  [publishers]time.Duration // by publisher: when its publish started; 0 if none is pending or it has stalled
	nextMove time.Duration             // the earliest time of the next handover
	moving   bool                      // a handover is due
	leader   int                       // the index of the region that gets the next handover
}

func newLeaseTesters() (s leaseTesters) {
	for i := range s.unread {
		s.unread[i] = slices.Clone(watched)
	}
	return s
}

func testsLeases(c *labs.Client) bool { return firstMonitor <= c.Place() && c.Place() < testersEnd }

// work returns the next request of a lease tester, if it has one.
func (w *workload) work(c *labs.Client, phase history.Phase) (r labs.Request, ok bool) {
	s := &w.testers
	switch place := c.Place(); {
	case place < firstPublisher:
		return w.monitor(c, phase)
	case phase == history.WarmUp:
	case place < firstPurger && c.Rand.IntN(publishOneIn) == 0:
		i := place - firstPublisher
		s.published[i]++
		s.pending[i] = s.now
		return w.publish(c, watched[i*pagesEach+s.published[i]%pagesEach]), true
	case place >= firstPurger && c.Rand.IntN(purgeOneIn) == 0:
		return w.slow(c, cdn.Purge{ID: fmt.Sprint(c.ID, ":", c.Number), Name: watched[c.Rand.IntN(len(watched))]}), true
	}
	return r, false
}

// monitor returns the next request of a client that reads changed pages at one edge. If a transfer of the origin's
// leadership to the client's region is due, monitor requests that transfer. Otherwise it returns a get for the most
// recently changed page that the client has not read yet. ok is false if there is no such page.
func (w *workload) monitor(c *labs.Client, phase history.Phase) (r labs.Request, ok bool) {
	s := &w.testers
	if cores := cdn.Groups(w.t)[0].Voters; s.moving && phase == history.Safety && !w.thirdParty {
		if to := cores[s.leader%len(cores)]; slices.Contains(w.t.In(c.Region), to) {
			s.moving = false
			s.leader++
			return labs.Request{Body: replicated.HandOver{Group: cdn.Core, Node: to}, To: []nodes.ID{to}, Deadline: monitorWait}, true
		}
	}
	unread := &s.unread[c.Place()-firstMonitor]
	if len(*unread) == 0 {
		return r, false
	}
	last := len(*unread) - 1
	get := w.user(c, (*unread)[last])
	*unread = (*unread)[:last]
	get.Range, get.Wait = []int{0, 99}, int(monitorWait.Milliseconds())
	return w.edge(c, get), true
}

// note updates the state of the lease testers after an operation has returned. If the operation changed a monitored
// page, note marks that page as unread for every monitoring client. It also schedules a leadership transfer if a
// publish has been pending for the duration stalledAfter.
func (s *leaseTesters) note(c *labs.Client, op *history.Op) {
	s.now = op.Return
	changed := ""
	switch in := op.In.(type) {
	case cdn.Publish:
		if changed = in.Name; testsLeases(c) {
			s.pending[c.Place()-firstPublisher] = 0
		}
	case cdn.Purge:
		changed = in.Name
	case replicated.HandOver:
		_, s.moving = op.Out.(replicated.Done) // Done means that the target already was the leader, so try the next node
	}
	if op.Outcome == history.OK && slices.Contains(watched, changed) {
		for i, names := range s.unread {
			s.unread[i] = append(slices.DeleteFunc(names, func(name string) bool { return name == changed }), changed)
		}
	}
	for i, since := range s.pending {
		if since == 0 || s.now < since+stalledAfter {
			continue
		}
		if s.pending[i] = 0; s.now >= s.nextMove {
			s.moving, s.nextMove = true, s.now+handOverPause
		}
	}
}
