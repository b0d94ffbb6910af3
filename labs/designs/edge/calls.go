package edge

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	p "faultlab/nodes/designs/edge"
)

// views translates the operations on objects into operations on counters, and returns them by operation index. It
// includes only the first request with each call ID. It omits invalid calls and calls of the method "dive". It also
// omits the requests of the tenant whose programs exceed their limits.
func (f *facts) views() map[int][]linear.Op {
	views, seen := map[int][]linear.Op{}, map[string]bool{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		object := objectOf(op)
		if object == "" || strings.HasPrefix(object, runaway+"/") {
			continue
		}
		switch b := op.In.(type) {
		case p.Call:
			if seen[b.ID] || b.Method == dives || due(b) != "" {
				continue
			}
			seen[b.ID] = true
			out, _ := op.Out.(p.Answered)
			if b.Method == "read" {
				views[op.Index] = []linear.Op{linear.From(op, linear.Value{Key: object}, out.Result)}
				continue
			}
			views[op.Index] = []linear.Op{linear.From(op, linear.Increment{Key: object, By: b.Arg}, out.Result)}
			if b.Method == spreads {
				views[op.Index] = append(views[op.Index], linear.From(op, linear.Increment{Key: b.Tenant + "/" + objects[4], By: 1}, nil))
			}
		case p.Invoke:
			out, _ := op.Out.(p.Returned)
			n, _ := strconv.ParseInt(out.Body, 10, 64)
			by := int64(1)
			if part := strings.Fields(b.Body); begins(b, calls) {
				by, _ = strconv.ParseInt(part[len(part)-1], 10, 64)
			}
			views[op.Index] = []linear.Op{linear.From(op, linear.Increment{Key: object, By: by}, n)}
		}
	}
	return views
}

// placed returns a copy of views in which each operation starts and ends at a single instant. The instants follow the
// order of the object's log. An operation with an unknown outcome is marked as failed if no log contains it. If a log
// contradicts the operations' real-time order, placed returns views unchanged.
//
// Fixing the order keeps the linearizability search small. The order comes from the nodes' events, so it cannot prove a
// violation. An order that passes the check is still a valid linearization.
func (f *facts) placed(views map[int][]linear.Op) map[int][]linear.Op {
	type call struct {
		object, id string
		led        bool // this is a nested call, made by an invocation or by another call
	}
	changes := map[call]uint64{}
	for _, a := range f.acted {
		id, _, led := strings.Cut(a.ID, "/")
		changes[call{a.Object, id, led}] = a.Change
	}
	type one struct {
		change uint64
		op     *linear.Op
	}
	placed, logs := map[int][]linear.Op{}, map[string][]one{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		placed[op.Index] = slices.Clone(views[op.Index])
		for j := range placed[op.Index] {
			v := &placed[op.Index][j]
			object := keyOf(v.In)
			id, direct := idOf(op)
			change, known := changes[call{object, id, !direct || j > 0}]
			_, reads := v.In.(linear.Value)
			switch {
			case known && (!reads || v.Outcome == history.OK): // a read without a result shows nothing
				logs[object] = append(logs[object], one{change, v})
			case v.Outcome == history.Unknown:
				v.Outcome = history.Failed
			}
		}
	}
	for _, log := range logs {
		slices.SortStableFunc(log, func(a, b one) int { return cmp.Compare(a.change, b.change) })
		last := time.Duration(0)
		for _, o := range log {
			last = max(last+1, o.op.Call)                         // each operation gets its own instant
			if o.op.Outcome == history.OK && last > o.op.Return { // the log contradicts real time
				return views
			}
			o.op.Call, o.op.Return, o.op.Outcome = last, last, history.OK
		}
	}
	return placed
}

func keyOf(in any) string {
	switch b := in.(type) {
	case linear.Value:
		return b.Key
	case linear.Increment:
		return b.Key
	}
	return ""
}

// idOf returns the ID of op, which is a Call or an Invoke request. direct is true for a Call.
func idOf(op *history.Op) (id string, direct bool) {
	if b, calls := op.In.(p.Call); calls {
		return b.ID, true
	}
	b, _ := op.In.(p.Invoke)
	return b.ID, false
}
