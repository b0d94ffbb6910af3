package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// ops is the kind of fault that requests an admin operation. Its forms are the operations that the lab declares.
var ops = Kind{
	Name:   "ops",
	Code:   "OP",
	About:  "an admin operation of the system is requested, such as a leader transfer; ops:NAME selects one",
	Open:   true,
	Works:  anywhere,
	Lacks:  lacksOperation("ops", "this system has no admin operations"),
	Check:  needForm,
	Inject: operate,
	Draw:   func(r *rand.Rand, g Ground, form string) Fault { return operation(r, g, "ops", form) },
}

// The values of [Fault.Operator].
const (
	// Abandons stops requesting the operation when the fault ends. The run's workload sends no admin actions, because
	// a later procedure could repair the effects of an unfinished one.
	Abandons = "abandons"
	// Repeats sends each request to two nodes at once, and once more after the acknowledgement.
	Repeats = "repeats"
	// Hurries ends the fault, and so starts the undo, as soon as the operation is acknowledged.
	Hurries = "hurries"
)

// checkOperator returns an error if f.Operator is invalid.
func (f Fault) checkOperator() error {
	switch {
	case f.Operator == "":
		return nil
	case f.Kind != ops.Name && f.Kind != membership.Name:
		return errors.New(`only ops and membership take "operator"`)
	case !slices.Contains([]string{Abandons, Repeats, Hurries}, f.Operator):
		return fmt.Errorf("there is no operator %q: use %s, %s or %s", brief(f.Operator), Abandons, Repeats, Hurries)
	}
	return nil
}

func (o Operation) requestedBy(f Fault) bool { return o.Kind == f.Kind && o.Name == f.Form }

// anywhere always returns true. It is used as Kind.Works by the kinds of fault that every runtime supports.
func anywhere(any) bool { return true }

func lacksOperation(kind, sentence string) func(Ground) string {
	return func(g Ground) string {
		if slices.ContainsFunc(g.Operations, func(o Operation) bool { return o.Kind == kind && len(o.Aims) > 0 }) {
			return ""
		}
		return sentence
	}
}

func needForm(f Fault) error {
	if f.Form == "" {
		return errors.New(`the fault names no admin operation: set "form" to the name of one`)
	}
	return nil
}

// operation generates a fault for a random operation that has this kind, this name ("" for any) and at least one target.
func operation(r *rand.Rand, g Ground, kind, name string) Fault {
	able := only(g.Operations, func(o Operation) bool {
		return o.Kind == kind && (name == "" || name == o.Name) && len(o.Aims) > 0
	})
	if len(able) == 0 {
		return Fault{}
	}
	o := able[r.IntN(len(able))]
	aim := o.Aims[r.IntN(len(o.Aims))]
	return Fault{Kind: kind, Form: o.Name, Group: aim.Group, Nodes: aim.Nodes}
}

// operations returns the names of a kind's operations.
func (g Ground) operations(kind string) []string {
	var names []string
	for _, o := range g.Operations {
		if o.Kind == kind {
			names = append(names, o.Name)
		}
	}
	return names
}

// takes returns how long the operation of f may need, or 0 if that is not declared or f is not an operation.
func (g Ground) takes(f Fault) time.Duration {
	for _, o := range g.Operations {
		if o.requestedBy(f) {
			return o.Takes
		}
	}
	return 0
}

// possible returns an error if the operation of f does not exist or cannot be applied to the target of f.
func (g Ground) possible(f Fault) error {
	names := g.operations(f.Kind)
	if !slices.Contains(names, f.Form) {
		return fmt.Errorf("there is no operation %q: use one of [%s]", f.Form, strings.Join(names, ", "))
	}
	var can []string
	for _, o := range g.Operations {
		if !o.requestedBy(f) {
			continue
		}
		for _, a := range o.Aims {
			if a.Group == f.Group && slices.Equal(a.Nodes, f.Nodes) {
				return nil
			}
			if len(can) < 5 {
				can = append(can, fmt.Sprintf("group: %s, nodes: [%s]", a.Group, join(a.Nodes)))
			}
		}
	}
	return fmt.Errorf("%s cannot be applied to group %q and nodes [%s]; valid targets include %s",
		f.Form, f.Group, join(f.Nodes), strings.Join(can, "; "))
}

// Requested is the prefix of Strike.Why for an admin operation that was sent to the system and did not complete. Run
// folders store this text, so it must not change.
const Requested = "it was asked for"

// operate requests the admin operation of f. Healing the fault requests that the operation be undone.
func operate(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	if t.Operate == nil {
		return noHeal, Strike{Why: "nobody can ask for it here"}, nil
	}
	took, because := false, Requested+" and not yet done"
	t.Operate(f, false, func(why string) {
		took, because = why == "", why
		if took && f.Operator == Hurries && t.end != nil {
			t.After(0, t.end)
		}
	})
	w := Strike{Nodes: f.Nodes, late: func(s *Strike) { s.Took, s.Why, s.Requested = took, because, !took }}
	if f.Kind == "membership" { // some of these nodes are not members of the group during the change
		w.Down = f.Nodes
	}
	healed := false
	return func(context.Context) error {
		if !healed {
			healed = true
			t.Operate(f, true, func(string) {})
		}
		return nil
	}, w, nil
}
