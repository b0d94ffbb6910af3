package storestages

import (
	"math/rand/v2"
	"slices"

	"faultlab/labs"
)

// This file generates the steps of new transactions. The handouts promise that a transaction without an append step has
// no expect step, and that no value is appended twice.

const (
	insertPercent = 12 // of the transactions that append: those that get additional expect steps
	wrongPercent  = 25 // of the transactions with expect steps: those in which one length is wrong on purpose

	// One transaction in longEvery has longSteps or more steps. They repeat its keys, so they add no conflicts. Go's
	// unstable sort keeps the order of up to 12 elements.
	longEvery = 60
	longSteps = 13

	largeEvery = 16 // one value in this many does not fit into a signed 32-bit integer
)

// steps generates a transaction.
func (w *workload) steps(c *labs.Client) []Op {
	team := c.Contender()
	r := team.Rand
	if c.Contending() && r.IntN(3) == 0 {
		return w.crossing(c.Rand, w.teamPairs(team)[c.Rand.IntN(2)])
	}
	windows := w.windows(team)
	readOnly := r.IntN(4) == 0
	var steps []Op
	for _, key := range w.stepKeys(r, windows) {
		if readOnly || r.IntN(4) == 0 {
			steps = append(steps, Op{F: stepRead, Key: key})
		} else {
			steps = append(steps, w.appendTo(key))
		}
	}
	writes := Txn{Ops: slices.DeleteFunc(slices.Clone(steps), func(step Op) bool { return step.F == stepRead })}
	switch written := len(writes.ranges()); {
	case written == 0:
		return steps
	case written < len(windows) && r.IntN(3) > 0: // this leaves the share of commits that append to both ranges unchanged
		return w.crossing(c.Rand, w.standingPair(r))
	}
	return w.withExpects(r, steps)
}

// stepKeys returns the key of each step of a transaction, with at least one key of each window.
func (w *workload) stepKeys(r *rand.Rand, windows [][]string) []string {
	var keys []string
	for _, window := range windows {
		keys = append(keys, w.pick(r, window))
	}
	for range r.IntN(3) {
		key := w.pick(r, windows[r.IntN(len(windows))])
		keys = slices.Insert(keys, r.IntN(len(keys)+1), key)
	}
	if distinct := len(keys); r.IntN(longEvery) == 0 {
		for range longSteps - distinct + r.IntN(8) {
			keys = append(keys, keys[r.IntN(distinct)])
		}
	}
	return keys
}

// pick returns a random key of a window, and records it for the final checks.
func (w *workload) pick(r *rand.Rand, window []string) string {
	key := window[r.IntN(len(window))]
	if _, known := w.lengths[key]; !known {
		w.lengths[key], w.keys = 0, append(w.keys, key)
	}
	return key
}

// withExpects adds expect steps to some transactions. An expect step that replaces a read is often the only step on its
// key or in its range. An inserted one shares its key with another step.
func (w *workload) withExpects(r *rand.Rand, steps []Op) []Op {
	for i, step := range steps {
		if step.F == stepRead && r.IntN(2) == 0 && w.lengths[step.Key] > 0 {
			steps[i].F = stepExpect
		}
	}
	if r.IntN(100) < insertPercent {
		for range 1 + r.IntN(2) {
			key := steps[r.IntN(len(steps))].Key
			steps = slices.Insert(steps, r.IntN(len(steps)+1), Op{F: stepExpect, Key: key})
		}
	}
	var expects []*Op
	for i, step := range steps {
		if step.F == stepExpect {
			steps[i] = w.expectKnown(step.Key, steps[:i])
			expects = append(expects, &steps[i])
		}
	}
	if len(expects) > 0 && r.IntN(100) < wrongPercent {
		wrong := expects[r.IntN(len(expects))]
		wrong.Length = max(1, wrong.Length+[]int{1, 1, 1, 1, -1, -1, -wrong.Length, 1000}[r.IntN(8)])
	}
	return steps
}

// crossing returns a transaction that expects the length of one of two keys, and appends to the other. If two opposite
// transactions both commit although neither saw the other, the store has write skew. The last step reads the appended
// list, because clients would otherwise never learn of appends whose replies were lost.
func (w *workload) crossing(r *rand.Rand, keys [2]string) []Op {
	guard := r.IntN(2)
	steps := []Op{w.expectKnown(keys[guard], nil), w.appendTo(keys[1-guard])}
	if r.IntN(2) == 0 && keys[0] != keys[1] {
		slices.Reverse(steps)
	}
	return append(steps, Op{F: stepRead, Key: keys[1-guard]})
}

// teamPairs returns two pairs of keys, on which the clients of a team agree. The keys of a pair are in different ranges
// if the stage allows that.
func (w *workload) teamPairs(team *labs.Client) (pairs [2][2]string) {
	windows := [][]string{w.retired("A"), w.retired("B")}
	if w.mix.across == 0 {
		windows = w.windows(team)
	}
	for i := range pairs {
		pairs[i] = [2]string{w.pick(team.Rand, windows[0]), w.pick(team.Rand, windows[len(windows)-1])}
	}
	return pairs
}

// standingPair returns a key of each range. The pair stays the same for seconds, so opposite transactions meet there
// while a fault delays them.
func (w *workload) standingPair(r *rand.Rand) [2]string {
	return [2]string{w.pick(r, w.retired("A")[:1]), w.pick(r, w.retired("B")[:1])}
}

// expectKnown returns an expect step that holds after the earlier steps, unless the list is empty or has values that no
// client has seen.
func (w *workload) expectKnown(key string, earlier []Op) Op {
	return Op{F: stepExpect, Key: key, Length: max(1, w.lengths[key]+appendsTo(key, earlier))}
}

// wouldCommit reports whether all expect steps hold for the lengths that clients know.
func (w *workload) wouldCommit(steps []Op) bool {
	for i, step := range steps {
		if step.F == stepExpect && step.Length != w.lengths[step.Key]+appendsTo(step.Key, steps[:i]) {
			return false
		}
	}
	return true
}

// appendTo returns an append step with a new value. The large values also keep lists from being sorted.
func (w *workload) appendTo(key string) Op {
	w.values++
	value := w.values
	if n := value / largeEvery; value%largeEvery == 0 {
		value = []int64{1<<31 + n/3 - 1, 1<<53 - 1 - n/3, 1<<32 + n/3}[n%3]
	}
	return Op{F: stepAppend, Key: key, Value: value}
}
