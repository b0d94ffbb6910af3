package standard

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func TestThirdPartyNodeMustServeEachType(t *testing.T) {
	type Split struct{}
	for _, c := range []struct {
		check                 string
		code                  wire.Code
		graded, fault, passes bool
	}{
		{code: wire.NotSupported},
		{code: wire.NotSupported, check: "default"},
		{code: wire.NotSupported, check: "all"},
		{code: wire.NotSupported, check: "guarantees X1"},
		{code: wire.NotSupported, check: "X1 X2", passes: true},
		{code: wire.NotSupported, check: "all", graded: true, passes: true},
		{code: wire.NotSupported, fault: true},
		{code: wire.Unavailable, fault: true, passes: true},
		{code: wire.Unavailable},
	} {
		op := history.Op{In: Split{}, Out: wire.Error{Code: c.code}, Outcome: history.Failed, Call: 30 * time.Second, Return: 31 * time.Second}
		h := &history.History{Ops: []history.Op{op}, End: time.Minute}
		if c.fault {
			h.Windows = []history.Window{{Kind: "kill", Took: true, Down: []string{"n1"}, End: h.End}}
		}
		run := &labs.Run{History: h, Options: labs.Options{Program: []string{"node"}, Check: strings.Fields(c.check), Graded: c.graded}}
		if why := EachTypeServed(func(*labs.Run, *history.Op) bool { return false })(run); (why == "") != c.passes {
			t.Errorf("%+v: the objection is %q", c, why)
		}
	}
}

func TestNotYetCountsOnlyForARepeatedRequest(t *testing.T) {
	type Split struct{ Range string }
	for second, want := range map[string]string{
		"other": "",
		"first": `no "split" request succeeded (2 sent); commonest errors on a: the reply "not_yet": "sealed" (2 times)`,
	} {
		h := &history.History{End: time.Minute}
		for i, name := range []string{"first", second} {
			h.Ops = append(h.Ops, history.Op{
				Index: i, Node: "a", In: Split{name}, Out: replicated.NotYet{Why: "sealed"}, Outcome: history.Unknown,
			})
		}
		if got := EachTypeServed(func(*labs.Run, *history.Op) bool { return false })(&labs.Run{History: h}); got != want {
			t.Errorf("after a split of the %s range, the objection is %q, want %q", second, got, want)
		}
	}
}
