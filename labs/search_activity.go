package labs

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/sites"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes/raftlog"
)

// Activity counts the events that show how hard some runs tested a system. A nil figure was not observable in any run.
// Counting leader changes needs a design or the client's function "leader". Counting discarded data needs the simulator.
type Activity struct {
	LeaderChanges *int `json:"leader_changes,omitempty"` // without the first leader of each group
	Restarts      int  `json:"restarts,omitempty"`       // of single nodes, at the end of built-in faults
	PowerLosses   int  `json:"power_losses,omitempty"`   // of single nodes
	DiscardedData *int `json:"discarded_data,omitempty"` // the part of PowerLosses that discarded unsynced data

	// ReliedOnExt4 describes a file that the disk model "strict" would not protect from a power loss, or is "".
	ReliedOnExt4 string `json:"relied_on_ext4,omitempty"`

	DuringFaults Operations `json:"during_faults,omitzero"` // the operations that started and ended within one fault

	// Untried lists the kinds of fault that apply to the system and never took effect, as values of --nemesis. It has
	// kill:all or power-loss:all if that kind took effect, but never on the whole cluster at once.
	Untried []string `json:"untried,omitempty"`
	// UntriedOfAll is the part of Untried that the preset "all" of these runs could have picked.
	UntriedOfAll []string `json:"untried_of_all,omitempty"`
	// NoDependencies means that a compose file has several services and no x-lab.dependencies, and that no HTTP fault took
	// effect. The runs then did not test a call that never gets a reply.
	NoDependencies bool `json:"no_dependencies,omitempty"`

	// Sites has the call sites that the runs reached, and the faults at each. It needs Linux programs in the simulator.
	Sites sites.Table `json:"sites,omitempty"`

	// Situations lists the situations that the subject can get, simple ones first. It is empty if the runs had no choice.
	Situations []SituationCount `json:"situations,omitempty"`
	// TimeBound means that a fixed length of the fault phase ruled out long outages.
	TimeBound bool `json:"time_bound,omitempty"`
	// LeftOut describes the parts of the preset "all" that a design did not get, each with the field of its [Lab] that
	// would enable the part.
	LeftOut []string `json:"left_out,omitempty"`

	mostDown map[string]int // of one run, by kind of fault: the most nodes that one fault took down
}

// A SituationCount says how many runs had a nemesis.Situation.
type SituationCount struct {
	Name string `json:"name"`
	Runs int    `json:"runs"`
}

// addSituation adds c to a.Situations.
func (a *Activity) addSituation(c SituationCount) {
	if i := slices.IndexFunc(a.Situations, func(s SituationCount) bool { return s.Name == c.Name }); i >= 0 {
		a.Situations[i].Runs += c.Runs
	} else if c.Name != "" {
		a.Situations = append(a.Situations, c)
	}
}

// onAllNodes follows the kind of a fault that takes down the whole cluster. It is untried whenever its kind is.
const onAllNodes = ":all"

// plus returns the activity of both groups of runs. It returns nil if either is unknown.
func (a *Activity) plus(b *Activity) *Activity {
	if a == nil || b == nil {
		return nil
	}
	sum := &Activity{
		LeaderChanges: addObserved(a.LeaderChanges, b.LeaderChanges),
		Restarts:      a.Restarts + b.Restarts,
		PowerLosses:   a.PowerLosses + b.PowerLosses,
		DiscardedData: addObserved(a.DiscardedData, b.DiscardedData),
		ReliedOnExt4:  max(a.ReliedOnExt4, b.ReliedOnExt4), // the same in any order
		DuringFaults:  a.DuringFaults,
		Sites:         a.Sites.Plus(b.Sites),
		TimeBound:     a.TimeBound && b.TimeBound,
	}
	sum.NoDependencies = a.NoDependencies && b.NoDependencies
	for _, part := range a.LeftOut {
		if slices.Contains(b.LeftOut, part) {
			sum.LeftOut = append(sum.LeftOut, part)
		}
	}
	for _, c := range slices.Concat(a.Situations, b.Situations) {
		sum.addSituation(c)
	}
	sum.DuringFaults.add(b.DuringFaults)
	for _, name := range a.Untried {
		switch {
		case slices.Contains(b.Untried, name), slices.Contains(b.Untried, strings.TrimSuffix(name, onAllNodes)):
			sum.Untried = append(sum.Untried, name)
		case slices.Contains(b.Untried, name+onAllNodes):
			sum.Untried = append(sum.Untried, name+onAllNodes)
		}
	}
	sum.UntriedOfAll = coveredFaults(sum.Untried, slices.Concat(a.UntriedOfAll, b.UntriedOfAll))
	return sum
}

// coveredFaults returns the entries of Activity.Untried that one of the specs can produce.
func coveredFaults(untried, specs []string) (covered []string) {
	for _, name := range untried {
		covers := func(spec string) bool {
			return strings.HasPrefix(spec+":", name+":") || name == spec+onAllNodes || name == verdict.FaultName(nemesis.Custom, spec)
		}
		if slices.ContainsFunc(specs, covers) {
			covered = append(covered, name)
		}
	}
	return covered
}

func addObserved(a, b *int) *int {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return new(*a + *b)
}

