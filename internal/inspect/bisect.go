package inspect

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// An Answer is what a question about one moment has returned.
type Answer struct {
	At   time.Duration `json:"at_ns"`
	Text string        `json:"text"`

	skipped bool
}

// ErrNoChange means that a question has the same answer at both ends of a period.
var ErrNoChange = errors.New("the answer is the same at both ends of the period")

// ErrNoAnswer means that a question has no answer at a moment, for example because the service is down.
var ErrNoAnswer = errors.New("no answer")

// Bisect returns two moments between from and to. The first still has the earliest answer, and the second has another.
// They are at most within apart, unless the moments that were tried between them have no answer. Bisect may miss a change
// that is reverted. With ErrNoChange, it returns the earliest and the latest answer. It returns ErrNoAnswer only if ask
// has returned nothing else.
func Bisect(from, to, within time.Duration, ask func(time.Duration) (string, error)) (before, after Answer, err error) {
	var tried []Answer // sorted by time
	for at := from; ; {
		text, err := ask(at)
		if err != nil && !errors.Is(err, ErrNoAnswer) {
			return before, after, err
		}
		tried = append(tried, Answer{at, text, err != nil})
		slices.SortFunc(tried, func(a, b Answer) int { return cmp.Compare(a.At, b.At) })
		first, same, other := findChange(tried)
		at = cmp.Or(nextMoment(tried[:first+1], within), nextMoment(tried[same:other+1], within))
		switch {
		case len(tried) == 1:
			at = to
		case at > 0:
		case tried[first].skipped:
			return before, after, err
		case tried[other].skipped || other == same:
			return tried[first], tried[same], ErrNoChange
		default:
			return tried[same], tried[other], nil
		}
	}
}

// findChange returns the indexes of the earliest answer, of its last repetition before another answer, and of that other
// answer. The last index stands for an answer that does not exist.
func findChange(tried []Answer) (first, same, other int) {
	last := len(tried) - 1
	first, same = last, last
	for i, a := range tried {
		if a.skipped {
			continue
		}
		first = min(first, i)
		if a.Text != tried[first].Text {
			return first, same, i
		}
		same = i
	}
	return first, same, last
}

// nextMoment returns the middle of the widest gap that is worth a replay, or 0. Two skipped moments probably belong to one
// outage, so the gap between them must exceed an eighth of the period.
func nextMoment(tried []Answer, within time.Duration) (at time.Duration) {
	widest, period := within, tried[len(tried)-1].At-tried[0].At
	for i, end := range tried[1:] {
		gap, inOutage := end.At-tried[i].At, tried[i].skipped && end.skipped
		if gap > widest && (!inOutage || gap > period/8) {
			widest, at = gap, tried[i].At+max(within, (gap/2).Truncate(within))
		}
	}
	return at
}
