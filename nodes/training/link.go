package training

import (
	"slices"

	"faultlab/nodes"
)

// A link is what this worker and another one have sent each other in a generation. Pieces may be lost, and come twice or in any
// order: each is sent again until the other has all up to it.
type link struct {
	heard int // the beat at which the other was heard last

	sent uint64
	open []Piece // that the other may not have
	when []int   // the beats at which they were sent

	got   uint64   // all up to here have come
	ahead []uint64 // and these
}

// renew forgets all but whether the other is there.
func (l *link) renew() { *l = link{heard: l.heard} }

func (l *link) send(env nodes.Env, to nodes.ID, p Piece, beat int) {
	l.sent++
	p.Number = l.sent
	l.open, l.when = append(l.open, p), append(l.when, beat)
	env.Send(to, p)
}

// acked hears up to where the other has all, and sends again what should have come by now.
func (l *link) acked(env nodes.Env, to nodes.ID, got uint64, beat int) {
	has := 0
	for has < len(l.open) && l.open[has].Number <= got {
		has++
	}
	l.open, l.when = slices.Delete(l.open, 0, has), slices.Delete(l.when, 0, has)
	for i, p := range l.open {
		if beat-l.when[i] > 1 {
			env.Reached("training: a piece was sent again")
			l.when[i] = beat
			env.Send(to, p)
		}
	}
}

// take says whether a piece has not come before.
func (l *link) take(number uint64) bool {
	if number <= l.got || slices.Contains(l.ahead, number) {
		return false
	}
	l.ahead = append(l.ahead, number)
	for slices.Contains(l.ahead, l.got+1) {
		l.got++
	}
	l.ahead = slices.DeleteFunc(l.ahead, func(n uint64) bool { return n <= l.got })
	return true
}
