package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/controlplane"
	"faultlab/nodes/replicated"
)

// mostUnits is the size of the largest valid call.
const mostUnits = p.Able / 2

// withoutRegion removes the region from a service name: it returns "/s1" for "A/s1". It accepts the empty string,
// because a manually sent request may contain any name.
func withoutRegion(service string) string { return service[min(1, len(service)):] }

// possible reports whether a Want request is valid in a region with the given number of machines. It ignores the
// condition Want.If. The volume list must match the workload's list: it must be empty for the low-priority service, and
// must contain only v1 for any other service.
func possible(w p.Want, machines int) bool {
	own := []string{"v1"} // the volumes of the service
	if withoutRegion(w.Service) == bronze {
		own = nil
	}
	class := w.Class == "gold" || w.Class == "bronze" && w.Min == 0
	replicas := 0 <= w.Min && max(1, w.Min) <= w.Max && w.Max <= machines
	size := 1 <= w.Size && w.Size <= p.Room
	return class && replicas && size && slices.Equal(w.Volumes, own)
}

// invalid reports whether a request must be rejected. It always returns false for a Want request; use possible() to
// validate a Want.
func invalid(request any) bool {
	known := func(service string) bool { return sizes[withoutRegion(service)] > 0 }
	switch in := request.(type) {
	case p.Call:
		return in.Units < 1 || in.Units > mostUnits
	case p.Store:
		return in.ID == ""
	case p.Why:
		return !known(in.Service)
	case p.Drill:
		return in.ID == "" || !known(in.Service)
	case p.Drain:
		return strings.HasSuffix(string(in.Machine), "m99")
	case p.Switch:
		return !slices.Contains(switches, in.What)
	case p.Enact:
		return true
	}
	return false
}

// misdirected reports whether a request went to a kind of node that does not serve it. The workload never chooses such
// a node, but a person in the playground can.
func misdirected(op *history.Op) bool {
	switch op.In.(type) {
	case p.Call, p.Store, p.Read, p.Wear:
		return !isMachine(op.Node)
	case p.Fleet:
		return isMachine(op.Node)
	}
	return false
}

// wrongAnswer describes the violation if a request other than a Want was wrongly accepted, rejected or ignored.
// Otherwise it returns "".
func (f *facts) wrongAnswer(op *history.Op) string {
	refusal, rejected := op.Out.(replicated.Refused)
	_, ignorable := op.In.(p.Enact) // Enact is internal, so a node may ignore it from a client
	faultFree := judging.FaultFree{Of: judging.Harmful, Grace: f.settle + 2*time.Second}
	switch wrong := invalid(op.In); {
	case rejected && !wrong && !misdirected(op):
		return fmt.Sprintf("is valid, but was rejected with %q", refusal.Why)
	case wrong && op.Outcome == history.OK:
		return "is invalid, but was accepted"
	case wrong && op.Out == nil && !ignorable && faultFree.Between(f.h, op.Call, op.Call+time.Second):
		return "is invalid, but got no rejection, although no fault was active"
	}
	return ""
}

func refuses(f *facts) history.Result {
	accepted, rejected := 0, 0
	last := map[string]uint64{} // by service: the generation of the last accepted want
	unsure := map[string]bool{} // by service: a want with an unknown outcome may still take effect
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, wants := op.In.(p.Want)
		if !wants {
			if what := f.wrongAnswer(op); what != "" {
				return judging.WrongReply(op, "%s", what)
			}
			continue
		}
		valid, since := possible(in, len(f.layout.Machines[op.Region])), last[in.Service]
		switch out := op.Out.(type) {
		case p.Wanted:
			switch {
			case !valid:
				return judging.WrongReply(op, "is invalid, but was accepted")
			case in.If != 0 && in.If != since:
				return judging.WrongReply(op, "was conditional on generation %d of service %s, but was accepted at generation %d",
					in.If, in.Service, since)
			case out.Generation <= since:
				return judging.WrongReply(op,
					"got generation %d of service %s, although an earlier update had already got generation %d",
					out.Generation, in.Service, since)
			}
			accepted++
			last[in.Service] = out.Generation
		case replicated.Refused:
			if valid && (in.If == 0 || in.If == since && !unsure[in.Service]) {
				return judging.WrongReply(op, "is valid, but was rejected with %q", out.Why)
			}
			rejected++
		default:
			unsure[in.Service] = true
		}
	}
	r := history.Passed("%s were accepted and %d rejected, all correctly",
		plural.Count(accepted, "service update"), rejected)
	r = judging.Enough(r, rejected, 5, "service updates were rejected")
	return judging.Enough(r, accepted, 5, "service updates were accepted")
}
