package workload

import (
	"cmp"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
)

// This file settles the unknown outcomes of a workload whose state is a list of sums. Such a state does not identify its
// writes, so an unknown write that took effect can hide an acknowledged one that was lost. Reads between the faults show what
// the unknown writes did, and a later change must have a later cause.

// A summed describes a workload whose writes add to a list of sums.
type summed struct {
	noun    string // of a write
	initial []int64
	effect  func(in any) []term   // nil for a read
	state   func(out any) []int64 // nil unless the reply has all sums
	// few is the number of unsettled writes that leave the final read meaningful.
	few int
	// replicas is the number of nodes whose reads together show that no replica lags; see [settings.replicas].
	replicas int
}

// replicas returns the number of nodes, or more if they may be proxies for replicas that lab cannot read.
func (s settings) replicas() int {
	if s.Backends > 1 {
		return math.MaxInt
	}
	return len(s.Nodes)
}

// A term is the change of one sum.
type term struct{ index, delta int64 }

// A level is the difference between the state and the acknowledged writes, in a read that overlaps no such write.
type level struct {
	offset       []int64
	read         *history.Op
	acknowledged int  // writes so far
	unanimous    bool // every replica has shown it
}

// steadyWrites is the number of acknowledged writes during which a level must stay the same. A stale replica's level changes
// with each write.
const steadyWrites = 5

// levels returns the levels that all reads showed steadily, and then the level of the final read. If reads lag even
// before the first fault, equal levels are a coincidence, so it returns only the last one.
func (m summed) levels(h *history.History, final *history.Op) (all []level) {
	var writes []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; served(op) && m.effect(op.In) != nil {
			writes = append(writes, op)
		}
	}
	sums, applied, busyUntil := slices.Clone(m.initial), 0, time.Duration(-1)
	var first level            // of the current series of equal levels
	shown := map[string]bool{} // the nodes of that series
	lags := false
	for i := range h.Ops {
		op := &h.Ops[i]
		offset := m.state(op.Out)
		if offset == nil || isFinal(op) && op != final {
			continue
		}
		for ; applied < len(writes) && writes[applied].Call < op.Call; applied++ {
			for _, t := range m.effect(writes[applied].In) {
				sums[t.index] += t.delta
			}
			busyUntil = max(busyUntil, writes[applied].Return)
		}
		for j := range offset {
			offset[j] -= sums[j]
		}
		switch now := (level{offset: offset, read: op, acknowledged: applied}); {
		case op == final:
			return append(all, now)
		case busyUntil >= op.Call || applied < len(writes) && writes[applied].Call <= op.Return:
		case !slices.Equal(offset, first.offset):
			lags = lags || op.Phase == history.WarmUp && first.read != nil
			first, shown = now, map[string]bool{op.Node: true}
		default:
			shown[op.Node] = true
			if now.unanimous = len(shown) >= m.replicas; !lags && applied >= first.acknowledged+steadyWrites {
				all, first = append(all, now), now
			}
		}
	}
	return all
}

