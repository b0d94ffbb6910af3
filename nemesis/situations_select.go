package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/internal/situations"
)

// This file selects rows of the table of situations.

// A Situation is a way to generate the faults of a run, such as repeated power losses of all nodes.
type Situation struct {
	Name   string
	Weight int // its share of the work of its family
	// Draw generates a schedule, which is empty if the phase has no room. number counts the runs of the situation.
	// skipped is as for [Draw].
	Draw func(r *rand.Rand, number uint64) (s Schedule, skipped []string)
}

// Situations returns the situations of a family that the specs, g and the cluster allow. docs/develop/search.md
// lists the families.
func Situations(family string, g Ground, specs []string, over time.Duration, cluster any) (all []Situation) {
	for _, row := range newAdversary(seed{}, g, specs, over, cluster).rows(family) {
		draw := func(r *rand.Rand, number uint64) (Schedule, []string) {
			a := newAdversary(seedOf(r), g, specs, over, cluster)
			a.number = number
			s := a.generate(family, row)
			return s, a.skipped
		}
		all = append(all, Situation{row.name, max(1, row.weight), draw})
	}
	return all
}

// rows returns the possible rows of a family.
func (a *adversary) rows(family string) []situation {
	rows := only(table()[family], func(row situation) bool {
		hasKind := row.kinds == nil || len(a.ofKinds(row.kinds)) > 0
		hasWidener := row.widener == "" || len(a.ofKinds([]string{row.widener})) > 0
		return hasKind && hasWidener && len(a.g.Topology.Members) >= row.nodes && (row.when == nil || row.when(a))
	})
	nothingToMix := !slices.ContainsFunc(rows, func(row situation) bool { return row.mixes == 0 })
	if nothingToMix || family == situations.Sweep && !has[sited](a.cluster) {
		return nil
	}
	return rows
}

func (a *adversary) canLast() bool { return a.g.Scale.Outage > 0 }

// weighted returns each row as often as its weight.
func weighted(rows []situation) (all []situation) {
	for _, row := range rows {
		all = append(all, slices.Repeat([]situation{row}, max(1, row.weight))...)
	}
	return all
}

// generate returns the schedule of a row.
func (a *adversary) generate(family string, row situation) Schedule {
	if row.schedule != nil {
		return a.withoutSources(row.schedule(a))
	}
	pool := a.rows(family)
	if family == situations.Tactics || family == situations.Corruption || family == situations.Dependencies {
		pool = slices.Concat(a.rows(situations.Simple), a.rows(situations.Tactics))
	}
	pool = weighted(only(pool, func(row situation) bool { return row.mixes == 0 }))
	var rows []situation
	for range min(row.mixes, len(pool)) {
		rows = append(rows, oneOf(a.r, pool))
	}
	if row.round != nil {
		rows = append(rows, row)
	}
	return a.withoutSources(a.repeat(append(rows, a.interludes(family, row)...)))
}

// interludes returns the rows whose rounds alternate with the rounds of a row.
func (a *adversary) interludes(family string, row situation) []situation {
	if family == situations.Operations && row.round != nil {
		// An operation can leave a node stuck in a way that shows only after another operation, for example when that node
		// leads again. A restart of all nodes would cure the node first, so only a separate row has such restarts.
		others := only(a.rows(family), func(r situation) bool { return r.round != nil && r.name != row.name })
		a.r.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
		return others
	}
	// Elections, snapshots and operations write files that only a power loss of all servers tests.
	losses := only(a.rows(situations.Simple), func(r situation) bool { return r.all && r.kinds[0] == powerLoss.Name })
	if !a.g.policy().Servers || len(losses) == 0 {
		return nil
	}
	ownCrashes := len(row.kinds) > 0 && slices.Contains(crashes, row.kinds[0])
	if family == situations.Operations || family == situations.Tactics && !ownCrashes && a.chance(50) {
		return []situation{oneOf(a.r, weighted(losses))}
	}
	return nil
}

// timed generates the schedule of [Draw].
func (a *adversary) timed() (s Schedule) {
	d := deck{seed: a.seed, g: a.g, cluster: a.cluster}
	s, a.skipped, _ = d.schedule(a.listed, a.over) // only an exact deck has an error
	return s
}
