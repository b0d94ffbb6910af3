package labs

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file has the passes of the shrinker that make a [partialLoad].

// loadWork is the least [Run.Work] that may be spent on removing requests.
const loadWork = 4 * time.Second

// cutRecovery ends the run soon after the violation became visible, without final reads.
func (s *shrinker) cutRecovery() bool {
	o, evident := s.current(), s.least.evidenceTime()
	whole := s.lab.phases(o, 0)
	o.load.Recovery = max(0, evident-s.least.History.Healed).Truncate(time.Second) + shrinkMargin
	end := max(0, evident-whole.warm).Truncate(time.Second) + time.Second
	if end >= o.Time { // a violation in the recovery phase often needs no fault
		end = min(time.Second, o.Time)
	}
	return s.Partial && o.load.Recovery < whole.rest && s.try(1, cutAt(o, end), o)
}

// dropRequests removes the turns that the violation does not need: by key, time and client.
func (s *shrinker) dropRequests() {
	if s.least == s.replay && !s.try(1, s.current()) { // only an attempt records its turns
		return
	}
	s.dropTurns(func(turn) bool { return true })
	last := s.least.evidenceTime()
	s.dropTurns(func(t turn) bool { return t.At > last })
	s.dropTurns(s.unrelated())
	random := generator(0, "shrinking")
	for parts := 2; parts < 2*len(s.least.turns) && !s.exhausted(); parts *= 2 {
		before := s.least.turns
		for part := range slices.Chunk(before, (len(before)+parts-1)/parts) {
			s.dropTurns(func(t turn) bool { return part[0].At <= t.At && t.At <= part[len(part)-1].At })
			// Even a small removal changes the timing, so for a race a large one is almost as likely to succeed.
			unrelated, clients := s.unrelated(), random.Uint64()
			s.dropTurns(func(t turn) bool { return unrelated(t) && clients>>(t.Client%64)&1 == 0 })
			unrelated = s.unrelated()
			s.dropTurns(func(t turn) bool { return unrelated(t) && random.IntN(2) == 0 })
		}
		if 2*len(s.least.turns) <= len(before) {
			parts = 1
		}
	}
}

// unrelated returns a function that selects the turns with neither an admin action nor a key of the violation.
func (s *shrinker) unrelated() func(turn) bool {
	describe, ops := trace.Describer(s.lab.System), s.least.History.Ops
	keysOf := func(op int) []string { return describe(nodes.Action{Body: ops[op].In}).Keys }
	var keys []string
	for _, op := range s.least.violatingOps() {
		keys = append(keys, keysOf(op.Index)...)
	}
	violated := func(key string) bool { return slices.Contains(keys, key) }
	return func(t turn) bool {
		return t.op < 0 || !s.lab.isAction(ops[t.op].In) && !slices.ContainsFunc(keysOf(t.op), violated)
	}
}

// dropTurns tries the run without the selected turns. It keeps the turns that the violation cites, and the final reads
// that lead up to them.
func (s *shrinker) dropTurns(selected func(turn) bool) bool {
	if s.exhausted() {
		return false
	}
	o, cited, reads := s.current(), s.least.violatingOps(), map[uint]bool{}
	o.load.Turns = []turn{}
	for _, t := range slices.Backward(s.least.turns) {
		shows := slices.ContainsFunc(cited, func(op history.Op) bool { return op.Index == t.op })
		if shows || t.Final && reads[t.Client] || !selected(t) {
			o.load.Turns = append(o.load.Turns, t)
			reads[t.Client] = true
		}
	}
	slices.Reverse(o.load.Turns)
	return len(o.load.Turns) < len(s.least.turns) && s.try(1, o)
}
