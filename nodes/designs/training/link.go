package training

import (
	"slices"

	"faultlab/nodes"
)

// A link is the state of the reliable channel to another worker, in one generation. The network may lose, duplicate or
// reorder messages. The link retransmits each message until a cumulative acknowledgement covers it.
type link struct {
	heard int // the value of worker.beats when the last message from the other worker arrived

	sent uint64
	open []Piece // the pieces that are not acknowledged yet
	when []int   // the value of worker.beats when each of them was last sent

	got   uint64   // all pieces up to this number have arrived
	ahead []uint64 // the numbers above got that have arrived
}

// renew resets the link for a new generation. It keeps only the time of the last message.
func (l *link) renew() { *l = link{heard: l.heard} }

func (l *link) send(env nodes.Env, to nodes.ID, p Piece, beat int) {
	l.sent++
	p.Number = l.sent
	l.open, l.when = append(l.open, p), append(l.when, beat)
	env.Send(to, p)
}

// acked handles a cumulative acknowledgement of the messages with sequence numbers <= got. It retransmits each
// unacknowledged message that was last sent more than one heartbeat interval ago. The last argument is the current
// time, in heartbeat intervals (worker.beats).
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

// take records the arrival of the message with the given sequence number. It returns false if the message is a
// duplicate.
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
