package edge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	p "faultlab/nodes/designs/edge"
	"faultlab/nodes/replicated"
)

const trap = "trap" // the reason in the refusal of a request whose guest trapped

// due returns the expected reason for refusing a request, or "" if the request should succeed.
func due(in any) string {
	switch in := in.(type) {
	case p.Invoke:
		switch {
		case !named(in.ID) || strings.Contains(in.ID, "/"):
			return "invalid"
		case begins(in, calls) && !callable(in.Body):
			return trap
		case in.Tenant != runaway:
			return ""
		case begins(in, hoards):
			return "memory"
		}
		return "steps"
	case p.Call:
		if !named(in.ID) || in.Method == "" {
			return "invalid"
		}
	case p.Move:
		if in.To == nowhere {
			return "there is no region " + nowhere
		}
	case p.Deploy:
		switch {
		case !strings.HasPrefix(string(in.Wasm), "\x00asm"):
			return "invalid"
		case slices.Equal(in.Wasm, module(tested)):
			return trap
		}
	}
	return ""
}

// callable reports whether the body of an invocation is a well-formed call to an object. For example, "c o3 add 1"
// calls the method "add" of the object o3 with the argument 1.
func callable(body string) bool {
	part := strings.Fields(body)
	_, err := strconv.ParseInt(part[len(part)-1], 10, 64)
	return len(part) == 4 && err == nil
}

// unknowing lists the reasons that a PoP gives when it lacks the control nodes' data, because it has just started or
// has lost its disk.
var unknowing = []string{"this PoP has not heard of core yet", "this PoP knows no release of that tenant"}

// forgot reports whether a fault destroyed data on any node before op returned. Any PoP may have served op, so the node
// does not matter.
func (f *facts) forgot(op *history.Op) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return judging.LosesData.Has(w.Kind) && w.Start <= op.Return
	})
}

// hadRelease reports whether the PoP that received op must already have a release of op's tenant. That requires a
// deployment that was acknowledged more than shownWithin before op started. Unless the deployment was in the warm-up
// phase, the PoP must also have been unaffected by faults at the time of the acknowledgement.
func (f *facts) hadRelease(op *history.Op) bool {
	tenant := objectsOf
	if in, invokes := op.In.(p.Invoke); invokes {
		tenant = in.Tenant
	}
	return slices.ContainsFunc(f.h.Ops, func(o history.Op) bool {
		d, deploys := o.In.(p.Deploy)
		return deploys && d.Tenant == tenant && o.Outcome == history.OK && o.Return+shownWithin < op.Call &&
			(o.Phase == history.WarmUp || f.unaffected(op.Node, op.Return))
	})
}

// named reports whether an ID has the form CALLER:NUMBER, with an optional suffix after a slash.
func named(id string) bool {
	caller, rest, _ := strings.Cut(id, ":")
	number, _, _ := strings.Cut(rest, "/")
	return caller != "" && number != "" && strings.Trim(number, "0123456789") == ""
}

// A value is a key together with a text that was written to it.
type value struct{ key, text string }

// kept returns the value that an invocation with a body such as "v k3 text" writes.
func kept(in p.Invoke) value {
	_, rest, _ := strings.Cut(in.Body, " ")
	key, text, _ := strings.Cut(rest, " ")
	return value{in.Tenant + "/" + key, text}
}

// written returns all values that clients tried to write, directly or through an invocation, whatever the outcome.
func (f *facts) written() map[value]bool {
	all := map[value]bool{}
	for i := range f.h.Ops {
		switch in := f.h.Ops[i].In.(type) {
		case p.KVPut:
			all[value{in.Tenant + "/" + in.Key, in.Value}] = true
		case p.Invoke:
			if begins(in, keeps) {
				all[kept(in)] = true
			}
		}
	}
	return all
}

