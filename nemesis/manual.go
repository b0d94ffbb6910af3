package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"faultlab/nodes"
)

// Manual is the kind of the actions that a person takes in the playground, besides the usual faults. A plan can have
// them, but no spec generates them, so [Kinds] omits the kind.
const Manual = "manual"

// The kind [Manual] with each of its forms, for [Fault.Is].
const (
	ManualRequest = Manual + ":request" // a client sends Fault.Request to the node in Fault.Nodes
	ManualIdle    = Manual + ":idle"    // the clients send no other requests; at time 0, it includes the warm-up
	ManualDrop    = Manual + ":drop"    // one message in flight is lost; see Fault.Message
	ManualHold    = Manual + ":hold"    // one message in flight arrives only when the fault is healed
)

var manual = Kind{
	Name:  Manual,
	About: "an action in the playground: a request, a pause of the load, or the loss or delay of one message",
	Forms: []string{"request", "idle", "drop", "hold"},
	Works: anywhere,
	Draw:  func(*rand.Rand, Ground, string) Fault { return Fault{} },
	Refuses: func(cluster any, f Fault) string {
		if f.intercepts() && (!has[interceptor](cluster) || has[Opaque](cluster)) {
			return "only the simulator can drop or hold one message, and only between nodes that exchange messages"
		}
		return ""
	},
	Check:  checkManual,
	Inject: injectManual,
}

// An interceptor is a cluster that can take the nth message in flight off a link.
type interceptor interface {
	Intercept(link nodes.Link, nth int, hold bool) (release func(), found bool)
}

func (f Fault) intercepts() bool { return f.Is(ManualDrop) || f.Is(ManualHold) }

func checkManual(f Fault) error {
	switch {
	case f.Form == "":
		return errors.New(`it needs a "form": request, idle, drop or hold`)
	case f.Is(ManualRequest) && (len(f.Nodes) != 1 || f.Request == ""):
		return errors.New(`it needs a "request", and one node in "nodes"`)
	case f.intercepts() && (len(f.Links) != 1 || f.Message < 1):
		return errors.New(`it needs one link in "links", and a "message" of 1 or more`)
	}
	return nil
}

func injectManual(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	healing := func(undo func()) func(context.Context) error {
		return func(context.Context) error { undo(); return nil }
	}
	switch {
	case f.intercepts():
		link := f.Links[0]
		release, found := t.Cluster.(interceptor).Intercept(link, f.Message, f.Is(ManualHold))
		if !found {
			return noHeal, Strike{Why: fmt.Sprintf("no such message was in flight from %s to %s", link.From, link.To)}, nil
		}
		return healing(release), Strike{Hurts: f.Links, Took: true}, nil
	case t.Request == nil:
		return noHeal, Strike{Why: "the run has no clients"}, nil
	case f.Is(ManualIdle):
		return healing(t.Idle()), Strike{Took: true, late: func(*Strike) {}}, nil // late keeps it active without a target
	}
	why := t.Request(f.Nodes[0], f.Request)
	return noHeal, Strike{Took: why == "", Why: why}, nil
}
