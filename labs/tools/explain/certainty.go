package explain

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"faultlab/labs"
)

// Certainty shows when the failure became certain. The run is replayed up to several moments, and continued from each
// with fresh randomness. Each such replay is called a continuation.
type Certainty struct {
	Points []Point // in the order of time
	// From and To are the moments between which the failure rate of the continuations rises most. They are equal if
	// there is no clear rise. The rate is that of Point.Planned, or that of Point.Calm if most planned continuations
	// fail from the start.
	From, To time.Duration
	Summary  string // what the points show, in one or two sentences
	Runs     int    // in all
}

// A Point holds the outcomes of the replays that branch off the run at one moment, with fresh randomness.
type Point struct {
	At time.Duration
	// Planned counts the replays that inject the rest of the run's faults. Calm counts the replays that omit every
	// fault that starts at or after At. The two are the same once the last fault has started.
	Planned, Calm Share
}

// A Share counts the replays that branched off the run, and how many of them had the violation.
type Share struct{ Failed, Runs int }

func (s Share) with(failed bool) Share {
	if s.Runs++; failed {
		s.Failed++
	}
	return s
}

func (s Share) all() bool { return s.Failed == s.Runs }

func (s Share) rate() float64 { return float64(s.Failed) / float64(max(s.Runs, 1)) }

// certaintyFactor is the budget of the measurement, as a multiple of the budget of all other stages.
const certaintyFactor = 3

const (
	firstMoments = 8                     // at most, before the bisection
	bisections   = 10                    // at most
	resolution   = 10 * time.Millisecond // a jump that is this short is not bisected
	roughly      = 16                    // without a jump, the resolution is this part of the run
	leastJump    = 0.3                   // a smaller rise of the share may be noise
)

// measurable reports whether certainty is wanted, and the run lasted long enough to have any.
func (r *replayer) measurable() bool { return r.o.Certainty && r.x.Run.History.End > 0 }

// measureCertainty continues the run from several moments, and then bisects the interval in which the share of failures
// rises most. It starts a budget of its own, and uses no more than the bisection needs.
func (r *replayer) measureCertainty() error {
	if !r.measurable() {
		return nil
	}
	r.budget *= certaintyFactor
	r.left = r.budget
	m := curve{replayer: r, lastFault: -1}
	for _, f := range r.x.Faults {
		if f.Kept {
			m.lastFault = max(m.lastFault, f.Window.Start)
		}
	}
	moments := r.x.moments()
	// If the budget is small, first reduce the number of replays per moment, and then the number of moments.
	cost := func() int { return len(m.forks(moments...)) + bisections/2 }
	for len(moments) > 2 && cost()*leastSamples > r.affordable() {
		moments = moments[:len(moments)-1]
	}
	if m.samples = min(usualSamples, r.affordable()/cost()); m.samples < leastSamples {
		r.x.note("The budget was too small to measure when the failure became certain.")
		return nil
	}
	r.begin("continuing", min(r.affordable(), (cost()+bisections/2)*m.samples))
	err := m.add(moments...)
	for n := 0; err == nil && n < bisections; n++ {
		at, ok := nextMoment(m.points, r.x.Run.History.End)
		if !ok || len(m.forks(at))*m.samples > r.affordable() {
			break
		}
		err = m.add(at)
	}
	if len(m.points) > 0 {
		from, to, rise := jump(m.points)
		if rise < leastJump {
			from = to
		}
		r.x.Certainty = &Certainty{Points: m.points, From: from.At, To: to.At, Summary: r.x.summary(m.points), Runs: m.runs}
	}
	if _, ok := errors.AsType[*labs.Unsupported](err); ok {
		r.x.note("Could not measure when the failure became certain: %v.", err)
		return nil
	}
	return err
}

// nextMoment returns the most informative moment at which to measure the failure rate next, if there is one.
func nextMoment(points []Point, end time.Duration) (at time.Duration, ok bool) {
	if last := points[len(points)-1]; !last.Calm.all() && last.At < end { // the cited operations were not the whole violation
		return end, true
	}
	from, to, rise := jump(points)
	shortest := resolution
	if rise < leastJump { // without a jump, look for the start of certainty, which samples can place only roughly
		i := certainFrom(points)
		if i == 0 || i == len(points) {
			return 0, false
		}
		from, to, shortest = points[i-1], points[i], end/roughly
	}
	return ((from.At + to.At) / 2).Truncate(time.Millisecond), to.At-from.At > shortest
}