// right checks E10: every reply is correct for its request, and every refusal gives the true reason.
func right(f *facts) history.Result {
	written, changes := f.written(), map[uint64]value{}
	asked, releases := map[string]string{}, map[string]uint64{} // by ID: a call's body, and a deployment's version
	n, refused := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		want := due(op.In)
		// Clients sometimes reuse the ID of a successful call with another argument. The object must refuse that call.
		if in, calls := op.In.(p.Call); calls && want == "" {
			what := fmt.Sprint(in.Object, " ", in.Method, " ", in.Arg)
			if asked[in.ID] = cmp.Or(asked[in.ID], what); asked[in.ID] != what {
				want = "another call had this id"
			}
		}
		no, isNo := op.Out.(replicated.Refused)
		// A PoP keeps its replica on disk. Once a PoP has received a release, only a loss of data can justify a reply
		// that it has no release.
		if later, wait := op.Out.(replicated.NotNow); wait && op.Phase != history.WarmUp && slices.Contains(unknowing, later.Why) && f.hadRelease(op) && !f.forgot(op) {
			return history.Refuted([]int{i}, "%s was rejected with %q, although no node had lost data", describe(op), later.Why)
		}
		switch {
		case want != "" && op.Out == nil && op.Phase != history.WarmUp && f.faultFree(op):
			return history.Refuted([]int{i},
				"%s should have been refused with %q, but got no reply although no fault was active",
				describe(op), want)
		case isNo && want == "" && no.Why != "":
			return history.Refuted([]int{i}, "%s was valid, but was refused with %q", describe(op), no.Why)
		case isNo && no.Why != want:
			return history.Refuted([]int{i}, "%s was refused with %q instead of %q", describe(op), no.Why, want)
		case isNo:
			refused++
			continue
		case op.Outcome != history.OK:
			continue
		case want != "":
			return history.Refuted([]int{i}, "%s succeeded, but should have been refused with %q", describe(op), want)
		}
		n++
		why := ""
		// Each index identifies one write, so all replies that name an index must agree on its key and value.
		change := func(number uint64, v value) {
			if was, known := changes[number]; known && was != v {
				why = fmt.Sprintf("another reply gave the same index %d to the value %q of key %s", number, was.text, was.key)
			}
			changes[number] = v
		}
		switch out := op.Out.(type) {
		case p.Returned:
			why = wrong(op.In.(p.Invoke), out, written)
			// A full PoP may forward a request, but only within its region.
			if labs.RegionOf(out.Pop) != labs.RegionOf(op.Node) {
				why = "the program ran in another region, on edge server " + out.Pop
			}
		case p.Deployed:
			id := op.In.(p.Deploy).ID
			if releases[id] = cmp.Or(releases[id], out.Version); releases[id] != out.Version {
				why = fmt.Sprintf("the reply has version %d, but the same deployment had version %d before", out.Version, releases[id])
			}
		case p.Answered:
			// dive nests calls until one is refused, so its result is the limit on the depth. E3 checks the results of
			// the other methods.
			if op.In.(p.Call).Method == dives && out.Result != divesTo {
				why = fmt.Sprintf("the nested calls went %d deep instead of %d", out.Result, divesTo)
			}
		case p.Put:
			in := op.In.(p.KVPut)
			change(out.Index, value{in.Tenant + "/" + in.Key, in.Value})
		case p.Got:
			in := op.In.(p.KVGet)
			v := value{in.Tenant + "/" + in.Key, out.Value}
			switch {
			case out.Pop != op.Node:
				why = "the reply names another edge server, " + out.Pop
			// A missing key is always plausible here; E5 and E6 check staleness. The values of spreadTo come from
			// guests, so they are not in written.
			case out.Index == 0 && out.Value == "":
			case in.Key == spreadTo:
			case !written[v]:
				why = fmt.Sprintf("no client wrote %q to that key", out.Value)
			default:
				change(out.Index, v)
			}
		}
		if why != "" {
			return history.Refuted([]int{i}, "%s got a wrong reply: %s", describe(op), why)
		}
	}
	return judging.Enough(history.Passed("%d replies and %d refusals were correct", n, refused), refused, 20,
		"invalid or failing requests were refused")
}

// wrong describes the error in a guest's output, or returns "" if the output is correct.
func wrong(in p.Invoke, out p.Returned, written map[value]bool) string {
	switch {
	case begins(in, shouts):
		if want, steps := strings.ToUpper(in.Body), uint64(len(in.Body)+1); out.Body != want || out.Steps != steps {
			return fmt.Sprintf("the program returned %q with a step count of %d; expected %q with a step count of %d", out.Body, out.Steps, want, steps)
		}
	case begins(in, calls):
		if _, err := strconv.ParseInt(out.Body, 10, 64); err != nil {
			return fmt.Sprintf("the program returned %q instead of the number that the object returned", out.Body)
		}
	case begins(in, keeps):
		if key := kept(in).key; out.Body != "" && !written[value{key, out.Body}] {
			return fmt.Sprintf("the program read %q from key %s, but no client wrote that value", out.Body, key)
		}
	}
	return ""
}

// drainedIn is the time within which a drain by the nemesis is assumed to be acknowledged while no fault is active. A
// drain may need two requests.
const drainedIn = time.Second

// A leave is a period in which a PoP is drained, and so should not answer users.
type leave struct {
	pop      string
	from, to time.Duration
	acked    time.Duration // the time by which the drain was definitely acknowledged; equal to the field to if unknown
}

