package explain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// A script builds the trace of a cluster of n1, n2 and n3. Each of its events takes a millisecond.
type script struct {
	*trace.Recorder
	now time.Duration
	ops []*history.Op
}

const (
	put = `{"type":"put","session":"s1","key":"k1","value":"v100"}`
	get = `{"type":"get","key":"k1"}`

	tick = time.Millisecond
)

func (s *script) do(kind trace.Kind, node nodes.ID, a nodes.Action) trace.ID {
	s.now += tick
	a.At, a.Kind, a.Node = s.now, kind, node
	return s.Record(a)
}

func (s *script) send(from, to nodes.ID, body string) {
	sent := s.do(nodes.ActionSend, from, nodes.Action{Peer: to, Body: json.RawMessage(body)})
	s.do(nodes.ActionReceive, to, nodes.Action{Peer: from, Cause: sent})
}

func (s *script) write(node nodes.ID, file, body string, sync bool) trace.ID {
	id := s.do(nodes.ActionWrite, node, nodes.Action{Name: file, Body: json.RawMessage(body)})
	if sync {
		s.now -= tick
		s.do(nodes.ActionSync, node, nodes.Action{})
		s.do(nodes.ActionSynced, node, nodes.Action{Ref: id})
	}
	return id
}

// replicate copies a request from n1 to the log of another node, which acknowledges it.
func (s *script) replicate(to nodes.ID, request string) {
	s.send("n1", to, `{"type":"append","entry":`+request+`}`)
	s.write(to, "log", request, true)
	s.send(to, "n1", `{"type":"append_ok"}`)
}

// call sends a request to a node, and returns the function that sends the reply.
func (s *script) call(node nodes.ID, request string) (reply func()) {
	replyWith := s.start(node, request)
	return func() { replyWith(`{"type":"ok"}`) }
}

// start is like call, but its result takes the body of the reply.
func (s *script) start(node nodes.ID, request string) (replyWith func(body string)) {
	op := &history.Op{Index: len(s.ops), Call: s.now, In: json.RawMessage(request), Node: string(node)}
	s.ops = append(s.ops, op)
	client := "c" + strconv.Itoa(op.Index%10)
	s.Invoked(client, op)
	from := nodes.Request(nodes.ID(client), 1)
	s.send(from, node, request)
	return func(body string) {
		s.send(node, from, body)
		op.Return, op.Outcome, op.Out = s.now, history.OK, json.RawMessage(body)
		s.Returned(client, op)
	}
}

// safePut makes a request durable on n1 and n2 before its reply.
func (s *script) safePut(request string) {
	reply := s.call("n1", request)
	s.write("n1", "log", request, true)
	s.replicate("n2", request)
	reply()
}

// safeGet reads at a node that first hears from n2.
func (s *script) safeGet(node nodes.ID) {
	reply := s.call(node, get)
	s.send(node, "n2", `{"type":"confirm"}`)
	s.send("n2", node, `{"type":"confirmed"}`)
	reply()
}

// story cites the first and the last operation.
func (s *script) story() Story { return s.storyOf(func(*trace.Trace) {}) }

// storyOf is like story, but first changes the trace.
func (s *script) storyOf(change func(*trace.Trace)) Story {
	t := s.trace()
	change(t)
	return tellIncident(t, incident{cited: []int{0, len(s.ops) - 1}})
}

func (s *script) trace() *trace.Trace {
	h := &history.History{Members: []history.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}, End: s.now}
	return s.Finish(trace.Simulator, nodes.System{}, h)
}

