package txn

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// findings collects anomalies: all are counted, the first few of each name are explained.
type findings struct {
	opts      Options
	anomalies map[string][]Anomaly
	counts    map[string]int
	steps     int
	inner     bool // it checks a single key of a history
	brief     bool // see Report.Brief
	cursors   bool // a transaction read a key and then wrote it, and another write may have come in between
	assumed   []string
	open      []string // models that could not be judged
	doubts    []doubt  // the reasons, where the verdict may depend on them
	spent     int      // steps used by searches for version orders
	readsOnly bool     // the history omits its writes, and what was requested can be judged without them

	hiddenForks bool // long forks were requested, and the reads do not show the order of some key's writes

	latest []time.Duration // see Report.Latest
}

func newFindings(opts Options) *findings {
	if opts.Examples <= 0 {
		opts.Examples = 8
	}
	if opts.Steps <= 0 {
		opts.Steps = 20_000_000
	}
	f := &findings{opts: opts, steps: opts.Steps}
	f.reset()
	return f
}

func (f *findings) reset() { f.anomalies, f.counts = map[string][]Anomaly{}, map[string]int{} }

// add counts an anomaly, and keeps its example unless Options.Examples examples of that anomaly are already stored.
func (f *findings) add(name string, explain func() Anomaly) {
	f.counts[name]++
	if len(f.anomalies[name]) < f.opts.Examples {
		a := explained(explain)
		a.Name = name
		f.anomalies[name] = append(f.anomalies[name], a)
	}
}

// explained calls the given function to build an anomaly's example. If the function panics, the panic is reported in
// place of the example, because the anomaly counts even without one.
func explained(explain func() Anomaly) (a Anomaly) {
	defer func() {
		if what := recover(); what != nil {
			a = Anomaly{Reason: fmt.Sprintf("the anomaly was found, but building an example failed: %v", what)}
		}
	}()
	return explain()
}

func (f *findings) names() []string {
	names := make([]string, 0, len(f.counts))
	for name := range f.counts {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// sum builds the report from the findings.
func (f *findings) sum(c *compiled) Report {
	if f.readsOnly {
		delete(f.anomalies, "garbage-read")
		delete(f.counts, "garbage-read")
	}
	r := Report{Anomalies: f.anomalies, Counts: f.counts, Brief: f.brief, Latest: f.latest}
	names := f.names()
	r.Holds, r.Broken, r.Not, r.Open = judge(names, f.open)
	wanted := f.opts.wanted()
	var bad []string
	for _, name := range names {
		if wanted[name] {
			bad = append(bad, name)
		}
	}
	slices.SortFunc(bad, func(a, b string) int { return severity(a) - severity(b) })
	judged := 0
	for _, in := range c.in {
		if in {
			judged++
		}
	}
	requested, cause := f.undecided(r.Open)
	switch unexplained := f.unexplained(); {
	case len(bad) > 0:
		r.Verdict = history.Fail
		worst := f.anomalies[bad[0]][0]
		for _, a := range f.anomalies[bad[0]] {
			if len(a.Ops) < len(worst.Ops) {
				worst = a
			}
		}
		r.Ops, r.worst = worst.Ops, worst
		for _, step := range worst.Cycle {
			if i := slices.IndexFunc(c.txns, func(t Txn) bool { return t.Index == step.From }); i >= 0 {
				r.times = append(r.times, c.txns[i].Call)
			}
		}
		r.Reason = fmt.Sprintf("%s: %s", worst.Name, worst.Reason)
		if n := f.counts[bad[0]]; n > 1 {
			r.Reason += fmt.Sprintf(" (%d such anomalies)", n)
		}
		if len(bad) > 1 {
			r.Reason += "; also " + strings.Join(bad[1:], ", ")
		}
	case judged == 0:
		r.Verdict, r.Reason = history.Undetermined, "no transaction is known to have committed: there is nothing to judge"
		r.Holds, r.Broken, r.Open = nil, nil, nil
	case requested != "":
		r.Verdict, r.Reason = history.Undetermined, requested+" is unknown: "+cause.why
		r.OutOfSteps, r.cause = cause.exhausted, cause.why
	case unexplained != nil:
		r.Verdict, r.Ops = history.Undetermined, unexplained.Ops
		r.Reason = fmt.Sprintf("%s is unknown, because the recorded writes do not explain a read (%s): %s",
			strings.Join(slices.Concat(f.opts.models(), f.opts.Anomalies), ", "), unexplained.Name, unexplained.Reason)
	case c.unseen():
		r.Verdict, r.Reason = history.Undetermined, fmt.Sprintf(
			"the history has %s, but no written key was read, so the writes cannot be checked",
			plural.Count(judged, "committed transaction"))
		r.Holds, r.Broken, r.Open = nil, nil, nil
	case f.hiddenForks:
		r.Verdict = history.Undetermined
		r.Reason = "long-fork is unknown, because the reads do not show the order of some key's writes: " +
			"write each key once, or check the consistency model prefix"
	default:
		r.Verdict = history.Pass
		r.Reason = fmt.Sprintf("checked %s; %s", plural.Count(judged, "committed transaction"), f.opts.asked())
		f.assumeForPass(c)
	}
	r.Assumed = f.assumed
	if f.readsOnly {
		r.Holds = nil // no model can be proven without the writes
	}
	return r
}

// unseen reports whether there are writes, but no committed transaction read a written key.
func (c *compiled) unseen() bool {
	if len(c.writer) == 0 {
		return false
	}
	written := make([]bool, len(c.keys.name))
	for _, k := range c.vs.key {
		written[k] = true // failed writes count too: it is correct that no read sees them
	}
	for t := range int32(len(c.txns)) {
		for f := c.start[t]; c.in[t] && f < c.start[t+1]; f++ {
			if op := c.op(f, t); op.Kind == Read && written[c.key[f]] && c.known(t, op) {
				return false
			}
		}
	}
	return true
}

// ambiguous returns the report for a history in which one version was written twice. Anomalies within a single transaction
// are still reported, but nothing else can be decided.
func (f *findings) ambiguous(c *compiled, verb string) Report {
	c.order()
	f.open = []string{"read-uncommitted", "per-key-sequential", "pram", "writes-follow-reads"}
	r := f.sum(c)
	if r.Verdict == history.Fail {
		return r
	}
	w := c.again[0]
	t, u := c.writer[w], c.writer[c.vs.find(c.vs.key[w], c.vs.value[w])]
	r.Verdict, r.Assumed = history.Undetermined, nil
	r.Reason = fmt.Sprintf("%s was %s to %s twice, by %s and by %s: values must be unique for each key, or their versions cannot be told apart",
		c.value(w), verb, c.keys.name[c.vs.key[w]], c.name(u), c.name(t))
	r.Ops = c.indices([]int32{t, u})
	return r
}
