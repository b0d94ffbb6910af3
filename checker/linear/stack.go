package linear

import (
	"slices"

	"faultlab/checker/history"
)

// stackWork is the number of values that checkStack examines before it gives up without a verdict.
const stackWork = 200_000_000

// checkStack checks a stack with unique values. It repeatedly removes a value whose presence does not affect whether the
// history is linearizable (Lee and Mathur, "Efficient Decrease-and-Conquer Linearizability Monitoring", OOPSLA 2025):
//   - A value whose push and pop share an instant can be on the stack for just that instant.
//   - Any other value is definitely on the stack from the end of its push to the call of its pop. In a gap between these
//     intervals the stack may be empty, so the parts before and after the gap are independent.
//   - Among values without a gap, one must be at the bottom. It must be possible to push it before any of them was definitely
//     pushed, and to pop it after all of them were definitely popped.
//
// Each round takes linear time, and the number of rounds is the height of the stack. checkStack declines the histories that
// gather declines, and those in which unknown pops may have removed values that have no known pop.
func checkStack(ops []Op, _ Budget) (Finding, bool) {
	as := slices.Clone(ops)
	for i := range as {
		switch in := as[i].In.(type) {
		case Push:
			as[i].In = Enqueue(in)
		case Pop:
			as[i].In = Dequeue(in)
		}
	}
	q, f, ok := gather(as)
	if ok && f.Verdict == history.Pass && q.served {
		ok = false
	}
	if ok && f.Verdict == history.Pass {
		f, ok = checkEmpty(as, q, nil)
	}
	if !ok || f.Verdict != history.Pass {
		f.Reason = "" // it speaks of a queue
		return f, ok
	}
	var sure []int32 // by the end of their pushes
	for _, x := range q.byEnd {
		if it := &q.items[x]; it.ended < it.asked {
			sure = append(sure, x)
		}
	}
	todo, work := [][]int32{sure}, 0
	for len(todo) > 0 {
		part := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if work += len(part); work > stackWork {
			return Finding{}, false
		}
		for len(part) > 0 {
			n, over := 1, q.items[part[0]].asked
			for ; n < len(part) && q.items[part[n]].ended < over; n++ {
				over = max(over, q.items[part[n]].asked)
			}
			piece, began := part[:n:n], q.items[part[0]].ended
			part = part[n:]
			if n == 1 {
				continue
			}
			bottom := slices.IndexFunc(piece, func(x int32) bool { return q.items[x].called <= began && q.items[x].gone >= over })
			if bottom < 0 {
				var wrong []int
				for _, x := range piece {
					if wrong = append(wrong, q.items[x].put); q.items[x].take >= 0 {
						wrong = append(wrong, q.items[x].take)
					}
				}
				slices.Sort(wrong)
				return Finding{Verdict: history.Fail, Ops: wrong}, true
			}
			todo = append(todo, slices.Delete(piece, bottom, bottom+1))
		}
	}
	return Finding{Verdict: history.Pass}, true
}
