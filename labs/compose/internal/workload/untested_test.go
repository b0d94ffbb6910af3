package workload

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

func TestAnOutageBetweenFaultsIsAFailedRecovery(t *testing.T) {
	const s = time.Second
	later := history.Window{Kind: "kill", Start: 60 * s, End: 61 * s, Took: true}
	for name, c := range map[string]struct {
		first  history.Window
		events []history.Event
		stalls []history.Stall
		want   history.Verdict
	}{
		"cured by a kill": {first: history.Window{End: 2 * s}, want: history.Fail},
		"late":            {first: history.Window{End: 45 * s}, want: history.Undetermined},
		"in time":         {first: history.Window{End: 55 * s}, want: history.Pass},
		"permanent":       {first: history.Window{End: 2 * s, Permanent: []string{"n1"}}, want: history.Pass},
		"overloaded": {
			first: history.Window{End: 2 * s}, stalls: []history.Stall{{Start: 9 * s, End: 55 * s}}, want: history.Undetermined,
		},
		"briefly overloaded": {
			first: history.Window{End: 2 * s}, stalls: []history.Stall{{Start: 9 * s, End: 10 * s}}, want: history.Fail,
		},
		"a long call": {
			first: history.Window{End: 2 * s}, want: history.Pass,
			events: []history.Event{{At: 58 * s, Event: labs.AdminCall{Called: s}}},
		},
		"an undo that waits for the kill": {
			first: history.Window{End: 2 * s, Undone: 62 * s}, want: history.Fail,
			events: []history.Event{
				{At: 30 * s, Event: labs.AdminCall{Called: 25 * s, Error: "no reply"}},
				{At: 62 * s, Event: labs.AdminCall{Called: 61 * s}},
			},
		},
	} {
		c.first.Start, c.first.Took = s, true
		h := &history.History{
			Windows: []history.Window{c.first, later}, Events: c.events, Stalls: c.stalls, Healed: 65 * s, End: 70 * s,
		}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			op := history.Op{Index: len(h.Ops), In: add{}, Call: at, Return: at + 1, Outcome: history.OK, Phase: history.Safety}
			if at >= h.Healed {
				op.Phase = history.Recovery
			} else if at > s && at < later.End {
				op.Out, op.Outcome = exception, history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
		d := set()
		if got := d.recovers(d.settings(Config{RecoverWithin: 10 * s})).Judge(h); got.Verdict != c.want {
			t.Errorf("%s: %s: %s", name, got.Verdict, got.Reason)
		}
	}
}

func TestAnUndoThatFailsInAStuckSystemIsAFailedRecovery(t *testing.T) {
	for name, c := range map[string]struct {
		fails   func(testCall) bool
		callErr string
		want    history.Verdict
	}{
		"stuck":                  {func(c testCall) bool { return c.now > failsAt }, "", history.Fail},
		"stuck before the call":  {func(c testCall) bool { return c.writes && c.now > failsAt }, "no reply", history.Fail},
		"the call blocks writes": {func(c testCall) bool { return c.writes && c.now > failsAt }, "", history.Undetermined},
		"only the undo fails":    {func(testCall) bool { return false }, "no reply", history.Undetermined},
	} {
		tr := trial{workload: "set", behavior: failing(c.fails)}
		run := tr.run(t)
		run.History.Windows = []history.Window{
			{Kind: "custom", Form: "demote", Start: failsAt, End: promotedAt, Undone: healed, Failed: true},
		}
		run.History.Events = []history.Event{
			{At: failsAt, Event: labs.AdminCall{Function: "demote", Called: failsAt, Error: c.callErr}},
			{At: healed, Event: labs.AdminCall{Function: "promote", Called: healed, Error: "no leader"}},
		}
		if run.Judge(tr.lab(t)); run.Verdict != c.want {
			t.Errorf("%s: %s: %s", name, run.Verdict, run.Reason)
		}
	}
}

func TestWritesThatSucceedWhileEveryNodeIsDownAreUnknown(t *testing.T) {
	tr := trial{workload: "set", behavior: correct()}
	run := tr.run(t)
	for down, want := range map[string]history.Verdict{"n1 n2": history.Pass, "n1 n2 n3": history.Undetermined} {
		run.History.Windows = []history.Window{
			{Kind: "kill", Start: failsAt, End: promotedAt, Down: strings.Fields(down), Took: true},
		}
		run.Judge(tr.lab(t))
		if run.Verdict != want || want != history.Pass && !strings.Contains(run.Reason, "while every node was down") {
			t.Errorf("%s: %s: %s", down, run.Verdict, run.Reason)
		}
	}
}

func TestManyUnknownOutcomesWithoutAFaultAreUnknown(t *testing.T) {
	calls := 0
	run := trial{workload: "set", behavior: failing(func(testCall) bool { calls++; return calls%2 == 0 })}.run(t)
	if run.Verdict != history.Undetermined || !strings.Contains(run.Reason, "x-lab.nodes") {
		t.Errorf("%s: %s", run.Verdict, run.Reason)
	}
	replicas := func(c testCall) bool { return c.writes && c.node != "n1" }
	expectPass(t, trial{workload: "set", behavior: failing(replicas)}.run(t))
}

func TestAnInvalidValueAfterValidDataIsCorruption(t *testing.T) {
	for _, c := range []struct {
		workload         string
		request          any
		earlier, invalid string
		corrupt          bool
	}{
		{"set", read{}, `[1]`, `[1,"\u0000"]`, true},
		{"set", read{}, `[]`, `["b'1'"]`, false},
		{"log", read{}, `[1]`, `[1,"x"]`, true},
		{"lin-kv", read{}, `5`, `"x"`, true},
		{"lin-kv", read{}, `null`, `"b'5'"`, false},
		{"lin-kv", read{}, `5`, `false`, false},
		{"lin-kv", cas{}, `1`, `"OK"`, false},
		{"counter", read{}, `3`, `3.5`, true},
		{"counter", read{}, `0`, `"b'5'"`, false},
		{"bank", read{Accounts: 2}, `[3,7]`, `[3,"x"]`, true},
		{"queue", dequeue{}, `4`, `"x"`, true},
		{"lock", acquire{}, `4`, `"x"`, true},
		{"ttl", grant{}, `4`, `{}`, true},
		{"ids", generate{}, `4`, `null`, false},
		{"watch", watch{}, `[[3,1,2]]`, `[[4,1,"x"]]`, true},
		{"append", sampleAppend, `[["r",1,[4]],["append",2,3]]`, `[["r",1,["x"]],["append",2,3]]`, true},
		{"append", sampleAppend, `[["r",1,null],["append",2,3]]`, `[["r",1,["x"]],["append",2,3]]`, false},
		{"wr", sampleWrite, `[["r",1,4],["w",2,3]]`, `[["r",1,"x"],["w",2,3]]`, true},
	} {
		var corruption Corruption
		screen := func(value string) (any, error) {
			reply, err := named(t, c.workload).Reply(c.request, json.RawMessage(value))
			return corruption.Screen("f", json.RawMessage(value), reply, err)
		}
		if _, err := screen(c.earlier); err != nil {
			t.Fatal(err)
		}
		reply, err := screen(c.invalid)
		if e, _ := reply.(wire.Error); (e.Code == corruptCode) != c.corrupt || (err == nil) != c.corrupt {
			t.Errorf("%s: %s after %s: %v, %v", c.workload, c.invalid, c.earlier, reply, err)
		}
	}
}

func TestCorruptDataFailsEveryWorkload(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		store, calls := correct(), 0
		tr := trial{workload: name, options: labs.Options{Rate: 10}, behavior: func(c testCall) any {
			if calls++; calls == 50 {
				return wire.Error{Code: corruptCode, Text: `read returned "x"`}
			}
			return store(c)
		}}
		expect(t, tr.run(t), "C1", history.Fail, `corrupt data: read returned "x"`)
	})
}