// settle returns an undecided result if the final read may hide a lost or repeated write, and the zero result otherwise.
func (m summed) settle(h *history.History, final *history.Op) history.Result {
	var unknown, open []*history.Op // those that follow the current level, and those that may still take effect
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.Unknown && m.effect(op.In) != nil {
			unknown = append(unknown, op)
		}
	}
	faults := disturbances(h)
	var suspect *history.Op // the first read whose level no unknown write explains
	previous := make([]int64, len(m.initial))
	explained := previous // the level before the suspect
	start := previous     // the level that precedes the effects of the open writes
	mayLag := false       // a fault can explain each level since the suspect
	unsettled := 0        // the most unknown writes between two different levels
	for _, l := range m.levels(h, final) {
		added := 0
		for ; len(unknown) > 0 && unknown[0].Call <= l.read.Return; added++ {
			open, unknown = append(open, unknown[0]), unknown[1:]
		}
		stepped := m.reaches(previous, l.offset, open) && m.reaches(start, l.offset, open) // a write has only one effect
		switch {
		case suspect == nil && !stepped:
			suspect, explained, mayLag = l.read, previous, true
		case suspect != nil && (mayLag || !stepped) && m.reaches(explained, l.offset, open):
			suspect = nil // the replicas have caught up
		}
		if !slices.Equal(previous, l.offset) {
			unsettled = max(unsettled, added)
		}
		if previous = l.offset; !stepped {
			start = l.offset
		}
		recent := func(w history.Window) bool { return w.Start <= l.read.Call && l.read.Call < w.End+rejoinWithin }
		mayLag = mayLag && !l.unanimous && slices.ContainsFunc(faults, recent)
		expired := func(op *history.Op) bool { return lastEffect(faults, op) < l.read.Call }
		if !anyContains(faults, l.read.Call) && (suspect == nil || !mayLag) && slices.ContainsFunc(open, expired) {
			start, open = l.offset, slices.DeleteFunc(open, expired)
		}
	}
	switch {
	case suspect != nil:
		r := history.Doubted("from %s on, the reads differ from the acknowledged writes in a way that no recent %s with an "+
			"unknown outcome explains, so a write was probably lost or repeated; the workload set can identify it",
			judging.Seconds(suspect.Call), m.noun)
		r.Ops = []int{suspect.Index}
		return r
	case unsettled > m.few:
		return history.Doubted("%s have an unknown outcome, and no read between them settled it, so they may hide a lost or "+
			"repeated one; run more seeds, make the client report a refused connection as a definite failure, or use the "+
			"workload set", plural.Count(unsettled, m.noun)).Because(cause.Unmet)
	}
	return history.Result{}
}

// lastEffect returns the time after which a request with an unknown outcome is not expected to take effect. The faults that it
// met can delay it, unless its node crashed and so lost the connection. A retry with exponential back-off can then take as long
// again.
func lastEffect(faults []history.Window, op *history.Op) time.Duration {
	byStart := func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) }
	end := op.Return
	for _, w := range slices.SortedFunc(slices.Values(faults), byStart) {
		crashed := (w.Kind == "kill" || w.Kind == "power-loss") && slices.Contains(w.Down, op.Node)
		if w.Start > end || w.End < op.Call {
			continue
		}
		if crashed {
			end = max(op.Return, w.End)
			break
		}
		end = max(end, w.End)
	}
	return end + (end - op.Call) + time.Second
}

// searchSteps limits the search of [summed.reaches].
const searchSteps = 100_000

// reaches reports whether some of the writes lead from one level to another, or whether that is too hard to rule out.
func (m summed) reaches(from, to []int64, writes []*history.Op) bool {
	// With the remaining writes, each sum can end between least and most above its goal.
	least, most := make([]int64, len(from)), make([]int64, len(from))
	for i := range from {
		least[i], most[i] = from[i]-to[i], from[i]-to[i]
	}
	// shift decides a write for sign 1, and makes it undecided again for sign -1.
	shift := func(effect []term, applied bool, sign int64) {
		for _, t := range effect {
			if applied {
				least[t.index], most[t.index] = least[t.index]+sign*max(t.delta, 0), most[t.index]+sign*min(t.delta, 0)
			} else {
				least[t.index], most[t.index] = least[t.index]-sign*min(t.delta, 0), most[t.index]-sign*max(t.delta, 0)
			}
		}
	}
	var effects [][]term
	for _, op := range slices.Backward(writes) {
		effects = append(effects, m.effect(op.In))
		shift(m.effect(op.In), false, -1)
	}
	steps := 0
	var search func(rest [][]term) bool
	search = func(rest [][]term) bool {
		if slices.Max(least) > 0 || slices.Min(most) < 0 {
			return false
		}
		if steps++; len(rest) == 0 || steps > searchSteps {
			return true
		}
		return slices.ContainsFunc([]bool{false, true}, func(applied bool) bool {
			shift(rest[0], applied, 1)
			defer shift(rest[0], applied, -1)
			return search(rest[1:])
		})
	}
	return search(effects)
}
