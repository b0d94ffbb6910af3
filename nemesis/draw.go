package nemesis

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
)

const (
	lead         = 2 * time.Second         // fault-free time before the first fault
	usualSpan    = 9500 * time.Millisecond // from one fault to the next, including the fault-free time
	longestFault = 12 * time.Second
)

// Draw generates a schedule for a safety phase of length over. Faults follow one another with a few fault-free seconds in
// between, so that recovery is also tested under load. Sometimes two kinds overlap. The first fault starts after 2 s (sooner in
// a short phase), and the last is healed before the phase ends. Each spec (see Parse) has a turn before any has a second; if
// the phase has no room for all, the seed decides which are used. A fault with a long for= takes the time of the faults that
// would have followed, and mostly runs alone. Unless g.Beyond is set, overlapping faults never take more members from a
// consensus group than it tolerates, and a member that lost synced data counts until it has been replaced. The same generator
// state gives the same schedule.
//
// A spec that the cluster cannot inject, or that has no target in g, is skipped. skipped has one sentence for each, with the
// reason. A caller should treat that as an error if the user named the spec explicitly.
//
// The option for= is a preference here, as in the list of a lab: a fault is shortened if the phase is too short, or if it
// leaves no group a majority. DrawExact keeps every option.
func Draw(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (s Schedule, skipped []string) {
	d := deck{seed: seedOf(r), g: g, cluster: cluster}
	s, skipped, _ = d.schedule(specs, over) // only an exact deck has an error
	return s, skipped
}

// schedule implements [Draw] and [DrawExact].
func (d *deck) schedule(specs []string, over time.Duration) (s Schedule, skipped []string, err error) {
	specs, skipped = d.supported(specs)
	if len(specs) == 0 || over <= 0 {
		return nil, skipped, nil
	}
	draw := d.drawOverlapping
	if d.g.policy().Sequential {
		draw = d.drawSourced
	}
	s, unfit, err := draw(specs, over)
	return d.withoutSources(s), append(skipped, unfit...), err
}

// drawOverlapping is like [deck.drawSourced] for the nodes of a lab, whose timed faults may overlap.
func (d *deck) drawOverlapping(specs []string, over time.Duration) (s Schedule, skipped []string, err error) {
	if timed := only(specs, func(spec string) bool { return !d.waits(spec) }); len(timed) > 0 {
		if s = d.draw(timed, over); d.exact && !d.honours(s, over) {
			if s = d.packed(timed, over); s == nil {
				return nil, nil, d.noRoom(over)
			}
		}
	}
	return d.withTriggered(s, specs, over)
}

// waits reports whether a valid spec has a trigger.
func (d *deck) waits(spec string) bool {
	k, _, _ := d.g.parse(spec)
	return k.waits()
}

// draw generates a schedule from the specs. The parameter over is the length of the fault phase.
func (d *deck) draw(specs []string, over time.Duration) (s Schedule) {
	seed := d.seed
	d.sources = sources(d.g, seed, specs)
	at, spans := divideIntoSpans(seed.stream("rhythm"), over)
	paired := pairs(seed.stream("pairs"), len(spans), len(specs))
	shape := seed.stream("shape")
	directed := len(specs) == 1 && d.sources[0].firstForm(d.g) != ""
	for i := 0; i < len(spans); {
		if directed && i == len(spans)-1 {
			d.sources[0].last = lastForm(d.g, s)
		}
		percent := time.Duration(within(shape, 55, 75))
		e := d.episode(at, paired[i])
		span, least := spans[i], e.requestedDuration()
		if least == 0 && i == 0 && directed {
			least = d.g.FirstLasts
		}
		for i++; i < len(spans) && span*percent/100 < least; i++ {
			span += spans[i]
		}
		harm := min(max(longestFault, least), span*percent/100)
		if harm < e.requestedDuration() && len(s) > 0 {
			break // the phase has no room for the requested duration, and the fault must not be shortened
		}
		for _, f := range d.lay(shape, e, at, harm) {
			d.debts.note(f)
			s = append(s, f)
		}
		at += span
	}
	s.sort()
	return s.withoutExcess(d.g)
}

// sources returns a [source], which generates the faults of one spec, for each of the specs. The specs must be valid.
func sources(g Ground, seed seed, specs []string) (all []*source) {
	for _, spec := range specs {
		k, form, _ := g.Parse(spec)
		all = append(all, &source{spec: spec, kind: k, form: form, faults: seed.stream("faults of " + spec), turns: seed.stream("turns of " + spec)})
	}
	for _, s := range all {
		s.peers = all
	}
	return all
}

// Swarm returns a random subset of specs, each with a random intensity (the "hard" option). The subset is empty only if
// specs is empty. A run with few kinds of fault exposes bugs that other kinds would hide. Adding a spec does not change
// the choices for the other specs.
func Swarm(r *rand.Rand, specs []string) []string {
	seed := seedOf(r)
	chosen := only(specs, func(spec string) bool { return seed.stream(spec).IntN(2) == 0 })
	if len(chosen) == 0 && len(specs) > 0 {
		chosen = []string{specs[seed.stream("").IntN(len(specs))]}
	}
	for i, spec := range chosen {
		chosen[i] = fmt.Sprintf("%s:hard=%d", spec, within(seed.stream("how hard "+spec), 25, 250))
	}
	return chosen
}

// supported returns the distinct specs whose faults can be generated, and an explanation for each of the other specs.
func (d *deck) supported(specs []string) (can, cannot []string) {
	for i, spec := range specs {
		if slices.Contains(specs[:i], spec) {
			continue
		}
		k, form, err := d.g.Parse(spec)
		if err != nil {
			cannot = append(cannot, err.Error())
			continue
		}
		if why := d.whyUnsupported(k, form); why == "" {
			can = append(can, spec)
		} else {
			cannot = append(cannot, spec+": "+why)
		}
	}
	return can, cannot
}

// whyUnsupported returns why no fault of a kind and form can be injected; "" if one can.
func (d *deck) whyUnsupported(k Kind, form string) (why string) {
	trial := d.seed.stream("trial")
	if d.g.policy().Sequential {
		_, why = d.pick(trial, k, form)
		return why
	}
	why = d.obstacle(k, form, k.Draw(trial, d.g, form))
	for n := 0; d.exact && why != "" && n < exactTries; n++ { // one unlucky sample must not refuse a command line
		why = d.obstacle(k, form, k.Draw(trial, d.g, form))
	}
	return why
}

// obstacle returns why f, a sample of a kind and form, cannot be injected; "" if it can.
func (d *deck) obstacle(k Kind, form string, f Fault) string {
	g := d.g
	switch {
	case k.refuses(d.cluster, f) != "":
		return k.refuses(d.cluster, f)
	case f.Kind == "":
		return g.whyNoTarget(k, form)
	case f.Refused(d.cluster, g) != "":
		return f.Refused(d.cluster, g)
	case (form != "" || d.exact) && !g.within(f):
		return "the fault hits more nodes than a consensus group tolerates; --beyond allows it"
	}
	return ""
}

// divideIntoSpans divides the fault phase into consecutive intervals (spans), and returns the start of the first span
// and the length of each. Each span starts with a fault and ends fault-free.
func divideIntoSpans(r *rand.Rand, over time.Duration) (first time.Duration, spans []time.Duration) {
	first = min(lead, over/5)
	room := over - first
	n := max(1, int(room/usualSpan))
	weights, sum := make([]int, n), 0
	for i := range weights {
		weights[i] = within(r, 70, 130)
		sum += weights[i]
	}
	for _, w := range weights {
		spans = append(spans, room*time.Duration(w)/time.Duration(sum))
	}
	return first, spans
}

// pairs chooses the spans (intervals of the fault phase) in which two faults overlap. It picks about a third of the
// spans, and up to two thirds if that is needed to use every spec.
func pairs(r *rand.Rand, spans, specs int) []bool {
	paired := make([]bool, spans)
	if specs < 2 {
		return paired
	}
	faults := spans
	for i := range paired {
		if r.IntN(3) == 0 {
			paired[i] = true
			faults++
		}
	}
	for _, i := range r.Perm(spans) {
		if faults < specs && !paired[i] && 3*(faults-spans) < 2*spans {
			paired[i] = true
			faults++
		}
	}
	return paired
}

// A deck generates faults in rounds. Each round uses every fault spec once, in a new random order.
type deck struct {
	seed    seed
	g       Ground
	cluster any
	exact   bool // for= is kept, also for a fault that leaves no group a majority
	sources []*source
	round   []*source
	last    *source
	debts   debts

	cuts     []*source  // of the partitions that may isolate a wiped service
	isolated []nodes.ID // the services that were wiped and isolated, since all last had their turn
}

// A source generates the faults of one spec, with its own random number generators.
type source struct {
	spec   string
	kind   Kind
	form   string
	faults *rand.Rand
	turns  *rand.Rand
	turn   uint64
	dealt  bool      // a fault of this source has been chosen
	last   string    // the form of the run's last fault, once that is due; see lastForm
	peers  []*source // all sources of the run
}

// firstForm returns the form that [Ground.First] chooses for the source's first fault, or "" if it chooses none.
func (s *source) firstForm(g Ground) string {
	form := g.First[s.kind.Name]
	named := slices.ContainsFunc(s.peers, func(p *source) bool { return p.kind.Name == s.kind.Name && p.form == form })
	if s.form != "" || named || s.kind.targeted {
		return ""
	}
	return form
}

// lastForm returns the form of the last fault of a run with a single spec, or "" for any form; see [Ground.FirstLasts].
func lastForm(g Ground, earlier Schedule) string {
	const fewest = 3 // in a shorter run, too few forms would be left to the seed
	cutsOne := func(f Fault) bool { return f.Form == "one-node" || f.Form == "leader" }
	if g.FirstLasts == 0 || len(earlier) < fewest || !earlier[0].Is("partition") || slices.ContainsFunc(earlier, cutsOne) {
		return ""
	}
	return "one-node"
}

func (s *source) fault(g Ground) Fault {
	form := cmp.Or(s.form, s.last)
	if form == "" && !s.dealt {
		form = s.firstForm(g)
	}
	f := s.kind.Draw(s.faults, g, form)
	f.from = s
	return f
}

// withoutSources clears each fault's reference to the [source] that generated it, and returns s. A fault whose source
// leaves its targets open gets [Fault.SeeksTraffic].
func (d *deck) withoutSources(s Schedule) Schedule {
	for i, f := range s {
		s[i].SeeksTraffic = f.SeeksTraffic || d.seeksTraffic(f, f.from)
		s[i].from = nil
	}
	return s
}

// next returns the [source] that generates the next fault. It returns the same source twice in a row only if there is
// no other.
func (d *deck) next() *source {
	if len(d.round) == 0 {
		for _, s := range d.sources {
			s.turn = s.turns.Uint64()
		}
		d.round = slices.SortedFunc(slices.Values(d.sources), func(a, b *source) int { return cmp.Compare(a.turn, b.turn) })
		if len(d.round) > 1 && d.round[0] == d.last {
			d.round[0], d.round[1] = d.round[1], d.round[0]
		}
	}
	d.last, d.round = d.round[0], d.round[1:]
	return d.last
}

// tries is the number of attempts to generate a fault that may overlap the other active faults.
const tries = 8

// An episode holds the one or two faults of one span (an interval of the fault phase). If there is only one fault,
// second.Kind is "". The field meet says whether the two faults overlap.
type episode struct {
	first, second Fault
	meet          bool
}

// requestedDuration returns the longer of the durations requested with for=, or 0 if neither fault has one.
func (e episode) requestedDuration() time.Duration { return max(e.first.For, e.second.For) }

// episode generates the one or two faults of the interval that starts at the given time. A long fault is not paired
// with a second fault, because the user wants to see its effect in isolation.
func (d *deck) episode(at time.Duration, two bool) (e episode) {
	var ok bool
	if e.first, ok = d.deal(at, Fault{}); ok && two && e.first.For < usualSpan/2 {
		e.second, e.meet = d.deal(at, e.first)
	}
	return e
}

// lay assigns start times and durations to the faults of e, within a period whose length is the parameter harm. That
// period is at least as long as the duration requested with for=, unless the whole phase is too short.
func (d *deck) lay(r *rand.Rand, e episode, at, harm time.Duration) []Fault {
	late, early := within(r, 20, 45), within(r, 55, 85) // when the second starts and the first ends, in % of harm
	part := func(hundredths int) time.Duration {
		return (harm * time.Duration(hundredths) / 100).Truncate(time.Microsecond)
	}
	done := func(f Fault, from, to int) Fault {
		asked := f.For
		if f.For == 0 || f.For > part(100)-part(from) {
			f.For = part(to) - part(from)
		}
		f.At = at + part(from)
		if brief := d.brief(r, f); !d.exact || asked == 0 {
			return brief
		}
		return f
	}
	takes := func(f Fault) time.Duration { return max(f.For, d.g.takes(f)) }
	switch {
	case e.first.Kind == "":
		return nil
	case e.second.Kind == "":
		return []Fault{done(e.first, 0, 100)}
	case !e.meet && e.requestedDuration() > part(45): // it leaves no room for the other
		if e.second.For == e.requestedDuration() {
			return []Fault{done(e.second, 0, 100)}
		}
		return []Fault{done(e.first, 0, 100)}
	case !e.meet:
		return []Fault{done(e.first, 0, 45), done(e.second, 55, 100)}
	}
	for late > 0 && part(100)-part(late) < takes(e.second) {
		late--
	}
	for early < 100 && part(early) < takes(e.first) {
		early++
	}
	return []Fault{done(e.first, 0, early), done(e.second, late, 100)}
}

// deal generates the next fault, which the consensus groups must tolerate in addition to the members that they have
// already lost (see [debts]). ok is false if f must not overlap the fault in the parameter other, which is ignored if
// its Kind is "". Specs that yield no suitable fault are skipped; if all are skipped, f.Kind is "".
func (d *deck) deal(at time.Duration, other Fault) (f Fault, ok bool) {
	other.At = at
	owing := d.debts
	if other.takes() == Promises {
		owing = append(owing[:len(owing):len(owing)], debt{other, at + time.Hour})
	}
	for range d.sources {
		from := d.next()
		apart := Fault{}
		for range tries {
			f = from.fault(d.g)
			f.At = at
			if from.kind.refuses(d.cluster, f) != "" || !d.g.within(f) || !owing.allow(d.g, f) {
				continue
			}
			// The groups must also tolerate the data loss caused by f while the other fault is active.
			if f.takes() == Promises && other.Kind != "" && !(debts{{f, at + time.Hour}}).allow(d.g, other) {
				continue
			}
			if other.Kind == "" || fits(d.g, other, f) {
				from.dealt = true
				return f, true
			}
			apart = f
		}
		if apart.Kind != "" {
			return apart, false
		}
	}
	return Fault{}, false
}

// brief shortens a fault that leaves no group a majority, because a run learns nothing while no group can make progress.
func (d *deck) brief(r *rand.Rand, f Fault) Fault {
	if short := uniform(r, 500*time.Millisecond, 3*time.Second); leavesNoMajority(d.g, f) {
		f.For = min(f.For, short)
	}
	return f
}

// A seed derives a separate random number generator for each purpose, so that an extra random choice for one purpose
// does not affect the others.
type seed [2]uint64

func seedOf(r *rand.Rand) seed { return seed{r.Uint64(), r.Uint64()} }

func (s seed) stream(concern string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(concern))
	return rand.New(rand.NewPCG(s[0]^h.Sum64(), s[1]))
}
