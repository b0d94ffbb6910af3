package edge

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/internal/wasm"
	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

const (
	// StepsMost is the maximum number of steps (function calls and loop iterations) that a tenant's program may take
	// for one request, including its reruns after nested calls.
	StepsMost = 1_000_000
	stepTakes = 15 * time.Nanosecond // the simulated time for which one step occupies a slot
	wasmMost  = 256 << 10            // maximum size of a module, in bytes
	depthMost = 4                    // maximum depth of nested calls
	pages     = 64                   // maximum memory of a guest, in WebAssembly pages: 4 MiB
)

// Limits on the import calls of one run, which are needed because the work of an import costs no steps. A guest that
// exceeds a limit traps.
const (
	importsMax       = 10_000
	argumentBytesMax = 4 << 20 // total size of all keys, written values and texts of calls
)

// host declares the functions that guests may import. They offer no clock and no randomness, so a run depends only on
// its request and on the results of its earlier imports.
var host = &wasm.Host{Module: "edge", Imports: []string{"kv_get", "kv_put", "call", "get", "set"}, Pages: pages}

// A task is one request to a tenant's program (the guest). When the guest calls an object, its run ends. Once the
// result has arrived, the guest is run again from the start, and all earlier results are replayed. The guest is
// deterministic, so it reaches the same point and continues.
type task struct {
	tenant string
	id     string
	depth  int
	body   string // the input of an invocation
	method string // the method of a call to an object; "" for an invocation
	arg    int64
	object *Object // the state of the called object; nil for an invocation
	test   bool    // this is a release's test request; only its success matters

	module  *wasm.Module
	version uint64
	steps   uint64
	had     []had        // the results of the kv_get and call imports so far, in order
	told    map[Call]had // the results of nested calls, which a retry of this task reuses instead of calling again

	// The effects and the result of the last run.
	puts   []KVPut
	sets   map[string][]byte
	next   int
	calls  int
	wants  *Call
	answer string
	result int64
	why    string // the reason for a permanent refusal
	late   string // the reason for a temporary failure
}

// A had is the recorded result of a key-value read or an object call by a tenant's program. The field named there is
// false if the key does not exist or the call was refused.
type had struct {
	text  string
	there bool
}

// run executes the tenant's program once and stores the effects in t. All executions for t share a budget of StepsMost
// steps. If the program fails, its writes are discarded.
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

// answer executes a host function that the tenant's program has imported. The parameter name selects the function, and
// the byte slices are its arguments. A write returns 0. A read or a call copies its result into b, truncated to fit,
// and returns the untruncated length. It returns -1 if there is no result.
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
		// A guest reads its own writes, although they are not committed until it has finished.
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
	// No earlier run has reached this import. A call ends the run until its result arrives. A read is recorded, so that
	// a rerun sees the same value even if the PoP's replica has changed.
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

// read parses a call that a tenant's program makes, such as "o3 add 1". It derives the call's ID from t.id. It panics
// if the text is malformed, if t is a test request, or if calls are nested too deeply. The panic makes the program
// trap.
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

// work runs a task to completion, including its nested calls, and passes the finished task to the callback. The task
// occupies one of the PoP's execution slots while the tenant's program runs. It frees the slot while it waits for a
// nested call.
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

// A served holds the compiled module and the version of a release that this PoP can run.
type served struct {
	module  *wasm.Module
	version uint64
}

// prepare compiles a release and runs its test request. why is the reason for which the release must not be served, or
// "" if it passed.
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

const preparedMost = 20 // a PoP keeps prepared releases up to this many versions before the one it prepares
