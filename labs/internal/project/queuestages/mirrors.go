package queuestages

import (
	"fmt"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/queuestages/msg"
)

const (
	lagMost    = 2 * time.Second           // how far a mirror may be behind
	quietAfter = 6 * time.Second           // lagMost applies this long after the start of a run and after each fault
	localMost  = project.RoundTrip * 3 / 4 // the median latency of an operation that stays in its region
)

// mirrorGuarantees returns the guarantees about two regions.
func (s setup) mirrorGuarantees() []labs.Guarantee {
	local := s.guarantee("L1", "local",
		fmt.Sprintf("Without faults, the median latency is at most %d ms for sends in the serving region, and for reads of a mirror.",
			localMost.Milliseconds()), (*index).local)
	local.Under = []string{} // no fault
	local.Class = labs.ClassBudget
	catchesUp := s.guarantee("C1", "catches-up",
		fmt.Sprintf("After %s without faults, a mirror has every record that was acknowledged more than %s ago.",
			judging.Limit(quietAfter), judging.Limit(lagMost)), (*index).catchesUp)
	catchesUp.Class = labs.ClassLiveness
	return []labs.Guarantee{catchesUp, local, s.cutGuarantee()}
}

// quiet reports whether the run was free of faults and machine overload from [quietAfter] before an operation until the
// operation ended.
func (x *index) quiet(op *history.Op) bool {
	from := op.Call - quietAfter
	return from >= 0 && judging.FaultFree{Of: judging.Any}.Between(x.h, from, op.Return)
}

func (x *index) catchesUp() history.Result {
	acknowledged, reads := map[logID]watermark{}, 0
	for _, e := range x.extents {
		if !e.isRead {
			acknowledged[e.log] = acknowledged[e.log].raised(e.end, e.op)
			continue
		}
		m := acknowledged[e.log].before(e.op.Call - lagMost)
		if x.groupAt(e.op) == e.log.server() || m.op == nil || !x.quiet(e.op) {
			continue
		}
		if reads++; e.end < m.value {
			return violated("%s found that the mirror of %s ends at %d, but %s had been acknowledged at position %d, %s earlier",
				e.op, x.name(e.log), e.end, m.op, m.value, judging.Seconds(e.op.Call-m.op.Return))
		}
	}
	return enough(reads, 5, "mirror read", "had all but the latest records")
}

func (x *index) local() history.Result {
	// atServer reports whether the region that received an operation served the shard, according to the reply.
	atServer := func(op *history.Op, shard string) bool {
		epoch, _ := epochOf(op.Out)
		return x.groupAt(op) == logID{shard, epoch}.server()
	}
	median := func(class string, of func(*history.Op) bool) checker.Checker {
		return checker.Latency{
			Class: class, When: checker.Faults.None, Of: func(op *history.Op, _ checker.Faults) bool { return of(op) },
			PerMille: 500, Bound: localMost, AtLeast: 20,
		}
	}
	all := checker.All{median("reads of a mirror", func(op *history.Op) bool {
		read, ok := op.In.(msg.Read)
		return ok && !atServer(op, read.Shard)
	})}
	for _, g := range x.cluster {
		all = append(all, median("local sends in group "+g.Name, func(op *history.Op) bool {
			send, ok := op.In.(msg.Send)
			return ok && x.groupAt(op) == g.Name && atServer(op, send.Shard)
		}))
	}
	return all.Check(x.h)
}
