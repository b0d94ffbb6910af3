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
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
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

// wantRanked checks that a step with the first text has a better rank than any step with the second.
func wantRanked(t *testing.T, story Story, better, worse string) {
	t.Helper()
	for _, step := range slices.SortedFunc(slices.Values(story.Steps), func(a, b Step) int { return a.Rank - b.Rank }) {
		if strings.Contains(step.Text, better) {
			return
		} else if strings.Contains(step.Text, worse) {
			break
		}
	}
	t.Errorf("%q does not rank above %q: %+v", better, worse, story.Steps)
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
	wantSteps(t, story, "n1 -> monitor: state: term:1", "n3 -> n1: refused", "n1 -> monitor: state: term:8")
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
	wantSteps(t, story, "index:64", "snap-5/state: opened")
	if len(story.Lanes) != 4 {
		t.Errorf("the lanes are %v; want the client and all nodes that went down", story.Lanes)
	}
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
	wantRanked(t, story, "batch:[5]", "versions")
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
	wantRanked(t, story, "n2 writes to slots", "n1 writes to others")
}

func TestStoryShowsWritesOfOftenMentionedName(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.do(nodes.ActionTimer, "n1", nodes.Action{})
	s.write("n1", "ledger", `{"resolved":"pay-7"}`, true)
	for i := range 60 {
		s.send("n1", "n2", `{"type":"chatter","about":"pay-7","round":`+strconv.Itoa(i)+`}`)
	}
	s.safeGet("n1")
	story := tellIncident(s.trace(), incident{cited: []int{0, 1}, keys: []string{"pay-7"}})
	wantSteps(t, story, "resolved")
	wantRanked(t, story, "resolved", "chatter")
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
}

func TestStoryKeepsAbortAmongRepeatedCommits(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	stages := slices.Repeat([]string{"commit"}, 6)
	stages[3] = "abort"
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
	wantSteps(t, story, "commit", "abort")
}

func TestKeyStepsShowLifeOfRequest(t *testing.T) {
	for _, test := range []struct {
		name string
		play func(*script)
		want []string // parts of key steps, in order
	}{
		{"nothing unusual", func(s *script) {
			s.safePut(put)
			s.safeGet("n1")
		}, []string{"n1 and n2 (by 0.007) write to log and fsync", "n1 -> client 0", "n2 -> n1: confirmed",
			"n1 -> client 1: ok"}},
		{"no fsync", func(s *script) {
			reply := s.call("n1", put)
			id := s.write("n1", "log", put, false)
			reply()
			s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
			s.do(nodes.ActionLost, "n1", nodes.Action{Name: "log", Cause: id})
			s.safeGet("n3")
		}, []string{"n1 writes to log without an fsync", "n1 -> client 0", "power loss", "n1 loses a write to log (not synced)"}},
		{"no fsync of the directory", func(s *script) {
			reply := s.call("n1", put)
			id := s.write("n1", "log", put, true)
			reply()
			s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
			s.do(nodes.ActionLost, "n1", nodes.Action{Name: "log", Cause: id, Detail: "the directory was not synced"})
			s.safeGet("n3")
		}, []string{"fsyncs (but the directory was not synced)", "n1 loses a write to log (the directory was not synced)"}},
		{"no quorum", func(s *script) {
			reply := s.call("n1", put)
			s.write("n1", "log", put, true)
			reply()
			s.replicate("n2", put)
			s.safeGet("n1")
		}, []string{"n1 writes to log", "n1 -> client 0", "n2 writes to log"}},
		{"a local read", func(s *script) {
			s.safePut(put)
			reply := s.call("n3", get)
			s.do(nodes.ActionClock, "n3", nodes.Action{Detail: "2.000 s behind"})
			reply()
		}, []string{"Client 1 -> n3", "the clock is 2.000 s behind", "n3 -> client 1 (no message from other nodes since the request"}},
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
		}, []string{"n3 -> n1 on a timer: forward", "write to log", "n3 -> n1 on a timer: forward", "write to log"}},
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
		}, []string{"stage:prepare", "stage:commit"}},
		{"a lost message", func(s *script) {
			s.safePut(put)
			sent := s.do(nodes.ActionSend, "n1", nodes.Action{Peer: "n3", Body: json.RawMessage(put)})
			s.do(nodes.ActionDrop, "n3", nodes.Action{Peer: "n1", Cause: sent, Detail: "the link was cut"})
			s.safeGet("n3")
		}, []string{"n1 -> n3 (never reaches n3: the link was cut)"}},
		{"an ignored message", func(s *script) {
			s.safePut(put)
			s.send("n1", "n3", `{"type":"gosip","value":"v100"}`)
			s.do(trace.Log, "n3", nodes.Action{Body: "unknown type"})
			s.safeGet("n3")
		}, []string{"n1 -> n3: gosip", "n3 logs: unknown type"}},
		{"a skipped entry", func(s *script) {
			s.safePut(`{"type":"put","key":"k1","value":"v100"}`)
			s.write("n2", "db", `{"value":"v100"}`, true)
			s.write("n1", "db", `{"applied":true}`, true)
			s.safeGet("n1")
		}, []string{"n2 writes to db"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &script{Recorder: trace.NewRecorder()}
			test.play(s)
			story := s.story()
			wantSteps(t, keyStory(story), test.want...)
			if lost := strings.HasPrefix(test.name, "no fsync"); lost != (len(story.Findings) == 1) {
				t.Errorf("the findings are %+v", story.Findings)
			}
		})
	}
}

