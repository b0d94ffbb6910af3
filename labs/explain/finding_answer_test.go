package explain

import (
	"testing"

	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// leaders returns a script in which lab has noticed n1 as the leader, and then n2.
func leaders() *script {
	s := &script{Recorder: trace.NewRecorder()}
	for _, node := range []nodes.ID{"n1", "n2"} {
		s.do(trace.Emit, node, nodes.Action{Body: labs.LeaderChange{Leader: string(node), Claims: []string{string(node)}}})
	}
	return s
}

func asGoPrograms(t *trace.Trace) { t.Source = trace.GoPrograms }

func TestPolledLeaderHasNoExactTime(t *testing.T) {
	for want, change := range map[string]func(*trace.Trace){"taken over at least ": asGoPrograms, "taken over 3.0 ms": func(*trace.Trace) {}} {
		s := leaders()
		s.call("n1", get)()
		wantFinding(t, s.storyOf(change), want)
	}
}

func TestRestartedNodeIsNoDeposedLeader(t *testing.T) {
	s := leaders()
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: nodes.Killed})
	s.do(nodes.ActionBoot, "n1", nodes.Action{})
	s.call("n1", get)()
	if story := s.story(); hasFinding(story, "had been the leader") {
		t.Errorf("the findings are %+v", story.Findings)
	}
}

func TestComparisonOfReplicasIsLocalByDesign(t *testing.T) {
	s := leaders()
	s.send("n2", "n1", `{"type":"beat"}`)
	s.call("n1", `{"type":"digest"}`)()
	s.call("n2", `{"type":"digest"}`)()
	if story := s.story(); hasFinding(story, "from its own state") {
		t.Errorf("the findings are %+v", story.Findings)
	}
}

func TestFindingNamesWriteThatOneComparedReplicaLacks(t *testing.T) {
	for _, both := range []bool{false, true} {
		s := leaders()
		s.call("n1", put)
		if s.write("n1", "log", put, true); both {
			s.replicate("n2", put)
		}
		s.start("n1", `{"type":"state"}`)(`{"digest":11}`)
		s.start("n2", `{"type":"state"}`)(`{"digest":12}`)
		tr := s.trace()
		for _, op := range newIndex(tr).ops {
			op.last().Peer = "n3" // the clients chose other nodes than this one
		}
		story := tellIncident(tr, incident{cited: []int{1, 2}})
		if hasFinding(story, "compared nodes n1 and n2", "only on n1", "not acknowledged") == both || hasFinding(story, "from its own state") {
			t.Errorf("both have it: %t; the findings are %+v", both, story.Findings)
		}
	}
}

func TestLateCopyIsNotMissing(t *testing.T) {
	for _, late := range []bool{false, true} {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(put)
		s.write("n3", "log", `{"other":true}`, true)
		s.safeGet("n3")
		if late {
			s.replicate("n3", put)
		}
		s.now += 10 * tick
		in := incident{cited: []int{0, 1}}
		in.times = append(in.times, s.now)
		if story := tellIncident(s.trace(), in); hasFinding(story, "but n3 had not by") == late {
			t.Errorf("late: %t; the findings are %+v", late, story.Findings)
		}
	}
}

func TestRestartFindingSaysThatNothingWasSaved(t *testing.T) {
	play := func(write bool, opened string) Story {
		s := server{&script{Recorder: trace.NewRecorder()}}
		s.call("n1", put)()
		if write {
			s.write("n1", "log", `{"other":true}`, true)
		}
		if s.outage(nodes.Killed); opened != "" {
			s.file(opened, tracetext.OpenedFile(3))
		}
		s.safeGet("n1")
		return s.storyOf(func(t *trace.Trace) {
			asGoPrograms(t)
			for _, op := range newIndex(t).ops {
				op.end.Peer = "n3" // the client chose another node than this one
			}
		})
	}
	wantFinding(t, play(false, ""), "had written to no file", "read no file")
	wantFinding(t, play(false, "pid"), "had written to no file", "opened only pid")
	if story := play(true, ""); hasFinding(story, "no file") {
		t.Errorf("the findings are %+v", story.Findings)
	}
}

func TestOnlyConcurrentConditionalRequestsAreAFinding(t *testing.T) {
	const debit, other = `{"type":"debit","account":"a","amount":70}`, `{"type":"debit","account":"a","amount":80}`
	for _, test := range []struct {
		name, first, second string
		concurrent, want    bool
	}{
		{"debits", debit, other, true, true},
		{"debits in sequence", debit, other, false, false},
		{"plain writes", put, `{"type":"put","key":"k1","value":"v200"}`, true, false},
		{"a read in the log", debit, `{"type":"balance","account":"a","session":"s2"}`, true, false},
	} {
		s := &script{Recorder: trace.NewRecorder()}
		reply := s.call("n1", test.first)
		if s.write("n1", "log", test.first, true); !test.concurrent {
			reply()
		}
		second := s.call("n1", test.second)
		if s.write("n1", "log", test.second, true); test.concurrent {
			reply()
		}
		second()
		if story := s.story(); hasFinding(story, "Two concurrent requests") != test.want {
			t.Errorf("%s: the findings are %+v", test.name, story.Findings)
		}
	}
}