// leaves returns the periods of the drains that the nemesis or clients requested.
func (f *facts) leaves() (all []leave) {
	for _, w := range f.h.Windows {
		if w.Form == "drain" && w.Took {
			w = w.Surely()
			acked := w.End // the window starts with the request, which a fault at any PoP may delay
			if f.free(w.Start, w.Start+drainedIn) {
				acked = w.Start + drainedIn
			}
			all = append(all, leave{w.Nodes[0], w.Start + shownWithin, w.End, acked})
		} else if w.Form == "drain" && w.Undone > 0 { // an abandoned drain may take effect without an acknowledgement
			all = append(all, leave{w.Nodes[0], w.Start + shownWithin, w.Undone, w.Undone})
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if in, drains := op.In.(p.Drain); drains && !in.Off && op.Outcome == history.OK {
			l := leave{string(in.Pop), op.Return + shownWithin, f.h.End, op.Return}
			if back := slices.IndexFunc(f.h.Ops[i:], func(o history.Op) bool { return o.In == any(p.Drain{Pop: in.Pop, Off: true}) }); back >= 0 {
				l.to = f.h.Ops[i+back].Call
			}
			all = append(all, l)
		}
	}
	return all
}

// left reports whether any PoP may have been drained during op. In that case, the client may have had to try another
// PoP.
func left(leaves []leave, op *history.Op) bool {
	return slices.ContainsFunc(leaves, func(l leave) bool { return l.from <= op.Return+shownWithin && l.to+shownWithin > op.Call })
}

// withdrawn checks E11: a drained PoP answers no users.
func withdrawn(f *facts) history.Result {
	times, all := 0, f.leaves()
	for i, l := range all {
		if l.to <= l.acked+shownWithin || slices.ContainsFunc(all[:i], func(o leave) bool { return o.pop == l.pop && o.to > l.from-shownWithin }) ||
			slices.ContainsFunc(all[i+1:], func(o leave) bool { return o.pop == l.pop && o.from-shownWithin < l.to && o.to > l.from-shownWithin }) {
			continue // the drain is too short, or the end of an overlapping drain may have undrained the PoP
		}
		times++
		due := soften.Deadline(f.h, l.acked, shownWithin)
		for i := range f.h.Ops {
			op := &f.h.Ops[i]
			if op.Node == l.pop && op.Outcome == history.OK && !administers(op) && op.Call > due && op.Return < l.to && f.unaffected(l.pop, op.Return) {
				return history.Refuted([]int{i}, "%s was answered, although edge server %s had been drained since %s",
					describe(op), l.pop, judging.Seconds(l.acked))
			}
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("no drained edge server answered a user (%s)",
		plural.Count(times, "drain")),
		times, 1, "edge servers stayed drained for long enough to check")
}

// keepsUp checks E12: a PoP keeps receiving writes from the control nodes while one other node or one link is down.
func keepsUp(f *facts, within time.Duration) history.Result {
	puts, n := f.puts(), 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(p.KVGet)
		out, read := op.Out.(p.Got)
		if !read {
			continue
		}
		c := newest(puts[in.Tenant+"/"+in.Key], op.Call-within)
		if c.number == 0 || !f.oneDown(out.Pop, op.Call-max(f.settle, within), op.Return) {
			continue
		}
		if n++; c.number > out.Index && op.Call >= soften.Deadline(f.h, c.at, within) {
			return history.Refuted([]int{c.op, i}, "%s, and only one other node or one link was down", missed(op, c))
		}
	}
	return judging.EnoughInFault(history.Passed("%d reads were up to date while another node or a link was down", n),
		n, 20, "reads came while another node or a link was down")
}

// oneDown reports whether exactly one link or exactly one node was down in the interval [from, to]. The node must not
// be the given PoP. A node is down if it has crashed, is paused or is cut off.
func (f *facts) oneDown(pop string, from, to time.Duration) bool {
	harm := slices.DeleteFunc(judging.Harmful.Windows(f.h.Windows), func(w history.Window) bool { return w.Start > to || w.End < from })
	if len(harm) == 1 && len(harm[0].Cuts) > 0 {
		cuts := harm[0].Cuts
		if back := (history.Link{From: cuts[0].To, To: cuts[0].From}); len(cuts) == 1 || len(cuts) == 2 && cuts[1] == back {
			return true
		}
	}
	return len(harm) > 0 && labs.OneDown(len(f.h.Members), harm) && !slices.ContainsFunc(harm, func(w history.Window) bool {
		return slices.Contains(w.Nodes, pop) || slices.Contains(w.Down, pop)
	})
}
