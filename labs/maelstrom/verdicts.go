package maelstrom

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// This file has the checks that only the "lab test" command makes.

// succeeded reports whether Maelstrom counts an operation as ok: its reply is well-formed, and is not an error.
func succeeded(op *history.Op) bool {
	_, refused := op.Out.(wire.Error)
	return op.Outcome == history.OK && !refused
}

// succeedsShare returns the guarantee for --availability: the given fraction of requests must succeed. It returns no
// guarantee if the fraction is 0.
func succeedsShare(share float64) []labs.Guarantee {
	if share <= 0 {
		return nil
	}
	return []labs.Guarantee{{
		ID: "D3", Name: "ok-fraction", Required: true, Liveness: true,
		Statement: fmt.Sprintf("%.4g%% of all operations get a reply that is not an error.", share*100),
		Checker:   servesShare(share, succeeded), Under: under,
	}}
}

// eachTypeSucceeds returns the guarantee that each type of request succeeds at least once, as Jepsen's stats checker
// requires.
func eachTypeSucceeds() labs.Guarantee {
	return labs.Guarantee{
		ID: "M2", Name: "each-type-ok", Statement: "Each type of request succeeds at least once.", Under: under,
		Checker: checker.Func(func(h *history.History) history.Result {
			byType := map[string][]*history.Op{}
			for i := range h.Ops {
				name := nameOf(h.Ops[i].In)
				byType[name] = append(byType[name], &h.Ops[i])
			}
			for _, name := range slices.Sorted(maps.Keys(byType)) {
				if ops := byType[name]; !slices.ContainsFunc(ops, succeeded) {
					last := ops[len(ops)-1]
					return history.Refuted([]int{last.Index}, "no %s request succeeded%s", name, errorcount.Clause(ops)).As("unserved")
				}
			}
			if len(byType) == 0 {
				return history.Doubted("no request was made")
			}
			return history.Passed("each type of request succeeded at least once (%s)", plural.Count(len(byType), "type"))
		}),
	}
}

// noExtraFields returns a guarantee that fails if all replies of some type have fields that the protocol does not
// define. Maelstrom discards such replies, so no request of that type would succeed there.
func noExtraFields() labs.Guarantee {
	return labs.Guarantee{
		ID: "M3", Name: "no-extra-fields", Under: under,
		Statement: "For each type of reply, at least one reply has no extra fields beyond those of the protocol. " +
			"Maelstrom discards replies with extra fields as malformed.",
		Checker: checker.Func(func(h *history.History) history.Result {
			counts := countsOf(h)
			if len(counts.Extra) == 0 {
				return history.Skipped("no client got a reply")
			}
			for _, reply := range slices.Sorted(maps.Keys(counts.Extra)) {
				if field := counts.Extra[reply]; field != "" {
					return history.Refuted(nil, "every %s has a field that the protocol does not have, such as %.40q", reply, field).As("protocol")
				}
			}
			return history.Passed("%s of reply matched the protocol", plural.Count(len(counts.Extra), "type"))
		}),
	}
}

// afterRecovery wraps a check of the final reads. A delay can cause its failure, by leaving the nodes less than
// [convergeWithin] after the last other operation or fault.
func afterRecovery(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		from, to := h.Healed, h.End
		for _, op := range h.Ops {
			if op.Phase == history.Final {
				to = min(to, op.Call)
			} else {
				from = max(from, op.Return)
			}
		}
		return c.Check(h).Late(min(from, to-convergeWithin), to, to-from-convergeWithin+1)
	})
}

// notLost returns a checker for lost set elements. It follows Jepsen's set-full checker, in which the read that started
// last decides. Final reads start in an arbitrary order, so here an element is lost if any final read lacks it.
func notLost(noun string, v view) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		var lost []*element
		stable := 0
		for _, e := range elements(h, v) {
			switch {
			case e.lost():
				lost = append(lost, e)
			case e.stable():
				stable++
			}
		}
		switch {
		case len(lost) > 0:
			e := lost[0]
			return history.Refuted([]int{e.known.Index, e.absent.Index}, "%s confirmed %s %s at %.3f s, but the read from %s at %.3f s lacks it (%d lost in all)",
				e.known.Node, noun, e.value.short(), e.known.Return.Seconds(), e.absent.Node, e.absent.Call.Seconds(), len(lost)).As("lost")
		case stable == 0:
			return history.Doubted("no read returned any %s", noun)
		}
		return history.Passed("%s stayed visible to reads, and none was lost", plural.Count(stable, noun))
	})
}

// completeLog looks for the anomalies of Jepsen's Kafka workload. One of them is an acknowledged message that no poll returned.
func completeLog(h *history.History) history.Result {
	allowed := []string{checker.RealTimeSend, checker.PhantomRead, checker.FutureRead, checker.CommitAhead}
	r := checker.Log[int64]{View: logView, Allow: allowed}.Check(h)
	unseen := r.Verdict == history.Undetermined && !r.Chance
	finalReads := slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Phase == history.Final })
	if unseen && finalReads && !soften.Disturbed(h, h.Healed, h.End) {
		r.Verdict = history.Fail
	}
	return r
}
