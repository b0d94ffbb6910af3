package project

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/derived"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	observed       = 2 * time.Second                   // for how long A1 must see requests served
	shortestOutage = failover + observed + time.Second // how long a fault must last for that, with one client timeout
)

// faults returns the fault specs that --nemesis all picks from. Most random faults end before the availability
// guarantee A1 applies, so a stage with A1 gets longer crashes and partitions.
func (s Stage) faults() []string {
	all := slices.Clone(s.Faults)
	for i, kind := range all {
		if (s.Available != nil || s.AvailableIn != nil) && (kind == "kill" || kind == "partition") {
			all[i] = fmt.Sprintf("%s:for=%s", kind, shortestOutage+2*time.Second)
		}
	}
	return all
}

// available returns A1, which requires service wherever the groups that a request needs have a majority.
func (s Stage) available() labs.Guarantee {
	a := checker.Availability{
		Class:    s.Covered + " at nodes that reach a majority",
		When:     func(f checker.Faults) bool { return len(f.Active) > 0 && !slices.ContainsFunc(f.All(), isUnsteady) },
		Writes:   s.Writes,
		PerMille: servedPerMille, Settle: failover, Grace: failover, AtLeast: 20, Least: observed,
	}
	return labs.Guarantee{
		ID: "A1", Name: "available", Class: labs.ClassLiveness,
		Statement: fmt.Sprintf("Starting %s after a crash or partition begins, %s of %s are served. "+
			"That share also applies to each type of request. "+
			"At each node, the fault stops reads and writes for at most %[1]s. A request counts only if its client can reach its node, "+
			"and that node can reach a majority of each replica group that the request needs.",
			judging.Limit(failover), judging.Percent(servedPerMille), s.Covered),
		Exercised: labs.Lacks("no crash or steady partition of this run lasts at least "+judging.Limit(shortestOutage),
			func(f nemesis.Fault) bool { return !isUnsteady(judging.Planned(f)) && f.For >= shortestOutage }),
		Checker: derived.Checker{From: a, Func: func(h *history.History) history.Result {
			a, needs := a, s.Available
			if needs == nil {
				needs = s.AvailableIn(h)
			}
			a.Of = func(op *history.Op, f checker.Faults) bool {
				return !ClientIsCutOff(f, op) && s.Cluster.Reaches(f, op.Node, needs(op))
			}
			a.Served = s.servedIn(h)
			if slices.ContainsFunc(h.Windows, s.Cluster.cutsClients) { // then perhaps no request can count
				a.During = s.Cluster.canServe
			}
			// Clients that wait for timeouts make few requests. To catch a short outage, the check must be able to fail
			// with fewer samples than it needs to pass.
			few := a
			few.AtLeast = 6
			few.Failover = func(op *history.Op) []string { return s.services(op, needs(op)) }
			if r := few.Check(h); r.Verdict == history.Fail {
				return r
			}
			result := a.Check(h)
			if result.Verdict == history.Fail {
				return result
			}
			types := s.availableTypes(a, h)
			if types.Verdict == history.Fail {
				return types
			}
			result.Shares = append(result.Shares, types.Shares...)
			return result
		}},
	}
}

// services names the sets of requests whose outage A1 measures: the reads or the writes that need the same groups, at
// the operation's node and at its group. One node may get too few requests to show an outage.
func (s Stage) services(op *history.Op, needed []string) []string {
	kind := "writes"
	if s.Writes != nil && len(s.Writes(op)) == 0 {
		kind = "reads"
	}
	if len(s.Cluster) == 1 {
		return []string{kind, kind + " at " + op.Node}
	}
	groups := " that need group " + strings.Join(slices.Compact(slices.Sorted(slices.Values(needed))), " and group ")
	return []string{kind + " at group " + s.Cluster.GroupOf(nodes.ID(op.Node)).Name + groups, kind + " at " + op.Node + groups}
}

