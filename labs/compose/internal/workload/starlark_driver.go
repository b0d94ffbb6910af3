package workload

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A starDriver is a [driver] whose final reads come from the "final" function of a Starlark model.
type starDriver struct {
	*driver
	model *starModel
	final func() ([]history.Jepsen, error)
}

func (m *starModel) newDriver(d definition, s settings, r *rand.Rand) *starDriver {
	next, final := m.program.Generator(r)
	// The model decides the mix of operations. So readShare generates the next operation in advance, and its result
	// says whether that operation is a read.
	var pending any
	d.generator = func(settings) generator {
		return generator{
			next: func(*labs.Client, class) any { return pending },
			readShare: func() float64 {
				const tries = 100 // for an operation whose function the client defines
				pending = nil
				for i := 0; i < tries && pending == nil; i++ {
					op, err := next()
					pending = m.body(s, op, err)
				}
				if pending != nil && m.class(pending) == reads {
					return 1
				}
				return 0
			},
		}
	}
	return &starDriver{newDriver(d, s, r), m, final}
}

// body returns the request of a generated operation, or nil if the client does not define it or the generator failed.
func (m *starModel) body(s settings, op history.Jepsen, err error) any {
	var args []byte
	if err == nil {
		args, err = new(history.Plain).Append(nil, op.Value)
	}
	if err != nil {
		m.bug.CompareAndSwap(nil, &err)
	}
	if err != nil || !s.defines(op.F) {
		return nil
	}
	return modelCall{F: op.F, Args: args}
}

// Next implements labs.Workload.
func (d *starDriver) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final && d.finisher == nil {
		f := &starFinal{driver: d, results: map[string]history.Op{}, sent: map[int]starRead{}, failures: map[nodes.ID]int{}}
		ops, err := d.final()
		if err != nil {
			d.model.bug.CompareAndSwap(nil, &err)
		}
		underLoad := map[string]bool{}
		for _, op := range d.ops {
			underLoad[encode(op.In)] = true
		}
		for _, op := range ops {
			call, defined := d.model.body(d.settings, op, nil).(modelCall)
			if !defined {
				continue
			}
			// A read that the model also generates under load must be current at all times.
			call.Polled = d.model.class(call) == reads && !underLoad[encode(call)]
			for _, node := range d.settings.Nodes {
				f.queue = append(f.queue, starRead{node, call})
				if call.Polled {
					f.polled = append(f.polled, starRead{node, call})
				}
			}
		}
		d.finisher = f
	}
	return d.driver.Next(c, phase)
}

// starFinal sends each final read to each node. It repeats a read that fails, and gives up on a node that keeps
// failing. It repeats the polled reads in rounds, until the model accepts them or the wait is over.
type starFinal struct {
	queue    []starRead
	sent     map[int]starRead // by client
	failures map[nodes.ID]int // consecutive

	driver    *starDriver
	polled    []starRead
	others    []history.Op          // the final operations that are not polled
	results   map[string]history.Op // the last successful poll, by node and request
	changed   bool                  // a result has changed since the model judged them
	rejected  bool                  // by the model, because of the results
	poller    *int                  // the only client that continues after the first round
	lastRound bool
}

type starRead struct {
	node nodes.ID
	body any
}

func (f *starFinal) next(client int) (labs.Request, bool) {
	if f.poller != nil && *f.poller != client {
		return labs.Request{}, false
	}
	var rest time.Duration
	if len(f.queue) == 0 && len(f.sent) == 0 && !f.lastRound && f.rejects() {
		f.lastRound = f.driver.reading.elapsed >= f.driver.settings.wait()
		f.queue = slices.Clone(f.polled)
		clear(f.failures)
		f.poller = &client
		rest = maxRest
	}
	for len(f.queue) > 0 {
		r := f.queue[0]
		if f.queue = f.queue[1:]; f.failures[r.node] < downAfter {
			f.sent[client] = r
			return labs.Request{Body: r.body, To: []nodes.ID{r.node}, Rest: rest}, true
		}
	}
	return labs.Request{}, false
}

func (f *starFinal) done(client int, op *history.Op) {
	r := f.sent[client]
	delete(f.sent, client)
	switch key := op.Node + encode(op.In); {
	case !isPoll(op):
		f.others = append(f.others, *op)
	case op.Outcome == history.OK:
		f.changed = f.changed || encode(f.results[key].Out) != encode(op.Out)
		f.results[key] = *op
	}
	if op.Outcome == history.OK {
		f.failures[r.node] = 0
		return
	}
	f.failures[r.node]++
	f.queue = append(f.queue, r)
}

func isPoll(op *history.Op) bool {
	call, _ := op.In.(modelCall)
	return call.Polled
}

// rejects reports whether the model accepts the history without the polled reads, but not with their last results.
func (f *starFinal) rejects() bool {
	fails := func(polls []history.Op) bool {
		ops := slices.Concat(f.driver.ops, f.others, polls)
		slices.SortFunc(ops, func(a, b history.Op) int { return a.Index - b.Index })
		j, _, err := f.driver.model.judge(&history.History{Ops: ops})
		return err == nil && j.Verdict == history.Fail
	}
	if f.changed {
		f.rejected = fails(slices.Collect(maps.Values(f.results))) && (f.rejected || !fails(nil))
		f.changed = false
	}
	return f.rejected
}

// timedPolls wraps the checker of a model, so that it also reports polled reads whose results came late.
func (s settings) timedPolls(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		var lacking *history.Op
		previous, repeated := map[string]*history.Op{}, false
		for i := range h.Ops {
			op := &h.Ops[i]
			if !isPoll(op) || op.Outcome != history.OK {
				continue
			}
			key := op.Node + encode(op.In)
			before := previous[key]
			if before != nil && encode(before.Out) != encode(op.Out) {
				lacking = before
			}
			repeated = repeated || before != nil
			previous[key] = op
		}
		if r.Verdict == history.Fail && repeated {
			r.Reason += s.waitAdvice(h)
		}
		return s.timed(r, h, lacking)
	})
}