// activity returns the figures of one run. It leaves Untried empty.
func (run *Run) activity() Activity {
	h := run.History
	faults := slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool { return !w.Took })
	a := Activity{
		LeaderChanges: countLeaderChanges(h.Events),
		Restarts:      countRestarts(faults),
		DuringFaults:  countDuringFaults(h.Ops, faults),
		mostDown:      map[string]int{},
	}
	for _, w := range faults {
		a.mostDown[w.Kind] = max(a.mostDown[w.Kind], len(w.Down))
	}
	if c, ok := run.Cluster.(ext4Observer); ok {
		a.ReliedOnExt4 = c.RelianceOnExt4()
	}
	if c, ok := run.Cluster.(powerLossCounter); ok {
		a.DiscardedData = new(0)
		a.PowerLosses, *a.DiscardedData = c.PowerLosses()
		return a
	}
	for _, w := range faults {
		if w.Kind == "power-loss" {
			a.PowerLosses += len(w.Down)
		}
	}
	return a
}

// countLeaderChanges returns how often another node became the leader of a group, or nil if no event names a leader.
func countLeaderChanges(events []history.Event) *int {
	changes, leaders := 0, map[string]string{}
	for i := range events {
		var group, leader string
		switch e := events[i].Event.(type) {
		case raftlog.Leads:
			group, leader = e.Group, string(e.Node)
		case LeaderChange:
			leader = e.Leader
		}
		if leader == "" {
			continue
		}
		if last, ok := leaders[group]; ok && last != leader {
			changes++
		}
		leaders[group] = leader
	}
	if len(leaders) == 0 {
		return nil
	}
	return &changes
}

// countRestarts counts one restart for each period in which faults, sorted by start, kept a node dead.
func countRestarts(faults []history.Window) (restarts int) {
	deadUntil := map[string]time.Duration{}
	for _, w := range faults {
		if !slices.Contains([]string{"kill", "power-loss", "wipe", "restart-all", "rolling-restart", "upgrade"}, w.Kind) {
			continue
		}
		for _, id := range w.Down {
			if w.Start >= deadUntil[id] {
				restarts++
			}
			deadUntil[id] = max(deadUntil[id], w.End)
		}
	}
	return restarts
}

// countDuringFaults counts the operations that started and ended while one fault was definitely active.
func countDuringFaults(ops []history.Op, faults []history.Window) (count Operations) {
	var active []history.Window
	for _, w := range faults {
		active = append(active, w.Surely())
	}
	slices.SortFunc(active, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	var until time.Duration // the latest end of the faults that have started
	for i := range ops {
		for ; len(active) > 0 && active[0].Start <= ops[i].Call; active = active[1:] {
			until = max(until, active[0].End)
		}
		if ops[i].Return < until {
			count.record(ops[i].Outcome)
		}
	}
	return count
}

// untriedFaults returns Activity.Untried. A fault applies if --nemesis accepts it for the subject, and a guarantee must
// hold under it.
func (s *Set) untriedFaults(lab Lab, o Options) (untried []string) {
	o.Seed, o.Vary, o.Plan = 1, nil, nil // all parts of a set must get the same result
	o, topology, err := o.resolved(lab)
	if err != nil || o.Subject == nil {
		return nil
	}
	var candidates []string
	ground := lab.ground(topology, o)
	if policyOf(ground).OwnFaults {
		for _, name := range slices.Sorted(maps.Keys(ground.Services.Faults)) {
			candidates = append(candidates, verdict.FaultName(nemesis.Custom, name))
		}
	}
	for _, kind := range nemesis.Kinds {
		if !slices.Contains(candidates, verdict.FaultName(nemesis.Custom, kind.Name)) { // a user's fault hides the built-in one
			candidates = append(candidates, kind.Name)
		}
	}
	guarantees, cluster := lab.Promises(topology, o.Demands), o.Subject.Unstarted()
	for _, name := range candidates {
		struck := slices.ContainsFunc(s.Struck, func(spec string) bool { return strings.HasPrefix(spec+":", name+":") })
		if struck && name != "kill" && name != "power-loss" {
			continue
		}
		if struck {
			name += onAllNodes
		}
		if lab.Workload == nil && slices.Contains([]string{"client-crash", "duplicate-submit", "lost-reply"}, name) {
			continue // the run has no clients, which a cluster that has not started cannot tell
		}
		o.Nemesis = []string{name}
		faults, _, err := schedule(lab, o, ground, cluster)
		// The whole cluster does not include the services that are exempt from the fault.
		if struck && len(faults) > 0 && s.mostDown(faults[0].Kind) >= len(faults[0].Nodes) {
			continue
		}
		judges := func(g Guarantee) bool {
			return (o.names(g) || o.Tier(g) == TierGuarantee) && slices.ContainsFunc(faults, g.appliesUnder)
		}
		if err == nil && len(faults) > 0 && (lab.Internal.Assertions != nil || slices.ContainsFunc(guarantees, judges)) {
			untried = append(untried, name)
		}
	}
	return untried
}

// lacksDependencies returns Activity.NoDependencies.
func (s *Set) lacksDependencies(lab Lab, o Options) bool {
	isHTTP := func(spec string) bool { return strings.HasPrefix(spec+":", "http:") }
	if !lab.Traits(o).Services || slices.ContainsFunc(s.Struck, isHTTP) {
		return false
	}
	o, topology, err := o.resolved(lab)
	if err != nil || len(topology.Members) < 2 {
		return false
	}
	ground := lab.ground(topology, o)
	return policyOf(ground).OwnFaults && len(ground.Services.Dependencies) == 0
}

// mostDown returns the most nodes that one fault of a kind took down in any run.
func (s *Set) mostDown(kind string) (most int) {
	for i := range s.Runs {
		most = max(most, s.Runs[i].activity.mostDown[kind])
	}
	return most
}
