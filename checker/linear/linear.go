// Package linear decides whether a concurrent history is linearizable: whether some order of its operations that respects
// real time is a valid run of a sequential object, the [Model] (Herlihy and Wing, "Linearizability", TOPLAS 1990).
//
// Every operation is an interval. An operation that ended strictly before another started comes first. Operations that meet
// at an instant overlap, unless they belong to the same client, which has one operation at a time. An operation with an
// unknown outcome may take effect at any time after its call, or never. A failed operation did not take effect.
//
// Linearizability is local: a history is linearizable if the history of each object is. Operations are therefore partitioned
// by [Model.Key], and each part is checked separately, first by the model's exact polynomial checks and then by a search. The
// search is limited by steps and stored states, and not by time, so a history gets the same verdict on any machine. If the
// [Budget] runs out, the verdict is Undetermined and the reason says so.
//
// The package records nothing, reads no files and knows no system. The caller maps its operations to those of a model.
package linear

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A Model is the sequential specification of an object. S is its state: a plain value that is compared with == and never
// modified in place. A string works well for most larger states.
type Model[S comparable] struct {
	Name string // "cas-register"
	Init S      // the state of a fresh object

	// Step applies an operation. out is nil if the outcome is unknown; any output is then allowed. If out is not a possible
	// output for in, Step returns an error with a clause about the object: "it holds 5".
	Step func(s S, in, out any) (S, error)

	// Branch replaces Step if an operation may lead to one of several states.
	Branch func(s S, in, out any) ([]S, error)

	// Key returns the object that an operation acts on. It is nil if there is only one object.
	Key func(in any) string

	// Say describes an operation: "read 3". If Say is nil, in and out are printed as they are.
	Say func(in, out any) string

	// Show describes a state, for pictures. If Show is nil, the state is printed as it is.
	Show func(s S) string

	// Binds declares dependencies. gives names the effects that an operation may have, and needs names the effects that its
	// output depends on. The checker relies on two properties:
	//   - An operation that gives nothing never changes the object.
	//   - A linearizable history stays linearizable when operations are removed, provided that all givers of each remaining
	//     need stay. Counterexamples are closed under this rule, so no operation is called impossible because its cause was
	//     left out.
	//
	// The need [Everything] depends on every operation that gives something. If Binds is nil, an operation is left out of
	// a counterexample only if the same operation still fails, in a state that the object really had. If that leaves many
	// operations, Report.Ops has only those around the failure.
	Binds func(in, out any) (gives, needs []string)

	// Overwrites means that an operation with an effect (see Binds) and a known output leads to a state that is
	// independent of the previous state, as a register write does. An output then depends only on the operations that
	// may have directly preceded it, which makes counterexamples much smaller.
	Overwrites bool

	// Opaque means that any operation may depend on any other, so that no operation can be left out of a counterexample. A
	// failure is then explained by the first operation that no order accepts, and has no picture.
	Opaque bool

	// Exact lists polynomial-time checks, which are tried in order before the search. Each check may decline a history
	// that it cannot decide.
	Exact []Exact

	named    bool // Say and Step name the key
	distinct bool // no two operations are equal

	// brief replaces Say in the reason of a failure. It is set if the errors of Step name the wrong part of the output.
	brief func(in any) string

	// disputed returns the parts of the object in which the result of an operation contradicts a state. It may be nil.
	disputed func(s S, o *Op) []string

	// part returns the index of the object that an operation acts on. It is set only if the model combines several
	// objects: see [joint].
	part func(in any) int
}

// Everything, as one of the needs that Model.Binds returns, makes an operation depend on all effects of all operations.
const Everything = "*"

// An Exact check decides some histories of one object without a search.
type Exact struct {
	Name string // "zones"
	// Check checks operations that are in call order and did not fail. It returns ok false to decline.
	Check func(ops []Op, b Budget) (f Finding, ok bool)
}

// A Finding is the result of an exact check.
type Finding struct {
	Verdict history.Verdict // Pass, Fail or Undetermined
	Reason  string          // why, unless it passed
	Ops     []int           // for a failure: positions in ops of operations that suffice to show it
	Steps   int             // search steps used, if any

	until  time.Duration // for a failure found by a search: operations called later are irrelevant
	cut    bool          // until is set
	closed bool          // Ops is already a complete counterexample
	named  []int         // positions of the operations that Model.words names, the impossible one first
	keys   []string      // the values and rows in dispute
	actual any           // for a failure that [judge] found by a search: that search's [found]

	anomaly string // see history.Result
}

