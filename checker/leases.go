package checker

import (
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
)

// A LeaseAction is the kind of a LeaseOp.
type LeaseAction int

// The actions on a lease.
const (
	LeaseGrant  LeaseAction = iota // creates the lease
	LeaseRenew                     // restarts the TTL, unless the lease is gone
	LeaseRevoke                    // ends the lease
	LeaseQuery                     // asks whether the lease is alive
)

// A LeaseOp is an operation on a lease, a session or an expiring key.
type LeaseOp struct {
	Action LeaseAction
	Lease  string // the name, which only one grant may use
	Gone   bool   // the reply says that the lease does not exist

	// The parameters with which a lease is granted.
	TTL       time.Duration
	Tolerance time.Duration // how much earlier the lease may expire, because servers round times
	Grace     time.Duration // how much later the lease may expire; 0: no limit
}

// Leases checks leases that expire. It judges only leases with an acknowledged grant. Each of the methods Last, StayGone
// and Expire checks one guarantee.
type Leases struct {
	View func(*history.Op) (LeaseOp, bool)
	// StaleQueries means that a query may return an old state. Last and StayGone then use only the other operations.
	StaleQueries bool
	// Excused reports whether a fault exempts the time between two operations from Last and StayGone. It may be nil.
	Excused func(from, to time.Duration) bool
}

// clockAftermath is how long after its end a clock fault may still move an expiry.
const clockAftermath = 10 * time.Second

type leaseEvent struct {
	LeaseOp
	*history.Op
}

func (e leaseEvent) showsAlive() bool {
	return e.Outcome == history.OK && e.Action != LeaseRevoke && !e.Gone
}

// showsGone reports whether the event proves that the lease no longer exists. A revocation that did not find the lease
// is no proof, because the node may not know of the lease yet.
func (e leaseEvent) showsGone() bool {
	return e.Outcome == history.OK && e.Gone != (e.Action == LeaseRevoke)
}

// extends reports whether the event definitely restarted the TTL.
func (e leaseEvent) extends() bool { return e.showsAlive() && e.Action != LeaseQuery }

// String returns a noun phrase: "the renewal #12 at n1".
func (e leaseEvent) String() string {
	text := "the " + [...]string{"grant", "renewal", "revocation", "query"}[e.Action] + " #" + strconv.Itoa(e.Index)
	if e.Node != "" {
		text += " at " + e.Node
	}
	return text
}

// A leaseLife is the history of one lease.
type leaseLife struct {
	grant  leaseEvent
	events []leaseEvent // that started after the grant had returned and did not fail, in the order of their start
	// revoked is the start time of the first revocation that may have taken effect.
	revoked time.Duration
	// openRenewal is when the first renewal with an unknown outcome started.
	openRenewal time.Duration
}

// judge passes the leases, in the order of their grants, to the function check. It does not call that function if two
// grants have the same lease name.
func (c Leases) judge(h *history.History, queries bool, check func([]leaseLife) history.Result) history.Result {
	byName := map[string][]leaseEvent{}
	grants := map[string]leaseEvent{}
	var names []string
	for i := range h.Ops {
		view, ok := c.View(&h.Ops[i])
		e := leaseEvent{view, &h.Ops[i]}
		switch first, granted := grants[e.Lease]; {
		case !ok || e.Outcome == history.Failed || e.Action == LeaseQuery && !queries:
		case e.Action != LeaseGrant:
			byName[e.Lease] = append(byName[e.Lease], e)
		case granted:
			return history.Doubted("%s and %s both name their lease %s; each lease needs its own id", first, e, e.Lease)
		default:
			grants[e.Lease], names = e, append(names, e.Lease)
		}
	}
	var lives []leaseLife
	for _, name := range names {
		l := leaseLife{grant: grants[name], revoked: history.Endless, openRenewal: history.Endless}
		if !l.grant.showsAlive() {
			continue
		}
		for _, e := range byName[name] {
			early := !l.grant.Before(e.Op)
			if e.Action == LeaseRevoke {
				l.revoked = min(l.revoked, e.Call)
			}
			if e.Action == LeaseRenew && (early || e.Outcome == history.Unknown) {
				l.openRenewal = min(l.openRenewal, e.Call)
			}
			if !early {
				l.events = append(l.events, e)
			}
		}
		lives = append(lives, l)
	}
	return check(lives)
}

// leaseFindings keeps the violation that was observed first, and counts the leases that have a violation.
type leaseFindings struct {
	first  history.Result
	at     time.Duration
	leases map[string]bool
}

func (f *leaseFindings) add(earlier, observed leaseEvent, format string, args ...any) {
	if f.leases == nil {
		f.leases, f.at = map[string]bool{}, history.Endless
	}
	f.leases[observed.Lease] = true
	if observed.Return < f.at {
		f.first, f.at = history.Refuted([]int{earlier.Index, observed.Index}, format, args...), observed.Return
	}
}

// or returns the first violation, or else the given result.
func (f *leaseFindings) or(r history.Result) history.Result {
	if len(f.leases) == 0 {
		return r
	}
	r = f.first
	if n := len(f.leases); n > 1 {
		r.Reason += " (the first of " + plural.Count(n, "such lease") + ")"
	}
	return r
}

func (c Leases) excused(from, to time.Duration) bool { return c.Excused != nil && c.Excused(from, to) }

// clockFault reports whether a clock may have been wrong between two times.
func clockFault(h *history.History, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return w.Kind == "clock" && w.Start <= to && from <= w.End+clockAftermath
	})
}