func TestFindingsNameCauseOfLostWriteOrStaleRead(t *testing.T) {
	for _, test := range []struct {
		name string
		play func(*script)
		want []string // a part of each finding
	}{
		{"nothing unusual", func(s *script) {
			s.safePut(put)
			s.safeGet("n1")
		}, nil},
		{"no fsync", func(s *script) {
			reply := s.call("n1", put)
			id := s.write("n1", "log", put, false)
			reply()
			s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
			s.do(nodes.ActionLost, "n1", nodes.Action{Name: "log", Cause: id})
			s.safeGet("n3")
		}, []string{"n1 lost the write of client c0's request", "n1 had written it without an fsync"}},
		{"no fsync of the directory", func(s *script) {
			reply := s.call("n1", put)
			id := s.write("n1", "log", put, true)
			reply()
			s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
			s.do(nodes.ActionLost, "n1", nodes.Action{Name: "log", Cause: id, Detail: "the directory was not synced"})
			s.safeGet("n3")
		}, []string{"because the directory was not synced", "not durable on n1: the directory was not synced"}},
		{"no quorum", func(s *script) {
			reply := s.call("n1", put)
			s.write("n1", "log", put, true)
			reply()
			s.replicate("n2", put)
			s.safeGet("n1")
		}, []string{"durable only on n1, of the 2 nodes"}},
		{"a local read", func(s *script) {
			s.safePut(put)
			reply := s.call("n3", get)
			s.do(nodes.ActionClock, "n3", nodes.Action{Detail: "2.000 s behind"})
			reply()
		}, []string{"It had not received client c0's request (put: key:k1,session:s1,value:v100). " +
			"Before it answered, it read its wall clock, which was 2.000 s behind."}},
		{"a retry that is applied twice", func(s *script) {
			reply := s.call("n3", put)
			for range 2 {
				s.do(nodes.ActionTimer, "n3", nodes.Action{})
				s.send("n3", "n1", `{"type":"forward","request":`+put+`}`)
				s.write("n1", "log", put, true)
				s.replicate("n2", put)
			}
			s.send("n1", "n3", `{"type":"done"}`)
			reply()
			s.safeGet("n1")
		}, []string{"The request was written to log twice"}},
		{"two stages of one request", func(s *script) {
			reply := s.call("n3", put)
			for _, stage := range []string{"prepare", "commit"} {
				s.do(nodes.ActionTimer, "n3", nodes.Action{})
				s.send("n3", "n1", `{"type":"forward","request":`+put+`}`)
				for _, node := range []nodes.ID{"n1", "n2"} {
					s.write(node, "log", fmt.Sprintf(`{"entry":{"stage":%q,"request":%s}}`, stage, put), true)
				}
			}
			s.send("n1", "n3", `{"type":"done"}`)
			reply()
			s.safeGet("n1")
		}, nil},
		{"a lost message", func(s *script) {
			s.safePut(put)
			sent := s.do(nodes.ActionSend, "n1", nodes.Action{Peer: "n3", Body: json.RawMessage(put)})
			s.do(nodes.ActionDrop, "n3", nodes.Action{Peer: "n1", Cause: sent, Detail: "the link was cut"})
			s.safeGet("n3")
		}, []string{"had not reached n3 by 0.022 s: the link was cut"}},
		{"an ignored message", func(s *script) {
			s.safePut(put)
			s.send("n1", "n3", `{"type":"gosip","value":"v100"}`)
			s.do(trace.Log, "n3", nodes.Action{Body: "unknown type"})
			s.safeGet("n3")
		}, []string{"in a message of type gosip, and sent nothing in response. It logged: unknown type"}},
		{"a skipped entry", func(s *script) {
			s.safePut(`{"type":"put","key":"k1","value":"v100"}`)
			s.write("n2", "db", `{"value":"v100"}`, true)
			s.write("n1", "db", `{"applied":true}`, true)
			s.safeGet("n1")
		}, []string{"to db, but n1 had not by 0.024 s, although that node wrote other data there and had the request in log"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &script{Recorder: trace.NewRecorder()}
			test.play(s)
			story := s.story()
			if len(story.Findings) != len(test.want) {
				t.Fatalf("the findings are %+v, want %q", story.Findings, test.want)
			}
			for i, f := range story.Findings {
				if !strings.Contains(f.Text, test.want[i]) || len(f.Steps) == 0 || !story.Steps[f.Steps[0]].Key {
					t.Errorf("finding %d is %+v, want one with %q and key steps", i, f, test.want[i])
				}
			}
		})
	}
}

