package rollout

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/designs/rollout"
)

// facts is the data that the checks derive from a history: the content of each log entry, and the answer that each user
// should have got. It assigns users to versions by the rules in REFERENCE.md, without the nodes' code.
type facts struct {
	h        *history.History
	regions  []string
	failover time.Duration
	logged   bool // the nodes have reported their log; third-party nodes do not
	versions map[int]r.Version
	entries  []entry // the known log entries, sorted by number
	asks     []ask   // answered user requests, in the order in which they were sent
	rollouts []*trial
	runs     map[run]result
	loaded   map[int]*r.Program
	often    map[int]bool // cache for failsOften, by version

	controllers []nodes.ID
}

var seconds = judging.Seconds

// An entry is one change in the controllers' log, with the resulting rollout state.
type entry struct {
	r.Changed
	at time.Duration // when a controller first reported the entry
}

// An ask is a user's request that was answered.
type ask struct {
	op      int
	in      r.Ask
	out     r.Answer
	entry   *entry // the entry that the answer names; nil if no controller reported it
	region  int    // the index of the user's region
	trial   bool   // the rollout step at that entry includes the user
	variant string // the user's correct variant for the version that answered
}

type run struct {
	version int
	variant string
	input   string
	off     bool // run without flags, as in a shadow test
}

type result struct {
	output string
	failed bool
}

func factsOf(t nodes.Topology) func(*history.History) *facts {
	return func(h *history.History) *facts {
		f := &facts{
			h: judging.UntilLastCopy(h), regions: t.Regions(), failover: judging.Failover(t), logged: len(h.Events) > 0,
			versions: map[int]r.Version{}, runs: map[run]result{}, loaded: map[int]*r.Program{}, often: map[int]bool{},
			controllers: r.Groups(t)[0].Voters,
		}
		first := r.Founding()
		for _, v := range first {
			f.versions[v.Number] = v
		}
		for i := range h.Ops {
			if out, ok := h.Ops[i].Out.(r.Published); ok {
				in := h.Ops[i].In.(r.Publish)
				f.versions[out.Version] = r.Version{Number: out.Version, Program: in.Program, Config: in.Config}
			}
		}
		pools := map[string]int{}
		for _, region := range f.regions {
			pools[region] = 0
		}
		f.entries = []entry{{Entry: 1, Proven: len(first), Pools: pools}}
		f.readLog()
		f.rollouts = f.trials()
		f.asks = make([]ask, 0, len(h.Ops))
		for i := range h.Ops {
			if out, ok := h.Ops[i].Out.(r.Answer); ok {
				f.asks = append(f.asks, f.ask(i, h.Ops[i].In.(r.Ask), out))
			}
		}
		return f
	}
}

// readLog reconstructs the log from the controllers' Changed events.
func (f *facts) readLog() {
	seen := map[uint64]bool{1: true}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		c, ok := e.Event.(r.Changed)
		if !ok || seen[c.Entry] {
			continue
		}
		seen[c.Entry] = true
		f.entries = append(f.entries, entry{c, e.At})
		if c.Made != nil {
			f.versions[c.Made.Number] = *c.Made
		}
	}
	slices.SortFunc(f.entries, func(a, b entry) int { return cmp.Compare(a.Entry, b.Entry) })
}

func (f *facts) entry(n uint64) *entry {
	i, ok := slices.BinarySearchFunc(f.entries, n, func(e entry, n uint64) int { return cmp.Compare(e.Entry, n) })
	if !ok {
		return nil
	}
	return &f.entries[i]
}

func (f *facts) ask(op int, in r.Ask, out r.Answer) ask {
	a := ask{op: op, in: in, out: out, region: int(in.User % uint64(len(f.regions))), entry: f.entry(out.Entry)}
	if a.entry != nil && a.entry.Trial != 0 {
		a.trial = f.tries(a.entry.Trial, a.entry.Step, in.User)
	}
	a.variant = f.variant(out.Version, in.User)
	return a
}

// whole is the first step that includes all users of the first region.
const whole = 3

// shares has the share of the first region's users that each earlier step includes, in units of 1/10,000.
var shares = [whole]uint64{0, 500, 2500}

// tries reports whether a step of a version's rollout includes a user.
func (f *facts) tries(version, step int, user uint64) bool {
	region := int(user % uint64(len(f.regions)))
	if step >= whole {
		return region <= step-whole
	}
	return region == 0 && bucket("ring", version, user) < shares[step]
}

// variant returns the A/B variant that a user should get for a version.
func (f *facts) variant(version int, user uint64) string {
	if bucket("variant", version, user) < 100*uint64(f.versions[version].Config.B) {
		return "b"
	}
	return "a"
}

// bucket returns the 64-bit FNV-1a hash of PURPOSE/VERSION/USER, modulo 10,000.
func bucket(purpose string, version int, user uint64) uint64 {
	var buf [64]byte
	text := append(append(buf[:0], purpose...), '/')
	text = append(strconv.AppendInt(text, int64(version), 10), '/')
	hash := uint64(14695981039346656037)
	for _, b := range strconv.AppendUint(text, user, 10) {
		hash = (hash ^ uint64(b)) * 1099511628211
	}
	return hash % 10_000
}

// run returns the correct result of a version for an input. If the last argument is true, the version runs without its
// feature flags.
func (f *facts) run(version int, variant, input string, off bool) result {
	key := run{version, variant, input, off}
	if known, ok := f.runs[key]; ok {
		return known
	}
	v := f.versions[version]
	flags := v.Config.Flags
	if off {
		flags = nil
	}
	res := f.runWith(version, variant, input, flags)
	res.failed = res.failed || len(v.Config.Flags) > r.MaxFlags
	f.runs[key] = res
	return res
}

func (f *facts) runWith(version int, variant, input string, flags map[string]int) result {
	p := f.loaded[version]
	if p == nil {
		var err error
		if p, err = r.Load(f.versions[version].Program); err != nil {
			return result{failed: true}
		}
		f.loaded[version] = p
	}
	output, _, err := p.Answer(input, variant, r.FlagsOf(flags))
	return result{output, err != nil}
}

// A trial is the rollout of one version.
type trial struct {
	version int
	steps   []*entry      // the entry at which each step started
	ended   *entry        // the entry that ended the rollout; nil if it did not end
	proven  bool          // the version passed all steps and became stable
	until   time.Duration // when the rollout ended
}

// trials returns all rollouts in the log, in order.
func (f *facts) trials() (all []*trial) {
	var now *trial
	for i := range f.entries {
		e := &f.entries[i]
		if now != nil && e.Trial != now.version {
			now.ended, now.until, now.proven = e, e.at, e.Proven == now.version
			now = nil
		}
		if e.Trial != 0 && now == nil {
			now = &trial{version: e.Trial, until: math.MaxInt64}
			all = append(all, now)
		}
		if now != nil && e.Since == e.Entry {
			now.steps = append(now.steps, e)
		}
	}
	return all
}

// faultFree reports whether no fault other than an admin operation was active, or still had effects, between from and to.
func (f *facts) faultFree(from, to time.Duration) bool {
	return judging.FaultFree{Of: judging.Any &^ judging.Administers, Grace: f.failover}.Between(f.h, from, to)
}

// asked reports whether a change ID belongs to a client's request in the history. It returns false for changes by the
// leader and for admin operations.
func asked(id string) bool { return id != "" && !strings.HasPrefix(id, admin) }