// An Op is one operation. In and Out have the model's own types. A nil Out is an unknown output, so a
// history in which a successful read has a nil Out does not pass.
type Op struct {
	Index   int    // identifies it in a report
	Client  string // the caller; each operation with an empty name has a client of its own
	In, Out any
	Call    time.Duration
	Return  time.Duration // ignored where the outcome is unknown
	Outcome history.Outcome

	// Inferred means that the recorded outcome is unknown, and that the caller derived Outcome from other operations
	// on the same object. [Confirm] does not rely on that inference when it checks the object of a failure.
	Inferred bool

	node string // the node that the request was last sent to; "" if unknown
	told *told  // the original times; nil if Call and Return were not shifted
}

// From returns the Op for a history's operation, with the given model input and output. The output is discarded unless
// the operation is OK.
func From(o *history.Op, in, out any) Op {
	if o.Outcome != history.OK {
		out = nil
	}
	return Op{Index: o.Index, Client: o.Client, In: in, Out: out, Call: o.Call, Return: o.Return, Outcome: o.Outcome, node: o.Node}
}

// A Budget bounds the work on one object. The zero Budget has generous defaults. Steps and States are deterministic. Context
// and Race are not: with either, the verdict or the counterexample may differ between runs.
type Budget struct {
	Steps  int // operations tried; 0 is 20 million
	States int // stored search states of about 40 bytes; a long one counts once more per 256 bytes; 0 is 2 million

	// Context, if not nil, enforces a time or memory limit. When it is done, searches end as Undetermined with its cause.
	Context context.Context
	// Race runs Porcupine concurrently with a search that has not decided after 1/16 of its budget. The first result wins.
	Race bool
	// Confirm, if not nil, has Porcupine repeat the check afterwards, and collects its results. See [Confirm].
	Confirm *history.Confirmation
}

// over returns the context's cause if the context is done, and "" otherwise.
func (b Budget) over() string {
	if b.Context == nil || b.Context.Err() == nil {
		return ""
	}
	return context.Cause(b.Context).Error()
}

func (b Budget) orDefault() Budget {
	if b.Steps <= 0 {
		b.Steps = 20_000_000
	}
	if b.States <= 0 {
		b.States = 2_000_000
	}
	return b
}

// A Report is the judgement of a history.
type Report struct {
	Verdict history.Verdict // Pass, Undetermined or Fail; NotJudged if there were no operations
	Reason  string          // a sentence
	Ops     []int           // for a failure: indices of a shrunk counterexample, in call order; see also Model.Binds
	Key     string          // the object concerned, unless the history passed
	Engine  string          // what decided it: the name of an exact check, or "search"
	Steps   int             // operations tried by searches, over all objects

	anomaly  string // see history.Result
	offender *int
	times    []time.Duration
	keys     []string // see Finding.keys
	draw     func(w io.Writer) error
	example  []Op     // operations that are not linearizable on their own; nil for an Opaque model
	together []string // the keys of the objects that failed as one; nil if the object Key failed alone
}

// Result converts the report to a checker's result.
func (r Report) Result() history.Result {
	result := history.Result{Verdict: r.Verdict, Reason: r.Reason, Ops: r.Ops, Offender: r.offender, Times: r.times}
	result.Anomaly = r.anomaly
	result.Picture = r.draw
	if r.Key != "" {
		result.Keys = []string{r.Key}
	}
	result.Keys = append(result.Keys, r.keys...)
	return result
}

// blame records the operations and the keys that the reason of a failure names.
func (r *Report) blame(ops []Op, f Finding) {
	r.keys = f.keys
	if len(f.named) > 0 {
		r.offender, f.Ops = new(ops[f.named[0]].Index), f.named
	}
	for _, i := range f.Ops {
		if i < 0 || i >= len(ops) { // an exact check is broken, which Confirm reports
			continue
		}
		if o := &ops[i]; o.Outcome == history.Unknown {
			r.times = append(r.times, o.called())
		} else {
			r.times = append(r.times, o.over())
		}
	}
}

// Check checks operations against a model. The budget applies to each object. Objects are checked in parallel, but the report
// is the same as for a sequential check: it has the worst verdict and, among equals, the object that was called first.
func Check[S comparable](m Model[S], ops []Op, b Budget) Report {
	return CheckEach(func(string) Model[S] { return m }, ops, b)
}

