package labs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/internal/plural"
)

// An Impact summarizes the lost writes and outages that clients saw in a run. It is informational, and does not affect
// any verdict.
type Impact struct {
	Losses  *Losses  `json:"losses,omitempty"`  // nil if the workload stores nothing
	Outages []Outage `json:"outages,omitempty"` // one for each fault that took effect, in the order of time
}

// Losses count the acknowledged writes that the final reads did not find.
type Losses struct {
	Acknowledged int         `json:"acknowledged"`
	Lost         int         `json:"lost"`
	AtLeast      bool        `json:"at_least,omitempty"`  // Lost is a lower bound
	Undecided    bool        `json:"undecided,omitempty"` // the final reads do not suffice for a count; Lost is 0
	Note         string      `json:"note,omitempty"`      // a clause that qualifies the count
	Writes       []LostWrite `json:"writes,omitempty"`    // the lost writes that can be identified, in the order of time

	// Duplicated is the number of writes that a read showed more than once. Only the workload set counts them.
	Duplicated int `json:"duplicated,omitempty"`
}

// String returns the count: "12 of 3400 acknowledged".
func (l Losses) String() string {
	switch {
	case l.Undecided:
		return fmt.Sprintf("unknown, of %d acknowledged", l.Acknowledged)
	case l.AtLeast && l.Lost == 0:
		return fmt.Sprintf("none found, of %d acknowledged", l.Acknowledged)
	case l.AtLeast:
		return fmt.Sprintf("at least %d of %d acknowledged", l.Lost, l.Acknowledged)
	}
	return fmt.Sprintf("%d of %d acknowledged", l.Lost, l.Acknowledged)
}

// A LostWrite is an acknowledged write that the final reads did not find.
type LostWrite struct {
	Op    int           `json:"op"`              // its index in the history
	Write string        `json:"write"`           // "add 17"
	Node  string        `json:"node"`            // the node that it was sent to
	At    time.Duration `json:"at_ns"`           // when it was acknowledged
	Fault string        `json:"fault,omitempty"` // the nearest fault: "0.2 s before kill of n1"
}

// An Outage is the longest time in which no node acknowledged a write, during or after one fault.
type Outage struct {
	Fault       string        `json:"fault"` // "kill of n1"
	At          time.Duration `json:"at_ns"` // when the fault started
	Unavailable time.Duration `json:"unavailable_ns"`
	Unrecovered bool          `json:"unrecovered,omitempty"` // no write was acknowledged from then to the end of the run
	// End is when the outage ended, or 0 if that is not known. Faults with the same End share one outage.
	End time.Duration `json:"-"`
}

// Length returns how long the outage lasted: "4.2 s", or "over 31.0 s" if it did not end.
func (o Outage) Length() string {
	if o.Unrecovered {
		return fmt.Sprintf("over %.1f s", o.Unavailable.Seconds())
	}
	return fmt.Sprintf("%.1f s", o.Unavailable.Seconds())
}

// LongestOutages returns the n longest distinct outages in the order of time. Each names its first fault, and further
// has the number of other faults that share it. rest has the outages of all remaining faults, the longest first.
func (i *Impact) LongestOutages(n int) (longest []Outage, further map[Outage]int, rest []Outage) {
	further = map[Outage]int{}
	byLength := func(a, b Outage) int { return cmp.Compare(b.Unavailable, a.Unavailable) }
	for _, o := range slices.SortedStableFunc(slices.Values(i.Outages), byLength) {
		switch same := slices.IndexFunc(longest, func(l Outage) bool { return o.End > 0 && l.End == o.End }); {
		case same >= 0:
			further[longest[same]]++
		case len(longest) < n:
			longest = append(longest, o)
		default:
			rest = append(rest, o)
		}
	}
	slices.SortStableFunc(longest, func(a, b Outage) int { return cmp.Compare(a.At, b.At) })
	return longest, further, rest
}

// An ImpactSum adds up the impacts of several runs.
type ImpactSum struct {
	Losses      *Losses       `json:"losses,omitempty"` // without Writes and Note
	LosingRuns  int           `json:"losing_runs"`      // runs that lost a write
	Faults      int           `json:"faults"`
	Unavailable time.Duration `json:"unavailable_ns"` // the sum over all faults
	Longest     Outage        `json:"longest,omitzero"`
	LongestSeed uint64        `json:"longest_seed,omitempty"`
}

// Lines returns one line each for lost writes, duplicated writes and outages. It omits a line that has no data.
func (s *ImpactSum) Lines() (lines []string) {
	if s == nil {
		return nil
	}
	if s.Losses != nil {
		line := "lost writes: " + s.Losses.String()
		if s.LosingRuns > 0 {
			line += ", in " + plural.Count(s.LosingRuns, "run")
		}
		lines = append(lines, line)
		if n := s.Losses.Duplicated; n > 0 {
			lines = append(lines, fmt.Sprint("duplicated writes: ", n))
		}
	}
	if s.Faults > 0 {
		mean := s.Unavailable / time.Duration(s.Faults)
		lines = append(lines, fmt.Sprintf("writes unavailable: mean %.1f s over %s, longest %s (%s, seed %d)",
			mean.Seconds(), plural.Count(s.Faults, "fault"), s.Longest.Length(), s.Longest.Fault, s.LongestSeed))
	}
	return lines
}

// sum converts the impact of one run to an [ImpactSum], which can be added to those of other runs. It returns nil if i
// is nil.
func (i *Impact) sum(seed uint64) *ImpactSum {
	if i == nil {
		return nil
	}
	s := &ImpactSum{Faults: len(i.Outages)}
	if l := i.Losses; l != nil {
		s.Losses = &Losses{Acknowledged: l.Acknowledged, Lost: l.Lost, AtLeast: l.AtLeast, Undecided: l.Undecided}
		s.Losses.Duplicated = l.Duplicated
		s.LosingRuns = min(l.Lost, 1)
	}
	for n, o := range i.Outages {
		s.Unavailable += o.Unavailable
		if n == 0 || o.Unavailable > s.Longest.Unavailable {
			s.Longest, s.LongestSeed = o, seed
		}
	}
	return s
}

// plus returns the sum of s and other, and changes neither. Either may be nil.
func (s *ImpactSum) plus(other *ImpactSum) *ImpactSum {
	if s == nil {
		return other
	}
	if other == nil {
		return s
	}
	sum := *s
	sum.LosingRuns += other.LosingRuns
	sum.Faults += other.Faults
	sum.Unavailable += other.Unavailable
	longer := other.Longest.Unavailable - s.Longest.Unavailable
	if other.Faults > 0 && (s.Faults == 0 || longer > 0 || longer == 0 && other.LongestSeed < s.LongestSeed) {
		sum.Longest, sum.LongestSeed = other.Longest, other.LongestSeed
	}
	if a, b := s.Losses, other.Losses; a == nil {
		sum.Losses = b
	} else if b != nil {
		sum.Losses = &Losses{
			Acknowledged: a.Acknowledged + b.Acknowledged,
			Lost:         a.Lost + b.Lost,
			Duplicated:   a.Duplicated + b.Duplicated,
			AtLeast:      a.AtLeast || b.AtLeast || a.Undecided != b.Undecided,
			Undecided:    a.Undecided && b.Undecided,
		}
	}
	return &sum
}
