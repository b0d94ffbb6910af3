package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
)

// Faults lists the faults that are active or recently healed at one moment of a run.
type Faults struct {
	Active []history.Window // currently injected
	Recent []history.Window // healed within the grace period
}

// All returns the active faults, followed by the recently healed ones. A guarantee must tolerate all of them.
func (f Faults) All() []history.Window { return slices.Concat(f.Active, f.Recent) }

// None reports whether no fault is active or recently healed.
func (f Faults) None() bool { return len(f.Active) == 0 && len(f.Recent) == 0 }

func (f Faults) String() string {
	if f.None() {
		return "no fault was active"
	}
	var names []string
	for _, w := range f.Active {
		names = append(names, fault(w))
	}
	for _, w := range f.Recent {
		names = append(names, fault(w)+" (just healed)")
	}
	if len(names) == 1 {
		return names[0] + " was active"
	}
	return strings.Join(names, " and ") + " were active"
}

// fault describes the fault of a window, for example "partition:region on c1, c2, c3".
func fault(w history.Window) string {
	name := w.Kind
	if w.Form != "" {
		name += ":" + w.Form
	}
	if len(w.Nodes) > 0 {
		name += " on " + strings.Join(w.Nodes, ", ")
	}
	return name
}

// A span is a half-open interval [from, to) in which the set of faults does not change.
type span struct {
	from, to time.Duration
	faults   Faults
	settling bool // a fault started so recently that the system may still be electing leaders
}

// spans divides the time range from..to into spans. Each fault window adds four boundaries: start, start+settle, end
// and end+grace. A window w is ignored if took(w) is false.
func spans(windows []history.Window, from, to, settle, grace time.Duration, took func(history.Window) bool) []span {
	if from >= to {
		return nil
	}
	cuts := []time.Duration{from, to}
	for _, w := range windows {
		if took(w) {
			for _, at := range [...]time.Duration{w.Start, w.Surely().Start + settle, w.End, w.End + grace} {
				if from < at && at < to {
					cuts = append(cuts, at)
				}
			}
		}
	}
	slices.Sort(cuts)
	cuts = slices.Compact(cuts)
	list := make([]span, len(cuts)-1)
	for i := range list {
		list[i] = span{from: cuts[i], to: cuts[i+1]}
	}
	for _, w := range windows {
		if !took(w) {
			continue
		}
		first, _ := slices.BinarySearch(cuts, w.Start)
		for i := first; i < len(list) && list[i].from < max(w.End+grace, w.Surely().Start+settle); i++ {
			s := &list[i]
			switch {
			case s.from >= w.End+grace:
			case s.from < w.End:
				s.faults.Active = append(s.faults.Active, w)
			default:
				s.faults.Recent = append(s.faults.Recent, w)
			}
			s.settling = s.settling || s.from < w.Surely().Start+settle
		}
	}
	return list
}

// withAftereffects returns a copy of the windows, extended to the time in which a finished or abandoned membership
// change may still have had an effect.
func withAftereffects(windows []history.Window) []history.Window {
	list := slices.Clone(windows)
	for i := range list {
		list[i] = list[i].Felt()
	}
	return list
}

// definitelyActive returns a copy of the windows, without the time that it took to inject and to heal each fault.
func definitelyActive(windows []history.Window) []history.Window {
	list := make([]history.Window, len(windows))
	for i, w := range windows {
		list[i] = w.Surely()
	}
	return list
}

// or returns v, unless v is the zero value, in which case it returns the second argument.
func or[T comparable](v, otherwise T) T {
	var zero T
	if v == zero {
		return otherwise
	}
	return v
}

// seconds formats a duration in seconds: 12.345 s.
func seconds(d time.Duration) history.Phrase { return history.Seconds(d) }

// millis formats a latency: 12.34 ms.
func millis(d time.Duration) string { return fmt.Sprintf("%.2f ms", float64(d.Microseconds())/1000) }

// percent formats a share that is given per mille: 99%, 99.9%.
func percent(perMille int) string { return fmt.Sprintf("%g%%", float64(perMille)/10) }

// when formats an operation's call time, to follow the name of its client. It returns "" for a time that would print as 0.000
// s. That applies to every operation of a history without times, whose events are 1 ns apart.
func when(call time.Duration) string {
	if call < 500*time.Microsecond {
		return ""
	}
	return ", " + seconds(call).Text
}

// sortBy sorts a list stably by a key.
func sortBy[T any, K cmp.Ordered](list []T, key func(T) K) {
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}

// indices maps positions in h.Ops to the Index fields of those operations, sorted and without duplicates.
func indices(h *history.History, positions ...int) []int {
	var list []int
	for _, i := range positions {
		list = append(list, h.Ops[i].Index)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
