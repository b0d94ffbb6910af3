package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// fits reports whether two faults may overlap: together they take no more members from a group than it tolerates, and neither
// takes down a node that the other has taken down. A kill or power loss of all nodes preserves the data of every group, so it
// may overlap any link or clock fault.
func fits(g Ground, a, b Fault) bool {
	if g.Beyond {
		return true
	}
	if !g.policy().DeclaredQuorums && strings.Contains(a.Role+b.Role, "+") { // stranded counts a role as one node
		return false
	}
	if g.policy().SideBySide {
		a, b = a.asOutage(), b.asOutage()
	}
	if a.takesNodesDown() && b.takesNodesDown() {
		met := slices.ContainsFunc(a.Nodes, func(id nodes.ID) bool { return slices.Contains(b.Nodes, id) })
		if met || a.Role != "" || b.Role != "" || a.targetFromStep() || b.targetFromStep() { // a role may resolve to the same node
			return false
		}
	}
	if a.takes() != Promises && b.takes() != Promises && (a.losslessOutage() || b.losslessOutage()) {
		return true
	}
	return tolerable(g, a, b)
}

// tolerable reports whether every group tolerates all these faults together. The quorums of a compose file limit faults
// only while synced data is destroyed, because a system must stay safe when it has no majority.
func tolerable(g Ground, faults ...Fault) bool {
	if g.policy().DeclaredQuorums && !slices.ContainsFunc(faults, func(f Fault) bool { return f.takes() == Promises }) {
		return true
	}
	o := jointEffectOf(faults)
	return !slices.ContainsFunc(g.quorums(), func(group []nodes.ID) bool { return o.stranded(group) > tolerated(len(group)) })
}

// within reports whether every consensus group tolerates the data loss that f alone causes. It always returns true if
// g.Beyond is set.
func (g Ground) within(f Fault) bool { return g.Beyond || f.takes() != Promises || tolerable(g, f) }

// replacedWithin is the fault-free time allowed for replacing a member that lost synced data: it boots, asks to rejoin,
// receives a snapshot and becomes a voter. Until then it counts as lost, because if two of three voters lose synced data one
// after the other, they could overwrite committed entries. Only cues can wait for the cluster's own signal.
const replacedWithin = 10 * time.Second

// losslessOutage reports whether f takes all nodes down without destroying synced data.
func (f Fault) losslessOutage() bool {
	return f.takes() == Presence && (f.Form == "all" || f.Kind == restartAll.Name)
}

// Excess returns a sentence about the first fault at which a consensus group has lost more members than it tolerates, or "" if
// there is none. It counts the members that lost synced data and have not been replaced, plus those that are down or cut off
// meanwhile. While no data is lost, any number of members may be down.
func (s Schedule) Excess(g Ground) string { return s.excess(g, false) }

// overdrawn is a stricter form of [Schedule.Excess], for a schedule that is being generated. It also counts a node as
// lost if a membership change removed it, and it may not yet have rejoined as a voter when another node loses its data.
// The group might then never regain a majority.
// In a compose file, it applies [Schedule.delayIsolated], or [Schedule.rushesAfterCorruption] if there are no quorums.
func (s Schedule) overdrawn(g Ground) bool {
	return !g.Beyond && s.excess(g, true) != "" || !g.mayRush && s.rushesAfterCorruption(g)
}

// withoutExcess returns s without the faults that cost a group more members than it tolerates; see [Schedule.Excess].
// The generator checks each of two overlapping faults separately against a lost disk, and in about 0.1% of schedules
// the three faults together exceed the limit.
func (s Schedule) withoutExcess(g Ground) (kept Schedule) {
	if g.Beyond || s.Excess(g) == "" {
		return s
	}
	for _, f := range s {
		if next := append(kept, f); next.Excess(g) == "" {
			kept = next
		}
	}
	return kept
}

func (s Schedule) excess(g Ground, reseats bool) string {
	loses := make([]bool, len(s))
	for i := range s {
		loses[i] = s[i].takes() == Promises
	}
	if !slices.Contains(loses, true) {
		return ""
	}
	rebuilt := s.rebuilt(loses)
	if reseats && g.policy().DeclaredQuorums {
		s.delayIsolated(rebuilt)
	}
	var met []Fault
	for i, f := range s {
		met = met[:0]
		lost := false
		for j := range s {
			e := &s[j]
			until := e.end()
			if loses[j] {
				until = rebuilt[j]
			} else if reseats && loses[i] && e.Kind == membership.Name {
				until += replacedWithin
			}
			// Two faults with the same start overlap, and are checked only once.
			if e.At > f.At || e.At == f.At && j > i || until <= f.At || e.losslessOutage() {
				continue
			}
			lost = lost || loses[j]
			met = append(met, *e)
		}
		onlyRegion := len(met) == 1 && g.losesRegion(f)
		if lost && !f.losslessOutage() && !onlyRegion && !tolerable(g, met...) {
			return fmt.Sprintf("fault %d, %s: a consensus group may lose committed data, "+
				"because too many of its nodes are down, cut off or still rebuilding lost data", i+1, f)
		}
	}
	return ""
}