// Last checks that a lease is alive until its TTL has passed since the start of its last acknowledged grant or renewal.
// The start counts because the server may have restarted the TTL at any time during the operation.
func (c Leases) Last(h *history.History) history.Result {
	return c.judge(h, !c.StaleQueries, func(lives []leaseLife) history.Result {
		var found leaseFindings
		samples := 0
		for _, l := range lives {
			for i, e := range l.events {
				if e.Outcome != history.OK || e.Return >= l.revoked {
					continue
				}
				last := l.grant
				for _, earlier := range slices.Backward(l.events[:i]) {
					if earlier.extends() && earlier.Before(e.Op) {
						last = earlier
						break
					}
				}
				switch {
				case e.Return-last.Call >= l.grant.TTL-l.grant.Tolerance:
				case clockFault(h, last.Call, e.Return) || c.excused(last.Call, e.Return):
				case e.Gone:
					found.add(last, e, "lease %s expired early: %s started at %s and was acknowledged, but %s found the lease "+
						"gone %s later; the TTL is %s", e.Lease, last, seconds(last.Call), e, seconds(e.Return-last.Call), l.grant.TTL)
				default:
					samples++
				}
			}
		}
		if samples == 0 {
			return found.or(history.Scarce("no lease was observed within its TTL at a time when the guarantee applied"))
		}
		return found.or(history.Passed("%s within a TTL found the lease alive", plural.Count(samples, "operation")))
	})
}

// StayGone checks that no operation finds a lease alive after the lease was revoked or found gone.
func (c Leases) StayGone(h *history.History) history.Result {
	return c.judge(h, !c.StaleQueries, func(lives []leaseLife) history.Result {
		var found leaseFindings
		samples := 0
		for _, l := range lives {
			var end leaseEvent // of the events so far that show the lease gone, the first to return
			for _, e := range l.events {
				switch {
				case end.Op == nil || e.Outcome != history.OK || e.Action == LeaseRevoke || !end.Before(e.Op):
				case c.excused(end.Call, e.Return):
				case end.Action != LeaseRevoke && clockFault(h, end.Call, e.Return):
				case e.Gone:
					samples++
				default:
					verb := "found it gone"
					if end.Action == LeaseRevoke {
						verb = "was acknowledged"
					}
					found.add(end, e, "lease %s came back: %s %s at %s, but %s started %s later and found the lease alive",
						e.Lease, end, verb, seconds(end.Return), e, seconds(e.Call-end.Return))
				}
				if e.showsGone() && (end.Op == nil || e.Return < end.Return) {
					end = e
				}
			}
		}
		if samples == 0 {
			return found.or(history.Scarce("no lease was observed after its end at a time when the guarantee applied"))
		}
		return found.or(history.Passed("%s after the end of a lease found it gone", plural.Count(samples, "operation")))
	})
}

// Expire checks that a lease is gone once its TTL and its grace have passed without a renewal, a fault or a stall. It does
// not judge a lease after a renewal with an unknown outcome, which may take effect at any time. It judges no lease after
// a clock fault, which may have put an expiry far into the future.
func (c Leases) Expire(h *history.History) history.Result { return soften.Check(h, c.expire) }

func (c Leases) expire(h *history.History) history.Result {
	return c.judge(h, true, func(lives []leaseLife) history.Result {
		var found leaseFindings
		expired, exempt := 0, false
		for _, l := range lives {
			for _, e := range l.events {
				if l.grant.Grace == 0 || !e.showsAlive() || e.Return >= l.openRenewal {
					continue
				}
				limit := l.grant.TTL + l.grant.Grace
				if e.Call-l.grant.Return <= limit || soften.Disturbed(h, e.Call-limit, e.Return) {
					continue
				}
				last := l.grant
				for _, other := range l.events {
					if other.extends() && other.Op != e.Op && other.Call <= e.Return && other.Return > last.Return {
						last = other
					}
				}
				if lastingFault(h, e.Return) {
					exempt = exempt || e.Call-last.Return > limit
				} else if since := max(last.Return, undisturbedSince(h, e.Return)); e.Call-since > limit {
					found.add(last, e, "lease %s did not expire: %s was the last to extend it, at %s, but %s found it alive "+
						"after %s without a renewal or a fault; the TTL is %s and the grace period is %s",
						e.Lease, last, seconds(last.Return), e, seconds(e.Call-since), l.grant.TTL, l.grant.Grace)
				}
			}
			if slices.ContainsFunc(l.events, func(e leaseEvent) bool {
				return e.showsGone() && e.Return < l.revoked && e.Return-l.grant.Call >= l.grant.TTL-l.grant.Tolerance
			}) {
				expired++
			}
		}
		if exempt {
			return found.or(history.Skipped(
				"a lease outlived its grace period after a clock fault or a permanent fault, which may be the cause"))
		}
		if expired == 0 {
			return found.or(history.Scarce("no lease was seen to expire"))
		}
		return found.or(history.Passed("%s expired, and none was alive after its grace period", plural.Count(expired, "lease")))
	})
}

// lastingFault reports whether a fault that may delay every later expiry has started by a time.
func lastingFault(h *history.History, at time.Duration) bool {
	return clockFault(h, 0, at) || slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Start <= at && len(w.Permanent) > 0 })
}

// undisturbedSince returns when the effects ended of all faults that started at or before the given time.
func undisturbedSince(h *history.History, at time.Duration) (since time.Duration) {
	for _, w := range h.Windows {
		if w.Start <= at {
			since = max(since, w.EffectEnd())
		}
	}
	return since
}
