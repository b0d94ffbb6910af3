package explain

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// stepTexts returns the steps for all events of a script that have one of these kinds, one on each line.
func (s *script) stepTexts(kinds ...trace.Kind) (all string) {
	sl := emptySlice(s.trace())
	sl.ops = sl.index.ops
	for _, op := range sl.ops {
		sl.findCarriers(op)
	}
	for i := range sl.Events {
		for _, kind := range kinds {
			if e := &sl.Events[i]; e.Kind == kind {
				sl.weights[e.ID] = major
			}
		}
	}
	for _, d := range sl.drafts() {
		all += sl.step(d).Text + "\n"
	}
	return all
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("want %q in:\n%s", want, got)
	}
}

func TestStepNamesTheOnlyNodeThatWroteOnATimer(t *testing.T) {
	for want, timed := range map[string]map[nodes.ID]bool{
		"write to log (n1 on a timer) and fsync": {"n1": true},
		"write to log on a timer and fsync":      {"n1": true, "n2": true},
		"write to log and fsync":                 nil,
	} {
		s := &script{Recorder: trace.NewRecorder()}
		for _, node := range []nodes.ID{"n1", "n2"} {
			if timed[node] {
				s.do(nodes.ActionTimer, node, nodes.Action{Name: "poll"})
			}
			s.write(node, "log", put, true)
		}
		wantText(t, s.stepTexts(nodes.ActionTimer, nodes.ActionWrite), want)
	}
}

func TestStepSaysThatAnFsyncEndedAfterAReply(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	s.write("n1", "early", put, true)
	id := s.write("n1", "late", put, false)
	s.now -= tick
	s.do(nodes.ActionSync, "n1", nodes.Action{})
	reply()
	s.do(nodes.ActionSynced, "n1", nodes.Action{Ref: id})
	got := s.stepTexts(nodes.ActionWrite)
	wantText(t, got, "to early and fsyncs: ")
	wantText(t, got, "to late and fsyncs (done on n1 at 0.008 s, after its reply): ")
}

func TestRollingRestartHasAStepForEachNode(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	for _, node := range []nodes.ID{"n1", "n2"} {
		s.do(nodes.ActionCrash, node, nodes.Action{Detail: nodes.Killed})
		s.now += 50 * tick
		s.do(nodes.ActionBoot, node, nodes.Action{})
	}
	s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: "power loss"})
	s.do(nodes.ActionCrash, "n2", nodes.Action{Detail: "power loss"})
	wantText(t, s.stepTexts(nodes.ActionCrash, nodes.ActionBoot),
		"n1 goes down (killed) until 0.052 s\nn1 restarts\nn2 goes down (killed) until 0.104 s\nn2 restarts\n"+
			"n1 and n2 go down (power loss)\n")
}

func TestExcerptKeepsNameAnywhereInLongText(t *testing.T) {
	s := &slice{names: []string{"v100"}}
	for n := range 60 {
		got := s.shortened(strings.Repeat("père ", n) + "v100" + strings.Repeat(" other", 60-n))
		if !strings.Contains(got, "v100") || len([]rune(got)) > maxExcerpt+2 {
			t.Errorf("after %d words: %q", n, got)
		}
	}
}

func TestStepOfAFaultNamesItsOnlyLink(t *testing.T) {
	there, back, other := history.Link{From: "n1", To: "n2"}, history.Link{From: "n2", To: "n1"}, history.Link{From: "n1", To: "n3"}
	for want, links := range map[string][]history.Link{
		"the link from n1 to n2": {there}, "the link between n1 and n2": {there, back}, "": {there, other},
	} {
		s := newServer()
		s.log("ready")
		sl := emptySlice(s.trace())
		sl.horizon = 1
		text := sl.faultSteps(history.Window{Kind: "clog", Hurts: links})[0].Text
		if _, got, _ := strings.Cut(text, "; it affects "); got != want {
			t.Errorf("got %q, want %q", text, want)
		}
	}
}

