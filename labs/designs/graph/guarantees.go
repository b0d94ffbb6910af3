package graph

import (
	"fmt"
	"slices"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/graph"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	claim := func(id, name, statement string, check func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: statement, Under: labs.SafetyFaults, Checker: known.Judge(check)}
	}
	return slices.Concat([]labs.Guarantee{
		claim("B1", "local-linearizable", "Adding edges, removing edges and reading the neighbours of one vertex are "+
			"linearizable, even while the vertex moves between shards. "+
			"Vertices with a deleted neighbour are not checked.", linearizable),
		claim("B2", "exact-snapshot", "A batch job reads a causally consistent snapshot. "+
			"The snapshot has every write acknowledged before the job was requested, "+
			"and no write started after the job was acknowledged.", exact),
		claim("B3", "right-answer", "Every job's result equals that of a sequential program on the job's snapshot, "+
			"even if nodes fail during the job.", right),
		claim("B6", "both-ends", "After recovery, every edge is visible from both of its ends or from neither, "+
			"and no edge leads to a deleted vertex.", bothEnds),
		claim("B8", "far-looks", "After recovery, a query over two or more hops returns exactly the vertices within that distance.", far),
		claim("B9", "write-once", "A write that is retried with the same id is applied at most once. "+
			"All its acknowledgements have the same timestamp, and it is never acknowledged after it was rejected.",
			writtenOnce),
		claim("B10", "refused-if-impossible", "A request is rejected if and only if it is invalid, "+
			"or refers to a deleted vertex or an expired job result.", rejections),
	}, available(t, known), implementation(t, known))
}

// implementation returns the guarantees that apply only to the built-in implementation of the graph engine.
func implementation(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	check := func(id, name, statement string, c checker.Checker) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: statement, Tier: labs.TierImplementation, Under: labs.SafetyFaults, Inside: true, Checker: c,
		}
	}
	timed := func(g labs.Guarantee) labs.Guarantee {
		g.Timed = true
		return g
	}
	limits := limitsOf(t)

	fences := check("B5", "fenced-attempt",
		"After a job restarts, it uses no data from before the restart except its checkpoint.",
		known.Judge(fenced))
	fences.Exercised = labs.Lacks("no fault of this run can depose a leader", func(f nemesis.Fault) bool {
		return (judging.Cuts | judging.Reconfigures).Has(f.Kind) || stopsNode(f.Kind)
	})
	fences.Needs = []string{"pause:one", "pause:leader"} // a node that resumes still sends messages of its old attempt

	redoes := timed(check("B7", "little-redone", fmt.Sprintf("If one node fails and no other fault is active, "+
		"a job repeats at most %d supersteps "+
		"and regains its progress within %s. Unless a disk was lost, a job resumes from its last complete checkpoint.",
		repeatedMost, judging.Limit(limits.regain)), known.Judge(limits.redone)))
	redoes.Exercised = labs.Lacks("no fault of this run stops a single node", func(f nemesis.Fault) bool {
		return stopsNode(f.Kind) && (f.Form == "one" || f.Form == "leader")
	})

	same := labs.SameStates("B13", "same-states")
	same.Checker = checker.Digests{View: func(e *history.Event) (checker.Digest, bool) {
		d, ok := e.Event.(graph.Tally)
		return checker.Digest{Group: d.Group, Index: d.Index, Sum: strconv.FormatUint(d.Sum, 16)}, ok
	}}

	reportsCut := timed(check("B20", "cut-is-reported", "While one region is cut off, "+
		"90% of the one-hop queries across the partition get the error not_now instead of timing out.",
		known.Judge(limits.across)))
	reportsCut.Exercised = labs.CutsRegion

	groups := graph.Groups(t)
	return slices.Concat([]labs.Guarantee{
		check("B4", "message-once", "After a job's last restart, if any, "+
			"every message between vertices is delivered exactly once, in the superstep after the one that sent it.",
			known.Judge(once)),
		fences,
		redoes,
		timed(check("B11", "prompt", fmt.Sprintf("While no fault is active, every request is answered, unless it waits for earlier jobs. "+
			"98%% of single-shard requests take at most %s, or %s from another region. A snapshot takes at most %s, and a job at most %s per superstep.",
			judging.Limit(nearMost), judging.Limit(farMost), judging.Limit(beginMost), judging.Limit(stepMost)), known.Judge(limits.latency))),
		timed(check("B12", "saved-in-turn", fmt.Sprintf("While no fault is active, "+
			"a job's newest checkpoint is at most %d supersteps old, "+
			"and a requested checkpoint is taken within %d supersteps.",
			checkpointAge, saveLate), known.Judge(limits.saved))),
		same,
	}, standard.Raft(t, groups, standard.RaftIDs{Elections: "B14", Votes: "B15", Operations: "B16", KeepUp: "B17"}), []labs.Guarantee{
		check("B18", "jobs-match-logs", "Whenever a job starts or restarts, "+
			"it loads exactly the edges that the shards' logs contain at its snapshot. "+
			"Clients get the job's actual snapshot timestamp and number of supersteps.", known.Judge(loaded)),
		check("B19", "writes-match-logs", "Every acknowledged write is in a shard's log. "+
			"No write appears in the logs more often than clients requested it.", known.Judge(logged)),
		reportsCut,
		standard.CleansUp("interrupted jobs finish and new jobs run. Shards have no backlog of edge updates for "+
			"other shards, and every Raft group has all its voters.",
			standard.MissingVoters(groups),
			func(h *history.History) []string { return known.In(h).stuckJobs() },
			backlog),
		standard.GroupsCommit(groups),
	})
}

// stopsNode reports whether a kind of fault stops or freezes a node at the start of its window. A failing disk stops
// its node at an unknown time.
func stopsNode(kind string) bool {
	return (judging.Crashes | judging.Pauses).Has(kind) && kind != "disk"
}
