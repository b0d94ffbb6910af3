package edge

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wasm"
)

const (
	// StepsMost is what all runs of a request may take together.
	StepsMost = 1_000_000
	stepTakes = 15 * time.Nanosecond // for which it holds a slot
	wasmMost  = 256 << 10            // bytes of a module
	depthMost = 4                    // of calls that lead to each other
	pages     = 64                   // of memory, which are 4 MiB
)

// Limits on the imports of one run, whose work costs no steps. A guest that exceeds a limit traps.
const (
	importsMax       = 10_000
	argumentBytesMax = 4 << 20 // all keys, written values and texts of calls
)

// host is what guests may import. What they are given is a function of their request and of the answers that they have had.
var host = &wasm.Host{Module: "edge", Imports: []string{"kv_get", "kv_put", "call", "get", "set"}, Pages: pages}

// A task is a request that a guest works on. Where it asks for something that is not at hand its run ends; it is run again,
// with all answers that it has had, and being deterministic comes to the same place.
type task struct {
	tenant string
	id     string
	depth  int
	body   string // of a request
	method string // of an object
	arg    int64
	object *Object // nil: it works on none
	test   bool    // nothing comes of it but whether it answers

	module  *wasm.Module
	version uint64
	steps   uint64
	had     []had        // answers, in their order
	told    map[Call]had // what its calls were answered, which are done once: a task that takes its place need not ask again

	// What the last run has done.
	puts   []KVPut
	sets   map[string][]byte
	next   int
	calls  int
	wants  *Call
	answer string
	result int64
	why    string // it is refused
	late   string // it cannot be done now
}

// had is an answer that a guest has had.
type had struct {
	text  string
	there bool
}

// run runs the guest once.
func (p *pop) run(t *task) {
	t.puts, t.sets, t.next, t.calls, t.wants = nil, map[string][]byte{}, 0, 0, nil
	r := &wasm.Run{Steps: uint32(StepsMost - min(t.steps, StepsMost)), Memory: &p.memory}
	imports, argumentBytes := 0, 0
	r.Import = func(name string, a, b []byte) int32 {
		imports++
		argumentBytes += len(a)
		if name == "kv_put" || name == "set" {
			argumentBytes += len(b)
		}
		if imports > importsMax || argumentBytes > argumentBytesMax {
			panic(errors.New("it exceeds the limits on imports"))
		}
		if p.bug == stepsPerImport {
			r.Renew()
		}
		return p.answer(r, t, name, a, b)
	}
	var err error
	if t.method != "" {
		t.result, err = r.Method(t.module, t.method, t.arg)
	} else {
		var answer []byte
		answer, err = r.Handle(t.module, "handle", []byte(t.body))
		t.answer = strings.ToValidUTF8(string(answer), "?")
	}
	t.steps += r.Took
	if err != nil && !errors.Is(err, wasm.ErrLeft) {
		t.why, t.sets, t.puts = err.Error(), nil, nil
	}
}

// answer is what a guest gets from an import: the length of what is there, which is written to b as far as it fits, or -1.
func (p *pop) answer(r *wasm.Run, t *task, name string, a, b []byte) int32 {
	give := func(text string, there bool) int32 {
		if !there {
			return -1
		}
		copy(b, text)
		return int32(len(text))
	}
	switch name {
	case "kv_put":
		if len(a) > intake.NameBytes || len(b) > valueBytesMax {
			panic(errors.New("its key or value is too long"))
		}
		t.puts = append(t.puts, KVPut{t.tenant, strings.ToValidUTF8(string(a), "?"), strings.ToValidUTF8(string(b), "?")})
		return 0
	case "kv_get":
		for _, w := range slices.Backward(t.puts) {
			if w.Key == string(a) {
				return give(w.Value, true)
			}
		}
	case "get", "set":
		if t.object == nil {
			panic(errors.New("it works on no object"))
		}
		if name == "set" {
			t.sets[string(a)] = slices.Clone(b)
			return 0
		}
		value, there := t.sets[string(a)]
		if !there {
			value, there = t.object.Values[string(a)]
		}
		return give(string(value), there)
	case "call":
		t.calls++
	}
	if t.next == len(t.had) {
		if name == "call" {
			t.wants = t.read(string(a))
			r.Leave()
		}
		v, there := p.world.Values[t.tenant+"/"+string(a)]
		t.had = append(t.had, had{v.Text, there})
	}
	t.next++
	return give(t.had[t.next-1].text, t.had[t.next-1].there)
}

// read reads a guest's call: "o3 add 1".
func (t *task) read(text string) *Call {
	part := strings.Fields(text)
	if len(part) != 3 || t.test || t.depth >= depthMost {
		panic(errors.New("it makes a call that cannot be"))
	}
	arg, err := strconv.ParseInt(part[2], 10, 64)
	if err != nil {
		panic(err)
	}
	join := "/"
	if _, number, _ := strings.Cut(t.id, ":"); strings.Contains(number, "/") {
		join = "."
	}
	return &Call{Tenant: t.tenant, Object: part[0], ID: t.id + join + strconv.Itoa(t.calls), Method: part[1], Arg: arg, Depth: t.depth + 1}
}

// work has a guest do a task, and calls then when it is done. It holds a slot while it computes, and none while it waits.
func (p *pop) work(env nodes.Env, t *task, then func(nodes.Env, *task)) {
	if t.module == nil {
		s, there := p.serves[t.tenant]
		if !there {
			t.late = "this PoP knows no release of that tenant"
			then(env, t)
			return
		}
		t.module, t.version = s.module, s.version
	}
	p.compute(env, func() time.Duration {
		before := t.steps
		p.run(t)
		return time.Duration(t.steps-before) * stepTakes
	}, func(env nodes.Env) {
		if t.wants == nil {
			then(env, t)
			return
		}
		env.Reached("edge: a guest was run again with an answer that it had asked for")
		if known, told := t.told[*t.wants]; told {
			t.had = append(t.had, known)
			p.work(env, t, then)
			return
		}
		p.call(env, *t.wants, func(env nodes.Env, answer any) {
			var said had
			switch b := answer.(type) {
			case Answered:
				said = had{strconv.FormatInt(b.Result, 10), true}
			case replicated.Refused:
			default:
				t.late = "an object that it calls does not answer"
				then(env, t)
				return
			}
			t.had = append(t.had, said)
			if t.told != nil {
				t.told[*t.wants] = said
			}
			p.work(env, t, then)
		})
	})
}

// served is a release that this PoP has prepared.
type served struct {
	module  *wasm.Module
	version uint64
}

// prepare compiles a release and asks its test request. Why says why it is not to be served.
func (p *pop) prepare(env nodes.Env, tenant string, r Release) (s served, why string) {
	if s, ready := p.prepared[r.Version]; ready {
		return s, ""
	}
	m, err := compile(r.Wasm)
	if err != nil {
		return s, "invalid"
	}
	t := &task{tenant: tenant, body: r.Test, module: m, test: true}
	s = served{m, r.Version}
	if p.run(t); t.why != "" {
		env.Emit(Failed{r.Version, t.why})
		return s, t.why
	}
	maps.DeleteFunc(p.prepared, func(v uint64, _ served) bool { return v+preparedMost < r.Version })
	p.prepared[r.Version] = s
	return s, ""
}

// compile compiles a tenant's module. A malformed module can make a decoder panic, which must not stop the PoP.
func compile(text []byte) (m *wasm.Module, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("compile a module: %v", cause)
		}
	}()
	return host.Compile(text)
}

const preparedMost = 20 // versions back for which a PoP keeps what it has prepared
