package explain

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// wantNoStep checks that no step of the story has any of these texts.
func wantNoStep(t *testing.T, story Story, texts ...string) {
	t.Helper()
	for _, step := range story.Steps {
		for _, text := range texts {
			if strings.Contains(step.Text, text) {
				t.Errorf("the story has a step with %q: %s", text, step.Text)
			}
		}
	}
}

// report sends a message to the monitor, which records it.
func (s *script) report(node nodes.ID, body string) {
	s.send(node, "monitor", body)
	s.do(trace.Emit, "monitor", nodes.Action{Body: json.RawMessage(body)})
}

func TestStoryShowsReportAtTimeOfViolation(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.report("n1", `{"type":"state","term":1}`)
	s.send("n3", "n1", `{"type":"refused","term":8}`)
	s.report("n2", `{"type":"state","term":2}`)
	s.report("n1", `{"type":"state","term":8}`)
	tr := s.trace()
	tr.Source = trace.GoPrograms
	for i := range tr.Events {
		tr.Events[i].At /= 10 // the last two reports are then within a millisecond
	}
	story := tellIncident(tr, incident{keys: []string{"monitor", "n1"}, times: []time.Duration{s.now / 10}})
	wantSteps(t, story, "n1 sends state to monitor: term:1", "n3 sends refused to n1", "n1 sends state to monitor: term:8")
	wantNoStep(t, story, "term:2")
}

func TestStoryReachesReportAfterRestart(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.New.String()})
	s.safePut(put)
	s.safeGet("n1")
	s.report("n2", `{"type":"state","last":82}`)
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "killed"})
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.Restart.String()})
	s.report("n2", `{"type":"state","last":92}`)
	s.report("n2", `{"type":"applied","count":7}`)
	tr := s.trace()
	in := incident{cited: []int{0, 1}, keys: []string{"n2", "monitor"}, times: []time.Duration{s.now}}
	wantSteps(t, tellIncident(tr, in), "last:82", "n2 goes down", "n2 restarts", "last:92", "count:7")
	in.times = nil
	wantNoStep(t, tellIncident(tr, in), "n2 restarts", "count:7")
}

func TestStoryShowsFilesThatNamedNodeRestored(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.New.String()})
	write := s.write("n2", "snap-5.tmp/state", `{"index":64}`, true)
	s.do(nodes.ActionFile, "n2", nodes.Action{Name: "snap-5.tmp", Detail: tracetext.RenamedTo + "snap-5"})
	start := s.now
	for _, kind := range []trace.Kind{nodes.ActionCrash, nodes.ActionBoot} {
		for _, node := range []nodes.ID{"n1", "n2", "n3"} {
			s.do(kind, node, nodes.Action{Detail: nodes.Restart.String()})
		}
	}
	s.do(nodes.ActionFile, "n2", nodes.Action{Name: "snap-5/state", Detail: tracetext.Opened})
	s.call("n2", get)()
	tr := s.trace()
	tr.Faults = []history.Window{{Kind: "kill", Start: start, End: start + 6*tick, Down: []string{"n1", "n2", "n3"}}}
	tr.Event(write).Text = `{"index":64}`
	story := tellIncident(tr, incident{cited: []int{0}, keys: []string{"n2"}})
	wantSteps(t, story, `"index":64`, "snap-5/state opened")
	if len(story.Lanes) != 4 {
		t.Errorf("the lanes are %v; want the client and all nodes that went down", story.Lanes)
	}
	wantNoStep(t, tellIncident(tr, incident{cited: []int{0}}), "opened")
}

func TestStoryFollowsDroppedBatchOfNumbers(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.call("n1", `{"type":"add","element":5}`)()
	s.do(nodes.ActionTimer, "n1", nodes.Action{})
	s.send("n1", "n2", `{"type":"clock","versions":[5,9]}`)
	sent := s.do(nodes.ActionSend, "n1", nodes.Action{Peer: "n2", Body: json.RawMessage(`{"type":"gossip","batch":[5]}`)})
	s.do(nodes.ActionDrop, "n2", nodes.Action{Peer: "n1", Cause: sent, Detail: "the link was cut"})
	s.call("n1", `{"type":"add","element":6}`)()
	s.send("n1", "n2", `{"type":"gossip","batch":[6]}`)
	s.send("n2", "n1", `{"type":"ack","next":2}`)
	s.send("n1", "n2", `{"type":"ping"}`)
	s.call("n2", `{"type":"read"}`)()
	story := s.story()
	wantSteps(t, story, "batch:[5]", "batch:[6]", "next:2")
	wantNoStep(t, story, "versions")
}

func TestStoryOmitsWriteOfOtherKey(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", `{"type":"write","key":3,"value":32}`)
	s.do(nodes.ActionTimer, "n1", nodes.Action{})
	other, own := s.write("n1", "others", `{}`, true), s.write("n2", "slots", `{}`, true)
	reply()
	s.safeGet("n1")
	story := s.storyOf(func(tr *trace.Trace) {
		tr.Event(other).Body = `1f {"key":"7","record":"3 c5/32"}`
		tr.Event(own).Body = `2e {"key":"3","record":"32"}`
	})
	wantSteps(t, story, "n2 writes to slots")
	wantNoStep(t, story, "n1 writes to others")
}

