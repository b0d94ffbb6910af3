package multicloud

import (
	"errors"
	"fmt"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	p "faultlab/nodes/designs/multicloud"
	"faultlab/nodes/replicated"
)

// A resource is the state of one resource in the linearizability model.
type resource struct {
	generation uint64
	size       int
	deleted    bool
}

// The type on is the input of the linearizability model: a request and the name of its resource. A request of type
// [p.Key] represents a generation that the control plane started without a client's request.
type on struct {
	resource string
	request  any
}

// model returns the linearizability model of a resource. The control plane can start a generation without a client's
// request. If exact is true, the history must contain an operation for each such generation. If exact is false, the
// model allows a new generation at any time, and its state holds a lower bound on the current generation.
func model(exact bool) linear.Model[resource] {
	return linear.Model[resource]{
		Name: "a versioned resource",
		Key:  func(in any) string { return in.(on).resource },
		Say:  say,
		Step: func(s resource, in, out any) (resource, error) {
			before, request := s, in.(on).request
			if !exact && s.generation > 0 {
				s.generation = max(s.generation, impliedGeneration(s, request, out))
			}
			s, ok := step(s, request, out)
			switch {
			case ok:
				return s, nil
			case before.generation == 0:
				return before, errors.New("the resource does not exist")
			case before.deleted:
				return before, errors.New("the resource is deleted")
			}
			return before, fmt.Errorf("the resource is at generation %d with size %d", before.generation, before.size)
		},
		Binds: func(in, _ any) (gives, needs []string) {
			if _, reads := in.(on).request.(p.Get); !reads || !exact { // a read may raise the lowest generation
				gives = []string{"a change"}
			}
			return gives, []string{linear.Everything}
		},
	}
}

// impliedGeneration returns the generation that the resource must have had before the request, for the given reply to
// be valid. It returns 0 if the operation implies no generation.
func impliedGeneration(s resource, request, out any) uint64 {
	update, _ := request.(p.Update)
	switch out := out.(type) {
	case p.Is:
		return out.Generation
	case p.Updated:
		return out.Generation - 1
	case replicated.Refused:
		if out.Why == p.WhyChanged && update.If == s.generation {
			return s.generation + 1
		}
		return 0
	}
	return update.If // an update with an unknown outcome
}

// step applies a request to the model state s, and returns the next state. ok reports whether the given reply is valid
// in state s. The reply is nil if it is unknown.
func step(s resource, request, out any) (next resource, ok bool) {
	switch b := request.(type) {
	case p.Create:
		return resource{1, b.Size, false}, s.generation == 0
	case p.Get:
		is, _ := out.(p.Is)
		if s.deleted || is.State == "deleted" {
			return s, s.deleted && is.State == "deleted"
		}
		return s, is.Generation == s.generation && is.Size == s.size
	case p.Delete:
		s.deleted = true
		return s, true
	case p.Key:
		return resource{b.Generation, s.size, false}, !s.deleted && b.Generation == s.generation+1
	case p.Update:
		changed := b.If != 0 && b.If != s.generation
		if no, refused := out.(replicated.Refused); refused {
			return s, no.Why == p.WhyDeleted && s.deleted || no.Why == p.WhyChanged && changed
		}
		if s.deleted || changed {
			return s, out == nil
		}
		updated, _ := out.(p.Updated)
		return resource{s.generation + 1, b.Size, false}, out == nil || updated.Generation == s.generation+1
	}
	return s, false
}

// describe formats the reply to a Get, for use in a verdict's message.
func describe(is p.Is) string {
	if is.State == "deleted" {
		return `"deleted"`
	}
	return fmt.Sprintf("generation %d with size %d", is.Generation, is.Size)
}

func say(in, out any) string {
	switch b := in.(on).request.(type) {
	case p.Create:
		return fmt.Sprint("create with size ", b.Size)
	case p.Get:
		is, _ := out.(p.Is)
		return "read " + describe(is)
	case p.Key:
		return fmt.Sprint("start generation ", b.Generation)
	case p.Update:
		text := fmt.Sprint("update to size ", b.Size)
		if b.If != 0 {
			text += fmt.Sprint(" if at generation ", b.If)
		}
		switch out := out.(type) {
		case p.Updated:
			text += fmt.Sprint(", giving generation ", out.Generation)
		case replicated.Refused:
			text += fmt.Sprintf(", rejected with %q", out.Why)
		}
		return text
	}
	return "delete"
}

// view returns a function that converts an operation of the history to operations of the linearizability model. The map
// argument gives the resource name for the ID of each Create. It is needed when the reply to a Create was lost.
func view(made map[string]string) func(*history.Op) []linear.Op {
	return func(op *history.Op) []linear.Op {
		id := ""
		switch b := op.In.(type) {
		case p.Create:
			id = made[b.ID]
			if out, told := op.Out.(p.Accepted); told {
				id = out.Resource
			}
		case p.Get:
			if is, told := op.Out.(p.Is); told && is.AgeMs == 0 {
				id = b.Resource
			}
		case p.Update:
			id = b.Resource
			if no, refused := op.Out.(replicated.Refused); refused {
				if no.Why != p.WhyDeleted && no.Why != p.WhyChanged {
					return nil
				}
				read := linear.From(op, on{id, b}, nil)
				read.Out, read.Outcome = no, history.OK // the rejection is a read of the resource
				return []linear.Op{read}
			}
		case p.Delete:
			id = b.Resource
		case p.Key:
			id = fmt.Sprint("r", b.Resource)
		}
		if id == "" {
			return nil
		}
		return []linear.Op{linear.From(op, on{id, op.In}, op.Out)}
	}
}
