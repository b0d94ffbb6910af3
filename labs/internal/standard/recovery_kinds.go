package standard

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
)

// kindPerMille is the share of each kind of request that a recovered system serves. It is lower than that of all
// requests, because conflicts between clients concentrate in a few kinds.
const kindPerMille = 900

// A share counts requests, and lists those that were not served.
type share struct {
	total    int
	unserved []int
}

func (s *share) add(op *history.Op, served bool) {
	s.total++
	if !served {
		s.unserved = append(s.unserved, op.Index)
	}
}

func (s share) served() int { return s.total - len(s.unserved) }

func (s share) significantlyLow() bool { return checker.BelowShare(s.served(), s.total, kindPerMille) }

// A kindShares holds the requests of one kind after the last heal.
type kindShares struct {
	resumed share // from the kind's first success on, and at the latest from the end of the recovery time
	late    share // after the recovery time
}

// keepsFailing reports whether too few requests were served after the recovery time. A rare kind has few such requests,
// so its earlier requests may supply the significance. A single failure never suffices.
func (k kindShares) keepsFailing() bool {
	low := len(k.late.unserved) > 1 && 1000*k.late.served() < kindPerMille*k.late.total
	return low && (k.late.significantlyLow() || k.resumed.significantlyLow())
}

// checkKinds returns a violation for each kind of request that keeps failing after the recovery time, or the zero result.
// It counts the exemptions of KindExempt in tally.
func (r Recovery) checkKinds(h *history.History, tally *exempt.Tally) (found history.Result) {
	var reported exempt.Tally // by checkFrom
	bound := soften.Deadline(h, h.Healed, judging.Recovery)
	isServed, kinds := r.Requests.served(), map[string]kindShares{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Call < h.Healed || op.Phase != history.Recovery || soften.Disturbed(h, op.Call, op.Return) {
			continue
		}
		if !r.Requests.has(h, op) || reported.Exempts(h, op, r.Requests.Exempt) || tally.Exempts(h, op, r.KindExempt) {
			continue
		}
		name, served := r.kind(h, op), isServed(op)
		k := kinds[name]
		if served || k.resumed.total > 0 || op.Call > bound {
			k.resumed.add(op, served)
		}
		if op.Call > bound {
			k.late.add(op, served)
		}
		kinds[name] = k
	}
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		if k := kinds[name]; k.keepsFailing() {
			found = found.Or(k.violation(name, bound))
		}
	}
	return found
}

func (k kindShares) violation(name string, bound time.Duration) history.Result {
	return history.Refuted(k.late.unserved[:min(5, len(k.late.unserved))],
		"%s keep failing: only %d of %d were served after the last heal, and %d of %d after %s; %s are required",
		name, k.resumed.served(), k.resumed.total, k.late.served(), k.late.total, judging.Seconds(bound),
		judging.Percent(kindPerMille))
}

func (r Recovery) kind(h *history.History, op *history.Op) string {
	if r.Kind != nil {
		return r.Kind(h, op)
	}
	return fmt.Sprintf("%T requests", op.In)
}