func TestStepOfALogLineOmitsItsTimestamp(t *testing.T) {
	s := newServer()
	s.log("2026-01-01T00:00:20.427Z no vote")
	wantText(t, s.stepTexts(trace.Log), "n1 logs: no vote")
}

func TestExcerptKeepsCommandAndKey(t *testing.T) {
	s := &slice{key: "B/2", names: []string{"B/2"}}
	record := `{"entry":{"term":1,"id":"n4-6fa8bd3aebe6-3","command":{"kind":"resolve","txn":{"session":"c16-1","ops":[` +
		`{"f":"append","key":"A/2","value":1},{"f":"append","key":"B/2","value":2}]}}},"index":4}`
	for _, want := range []string{"kind:resolve", "key:B/2 value:2", "index:4"} {
		wantText(t, s.excerpt(&trace.Event{Text: record}), want)
	}
	abridged := &trace.Event{Text: "read A/1, …9 more…, read A/3", Body: record, Keys: []string{"B/2"}}
	wantText(t, s.excerpt(abridged), "f append key B/2 value 2")
}

func TestExcerptOfACutTextKeepsTheKeyAfterItsLastComma(t *testing.T) {
	s := &slice{key: "B/2", names: []string{"B/2"}}
	text := "term 2, entry 6: put B/2" + strings.Repeat(" word", trace.MaxText/5) + " wo…"
	wantText(t, s.excerpt(&trace.Event{Text: text}), "put B/2")
}

func TestStepClaimsNoMissingFsyncAtEndOfTrace(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	reply := s.call("n1", put)
	s.write("n1", "log", put, false)
	reply()
	wantSteps(t, s.storyOf(func(tr *trace.Trace) { tr.Source = trace.GoPrograms }), "n1 writes to log: ")
}

func TestAbridgedListShowsTheElementsThatTheViolationNames(t *testing.T) {
	s := &slice{numbers: []string{"15"}}
	e := &trace.Event{Text: "reads [11 12 …6 more… 19 20 21]", Body: `{"list":[11,12,13,14,15,16,17,18,19,20,21]}`}
	wantText(t, s.excerpt(e), "reads [11 12 … 14 15 16 … 19 20 21]")
}

func TestExcerptOfABatchKeepsTheHeadOfItsEntry(t *testing.T) {
	s := &slice{keys: []string{"B/2"}}
	parts := []string{"term 2, entry 7: copied A/1", strings.Repeat("other ", 20), "B/2 at offset 1"}
	wantText(t, s.shortened(strings.Join(parts, nodes.BatchSeparator)), "term 2, entry 7: copied … B/2 at offset 1")
}

func TestEqualRequestsShowTheFieldInWhichTheyDiffer(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.safePut(put)
	s.safePut(strings.Replace(put, "}", `,"memo":"x"}`, 1))
	story := s.storyOf(func(tr *trace.Trace) {
		for i := range tr.Events {
			if tr.Events[i].Kind == trace.Invoke {
				tr.Events[i].Text = "v100 to k1"
			}
		}
	})
	wantSteps(t, story, "v100 to k1, with memo=x")
}

func TestLeadingRequestKeepsItsClauses(t *testing.T) {
	const request = "read A/1, find values from 4 to 900 in the keys A/2, find values from -3 to 1 in the keys A/3, read A/4"
	s := &script{Recorder: trace.NewRecorder()}
	s.safeGet("n1")
	wantSteps(t, s.storyOf(func(tr *trace.Trace) { tr.Events[0].Text = request }), request)
}

func TestClockReadNamesTheMethodAboveAWrapper(t *testing.T) {
	e := &trace.Event{Site: []trace.Frame{{Function: "store.clock"}, {Function: "store.(*machine).leased"}}}
	wantText(t, inFunction(e), " in machine.leased")
}
