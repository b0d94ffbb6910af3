package judging

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Elections scales a time bound that depends on Raft elections to the run's election timeout. The parameter usual is
// the bound at the default timeout. A shorter timeout does not tighten the bound, because round trips and client
// retries stay the same.
func Elections(t nodes.Topology, usual time.Duration) time.Duration {
	knob := replicated.ElectionTimeout
	permille := max(1000, knob.Duration(t)*1000/time.Duration(knob.Default))
	return usual * permille / 1000
}

// Failover returns the time in which every group that a fault touched has a leader again: 3 s by default.
func Failover(t nodes.Topology) time.Duration { return Elections(t, 3*time.Second) }

// Heartbeats returns the number of heartbeats and heartbeat replies per second in idle Raft groups. It reads the
// heartbeat interval from the system's own setting, because a design may change the default.
func Heartbeats(system nodes.System, t nodes.Topology, groups []replicated.Group) int {
	i := slices.IndexFunc(system.Knobs, func(k nodes.Knob) bool { return k.Name == replicated.Heartbeat.Name })
	interval, followers := system.Knobs[i].Duration(t), 0
	for _, g := range groups {
		followers += len(g.Voters) - 1
	}
	return 2 * followers * int((time.Second+interval-1)/interval)
}

// Recovery is the time after the last heal in which a system must serve all clients again.
const Recovery = 10 * time.Second

// HasRecovered reports whether a run lasted for [Recovery] after the given heal, and no stall disturbed its end.
func HasRecovered(h *history.History, healed time.Duration) bool {
	return h.End >= healed+Recovery && !soften.Disturbed(h, h.End-Recovery, h.End)
}

// EndedEarly is the result of a check that needs [HasRecovered].
func EndedEarly() history.Result {
	return history.Skipped("the run ended less than %s after the faults were healed", Limit(Recovery))
}
