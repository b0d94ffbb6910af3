package explain

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
)

func TestForwarderOnlyPassedOnRequestAndResult(t *testing.T) {
	const forward, success = `{"type":"forward","request":` + put + `}`, `{"type":"ok","success":true}`
	relay := func(s *script) { s.send("n1", "n2", forward) }
	for name, test := range map[string]struct {
		play            func(*script) // n1 has the request; afterwards n2 replies to n1
		source          trace.Source
		node, forwarder string
	}{
		"gateway":           {relay, trace.Simulator, "n2", "n1"},
		"guessed causes":    {relay, trace.Processes, "n1", ""},
		"other message":     {func(s *script) { s.send("n1", "n2", `{"type":"confirm"}`) }, trace.Simulator, "n1", ""},
		"leader that wrote": {func(s *script) { s.write("n1", "log", put, false); relay(s) }, trace.Simulator, "n1", ""},
		"leader of two":     {func(s *script) { s.send("n1", "n3", forward); relay(s) }, trace.Simulator, "n1", ""},
		"gateway of a leader": {func(s *script) {
			relay(s)
			s.send("n2", "n3", `{"type":"confirm"}`)
			s.send("n3", "n2", success)
		}, trace.Simulator, "n2", "n1"},
	} {
		s := &script{Recorder: trace.NewRecorder()}
		reply := s.start("n1", put)
		test.play(s)
		s.send("n2", "n1", success)
		reply(success)
		story := s.storyOf(func(t *trace.Trace) { t.Source = test.source })
		if story.Node != test.node || story.Forwarder != test.forwarder {
			t.Errorf("%s: the node is %q, and the forwarder %q", name, story.Node, story.Forwarder)
		}
	}
}

func TestSuspectIsNodeOfOffenderAndNoBareNumber(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.call("n1", get)()
	s.call("n2", get)()
	in := incident{cited: []int{0, 1}, evidence: []history.Op{*s.ops[0], *s.ops[1]}, keys: []string{"4711", "v100"}}
	if story := tellIncident(s.trace(), in); story.Node != "n1" || story.Key != "v100" {
		t.Errorf("the node is %q, and the key %q", story.Node, story.Key)
	}
}
