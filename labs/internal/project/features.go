package project

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A Feature is a kind of success that a solution must show. A node that skips the work violates no safety guarantee, so
// assignments give points for safety only together with features. Counts ignore whether the run is safe, so that one
// bug does not hide the work.
type Feature struct {
	Name  string // a plural noun phrase: "payments that both regions posted"
	Least int    // in one run
	Count func(*history.History) int
}

// featureGuarantee returns a guarantee that holds if a run has all the features. Faults can prevent a feature, so a run
// without it is not judged.
func featureGuarantee(id, name string, features []Feature) labs.Guarantee {
	var wanted []string
	for _, f := range features {
		wanted = append(wanted, fmt.Sprint(f.Least, " ", f.Name))
	}
	return labs.Guarantee{
		ID: id, Name: name, Tier: labs.TierAdvisory,
		Statement: "The run has at least " + strings.Join(wanted, ", and ") + ".",
		Checker: checker.Func(func(h *history.History) history.Result {
			var found []string
			for _, f := range features {
				n := f.Count(h)
				if n < f.Least {
					return history.Skipped("too few %s (%d; the minimum is %d)", f.Name, n, f.Least)
				}
				found = append(found, fmt.Sprint(n, " ", f.Name))
			}
			return history.Passed("%s", strings.Join(found, "; "))
		}),
	}
}

// Successes returns the feature that counts the successful operations for which is returns true.
func Successes(least int, name string, is func(*history.Op) bool) Feature {
	return Feature{name, least, func(h *history.History) int { return countSuccesses(h, is) }}
}

func countSuccesses(h *history.History, is func(*history.Op) bool) (n int) {
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.OK && is(op) {
			n++
		}
	}
	return n
}

// WithoutEachNode returns the feature that the writes of a one-group cluster depend on no single node. The
// function counts selects the writes, given the absent node.
func (c Cluster) WithoutEachNode(what string, counts func(op *history.Op, absent nodes.ID) bool) []Feature {
	name := what + " during the absence of each node"
	return []Feature{{name, 15, func(h *history.History) int {
		var writes []int
		for _, id := range c[0].Members {
			writes = append(writes, countSuccesses(h, func(op *history.Op) bool {
				return op.Node != string(id) && counts(op, id) && c.absent(h, op, id)
			}))
		}
		return slices.Min(writes)
	}}}
}

// Alone returns the feature that a group of a two-group cluster serves some operations without the other group. That is
// so if the other group is down or cut off, or if the reply comes sooner than one from the other region could.
func (c Cluster) Alone(group, what string, is func(*history.Op) bool) Feature {
	own, other := c[0], c[1]
	if own.Name != group {
		own, other = other, own
	}
	name := fmt.Sprintf("%s that group %s serves without group %s", what, own.Name, other.Name)
	return Feature{name, 8, func(h *history.History) int {
		return countSuccesses(h, func(op *history.Op) bool {
			quick := own.Region != other.Region && op.Return-op.Call < RoundTrip*3/4
			return slices.Contains(own.Members, nodes.ID(op.Node)) && is(op) && (quick || c.absent(h, op, other.Members...))
		})
	}}
}

// absent reports whether one fault separated these nodes from all others throughout an operation. A pause does not
// count, because it only delays messages.
func (c Cluster) absent(h *history.History, op *history.Op, ids ...nodes.ID) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		if w = w.Surely(); !w.Took || isUnsteady(w) || w.Kind == "pause" || op.Call < w.Start || w.End < op.Return {
			return false
		}
		for _, to := range c.topology().IDs() {
			for _, from := range ids {
				cut := slices.Contains(w.Cuts, history.Link{From: string(from), To: string(to)}) &&
					slices.Contains(w.Cuts, history.Link{From: string(to), To: string(from)})
				if !cut && !slices.Contains(ids, to) && !slices.Contains(w.Down, string(from)) {
					return false
				}
			}
		}
		return true
	})
}

// Values returns identifiers of the values that an operation tries to write, and of those that its reply shows.
type Values func(*history.Op) (written, read []string)

// Shared returns the feature that values are read far from where they were written: in another group, or else at
// another node, if the cluster has one.
func (v Values) Shared(c Cluster) Feature {
	name, apart := "written values that are read back", func(_, _ nodes.ID) bool { return true }
	if len(c) > 1 {
		name += " in the other group"
		apart = func(a, b nodes.ID) bool { return c.GroupOf(a).Name != c.GroupOf(b).Name }
	} else if c.Replicated() {
		name += " at another node"
		apart = func(a, b nodes.ID) bool { return a != b }
	}
	return v.readBack(name, func(_ *history.History, write, read *history.Op) bool {
		return write != read && apart(nodes.ID(write.Node), nodes.ID(read.Node))
	})
}

// Replicated returns the topic of a stage with one replicated group: writes depend on no single node, and a node
// catches up with the writes that it missed.
func (v Values) Replicated(c Cluster, isWrite func(*history.Op) bool) []Feature {
	const name = "values that a node returns although it was away when they were written"
	caughtUp := v.readBack(name, func(h *history.History, write, read *history.Op) bool {
		return write.Node != read.Node && c.absent(h, write, nodes.ID(read.Node))
	})
	counts := func(op *history.Op, _ nodes.ID) bool { return isWrite(op) }
	return append(c.WithoutEachNode("acknowledged writes", counts), caughtUp)
}

// Durable returns the topic of a stage with one node: values outlive its process.
func (v Values) Durable() []Feature {
	const name = "written values that are read back after a restart"
	return []Feature{v.readBack(name, func(h *history.History, write, read *history.Op) bool {
		return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
			return w.Took && len(w.Down) > 0 && w.Kind != "pause" && write.Return <= w.Start && w.End <= read.Call
		})
	})}
}

// readBack counts the values with a read that is apart from every earlier request to write them. A resent request
// would otherwise count, although the client has carried the value itself.
func (v Values) readBack(name string, apart func(h *history.History, write, read *history.Op) bool) Feature {
	return Feature{name, 10, func(h *history.History) (n int) {
		writes, reads := map[string][]*history.Op{}, map[string][]*history.Op{}
		for i := range h.Ops {
			op := &h.Ops[i]
			written, read := v(op)
			for _, id := range written {
				writes[id] = append(writes[id], op)
			}
			for _, id := range read {
				reads[id] = append(reads[id], op)
			}
		}
		for id, requests := range writes {
			if slices.ContainsFunc(reads[id], func(read *history.Op) bool {
				near := func(write *history.Op) bool { return write.Call <= read.Return && !apart(h, write, read) }
				return read.Outcome == history.OK && !slices.ContainsFunc(requests, near)
			}) {
				n++
			}
		}
		return n
	}}
}
