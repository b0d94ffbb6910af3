package edge

import (
	"testing"
	"time"

	"faultlab/checker/history"
	p "faultlab/nodes/designs/edge"
)

func TestCallsAreOrderedByObjectLog(t *testing.T) {
	add := func(index int, id string, from, to time.Duration, outcome history.Outcome) history.Op {
		return history.Op{
			Index: index, Client: id, Call: from, Return: to, Outcome: outcome,
			In: p.Call{Tenant: objectsOf, Object: "o1", ID: id + ":1", Method: "add", Arg: 1},
		}
	}
	f := &facts{
		h: &history.History{Ops: []history.Op{
			add(0, "c1", 10, 50, history.OK), add(1, "c2", 20, 60, history.OK), add(2, "c3", 30, 40, history.Unknown), add(3, "c4", 30, 40, history.Unknown),
		}},
		acted: []p.Acted{{Object: "t1/o1", Change: 2, ID: "c1:1"}, {Object: "t1/o1", Change: 1, ID: "c2:1"}, {Object: "t1/o1", Change: 3, ID: "c4:1"}},
	}
	placed := f.placed(f.views())
	if a, b, c := placed[1][0], placed[0][0], placed[3][0]; a.Return >= b.Call || b.Return >= c.Call || a.Call < 20 || c.Outcome != history.OK {
		t.Errorf("got the calls %+v, %+v, %+v, want them successful and in log order", a, b, c)
	}
	if lost := placed[2][0]; lost.Outcome != history.Failed {
		t.Errorf("call that is in no log: got %+v, want the outcome Failed", lost)
	}
	f.h.Ops[3].In = p.Call{Tenant: objectsOf, Object: "o1", ID: "c4:1", Method: "read"}
	if unanswered := f.placed(f.views())[3][0]; unanswered.Outcome != history.Failed {
		t.Errorf("logged read without a result: got %+v, want the outcome Failed", unanswered)
	}
	f.h.Ops[1].Call = 55 // now starts after the end of the call that follows it in the log
	if placed = f.placed(f.views()); placed[0][0].Return != 50 {
		t.Errorf("log that contradicts real time: got %+v, want the call unchanged", placed[0])
	}
}