// keyStory returns a story with only its key steps.
func keyStory(story Story) Story {
	story.Steps = slices.DeleteFunc(slices.Clone(story.Steps), func(s Step) bool { return !s.Key })
	return story
}

func TestStoryFollowsJobAcrossServicesAndNames(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.call("n1", `{"type":"add","value":30}`)()
	s.send("n2", "n1", `{"type":"take"}`)
	s.send("n1", "n2", `{"type":"job","value":30,"lease":"ab12cd"}`)
	s.do(nodes.ActionTimer, "n2", nodes.Action{})
	s.send("n2", "n1", `{"type":"done","lease":"ab12cd"}`)
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: nodes.Killed})
	for i := range 50 {
		s.send("n3", "n1", fmt.Sprintf(`{"type":"done","lease":"other%d"}`, i))
	}
	s.call("n3", `{"type":"read"}`)()
	story := s.storyOf(func(tr *trace.Trace) { tr.Source = trace.GoPrograms })
	wantSteps(t, keyStory(story), "add", "n2 -> n1: take", "n1 -> n2: job", "done: lease:ab12cd", "n2 goes down", "read")
	if story.Key != "30" {
		t.Errorf("the key is %q", story.Key)
	}
}

func TestFindingSaysWhyPowerLossRemovedFile(t *testing.T) {
	s := newServer()
	reply := s.call("n1", put)
	s.write("n1", manifest, put, true)
	reply()
	s.outage(tracetext.PowerLoss, manifest+": "+tracetext.CreationUndone)
	wantFirstFinding(t, s.tell(incident{cited: []int{0}}), manifest, "creation was undone", "No fsync of the directory /data")
}

func TestStepClaimsNoMissingFsyncInGapOfTrace(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	s.write("n1", "log", put, false)
	reply()
	story := s.storyOf(func(tr *trace.Trace) { tr.Gaps = []trace.Gap{{From: 4 * tick, To: 5 * tick}} })
	wantSteps(t, story, "n1 writes to log: ")
}

func TestOtherRequestsRankBelowCitedOnes(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.safePut(`{"type":"put","session":"s1","key":"k2","value":"v200"}`)
	s.safeGet("n1")
	wantRanked(t, s.story(), "fsync: key:k1", "v200")
}

func TestTheStoryOfACrashHasTheLastInputAndTheLog(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.call("n1", put)
	s.send("n1", "n2", `{"type":"append"}`)
	s.do(trace.Log, "n2", nodes.Action{Body: "KeyError: 'entry'"})
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "crashed"})
	tr := s.Finish(trace.Simulator, nodes.System{}, &history.History{})
	wantSteps(t, tellIncident(tr, incident{broken: &nodes.Broken{Node: "n2", At: s.now}}),
		"-> n1", "n1 -> n2: append", "n2 logs: KeyError", "n2 goes down (crashed)")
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

func TestEqualRepliesAtDifferentTimesAreSeparateSteps(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	s.replicate("n2", put)
	s.now += 100 * tick
	s.replicate("n3", put)
	reply()
	s.safeGet("n1")
	wantSteps(t, s.story(), "n2 and n3 (by 0.111) write to log and fsync",
		"n2 -> n1: append_ok", "n3 -> n1: append_ok")
}

func TestNodeWithTheNameOfAClientIsCalledNode(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("c0", put)
	s.write("c0", "log", put, false)
	reply()
	s.safeGet("n1")
	story := s.story()
	wantSteps(t, story, "Client 0 -> node c0", "Node c0 -> client 0", "Client 1 -> n1")
}

func TestStoryFollowsAPositionAndNotAnEqualAmount(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	own, foreign := s.write("n2", "ap", `{"kind":"closed"}`, true), s.write("n3", "us", `{"kind":"ruled"}`, true)
	s.safePut(`{"type":"pay","id":"pay-409","amount":799}`)
	s.call("n1", `{"type":"entries","first":799}`)()
	tr := s.trace()
	for id, group := range map[trace.ID]string{own: "AP1", foreign: "US1"} {
		e := tr.Event(id)
		e.Group, e.Text = group, "ledger entry 799: written in "+group
	}
	slice := emptySlice(tr)
	slice.bands = []trace.Band{{Group: "AP1"}, {Group: "US1"}}
	keys := []string{"ledger entry 799", "799", "AP1"}
	slice.ops = slice.focus(incident{cited: []int{1}})
	slice.addOperations(keys)
	slice.addKeys(keys)
	if len(slice.ops) != 1 || slice.key != keys[0] || slice.weights[own] == 0 || slice.weights[foreign] > 0 {
		t.Errorf("the slice has %d operations, the key %q and the weights %v", len(slice.ops), slice.key, slice.weights)
	}
}

func TestKeyOfTwoConflictingWritesIsTheEarlierOne(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(`{"type":"send","record":"rec-1"}`)
	s.safePut(`{"type":"send","record":"rec-2"}`)
	if story := tellIncident(s.trace(), incident{cited: []int{0, 1}, keys: []string{"rec-2", "rec-1"}}); story.Key != "rec-1" {
		t.Errorf("the key is %q", story.Key)
	}
}