// availableTypes fails if the served share of a type of request is significantly too low, during one fault or during
// all of them together. Four requests can show that. Otherwise the result has only the share of each type.
func (s Stage) availableTypes(all checker.Availability, h *history.History) (types history.Result) {
	excused := func(*history.Op) bool { return false }
	if s.Pending != nil {
		excused = s.Pending(h)
	}
	checked := map[reflect.Type]bool{}
	for i := range h.Ops {
		t := reflect.TypeOf(h.Ops[i].In)
		if t == nil || checked[t] {
			continue
		}
		checked[t] = true
		a := all
		a.Class = fmt.Sprintf("%q requests at nodes that reach a majority", judging.RequestType(&h.Ops[i]))
		a.Of = func(op *history.Op, f checker.Faults) bool {
			return reflect.TypeOf(op.In) == t && !excused(op) && all.Of(op, f)
		}
		a.Gap = math.MaxInt64 // two failures in a row of a rare type can be seconds apart
		a.AtLeast, a.Least, a.During = 1, 1, nil
		r := a.Check(h)
		if total, _ := r.Evidence["asked"].(int); r.Verdict == history.Pass && r.Evidence["served"] != total {
			a.AtLeast = total // no interval has more, so the intervals are tested together
			r = a.Check(h)
		}
		if r.Verdict == history.Fail {
			return r
		}
		types.Shares = append(types.Shares, r.Shares...)
	}
	return types
}

// isUnsteady reports whether a fault does anything else than keep nodes down or links cut for its whole duration.
func isUnsteady(w history.Window) bool {
	return !w.Steady() || !slices.Contains([]string{"partition", "kill", "pause", "power-loss"}, w.Kind)
}

// ClientIsCutOff reports whether a fault cuts a link between the client of an operation and its node.
func ClientIsCutOff(f checker.Faults, op *history.Op) bool {
	client, _, _ := strings.Cut(op.Client, ".") // c3.1 is a later identity of c3
	isClient := func(id string) bool { return id == string(nodes.Clients) || id == client }
	return slices.ContainsFunc(f.All(), func(w history.Window) bool {
		return slices.ContainsFunc(w.Cuts, func(l history.Link) bool {
			return l.To == op.Node && isClient(l.From) || l.From == op.Node && isClient(l.To)
		})
	})
}

// cutsClients reports whether a fault cuts a link between a node and all of its clients.
func (c Cluster) cutsClients(w history.Window) bool {
	return slices.ContainsFunc(c.topology().IDs(), func(id nodes.ID) bool {
		return ClientIsCutOff(checker.Faults{Active: []history.Window{w}}, &history.Op{Node: string(id)})
	})
}

// canServe reports whether some node is connected to its clients and to a majority of its group.
func (c Cluster) canServe(f checker.Faults) bool {
	return slices.ContainsFunc(c.topology().IDs(), func(id nodes.ID) bool {
		return !ClientIsCutOff(f, &history.Op{Node: string(id)}) && c.Reaches(f, string(id), []string{c.GroupOf(id).Name})
	})
}

// Reaches reports whether a node is up and connected to a majority of each of the groups. It returns false for no groups.
//
// The node's side of the network must be clean: its nodes all reach each other in both directions, and exchange nothing
// with the other nodes. Correct consensus algorithms differ in what they can serve under partial or one-way partitions.
func (c Cluster) Reaches(f checker.Faults, node string, groups []string) bool {
	down, cut := map[string]bool{}, map[history.Link]bool{}
	for _, w := range f.All() {
		for _, id := range w.Down {
			down[id] = true
		}
		for _, link := range w.Cuts {
			cut[link] = true
		}
	}
	if down[node] || len(groups) == 0 {
		return false
	}
	var up []string
	for _, g := range c {
		for _, id := range g.Members {
			if !down[string(id)] {
				up = append(up, string(id))
			}
		}
	}
	onSide := func(id string) bool { return !down[id] && !cut[history.Link{From: node, To: id}] }
	for _, a := range up {
		for _, b := range up {
			if (onSide(a) || onSide(b)) && cut[history.Link{From: a, To: b}] == (onSide(a) && onSide(b)) {
				return false
			}
		}
	}
	for _, name := range groups {
		members := c.Named(name).Members
		missing := slices.DeleteFunc(slices.Clone(members), func(id nodes.ID) bool { return onSide(string(id)) })
		if 2*len(missing) >= len(members) {
			return false
		}
	}
	return true
}
