package explain

import (
	"testing"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

func TestWriteCountsAsLostOnlyIfItsGroupHasNoCopy(t *testing.T) {
	for name, test := range map[string]struct {
		copyGroup  string // of n2, which stores a copy; n1 is in the group "home"
		copyLost   bool
		replyFirst bool // n1 replies before it writes
		want       bool
	}{
		"the copy is lost too":             {copyGroup: "home", copyLost: true, want: true},
		"the copy survives":                {copyGroup: "home"},
		"a copy in another group survives": {copyGroup: "mirror", want: true},
		"the write follows the reply":      {copyGroup: "home", copyLost: true, replyFirst: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := &script{Recorder: trace.NewRecorder()}
			reply := s.call("n1", put)
			if test.replyFirst {
				reply()
			}
			first := s.write("n1", "log", put, false)
			s.send("n1", "n2", `{"type":"append","entry":`+put+`}`)
			second := s.write("n2", "log", put, false)
			if !test.replyFirst {
				reply()
			}
			s.do(nodes.ActionLost, "n1", nodes.Action{Name: "log", Cause: first})
			if test.copyLost {
				s.do(nodes.ActionLost, "n2", nodes.Action{Name: "log", Cause: second})
			}

			recorded := s.trace()
			for i, e := range recorded.Events {
				recorded.Events[i].Group = map[string]string{"n1": "home", "n2": test.copyGroup}[e.Node]
			}
			slice := newSlice(recorded, incident{cited: []int{0}})
			if lost := slice.lostWrite(slice.ops[0]); (lost != nil) != test.want || lost != nil && lost.ID != first {
				t.Errorf("the lost write is %+v; want event %d: %t", lost, first, test.want)
			}
		})
	}
}
