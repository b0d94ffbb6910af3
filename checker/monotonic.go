package checker

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A Reading is a number that an operation observed for a named object.
type Reading struct {
	Of     string // a cursor, a watermark, a shard's epoch; include the client to get a per-session rule
	Number int64
}

// Monotonic checks that numbers never decrease. An operation that is called after another has returned must not observe a
// smaller number or, with Strict, the same number.
type Monotonic struct {
	View    func(op *history.Op) (r Reading, ok bool)
	Strict  bool
	AtLeast int // readings that a pass needs; 0: 1
	// Compared, if true, makes a pass require at least one comparison: a read that started after another read had
	// returned.
	Compared bool

	label func(number int64) string // prints a number that is only the rank of the value read; nil: the number itself
}

// Check judges every operation that is OK.
func (c Monotonic) Check(h *history.History) history.Result {
	readings, compared := 0, false
	w := newWatermarks(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		r, ok := c.View(op)
		if !ok {
			continue
		}
		readings++
		high, known := w.before(r.Of, op.Call)
		if compared = compared || known; known && (r.Number < high.number || c.Strict && r.Number == high.number) {
			verb := "decreased"
			if r.Number == high.number {
				verb = "did not increase"
			}
			var before, after any = high.number, r.Number
			if c.label != nil {
				before, after = c.label(high.number), c.label(r.Number)
			}
			return history.Refuted(indices(h, high.op, i), "%s %s: %s returned %v, and %s, which started later, returned %v",
				r.Of, verb, name(&h.Ops[high.op]), before, name(op), after)
		}
		w.add(r.Of, mark{r.Number, i})
	}
	r := history.Passed("no value decreased in %s", plural.Count(readings, "reading")).
		Summarized("%s, no decrease", plural.Count(readings, "reading"))
	if least := or(c.AtLeast, 1); readings < least {
		r = history.Scarce("the history has only %s; the minimum is %d", plural.Count(readings, "reading"), least)
	} else if c.Compared && !compared {
		r = history.Scarce("the history has %s, but none started after another had completed, so none can be compared",
			plural.Count(readings, "reading"))
	}
	r.Evidence = map[string]any{"readings": readings}
	return r
}

// watermarks tracks, for each object, the highest number observed before a given time. The queried time must never decrease.
type watermarks struct {
	h      *history.History
	things map[string]*watermark
}

type watermark struct {
	high  mark
	known bool
	open  heap // marks whose operations had not returned at the last query
}

type mark struct {
	number int64
	op     int // position
}

func newWatermarks(h *history.History) *watermarks {
	return &watermarks{h: h, things: map[string]*watermark{}}
}

func (w *watermarks) before(of string, at time.Duration) (mark, bool) {
	t := w.things[of]
	if t == nil {
		return mark{}, false
	}
	for len(t.open) > 0 && t.open[0].at < at {
		if m := t.open.pop(); !t.known || m.number > t.high.number {
			t.high, t.known = m, true
		}
	}
	return t.high, t.known
}

func (w *watermarks) add(of string, m mark) {
	t := w.things[of]
	if t == nil {
		t = &watermark{}
		w.things[of] = t
	}
	t.open.push(ending{w.h.Ops[m.op].Return, m})
}

// A heap is a min-heap ordered by end time.
type heap []ending

type ending struct {
	at time.Duration
	mark
}

func (h *heap) push(e ending) {
	*h = append(*h, e)
	list := *h
	for i := len(list) - 1; i > 0 && list[i].at < list[(i-1)/2].at; i = (i - 1) / 2 {
		list[i], list[(i-1)/2] = list[(i-1)/2], list[i]
	}
}

func (h *heap) pop() mark {
	list := *h
	root := list[0].mark
	last := len(list) - 1
	list[0] = list[last]
	list = list[:last]
	for i := 0; ; {
		child := 2*i + 1
		if child >= last {
			break
		}
		if child+1 < last && list[child+1].at < list[child].at {
			child++
		}
		if list[i].at <= list[child].at {
			break
		}
		list[i], list[child] = list[child], list[i]
		i = child
	}
	*h = list
	return root
}