// CheckEach is [Check] with a model for each key, for objects that start in different states. All models have the Key
// function of model(""). model may be called concurrently.
func CheckEach[S comparable](model func(key string) Model[S], ops []Op, b Budget) Report {
	b = b.orDefault()
	all := inOrder(ops)
	switch {
	case len(ops) == 0:
		return Report{Verdict: history.NotJudged, Reason: "there were no operations to judge"}
	case len(all) == 0:
		return Report{Verdict: history.Pass, Reason: fmt.Sprintf("all %d operations failed, so none took effect", len(ops))}
	}
	// If several clients return and call again at the same instant (a tie), first try just one order of those clients.
	// If that order does not pass, search all orders: first object by object, and then across the objects that ties
	// connect.
	turns, tangled := apart(all, true)
	r := check(model, turns, b)
	if tangled && r.Verdict != history.Pass {
		all, _ = apart(all, false)
		if r = check(model, all, b); r.Verdict == history.Pass {
			r = checkEntangled(model, all, b, r)
		}
	}
	if i := slices.IndexFunc(ops, lacksOutput); i >= 0 && r.Verdict == history.Pass {
		return Report{Verdict: history.Undetermined, Reason: fmt.Sprintf("operation %d succeeded, but its output is nil: "+
			"record the value that it returned, or an unknown outcome if its result was not observed", ops[i].Index)}
	}
	r.Reason += rejectedSource(r.example, ops)
	Confirm(model, ops, r, b)
	return r
}

// lacksOutput reports whether op is a successful read of a built-in model without a result, which no state contradicts.
func lacksOutput(op Op) bool {
	switch op.In.(type) {
	case Read, Value, Members, Contains, Entries, Dequeue, Pop:
		return op.Outcome == history.OK && op.Out == nil
	}
	return false
}

// check checks operations for which each client's order is already expressed, by timestamps or by the marks that
// [apart] sets.
func check[S comparable](model func(key string) Model[S], ops []Op, b Budget) Report {
	keys, parts := partition(model("").Key, ops)
	findings := make([]verdict, len(parts))
	var failed atomic.Int64 // nothing after the first failure matters
	failed.Store(int64(len(parts)))
	each(len(parts), func(i int) {
		if int64(i) > failed.Load() {
			return
		}
		m := model(keys[i])
		findings[i] = judge(&m, parts[i], b)
		if findings[i].Verdict == history.Fail {
			for at := failed.Load(); int64(i) < at && !failed.CompareAndSwap(at, int64(i)); at = failed.Load() {
			}
		}
	})

	worst, steps, n := 0, 0, 0
	for i := range findings[:min(int(failed.Load())+1, len(parts))] {
		steps += findings[i].Steps
		n += len(parts[i])
		if findings[i].Verdict > findings[worst].Verdict {
			worst = i
		}
	}
	f, m := findings[worst], model(keys[worst])
	r := Report{Verdict: f.Verdict, Reason: f.Reason, Engine: f.engine, Steps: steps}
	if f.Verdict == history.Pass {
		verb := "are"
		if n == 1 {
			verb = "is"
		}
		r.Reason = fmt.Sprintf("%d %s on %d %s %s linearizable as %s",
			n, plural.Noun(n, "operation"), len(parts), plural.Noun(len(parts), "object"), verb, m.Name)
		return r
	}
	r.Key = keys[worst]
	part := parts[worst]
	if f.Verdict == history.Fail {
		r.anomaly = f.anomaly
		for i := worst; i < len(parts) && r.anomaly == ""; i++ { // an early stale read must not hide a later phantom
			if other := model(keys[i]); other.hasPhantom(parts[i]) {
				r.anomaly = phantom
			}
		}
		if r.anomaly == "" && isPermanent(model, keys, parts, worst, b) {
			r.anomaly = permanent
		}
	}
	if f.Verdict == history.Fail && m.Opaque {
		r.blame(part, f.Finding)
		for _, i := range f.Ops {
			r.Ops = append(r.Ops, part[i].Index)
		}
	} else if f.Verdict == history.Fail {
		b.Race = false // an explanation tries many small parts
		e := m.explained(part, f.Finding, b)
		r.blame(e.of, e.why)
		for _, o := range e.cited {
			r.Ops = append(r.Ops, o.Index)
		}
		r.Reason, r.example = e.why.Reason, e.example
		r.draw = func(w io.Writer) error { return picture(&m, untied(part), untied(e.example), w) }
	}
	if r.Key != "" && !(m.named && f.Verdict == history.Fail) {
		r.Reason = r.Key + ": " + r.Reason
	}
	return r
}

