package graph

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
)

// available returns the guarantees of availability and recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	requests := standard.Requests{Name: "requests", Of: standard.Matching(immediate), Writes: writeKinds}

	// Reordering delays a message by up to ten times its latency, which between regions exceeds a client's deadline.
	inTime := func(h *history.History, op *history.Op, _ string, faults checker.Faults) bool {
		region, one := known.In(h).stays(op)
		return one && region == op.Region || len(judging.Reorders.Windows(faults.All())) == 0
	}
	oneDown := standard.OneNodeDown(t, requests)
	oneDown.Covers = inTime

	failover := judging.Limit(judging.Failover(t))
	requests.Name = "requests that stay on one side of the partition"
	cut := standard.RegionCut(t, "A2", "available-around-cut",
		"99% of the requests that stay on one side of the partition are "+
			"answered, starting "+failover+" after the partition begins.",
		requests, func(h *history.History, op *history.Op, cut string, faults checker.Faults) bool {
			region, one := known.In(h).stays(op)
			sameSide := one && (region == cut) == (op.Region == cut) || readsResult(op) && op.Region != cut
			return sameSide && inTime(h, op, cut, faults)
		})
	cut.Scope, cut.Settle, cut.Least = standard.CutOrJustHealed, judging.Failover(t), 2*time.Second

	requests.Name = "writes and queries"
	requests.Of = standard.Matching(func(op *history.Op) bool { return immediate(op) && !readsResult(op) })
	noJobs := standard.RoleDown(t, "A3", "available-without-jobs",
		"While all nodes of the job coordinator are down, "+
			"99% of writes and queries are answered, starting "+failover+" into the outage.", requests, coordinators)
	noJobs.Settle, noJobs.Covers = judging.Failover(t), inTime

	all := []labs.Guarantee{oneDown.Guarantee(), cut.Guarantee(), noJobs.Guarantee(), standard.Recovery{
		Requests:   standard.Requests{Name: "requests", Of: standard.Matching(immediate), Writes: writeKinds},
		Unfinished: func(h *history.History) []string { return known.In(h).stillRunning() },
	}.Guarantee()}
	all[1].Timed, all[2].Timed = true, true
	return all
}

// immediate reports whether a client expects an immediate reply to op. Run, Checkpoint and Move may have to wait for a
// job or a move.
func immediate(op *history.Op) bool {
	switch op.In.(type) {
	case graph.Run, graph.Checkpoint, graph.Move:
		return false
	}
	return true
}

func readsResult(op *history.Op) bool {
	_, is := op.In.(graph.Result)
	return is
}

// writeKinds returns the categories in which a valid Link or Unlink is counted, and nil for any other operation. These
// writes must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case graph.Link, graph.Unlink:
		return possible(request)
	}
	return false
})

// across checks B20: while a region is cut off, at least 90% of the one-hop queries across the partition must get
// not_now instead of timing out.
func (l limits) across(f *facts) history.Result {
	judged := 0
	for _, w := range f.h.Windows {
		cut, is := labs.CutOff(f.h.Members, w)
		if !is || !w.Took || !f.alone(w, w.End, judging.FaultFree{Of: judging.Harmful, Grace: l.settle}) {
			continue
		}
		w = w.Surely()
		queries := 0
		var silent []*history.Op
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			if _, is := op.In.(graph.Near); !is || op.Call < w.Start+time.Second || op.Call+time.Second > w.End {
				continue
			}
			if region, one := f.stays(op); !one || (region == cut) == (op.Region == cut) || !possible(op.In) {
				continue
			}
			queries++
			if _, told := op.Out.(replicated.NotNow); !told {
				silent = append(silent, op)
			}
		}
		if checker.BelowShare(queries-len(silent), queries, 900) {
			return history.Refuted([]int{silent[0].Index}, "while region %s was cut off, "+
				"%d of %d queries across the partition did not get the error not_now, such as %s",
				cut, len(silent), queries, describe(silent[0]))
		}
		judged += queries
	}
	r := history.Passed("enough queries across the partition got the error not_now instead of a timeout (%s)",
		plural.Count(judged, "query"))
	return judging.EnoughInFault(r, judged, 1, "queries crossed a partition while no other fault was active")
}

// stillRunning returns a message for each job that started before the last heal, and that a client saw running after
// recovery.
func (f *facts) stillRunning() (left []string) {
	for _, run := range f.runs() {
		if i := slices.IndexFunc(f.h.Ops, func(op history.Op) bool {
			return op.Call > f.h.Healed+judging.Recovery && readsResult(&op) && op.Out == run.Out
		}); i >= 0 && run.Return < f.h.Healed {
			left = append(left, describe(&f.h.Ops[i])+" found the job still running")
		}
	}
	return left
}

// stuckJobs uses the nodes' events to find jobs that are stuck. It returns a message for each job that started before
// the last fault healed and did not finish within the recovery time. It also examines the period from the middle of the
// recovery time onwards. It adds a message if clients requested jobs in that period but no job ran a step.
func (f *facts) stuckJobs() (left []string) {
	since, until := f.h.Healed+judging.Recovery/2, f.h.End-7*time.Second
	stepped := slices.ContainsFunc(f.jobs, func(j *job) bool { return len(j.steps) > 0 && j.steps[len(j.steps)-1].at > since })
	requested := slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
		_, runs := op.In.(graph.Run)
		return runs && op.Outcome != history.Failed && since < op.Call && op.Call < until
	})
	if requested && !stepped {
		left = append(left,
			"no job completed a superstep after "+judging.Seconds(since).Text+", although clients requested jobs")
	}
	for _, j := range f.jobs {
		if j.What != "" && j.at < f.h.Healed && (j.ended == nil || j.end > f.h.Healed+judging.Recovery) {
			left = append(left, fmt.Sprintf("job j%d, which started at %s, did not finish in time", j.Job, judging.Seconds(j.at)))
		}
	}
	return left
}

// backlog returns a message about the first shard that has a backlog of edge updates after the recovery time. A shard
// has a backlog if the size of its outbox exceeds both 20 and the number of client writes in the preceding 2 s.
func backlog(h *history.History) []string {
	const recently, spare = 2 * time.Second, 20
	for _, e := range h.Events {
		b, is := e.Event.(graph.Tally)
		if !is || b.Waiting <= spare || e.At <= h.Healed+judging.Recovery {
			continue
		}
		recent := 0
		for i := range h.Ops {
			if _, writes := wants(h.Ops[i].In); writes && e.At-recently < h.Ops[i].Call && h.Ops[i].Call <= e.At {
				recent++
			}
		}
		if b.Waiting > recent {
			return []string{fmt.Sprintf("shard %s still had %d edge updates to send to other shards at %s",
				b.Group, b.Waiting, judging.Seconds(e.At))}
		}
	}
	return nil
}