// rebuilt returns, for each fault that loses data, the time from which its targets count as replaced. That is after
// [replacedWithin], or at the next moment that waits for [cueRejoined] without an alternative, whichever comes first.
func (s Schedule) rebuilt(loses []bool) []time.Duration {
	var signals []time.Duration
	if s.Cued() {
		for _, m := range s.moments() {
			if slices.Contains(m.cues, cueRejoined) {
				signals = append(signals, m.at)
			}
		}
	}
	times := make([]time.Duration, len(s))
	for i := range s {
		if !loses[i] {
			continue
		}
		times[i] = s[i].end() + replacedWithin
		if next, _ := slices.BinarySearch(signals, s[i].end()+1); next < len(signals) {
			times[i] = min(times[i], signals[next])
		}
	}
	return times
}

// debts lists the earlier faults from which a consensus group may not have recovered yet, while a schedule is being
// generated. These are data losses on nodes that have not been replaced, and membership changes (see
// [Schedule.overdrawn]). [Schedule.Excess] makes the equivalent check on a finished schedule.
type debts []debt

type debt struct {
	Fault
	until time.Duration
}

// allow reports whether each of the faults may be injected, given the earlier faults in d from which the groups have
// not recovered when it starts.
func (d debts) allow(g Ground, faults ...Fault) bool {
	for _, f := range faults {
		var met []Fault
		for _, owed := range d {
			if owed.until > f.At && (owed.takes() == Promises || f.takes() == Promises) {
				met = append(met, owed.Fault)
			}
		}
		if !g.Beyond && len(met) > 0 && !f.losslessOutage() && !tolerable(g, append(met, f)...) {
			return false
		}
	}
	return true
}

// note adds f to d if a group needs time to recover from f. It also extends the pending recovery times in d, because f
// may delay the replacement of a lost node.
func (d *debts) note(f Fault) {
	end := f.end()
	for i := range *d {
		if owed := &(*d)[i]; owed.until > f.At {
			owed.until = max(owed.until, end+replacedWithin)
		}
	}
	if f.takes() == Promises || f.Kind == membership.Name {
		*d = append(*d, debt{f, end + replacedWithin})
	}
}

// leavesNoMajority reports whether f leaves no group a majority.
func leavesNoMajority(g Ground, f Fault) bool {
	for _, group := range g.groups() {
		if len(group)-stranded(group, []Fault{f}) > len(group)/2 {
			return false
		}
	}
	return true
}

// stranded counts the members of a group that are down or cut off from its majority. A target that depends on a role or a step
// is not known before injection, and counts as one more member.
func stranded(group []nodes.ID, faults []Fault) int { return jointEffectOf(faults).stranded(group) }

// A jointEffect is the combined effect of simultaneous faults.
type jointEffect struct {
	down    []nodes.ID
	cuts    [][]nodes.Link // by fault
	unknown int            // faults whose target is chosen during the run
}

func jointEffectOf(faults []Fault) (o jointEffect) {
	for _, f := range faults {
		switch down := f.takesNodesDown(); {
		case !down && !f.cuts():
		case f.Role != "" || f.targetFromStep():
			o.unknown++
		case down:
			o.down = append(o.down, f.Nodes...)
		default:
			o.cuts = append(o.cuts, f.Links)
		}
	}
	return o
}

func (o jointEffect) stranded(group []nodes.ID) int {
	size := len(group)
	cut := make([]bool, size*size) // by the positions of both ends
	for _, links := range o.cuts {
		for _, l := range links {
			if a := slices.Index(group, l.From); a >= 0 {
				if b := slices.Index(group, l.To); b >= 0 {
					cut[a*size+b], cut[b*size+a] = true, true
				}
			}
		}
	}
	n := o.unknown
	for a := range group {
		seen := 0
		for b := range group {
			if !cut[a*size+b] && !slices.Contains(o.down, group[b]) {
				seen++
			}
		}
		if seen <= size/2 || slices.Contains(o.down, group[a]) {
			n++
		}
	}
	return min(n, size)
}

// takes returns the [Loss] that f causes to consensus groups: none, unavailable nodes, or lost data.
func (f Fault) takes() Loss {
	if k, ok := Find(f.Kind); ok && k.Takes != nil {
		return k.Takes(f)
	}
	return Nothing
}

// takesNodesDown reports whether f takes nodes out of service.
func (f Fault) takesNodesDown() bool { return f.takes() != Nothing }

// cuts reports whether f cuts links between nodes.
func (f Fault) cuts() bool {
	if f.targetFromStep() {
		return f.Kind == partition.Name && f.side() != Between
	}
	return (f.Quality == nil || f.Quality.Cut || f.Quality.Hold) && slices.ContainsFunc(f.Links, betweenNodes)
}