// verdict is a finding with the engine that produced it.
type verdict struct {
	Finding
	engine string
}

// judge decides one object. It uses the first exact check that does not decline, or else a search. After 1/16 of its budget,
// the search pauses once to look for a small counterexample around the operation at which it is stuck.
func judge[S comparable](m *Model[S], ops []Op, b Budget) verdict {
	ties := slices.ContainsFunc(ops, func(o Op) bool { return o.tied() })
	for _, e := range m.Exact {
		if f, ok := e.Check(ops, b); ok && (!ties || f.Verdict == history.Fail) {
			return verdict{f, e.Name}
		}
	}
	first := b
	first.Steps /= 16
	f := m.search(ops, first)
	if f.Verdict == history.Undetermined && f.stuck >= 0 {
		steps := f.Steps
		if small, ok := m.refute(ops, f.stuck, first); ok {
			small.Steps += steps
			return verdict{small, "search"}
		}
		if b.Race && len(ops) <= raced && !ties {
			return m.race(ops, b, steps)
		}
		swept := false
		if m.Opaque {
			f, swept = m.sweep(ops, b)
		}
		if !swept {
			f = m.search(ops, b)
		}
		f.Steps += steps
	}
	if m.Opaque && f.Verdict == history.Fail {
		f.Ops = around(ops, f)
		f.Reason, f.named, f.keys = m.words(ops, f, true)
	} else if f.Verdict == history.Fail {
		f.actual = f
	}
	return verdict{f.Finding, "search"}
}

// raced is the maximum number of operations for a race with Porcupine, which is slow to stop on larger histories.
const raced = 5000

// race runs a search and Porcupine concurrently. steps is the number of search steps already used.
func (m *Model[S]) race(ops []Op, b Budget, steps int) verdict {
	if b.Context == nil {
		b.Context = context.Background()
	}
	ctx, stop := context.WithCancelCause(b.Context)
	defer stop(nil)
	b.Context = ctx
	other := make(chan history.Verdict, 1)
	go func() {
		v := m.porcupine(ops, b)
		if v != history.Undetermined {
			stop(errOther)
		}
		other <- v
	}()
	f := m.search(ops, b)
	f.Steps += steps
	if f.Verdict == history.Undetermined {
		if v := <-other; v != history.Undetermined {
			return verdict{Finding{Verdict: v, Steps: f.Steps}, "porcupine"}
		}
	}
	return verdict{f.Finding, "search"}
}

var errOther = errors.New("the other engine was faster")

// partition groups the operations that did not fail by key. Each part is in call order, and keys are in the order of their
// first operations.
func partition(key func(in any) string, ops []Op) (keys []string, parts [][]Op) {
	ops = inOrder(ops)
	if key == nil {
		if len(ops) == 0 {
			return nil, nil
		}
		return []string{""}, [][]Op{ops}
	}
	place := map[string]int32{}
	part := make([]int32, len(ops)) // of each operation
	var sizes []int
	last, p := "", int32(-1)
	for i := range ops {
		if k := key(ops[i].In); p < 0 || k != last {
			var known bool
			if p, known = place[k]; !known {
				p = int32(len(keys))
				place[k] = p
				keys, sizes = append(keys, k), append(sizes, 0)
			}
			last = k
		}
		part[i] = p
		sizes[p]++
	}
	if len(keys) == 1 {
		return keys, [][]Op{ops}
	}
	all := make([]Op, len(ops))
	parts = make([][]Op, len(keys))
	for p, n := range sizes {
		parts[p], all = all[:0:n], all[n:]
	}
	for i := range ops {
		parts[part[i]] = append(parts[part[i]], ops[i])
	}
	return keys, parts
}

// each calls do(0) to do(n-1) on one goroutine per processor. A panic is passed on to the caller.
func each(n int, do func(i int)) {
	workers := min(runtime.GOMAXPROCS(0), n)
	if workers < 2 {
		for i := range n {
			do(i)
		}
		return
	}
	var (
		next   atomic.Int64
		group  sync.WaitGroup
		broken = make(chan any, workers)
	)
	for range workers {
		group.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					broken <- p
				}
			}()
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	group.Wait()
	select {
	case p := <-broken:
		panic(p)
	default:
	}
}
