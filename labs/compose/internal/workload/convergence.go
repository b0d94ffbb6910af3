package workload

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// This file has the default form of the guarantee A1, which compares the final reads of the nodes that serve reads. The
// stricter form of Config.EveryNode shares its survey.

// convergenceSince is the first edition whose final reads wait for a stale node.
const convergenceSince = 2

// comparesReads reports whether a [surveyor] compares the final reads, although Config.EveryNode is not set.
func (d definition) comparesReads(c Config) bool {
	return c.Converges && d.probe != nil && d.ledger != nil && (len(c.Nodes) > 1 || c.Backends > 1)
}

// convergence returns the guarantee A1, or nothing if the workload or the system has nothing to compare.
func (d definition) convergence(s settings) []labs.Guarantee {
	var check checker.Func
	switch {
	case d.comparesReads(s.Config):
		check = func(h *history.History) history.Result { return verdictsWith(d, s, h, nil).convergence() }
	case s.Converges && d.agreement != nil && len(s.Nodes) > 1:
		check = func(h *history.History) history.Result { return d.agreement(s, h) }
	default:
		return nil
	}
	g := liveness("A1", "replicas-agree", "All nodes that serve reads end the run with the same data.",
		checker.Func(func(h *history.History) history.Result {
			r := check(h)
			if clause := s.exemptBackend(h); clause != "" && r.Verdict > history.Pass {
				return judging.Inapplicable("a node may read from a service that need not catch up%s", clause)
			}
			return r
		}))
	g.Since = convergenceSince
	return []labs.Guarantee{g}
}

// convergeWithin returns how long lab polls nodes that disagree without any progress. Without Config.EveryNode, the user
// has claimed no time for catching up, so a replica may be as late as a write.
func (s settings) convergeWithin() time.Duration {
	if s.EveryNode {
		return giveUpAfter(s.RecoverWithin)
	}
	return max(giveUpAfter(s.RecoverWithin), s.horizon())
}

// convergence judges the default form of A1.
func (v *verdicts) convergence() history.Result {
	switch {
	case len(v.nodes) == 0 || len(v.nodes) == 1 && v.window == 1:
		return judging.Inapplicable("no two nodes are left to compare%s", v.excused)
	case v.soleReader():
		return judging.Inapplicable(onlyOneReader)
	case v.allLack():
		return noneComplete(v.excused)
	}
	if r, disputed := v.disagreement(); disputed {
		return r
	}
	for _, n := range v.nodes {
		if slices.Contains(n.answers, nil) {
			return silentNode(n.name, n.reads.failed)
		}
		if v.flaky(n) && !v.lastOnly {
			return history.Doubted("some final reads of %s kept failing, so a replica behind it may be stale or down%s; "+
				"list the replicas in x-lab.nodes to find it", n.name, errorsOf([]*history.Op{n.lastFailure}))
		}
	}
	return v.sameReplies()
}

const (
	onlyOneReader = "only one node serves reads"
	leftToW1      = "no node has every acknowledged write, which W1 judges"
)

// noneComplete returns the result if none of the compared nodes has every acknowledged write. W1 judges that, unless an exempt
// node may satisfy it.
func noneComplete(excused string) history.Result {
	if excused != "" {
		return history.Doubted("no node has every acknowledged write, except perhaps an exempt one%s", excused)
	}
	return history.Skipped(leftToW1)
}

// silentNode returns the result for a node that did not answer the final reads, although it should serve reads.
func silentNode(name string, failed []*history.Op) history.Result {
	return history.Doubted("%s did not answer the final reads, so it may be stale%s; if it need not serve, leave it out "+
		"of x-lab.nodes or set x-lab.every_node to false", name, errorsOf(failed))
}

// warmUpReaders returns the number of nodes that served reads before the first fault.
func warmUpReaders(ops []history.Op, classOf func(any) class) int {
	read := map[string]bool{}
	for i := range ops {
		if op := &ops[i]; op.Phase == history.WarmUp && served(op) && !isState(op) && classOf(op.In) == reads {
			read[op.Node] = true
		}
	}
	return len(read)
}

// sharesReads reports whether several nodes served reads at one time: before the faults, or in turns that are too frequent
// for changes of the leader.
func sharesReads(ops []history.Op, classOf func(any) class) bool {
	total, turns, last := 0, 0, ""
	for i := range ops {
		if op := &ops[i]; !isFinal(op) && served(op) && !isState(op) && classOf(op.In) == reads {
			total++
			if op.Node != last {
				turns++
			}
			last = op.Node
		}
	}
	return warmUpReaders(ops, classOf) > 1 || turns >= 20 && 4*turns > total
}

// soleReader reports whether the system sends all reads to its leader: its nodes never shared the reads, and at most one
// serves them now.
func (v *survey) soleReader() bool {
	serving := 0
	for _, n := range v.nodes {
		if n.reads.served != nil && len(n.reads.failed) == 0 {
			serving++
		}
	}
	return len(v.nodes) > 1 && !v.shared && serving <= 1
}

// allLack reports whether no node has shown all acknowledged writes in its recent answers.
func (v *survey) allLack() bool {
	complete := func(a *answer) bool { return a.lacks == 0 }
	lacks := func(recent []*answer) bool { return !slices.ContainsFunc(recent, complete) }
	return !slices.ContainsFunc(v.nodes, func(n *surveyed) bool { return !slices.ContainsFunc(n.recent, lacks) })
}

// exemption returns a clause if a fault has removed a node permanently, or, unless the node is included, has destroyed
// its data. Otherwise it returns "".
func (s settings) exemption(h *history.History, name string, included bool) string {
	for _, w := range h.Windows {
		lostData := s.destroysData(w) && slices.Contains(w.Nodes, name)
		if slices.Contains(w.Permanent, name) || lostData && !included {
			return fmt.Sprintf("; %s is exempt after %s", name, describe(w))
		}
	}
	return ""
}

// exemptBackend is like exemption, for the first such service that receives no operations.
func (s settings) exemptBackend(h *history.History) string {
	for _, m := range h.Members {
		if clause := s.exemption(h, m.ID, false); clause != "" && !slices.Contains(s.names(), m.ID) {
			return clause
		}
	}
	return ""
}

// Exempt reports whether a fault has removed a node permanently or destroyed its data, so that it need not serve again.
func (c Config) Exempt(h *history.History, node string) bool {
	return settings{Config: c}.exemption(h, node, false) != ""
}

func (v *verdicts) sameReplies() history.Result {
	return history.Passed("%s gave the same replies to %s%s", plural.Count(len(v.nodes), "node"),
		plural.Count(len(v.requests), "final read"), v.excused)
}
