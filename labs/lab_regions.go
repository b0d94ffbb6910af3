package labs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file has code for labs with three regions: the topology, and the fault conditions that their guarantees refer to.

// ThreeRegions returns a topology of n nodes, 9 by default, split evenly over the regions A, B and C. Each node has its own
// zone. The default nodes are a1 to a3, b1 to b3 and c1 to c3. lab names the caller in the error.
func ThreeRegions(lab string, n int) (nodes.Topology, error) {
	if n == 0 {
		n = 9
	}
	if n < 9 || n%3 != 0 {
		return nodes.Topology{}, fmt.Errorf("%s cannot be built with %d nodes: it needs three equal regions of 3 or more nodes; use 9, 12, 15 and so on",
			lab, n)
	}
	t := nodes.Topology{RoundTrips: []nodes.RoundTrip{
		{A: "A", B: "B", Time: 40 * time.Millisecond},
		{A: "B", B: "C", Time: 80 * time.Millisecond},
		{A: "A", B: "C", Time: 120 * time.Millisecond},
	}}
	for _, region := range []string{"A", "B", "C"} {
		for i := range n / 3 {
			t.Members = append(t.Members, nodes.Member{
				ID: nodes.ID(fmt.Sprint(strings.ToLower(region), i+1)), Region: region, Zone: fmt.Sprint(region, i+1),
			})
		}
	}
	return t, nil
}

// RegionOf returns the region of a node in a [ThreeRegions] topology, derived from the node's name: a1 is in A.
// It returns "" for an empty name.
func RegionOf(id string) string {
	if id == "" {
		return ""
	}
	return string(id[0] - 'a' + 'A')
}

// OneDown reports whether the only effect of the given faults is that at most one node is down, paused or cut off from
// all others. The parameter members is the number of nodes. OneDown examines the links that were cut, because a
// handwritten plan may label a partition with any form.
func OneDown(members int, windows []history.Window) bool {
	lame := map[string]bool{}
	cut := map[history.Link]bool{}
	for _, w := range windows {
		switch w.Kind {
		case "partition", "kill", "power-loss", "pause":
		default:
			return false
		}
		for _, id := range w.Down {
			lame[id] = true
		}
		for _, l := range w.Cuts {
			cut[l] = true
		}
	}
	for l := range cut {
		for _, id := range []string{l.From, l.To} {
			touching := 0
			for other := range cut {
				if other.From == id || other.To == id {
					touching++
				}
			}
			if touching == len(cut) && touching == 2*(members-1) {
				lame[id] = true
				return len(lame) == 1
			}
		}
		return false
	}
	return len(lame) <= 1
}

// CutsRegion returns why a schedule cannot exercise guarantees about a cut-off region, or "" if it may.
func CutsRegion(s nemesis.Schedule) (why string) {
	cuts := func(f nemesis.Fault) bool { return f.Is("partition:region") && judging.Planned(f).Steady() }
	if slices.ContainsFunc(s, cuts) {
		return ""
	}
	return "no fault of this run cuts off a region"
}

// DownsOne returns why a schedule cannot exercise guarantees about one node being down: it has faults, but none takes down a
// single node. Otherwise it returns "".
func DownsOne(s nemesis.Schedule) (why string) {
	if len(s) == 0 {
		return ""
	}
	return Lacks("no fault of this run takes down one node", func(f nemesis.Fault) bool {
		return f.Kind == "kill" || f.Kind == "power-loss" || f.Kind == "pause" || f.Is("partition:one-node") || f.Is("partition:leader")
	})(s)
}

// Lacks returns a function for [Guarantee.Exercised]. That function returns "" if a fault of the schedule satisfies the
// given predicate, and otherwise the given reason.
func Lacks(why string, is func(nemesis.Fault) bool) func(nemesis.Schedule) string {
	return func(s nemesis.Schedule) string {
		if slices.ContainsFunc(s, is) {
			return ""
		}
		return why
	}
}

// CutOff returns the region that a window cuts off from all others in both directions. It works with any node names. It counts
// the cut links, because a handwritten plan may label any partition "region".
func CutOff(members []history.Member, w history.Window) (region string, ok bool) {
	if w.Kind != "partition" || w.Form != "region" || len(w.Nodes) == 0 {
		return "", false
	}
	regions := map[string]string{}
	for _, m := range members {
		regions[m.ID] = m.Region
	}
	region = regions[w.Nodes[0]]
	inside := 0
	for _, m := range members {
		if m.Region == region {
			inside++
		}
	}
	links := 0
	for _, l := range w.Cuts {
		if (regions[l.From] == region) != (regions[l.To] == region) {
			links++
		}
	}
	return region, links == 2*inside*(len(members)-inside)
}

// OnlyCutOff returns the region that is cut off, if no other harmful fault is active or recent; see [Harmful].
func OnlyCutOff(members []history.Member, active, recent []history.Window) (region string, ok bool) {
	harm := Harmful(active)
	if len(harm) != 1 || len(Harmful(recent)) > 0 {
		return "", false
	}
	return CutOff(members, harm[0])
}