func TestStoryOfStaleReadShowsWhatReadWaitedFor(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.send("n3", "n1", `{"type":"ask","id":"a1b2c3d4e5f6a7"}`)
	s.safePut(strings.Replace(put, "v100", "v200", 1))
	reply := s.start("n3", get)
	s.send("n1", "n3", `{"type":"index","id":"a1b2c3d4e5f6a7"}`)
	s.send("n1", "n3", `{"type":"beat","commit":7}`)
	s.send("n1", "n3", `{"type":"beat","commit":8}`)
	reply(`{"type":"ok","value":"v100","version":1}`)
	tr := s.trace()
	tr.Source = trace.Processes
	story := tellIncident(tr, incident{cited: []int{0, 1, 2}})
	wantSteps(t, story, "v100", "n3 sends ask", "v200", "n1 sends append", "a request, get", "n1 sends index", "commit:8")
	wantNoStep(t, story, "commit:7")
	for _, step := range story.Steps {
		if strings.HasPrefix(step.Text, "n2 writes") && strings.Contains(step.Text, "v100") {
			t.Errorf("the story follows the replaced write: %s", step.Text)
		}
	}
}

func TestStoryOfDifferentReplicasFollowsDifferingWrite(t *testing.T) {
	for _, replies := range [][2]string{{`{"k1":"v100","k2":"v200"}`, `{"k1":"v100"}`}, {`{"digest":11}`, `{"digest":12}`}} {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(put)
		const other = `{"type":"put","key":"k2","value":"v200"}`
		reply := s.call("n1", other)
		s.write("n1", "log", other, true)
		if !strings.Contains(replies[0], "digest") {
			reply()
		}
		s.start("n1", `{"type":"state"}`)(replies[0])
		s.start("n2", `{"type":"state"}`)(replies[1])
		story := tellIncident(s.trace(), incident{cited: []int{2, 3}})
		wantSteps(t, story, "a request, put: key:k2", "n1 writes to log")
		wantNoStep(t, story, "a request, put: key:k1")
	}
}

func TestStoryShowsReplyThatGaveClientItsPosition(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.start("n1", `{"type":"join"}`)(`{"type":"assigned","shard":"shard-a","seq":3}`)
	for range 9 { // until the first client has its turn again
		s.call("n2", get)()
	}
	s.call("n1", `{"type":"poll","shard":"shard-a","after":3}`)()
	tr := s.trace()
	wantSteps(t, tellIncident(tr, incident{cited: []int{10}, keys: []string{"shard-a"}}), "join", "assigned", "poll")
	wantNoStep(t, tellIncident(tr, incident{cited: []int{10}}), "join")
}

func TestStoryShowsWritesOfOftenMentionedName(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.do(nodes.ActionTimer, "n1", nodes.Action{})
	s.write("n1", "ledger", `{"resolved":"pay-7"}`, true)
	for i := range maxMentions {
		s.send("n1", "n2", `{"type":"chatter","about":"pay-7","round":`+strconv.Itoa(i)+`}`)
	}
	s.safeGet("n1")
	story := tellIncident(s.trace(), incident{cited: []int{0, 1}, keys: []string{"pay-7"}})
	wantSteps(t, story, "resolved")
	wantNoStep(t, story, "chatter")
}

func TestStoryShowsLastWriteOfNodeThatBrokeAfterRestart(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.New.String()})
	s.call("n1", get)()
	s.replicate("n2", `{"index":7}`)
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "killed"})
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.Restart.String()})
	s.send("n1", "n2", `{"type":"heartbeat","commit":7}`)
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "panicked"})
	crashes := []*nodes.Broken{{Node: "n2", At: s.now, What: "panic"}}
	s.safeGet("n1")
	tr := s.trace()
	wantSteps(t, tellIncident(tr, incident{cited: []int{0, 1}, crashes: crashes}), "n2 writes to log", "n2 restarts", "heartbeat")
	wantNoStep(t, tellIncident(tr, incident{cited: []int{0, 1}}), "heartbeat")
}

func TestStoryKeepsAbortAmongRepeatedCommits(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	stages := slices.Repeat([]string{"commit"}, maxAlike+3)
	stages[maxAlike] = "abort"
	texts := map[trace.ID]string{}
	for _, stage := range stages {
		body := `{"stage":"` + stage + `","key":"k1","value":"v100"}`
		texts[s.write("n1", "log", body, true)] = body
	}
	reply()
	s.safeGet("n1")
	story := s.storyOf(func(tr *trace.Trace) {
		for id, text := range texts {
			tr.Event(id).Text = text
		}
	})
	wantSteps(t, story, "commit", "abort", "(left out: 1 earlier write with this request)")
}

func TestOnlyLongStoryOmitsLateReplication(t *testing.T) {
	for _, rounds := range []int{1, briefSteps / 2} {
		s := &script{Recorder: trace.NewRecorder()}
		for i := range rounds {
			body := json.RawMessage(`{"type":"append","term":1,"index":` + strconv.Itoa(i) + `}`)
			sent := s.do(nodes.ActionSend, "n1", nodes.Action{Peer: "n2", Body: body})
			s.do(nodes.ActionReceive, "n2", nodes.Action{Peer: "n1", Cause: sent, Detail: "held"})
			s.write("n2", "log", string(body), true)
		}
		sent := s.do(nodes.ActionSend, "n1", nodes.Action{Peer: "n3", Body: json.RawMessage(`{"type":"append","term":1}`)})
		s.do(nodes.ActionDrop, "n3", nodes.Action{Peer: "n1", Cause: sent, Detail: "the link was cut"})
		sl := emptySlice(s.trace())
		sl.ops = []*operation{{}} // without an operation, every step is a key step
		for i := range sl.Events {
			e := &sl.Events[i]
			e.Group, sl.events[e.ID] = "g", true
		}
		sl.shorten(nil)
		kept := map[trace.Kind]int{}
		for _, e := range sl.sorted() {
			kept[e.Kind]++
		}
		if late := kept[nodes.ActionReceive] > 0; late != (rounds == 1) || kept[nodes.ActionWrite] != rounds || kept[nodes.ActionDrop] != 1 {
			t.Errorf("of %d rounds, the story keeps %v", rounds, kept)
		}
	}
}