// In each run, a finding would be true only if the trace had everything that happened.
func TestAFindingNeedsEvidence(t *testing.T) {
	batch := `{"type":"append","padding":"` + strings.Repeat("x", trace.MaxBody) + `","entry":` + put + `}`
	whole := func(*trace.Trace) {}
	for _, test := range []struct {
		name     string
		play     func(*script)
		change   func(*trace.Trace)
		unproven string
	}{
		{"a message that is cut", func(s *script) {
			s.safePut(put)
			s.send("n1", "n3", batch)
			s.call("n3", get)()
		}, whole, "had not received"},
		{"a snapshot", func(s *script) {
			s.safePut(put)
			s.send("n1", "n3", `{"type":"MsgSnap"}`)
			s.call("n3", get)()
		}, whole, "had not received"},
		{"a write that is cut", func(s *script) {
			reply := s.call("n1", put)
			s.write("n1", "log", put, true)
			s.write("n2", "log", batch, true)
			reply()
			s.safeGet("n1")
		}, whole, "durable only on"},
		{"a gap", func(s *script) {
			s.safePut(put)
			s.call("n3", get)()
		}, func(t *trace.Trace) { t.Gaps = []trace.Gap{{From: 5 * tick, To: 6 * tick}} }, "had not received"},
		{"a process that asks another node", func(s *script) {
			s.safePut(put)
			s.safeGet("n3")
		}, func(t *trace.Trace) {
			x := newIndex(t)
			t.Source, x.reply(x.ops[1]).Cause = trace.Processes, x.ops[1].own[1].ID
		}, "from its own state"},
	} {
		s := &script{Recorder: trace.NewRecorder()}
		test.play(s)
		for _, f := range s.storyOf(test.change).Findings {
			if strings.Contains(f.Text, test.unproven) {
				t.Errorf("%s: %s", test.name, f.Text)
			}
		}
	}
}

// BenchmarkStory tells the story of a request that every message and every write of a long run repeats.
func BenchmarkStory(b *testing.B) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	in := incident{cited: []int{0}}
	for i := range 50_000 {
		s.send("n1", "n2", put)
		s.write("n2", "state", put, false)
		s.call("n1", fmt.Sprintf(`{"type":"get","key":"k%d"}`, i))()
		in.cited = append(in.cited, i+1)
	}
	t := s.Finish(trace.Simulator, nodes.System{}, &history.History{End: s.now})
	for b.Loop() {
		tellIncident(t, in)
		tellIncident(t, incident{cited: []int{0, 50_000}})
	}
}

func TestAStoryLeavesOutOtherRequests(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.safePut(`{"type":"put","session":"s1","key":"k2","value":"v200"}`)
	s.safeGet("n1")
	var all string
	for _, step := range s.story().Steps {
		all += step.Text + "\n"
	}
	if strings.Contains(all, "v200") || !strings.Contains(all, "n1 and n2 write to log and fsync") {
		t.Errorf("the story is:\n%s", all)
	}
}

func TestTheStoryOfACrashHasTheLastInputAndTheLog(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.call("n1", put)
	s.send("n1", "n2", `{"type":"append"}`)
	s.do(trace.Log, "n2", nodes.Action{Body: "KeyError: 'entry'"})
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "crashed"})
	tr := s.Finish(trace.Simulator, nodes.System{}, &history.History{})
	wantSteps(t, tellIncident(tr, incident{broken: &nodes.Broken{Node: "n2", At: s.now}}),
		"sends n1 a request", "n1 sends append to n2", "n2 logs: KeyError", "n2 goes down (crashed)")
}

func FuzzObjects(f *testing.F) {
	for _, text := range []string{put, `{"a":[1,{"b":"x\"y"}],"c":tru`, `}}{"`, `{"a":-`, `"\`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, object := range objects(text) {
			for _, field := range object {
				if !strings.Contains(text, field.value) {
					t.Errorf("%q has no value %q", text, field.value)
				}
			}
		}
	})
}

func TestEqualRepliesAtDifferentTimesAreSeparateSteps(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	s.replicate("n2", put)
	s.now += 100 * tick
	s.replicate("n3", put)
	reply()
	s.safeGet("n1")
	wantSteps(t, s.story(), "n2 and n3 write to log and fsync: key:k1,session:s1,value:v100 (the last is n3, at 0.111 s)",
		"n2 sends append_ok", "n3 sends append_ok")
}

func TestNodeWithTheNameOfAClientIsCalledNode(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("c0", put)
	s.write("c0", "log", put, false)
	reply()
	s.safeGet("n1")
	story := s.story()
	wantSteps(t, story, "Client c0 sends node c0 a request", "Node c0 replies to client c0", "Client c1 sends n1 a request")
	wantFinding(t, story, "Node c0 acknowledged client c0's request")
}

// wantFinding checks that one finding of the story has all these texts.
func wantFinding(t *testing.T, story Story, want ...string) {
	t.Helper()
	if !hasFinding(story, want...) {
		t.Errorf("no finding has %q: %+v", want, story.Findings)
	}
}

func hasFinding(story Story, parts ...string) bool {
	return slices.ContainsFunc(story.Findings, func(f Finding) bool {
		return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(f.Text, part) })
	})
}