// certainFrom returns the first index from which all replays with the planned faults fail at every point, or
// len(points) if there is no such index.
func certainFrom(points []Point) int {
	i := len(points)
	for i > 0 && points[i-1].Planned.all() {
		i--
	}
	return i
}

// moments returns the initial list of times at which replays branch off the run, the most relevant first.
func (x *Explanation) moments() []time.Duration {
	ops := x.evidence()
	first, last := ops[0], ops[len(ops)-1]
	// A replay repeats only the events before its branch time, so it must branch just after an event to include that
	// event.
	all := []time.Duration{0, min(last.Return+1, x.Run.History.End)}
	var ends []time.Duration
	for _, need := range []Need{Necessary, Unclear, Untested} {
		for _, f := range slices.Backward(x.Faults) {
			if f.Kept && f.Need == need && f.Window.Took {
				all, ends = append(all, f.Window.Start, f.Window.Start+1), append(ends, f.Window.End)
			}
		}
	}
	all = slices.Insert(all, min(len(all), 4), last.Call, first.Call)
	var moments []time.Duration
	for _, at := range append(all, ends...) {
		if !slices.Contains(moments, at) && len(moments) < firstMoments {
			moments = append(moments, at)
		}
	}
	return moments
}

// A curve holds the failure rates measured so far, as one [Point] per moment.
type curve struct {
	*replayer
	lastFault time.Duration // when the last fault starts; negative if there is none
	samples   int           // continuations of each fork
	points    []Point
	runs      int
}

// forks returns, for each moment, a [fork] with the remaining faults, followed by a fork without them if that differs.
func (c *curve) forks(moments ...time.Duration) (all []fork) {
	for _, at := range moments {
		if all = append(all, fork{at: at, omit: omitNone}); at > c.lastFault {
			continue
		}
		if len(c.x.Run.Schedule) == 1 { // the test of the only fault has done some of these
			all = append(all, fork{at: at, omit: 0})
		} else {
			all = append(all, fork{at: at, omit: omitAll})
		}
	}
	return all
}

// add measures the failure rate at more moments. A [fork] with mixed outcomes gets twice as many replays, if that
// leaves enough budget for the bisection.
func (c *curve) add(moments ...time.Duration) error {
	if err := c.sample(c.samples, c.forks(moments...)...); err != nil {
		return err
	}
	mixed := slices.DeleteFunc(c.forks(moments...), func(f fork) bool { return c.outcomes[f].all() || c.outcomes[f].Failed == 0 })
	if (len(mixed)+bisections)*c.samples <= c.affordable() {
		if err := c.sample(2*c.samples, mixed...); err != nil {
			return err
		}
	}
	for _, at := range moments {
		forks := c.forks(at)
		c.points = append(c.points, Point{At: at, Planned: c.outcomes[forks[0]], Calm: c.outcomes[forks[len(forks)-1]]})
		for _, f := range forks {
			c.runs += c.outcomes[f].Runs
		}
	}
	slices.SortFunc(c.points, func(a, b Point) int { return cmp.Compare(a.At, b.At) })
	return nil
}

// series returns a function that selects Point.Planned or Point.Calm, whichever shows the rise in the failure rate; see
// Certainty.From.
func series(points []Point) (share func(Point) Share, calm bool) {
	if first := points[0]; first.Planned.rate() >= 0.5 && first.Calm.rate() < first.Planned.rate() {
		return func(p Point) Share { return p.Calm }, true
	}
	return func(p Point) Share { return p.Planned }, false
}

// jump returns the neighbouring points between which the failure rate rises most. In a tie it returns the later pair.
// If the rate never rises, both results are the first point.
func jump(points []Point) (from, to Point, rise float64) {
	share, _ := series(points)
	from, to = points[0], points[0]
	for i, p := range points[1:] {
		if d := share(p).rate() - share(points[i]).rate(); d > 0 && d >= rise {
			from, to, rise = points[i], p, d
		}
	}
	return from, to, rise
}
