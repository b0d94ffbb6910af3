package workload

import (
	"math/rand/v2"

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
	return modelCall{op.F, args}
}

// Next implements labs.Workload.
func (d *starDriver) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final && d.finisher == nil {
		f := &starFinal{sent: map[int]starRead{}, failures: map[nodes.ID]int{}}
		ops, err := d.final()
		if err != nil {
			d.model.bug.CompareAndSwap(nil, &err)
		}
		for _, op := range ops {
			for _, node := range d.settings.Nodes {
				if body := d.model.body(d.settings, op, nil); body != nil {
					f.queue = append(f.queue, starRead{node, body})
				}
			}
		}
		d.finisher = f
	}
	return d.driver.Next(c, phase)
}

// starFinal sends each final read to each node. It repeats a read that fails, and gives up on a node that keeps
// failing.
type starFinal struct {
	queue    []starRead
	sent     map[int]starRead // by client
	failures map[nodes.ID]int // consecutive
}

type starRead struct {
	node nodes.ID
	body any
}

func (f *starFinal) next(client int) (labs.Request, bool) {
	for len(f.queue) > 0 {
		r := f.queue[0]
		if f.queue = f.queue[1:]; f.failures[r.node] < downAfter {
			f.sent[client] = r
			return labs.Request{Body: r.body, To: []nodes.ID{r.node}}, true
		}
	}
	return labs.Request{}, false
}

func (f *starFinal) done(client int, op *history.Op) {
	r := f.sent[client]
	if op.Outcome == history.OK {
		f.failures[r.node] = 0
		return
	}
	f.failures[r.node]++
	f.queue = append(f.queue, r)
}
