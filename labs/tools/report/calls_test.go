package report

import (
	"encoding/json"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

func asCall(function, args, result string) func(*history.Op) (string, json.RawMessage, json.RawMessage) {
	return func(*history.Op) (string, json.RawMessage, json.RawMessage) {
		if result == "" {
			return function, json.RawMessage(args), nil
		}
		return function, json.RawMessage(args), json.RawMessage(result)
	}
}

func TestCallsKeepTheirResults(t *testing.T) {
	ok := history.Op{Outcome: history.OK}
	for _, tc := range []struct {
		op                 history.Op
		args, result, want string
	}{
		{ok, `{"key":3}`, "null", "f(3) → null"},
		{ok, `{"key":3,"value":1}`, "", "f(3, 1) → ok"},
		{ok, `{"owner":"nil","note":""}`, "false", `f("nil", "") → false`},
		{ok, `{"steps":[["r",1,null]]}`, `[["r",1,[]]]`, `f([["r", 1, null]]) → [["r", 1, []]]`},
		{ok, `{}`, `{"0":5,"1":-2}`, "f() → {0: 5, 1: -2}"},
		{ok, `{}`, "[1,2,3,4,5,6,7,8,9]", "f() → [1, …, 5, …, 9]"},
		{history.Op{Outcome: history.Unknown}, `{}`, "", "f() → no answer"},
		{history.Op{Outcome: history.Unknown, Out: wire.Error{Text: "reset"}}, `{}`, "", "f() → unknown: reset"},
		{history.Op{Outcome: history.Failed, Out: wire.Error{}}, `{}`, "", "f() → failed"},
	} {
		say := newNotation(&labs.Run{Display: labs.Display{AsCall: asCall("f", tc.args, tc.result)}}, "lacks 5", 1)
		if in, out := say.brief(&tc.op); in+" → "+out != tc.want {
			t.Errorf("got %s → %s, want %s", in, out, tc.want)
		}
	}
}

func TestThePageOfAUsersSystemShowsCallsAndServices(t *testing.T) {
	r := logged()
	r.Display.AsCall = asCall("<read>", `{"key":3}`, "null")
	page := write(t, r, given)
	wellFormed(t, page)
	op := r.History.Ops[r.Judged[3].Ops[0]]
	for _, want := range []string{">&lt;read&gt;(3)</text>", ">→ null</text>", ">via node " + op.Node + "</text>"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	if strings.Contains(page, "<small>region "+op.Region+"</small></span>") {
		t.Error("a lane names a region")
	}
}
