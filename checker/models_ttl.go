package checker

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// ttlModel returns the model of leases that expire.
func ttlModel() Model {
	m := keyed(whole("ttl", "grant [lease seconds], renew lease (true or false), revoke lease, alive lease (true or false)",
		ttlReader{}, "a lease lasts for its TTL after each renewal, and does not come back once it is gone"))
	m.whole = true
	return m
}

// ttlReader reads the operations on leases.
type ttlReader struct {
	origin *history.Origin
}

func (t *ttlReader) read(c call, p *premises) (any, error) {
	t.origin = c.at.Origin
	action := slices.Index([]string{LeaseGrant: "grant", LeaseRenew: "renew", LeaseRevoke: "revoke", LeaseQuery: "alive"}, c.f)
	if action < 0 {
		return nil, errUnknownOperation
	}
	op := LeaseOp{Action: LeaseAction(action)}
	if c.Outcome == history.Failed || op.Action == LeaseQuery && c.Outcome != history.OK {
		return nil, nil
	}
	name, argument := leaseAndValue(c.asked)
	if name.Kind == history.Nil {
		return nil, c.wrong("a lease for %s", c.f)
	}
	op.Lease = named(name)
	if op.Action == LeaseGrant {
		if !readLeaseTerms(argument, &op) {
			return nil, c.wrong("grant [lease seconds] or grant [lease {ttl seconds grace seconds tolerance seconds}], not %s",
				c.told())
		}
		if op.Grace == 0 {
			p.assume("a lease whose grant states no grace may expire arbitrarily late")
		}
		return op, acknowledged(c)
	}
	if argument.Kind != history.Nil && argument.Kind != history.Bool {
		return nil, c.wrong("only a lease for %s, not %s", c.f, c.asked)
	}
	if c.Outcome != history.OK {
		return op, nil
	}
	result := c.answered
	if of, value, isPair := split(result); isPair {
		if result = value; named(of) != op.Lease {
			return nil, c.wrong(wantSameKey, name, of)
		}
	}
	alive, isBool := result.Bool()
	switch {
	case isBool:
		op.Gone = !alive
	case op.Action == LeaseQuery:
		return nil, c.wrong("true or false as the value of an ok alive, not %s", c.answered)
	case result.Kind != history.Nil:
		return op, acknowledged(c)
	}
	return op, nil
}

// leaseAndValue splits a pair [lease value]. If v is not such a pair, all of v names the lease.
func leaseAndValue(v history.Value) (lease, value history.Value) {
	if lease, value, isPair := split(v); isPair {
		return lease, value
	}
	return v, history.Value{}
}

// readLeaseTerms parses a grant's parameters into op, and reports whether they are valid. v is a TTL, or a map with a
// TTL and optional further parameters.
func readLeaseTerms(v history.Value, op *LeaseOp) bool {
	read := func(v history.Value, into *time.Duration) bool {
		const longest = 1e9 // seconds; the sum of two terms must fit a time.Duration
		s, ok := v.Float()
		if n, isInt := v.Int(); isInt {
			s, ok = float64(n), true
		}
		if ok = ok && s >= 0 && s <= longest; ok {
			*into = time.Duration(s * float64(time.Second))
		}
		return ok || v.Kind == history.Nil
	}
	op.Tolerance = time.Second
	if v.Kind != history.Map {
		return read(v, &op.TTL) && op.TTL > 0
	}
	return read(v.Get("ttl"), &op.TTL) && op.TTL > 0 && read(v.Get("grace"), &op.Grace) && read(v.Get("tolerance"), &op.Tolerance)
}

func (t *ttlReader) check(h *history.History, p *premises) history.Result {
	p.assume("times that are whole numbers are nanoseconds, no clock was wrong, and no fault extended a lease")
	c := Leases{View: viewed[LeaseOp]}
	gone := c.StayGone(h)
	if gone.Verdict == history.Fail {
		return gone
	}
	if !t.origin.TimesHaveUnit() && !spansATTL(h) {
		return history.Doubted("the operations on each lease span less than 10%% of its TTL; " +
			"the events need times in nanoseconds, as dates, or with a unit")
	}
	r := c.Last(h)
	if r.Verdict == history.Fail {
		return r
	}
	if late := c.Expire(h); late.Verdict == history.Fail {
		return late
	}
	if r.Verdict == history.Pass && gone.Verdict == history.Pass {
		r.Reason += "; " + gone.Reason
	}
	return r
}

// spansATTL reports whether some lease has an operation at least 10% of its TTL after its grant. If none has, the history
// probably has no times, or times in a coarser unit, and every expiry would seem early.
func spansATTL(h *history.History) bool {
	due := map[string]time.Duration{}
	for i := range h.Ops {
		op := h.Ops[i].In.(LeaseOp)
		if at, granted := due[op.Lease]; granted && h.Ops[i].Return >= at {
			return true
		}
		if op.Action == LeaseGrant {
			due[op.Lease] = h.Ops[i].Call + op.TTL/10
		}
	}
	return false
}
