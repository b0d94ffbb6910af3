package judging

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

func TestFinalAdminReplyMustHoldAtSomeTimeDuringItsRequest(t *testing.T) {
	const s = time.Second
	type ids = []nodes.ID
	events := []history.Event{
		{At: 1 * s, Event: raftlog.Leads{Group: "G", Node: "a", Term: 1}},
		{At: 10 * s, Event: raftlog.Leads{Group: "G", Node: "b", Term: 3}},
		{At: 12 * s, Event: raftlog.Leads{Group: "G", Node: "c", Term: 2}}, // reported late
		{At: 20 * s, Event: raftlog.Seats{Group: "G", Index: 5, Voters: ids{"a", "b"}}},
		{At: 30 * s, Event: raftlog.Seats{Group: "G", Index: 9, Voters: ids{"a", "b", "c"}}},
		{At: 35 * s, Event: raftlog.Seats{Group: "G", Index: 5, Voters: ids{"a", "b"}}}, // replayed after a restart
	}
	lead := func(id nodes.ID) any { return replicated.HandOver{Group: "G", Node: id} }
	remove := replicated.Reseat{Group: "G", Out: ids{"c"}, After: 1}
	done, refused := replicated.Done{}, replicated.Refused{}
	check := GroupReplies{
		Groups:  []replicated.Group{{Name: "G", Voters: ids{"a", "b", "c"}}},
		Request: func(in any) any { return in },
	}
	for name, c := range map[string]struct {
		in, out                   any
		call                      time.Duration // the request takes 2 s
		fails, failsWithoutEvents bool
	}{
		"leader until the middle":  {in: lead("a"), out: done, call: 9 * s},
		"leader from the middle":   {in: lead("b"), out: done, call: 9 * s},
		"deposed leader":           {in: lead("a"), out: done, call: 11 * s, fails: true},
		"future leader":            {in: lead("b"), out: done, call: 7 * s, fails: true},
		"leader of an older term":  {in: lead("c"), out: done, call: 13 * s, fails: true},
		"leader without a seat":    {in: lead("z"), out: done, call: 2 * s, fails: true, failsWithoutEvents: true},
		"refusal without a seat":   {in: lead("z"), out: refused, call: 2 * s},
		"refusal of a voter":       {in: lead("c"), out: refused, call: 2 * s, fails: true, failsWithoutEvents: true},
		"removal":                  {in: remove, out: done, call: 19 * s},
		"future removal":           {in: remove, out: done, call: 17 * s, fails: true},
		"undone removal":           {in: remove, out: done, call: 36 * s, fails: true},
		"refusal of a removal":     {in: remove, out: refused, call: 2 * s, fails: true},
		"refusal to remove all":    {in: replicated.Reseat{Group: "G", Out: ids{"a", "b"}}, out: refused, call: 21 * s},
		"unfinished, so not final": {in: lead("c"), out: replicated.NotYet{}, call: 2 * s},
	} {
		h := &history.History{Admin: []history.Op{{In: c.in, Out: c.out, Call: c.call, Return: c.call + 2*s}}, End: 60 * s}
		if r := check.Check(h); (r.Verdict == history.Fail) != c.failsWithoutEvents {
			t.Errorf("%s, without events: %s: %s", name, r.Verdict, r.Reason)
		}
		h.Events = events
		if r := check.Check(h); (r.Verdict == history.Fail) != c.fails || len(r.Ops) > 0 {
			t.Errorf("%s: %s: %s; cites %v", name, r.Verdict, r.Reason, r.Ops)
		}
	}
}
