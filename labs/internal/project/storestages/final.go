package storestages

import (
	"fmt"
	"slices"
	"time"

	"faultlab/labs"
)

// finalTimeout is how long a client repeats a final request. It is longer than the recovery time of R1, because a run
// may have a shorter recovery phase.
const finalTimeout = 8 * time.Second

// A finalCheck returns the next try of a request of the final phase. R1 requires that some try is served.
type finalCheck func(*labs.Client) any

// finalRequest returns a client's next request in the final phase, or nil if it has none. A client that gives up on a
// check sends nothing more, so that R1 finds the unserved tries at the end of its requests.
func (w *workload) finalRequest(c *labs.Client) any {
	if w.checks == nil {
		w.checks = w.finalChecks()
	}
	state := w.clients[c.ID]
	if state.check == nil && len(w.checks) > 0 {
		state.check, state.giveUp = w.checks[0], w.now+finalTimeout
		w.checks = w.checks[1:]
	}
	if state.check == nil || w.now > state.giveUp {
		return nil
	}
	return state.check(c)
}

// finalChecks returns any unacknowledged move, and a check of each key. They are followed by the kinds of request that are
// so rare under load that a node could refuse them all, and still serve the share that R1 requires.
func (w *workload) finalChecks() []finalCheck {
	all := []finalCheck{}
	send := func(body any) { all = append(all, func(*labs.Client) any { return body }) }
	if w.moving { // before the keys, because the range may be unavailable until a resend finishes the move
		send(moveTo(w.epoch + 1))
	}
	for _, key := range w.keys {
		all = append(all, func(c *labs.Client) any { // the append conflicts with any kind of lock
			return w.submit(c, []Op{w.appendTo(key), {F: stepRead, Key: key}})
		})
	}
	first, last := w.oldestAnswered()
	for _, t := range slices.Concat(first, last) {
		send(t)
	}
	for _, t := range first {
		all = append(all, w.readOnlyCheck(t.ranges()), w.abortCheck(t.ranges()))
	}
	if w.epoch > 1 {
		send(moveTo(2))
	}
	return all
}

// oldestAnswered returns, for each set of ranges, the first answered transaction, and the first one that is also the last
// of its session. A node may reply to the former with error 22, but must usually have kept the answer to the latter.
func (w *workload) oldestAnswered() (first, last []Txn) {
	add := func(list []Txn, t Txn) []Txn {
		if slices.ContainsFunc(list, func(other Txn) bool { return slices.Equal(other.ranges(), t.ranges()) }) {
			return list
		}
		return append(list, t)
	}
	for _, s := range w.submissions {
		if !s.answered || s.refused {
			continue
		}
		first = add(first, s.txn)
		if w.latest[s.txn.Session] == s.txn.Number {
			last = add(last, s.txn)
		}
	}
	return first, last
}

// readOnlyCheck reads a key of each range.
func (w *workload) readOnlyCheck(ranges []string) finalCheck {
	var steps []Op
	for _, name := range ranges {
		steps = append(steps, Op{F: stepRead, Key: w.unusedKey(name)})
	}
	return func(c *labs.Client) any { return w.submit(c, steps) }
}

// abortCheck has an append and an expect step that holds in the first range, and an expect step that fails in the last.
// It resends a transaction whose outcome is unknown, because no later read would show that outcome.
func (w *workload) abortCheck(ranges []string) finalCheck {
	written, empty := w.unusedKey(ranges[0]), w.unusedKey(ranges[len(ranges)-1])
	var t Txn
	return func(c *labs.Client) any {
		if s := w.byID[t.id()]; s == nil || s.refused {
			t = w.submit(c, []Op{
				w.appendTo(written), {F: stepExpect, Key: written, Length: 1}, {F: stepExpect, Key: empty, Length: 1},
			})
		}
		return t
	}
}

// unusedKey returns a new key far beyond the window of a range, so that a final check conflicts with no other.
func (w *workload) unusedKey(name string) string {
	w.unused++
	return fmt.Sprintf("%s/%d", name, 1<<32+w.unused)
}
