package nemesis

import (
	"encoding/json"
	"io"
	"math/rand/v2"
	"time"

	"faultlab/internal/situations"
)

// Adversary generates a dense schedule whose faults react to the run; see [Fault.When]. It repeats one random [Situation],
// or mixes a few. The schedule has more faults than a run is likely to reach.
//
// It uses the specs that leave the target and the duration open, and administrative faults. It may take a majority.
// It destroys synced data only if the specs of a compose file corrupt disks, and then of one node at a time. The
// schedule is nil if the specs allow no situation. skipped is as for Draw.
func Adversary(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	return newAdversary(seedOf(r), g, specs, over, cluster).
		anyOf(situations.Simple, situations.Tactics, situations.Operations, situations.Corruption,
			situations.Dependencies, situations.Silence, situations.Connections)
}

// Sweep is like [Adversary], but each round injects a fault at one of the least tried call sites: a crash, a stall of
// the call, a reset of connections, or a disk error. Most rounds first inject a fault that makes further sites reachable.
//
// The schedule is nil if the cluster reports no call sites, or if the specs have none of these faults.
func Sweep(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	return newAdversary(seedOf(r), g, specs, over, cluster).anyOf(situations.Sweep)
}

// Scenarios is like [Adversary], but mixes situations that need no cues, such as a crash during recovery. The specs that
// fix a target or a duration get turns in between, unless they wait for an event or happen once. The faults stay within
// the tolerance of g.Groups.
func Scenarios(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	return newAdversary(seedOf(r), g, specs, over, cluster).anyOf(situations.Scenarios)
}

// Explore draws a schedule for simulated programs in which kills, power losses, pauses, partitions and starvations strike
// at rare steps. All faults are of the specs, and keep their targets and options. Specs that wait for an event or happen
// once are left out.
//
// The schedule is nil if none of the specs can strike at a step. skipped is as for Draw.
func Explore(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	return newAdversary(seedOf(r), g, specs, over, cluster).anyOf(situations.RareSteps)
}

// anyOf generates the schedule of a random row of one of the families.
func (a *adversary) anyOf(families ...string) (s Schedule, skipped []string) {
	if families = only(families, func(family string) bool { return len(a.rows(family)) > 0 }); len(families) > 0 {
		family := oneOf(a.r, families)
		s = a.generate(family, oneOf(a.r, weighted(a.rows(family))))
	}
	return s, a.skipped
}

// Drill generates the drill with a number; see [adversary.drill].
func Drill(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any, number uint64) Schedule {
	a := newAdversary(seedOf(r), g, specs, over, cluster)
	a.number = number
	return a.drill()
}

// WritePlan writes s as a plan file, which ReadPlan reads.
func WritePlan(w io.Writer, s Schedule) error {
	if s == nil {
		s = Schedule{}
	}
	data, err := json.MarshalIndent(plan{Format: 1, Faults: s}, "", "  ")
	if err != nil {
		return err
	}
	_, err = w.Write(append(data, '\n'))
	return err
}
