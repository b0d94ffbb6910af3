package labstest

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// misuses maps each kind of fault that acts on clients or admin requests, and not on the runtime, to a function that
// checks the clients' history during one such fault.
var misuses = map[string]func(t *testing.T, run *labs.Run, f nemesis.Fault, w history.Window){
	"ops":              operated,
	"membership":       operated,
	"client-crash":     crashed,
	"duplicate-submit": nil, // Misuse checks all of its windows together
}

// Misuse performs one run on a runtime with every form of every client fault and admin operation, and checks what the clients
// saw.
func Misuse(t *testing.T, start func(nodes.Spec) (labs.Cluster, error)) {
	lab := Lab()
	ground := nemesis.Ground{Topology: topology()}
	for _, o := range lab.Operations {
		ground.Operations = append(ground.Operations, nemesis.Operation{Kind: o.Kind, Name: o.Name, Aims: o.Aims(topology())})
	}
	const every, long = 900 * time.Millisecond, 600 * time.Millisecond
	var plan nemesis.Schedule
	for _, k := range nemesis.Kinds {
		if _, ours := misuses[k.Name]; !ours {
			continue
		}
		forms := k.Forms
		if k.Open {
			forms = []string{"move"}
		}
		for i, form := range forms {
			f := k.Draw(rand.New(rand.NewPCG(uint64(i), 2)), ground, form)
			if f.Kind == "" {
				t.Fatalf("the five-node test topology has no target for %s:%s", k.Name, form)
			}
			f.At, f.For = time.Duration(len(plan))*every, long
			plan = append(plan, f)
		}
	}
	run, err := labs.Do(context.Background(), lab, labs.Options{Seed: 1, Time: time.Duration(len(plan)) * every, Plan: plan, Start: start})
	if err != nil {
		t.Fatal(err)
	}
	if len(run.History.Windows) != len(plan) {
		t.Fatalf("got %d windows for %d faults", len(run.History.Windows), len(plan))
	}
	doubled := 0
	for i, w := range run.History.Windows {
		f := plan[i]
		if !w.Took || w.Kind != f.Kind || w.Form != f.Form {
			t.Errorf("the fault %v has the window %+v", f, w)
			continue
		}
		if see := misuses[f.Kind]; see != nil {
			t.Run(f.Kind+":"+f.Form, func(t *testing.T) { see(t, run, f, w) })
			continue
		}
		n := 0
		for _, op := range run.History.Ops {
			if op.In == (tick{}) && within(w, op) && hits(w, op) {
				n++
			}
		}
		if n == 0 {
			t.Errorf("no request was sent during %v", f)
		}
		doubled += n
	}
	asked, got := 0, map[string]int{}
	for _, op := range run.History.Ops {
		switch out := op.Out.(type) {
		case told:
			got[op.Node] = max(got[op.Node], out.Ticks)
			if op.Phase == history.Final && out.Seat != "home" && op.Node == "a1" {
				t.Errorf("an admin operation was not undone: the stored name is %q", out.Seat)
			}
		default:
			if op.In == (tick{}) {
				asked++
			}
		}
	}
	sum := 0
	for _, n := range got {
		sum += n
	}
	if sum != asked+doubled {
		t.Errorf("clients sent %d ticks, %d of them during duplicate-submit, but the nodes counted %d", asked, doubled, sum)
	}
}

// within reports whether an operation was called while a fault was active.
func within(w history.Window, op history.Op) bool { return w.Start <= op.Call && op.Call < w.End }

// hits reports whether a fault hit the client of an operation.
func hits(w history.Window, op history.Op) bool {
	name, _, _ := strings.Cut(op.Client, ".")
	return slices.Contains(w.Nodes, name)
}

// operated checks that a client saw the effect of an admin operation during its window.
func operated(t *testing.T, run *labs.Run, f nemesis.Fault, w history.Window) {
	for _, op := range run.History.Ops {
		if out, ok := op.Out.(told); ok && op.Node == "a1" && within(w, op) && out.Seat == f.Kind+":"+f.Form {
			return
		}
	}
	t.Error("no client saw the effect of the admin operation")
}

// crashed checks a client crash: the crashed clients send nothing, the others continue, and the crashed ones resume afterwards.
func crashed(t *testing.T, run *labs.Run, f nemesis.Fault, w history.Window) {
	dead, others, after := 0, 0, 0
	for _, op := range run.History.Ops {
		switch {
		case within(w, op) && op.Call > w.Start && hits(w, op):
			dead++
		case within(w, op):
			others++
		case op.Call >= w.End && hits(w, op):
			after++
		}
		if hits(w, op) && op.Call < w.Start && op.Return > w.Start {
			t.Errorf("operation %d continued after its client crashed", op.Index)
		}
	}
	if dead > 0 || (others > 0) == (f.Form == "all") || after == 0 {
		t.Errorf("operations: %d by crashed clients, %d by other clients, %d by crashed clients after their restart",
			dead, others, after)
	}
}

// Lab returns a test lab whose nodes only report what happened to them (see [System]). Its clients send "tick"
// requests, which increment a counter, and reads.
func Lab() labs.Lab {
	operation := func(kind, name string) labs.Operation {
		return labs.Operation{
			Kind: kind, Name: name, About: "store a name on one node",
			Aims: func(nodes.Topology) []nemesis.Aim { return []nemesis.Aim{{Group: "G", Nodes: []nodes.ID{"a1"}}} },
			Do:   func(nemesis.Aim) any { return seat{kind + ":" + name} },
			Undo: func(nemesis.Aim) any { return seat{"home"} },
			Ask:  func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
		}
	}
	return labs.Lab{
		Name: "witness", About: "nodes that report the faults that they observe", System: System(),
		Topology:   func(int) (nodes.Topology, error) { return topology(), nil },
		Workload:   func(nodes.Topology, *rand.Rand) labs.Workload { return &load{read: map[nodes.ID]int{}} },
		Outcome:    func(any, any) history.Outcome { return history.OK },
		Guarantees: func(nodes.Topology) []labs.Guarantee { return nil },
		Operations: []labs.Operation{
			operation("ops", "move"), operation("membership", "add"), operation("membership", "remove"), operation("membership", "replace"),
		},
		Defaults: labs.Defaults{Clients: 12, Rate: 200, WarmUp: time.Second, Calm: time.Second},
	}
}

// A load is the workload of [Lab]. Clients alternate between "tick" and "read" requests, and rotate over the nodes. In
// the final phase each client reads every node.
type load struct{ read map[nodes.ID]int }

func (l *load) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	ids := topology().IDs()
	at := int(c.Number/2) % len(ids)
	if phase == history.Final {
		if at = l.read[c.ID]; at == len(ids) {
			return labs.Request{}, false
		}
	}
	r := labs.Request{Body: tick{}, To: append(slices.Clone(ids[at:]), ids[:at]...)}
	if phase == history.Final || c.Number%2 == 0 {
		r.Body = read{}
	}
	return r, true
}

func (l *load) Done(c *labs.Client, op *history.Op) {
	if op.Phase == history.Final && op.Outcome == history.OK {
		l.read[c.ID]++
	}
}
