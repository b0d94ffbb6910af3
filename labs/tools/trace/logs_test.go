package trace

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes"
)

type elected string

func (e elected) Describe() nodes.Description {
	return nodes.Description{Type: "leader", Text: "is the leader", Leader: nodes.ID(e)}
}

func TestATraceIsDerivedFromFaultsOperationsAndLogs(t *testing.T) {
	h := &history.History{
		Members: []history.Member{{ID: "n1"}, {ID: "n2"}},
		Ops:     []history.Op{{Client: "c1", Node: "n1", In: ping{}, Call: 5, Return: 25, Outcome: history.Unknown}},
		Events:  []history.Event{{At: 15, Node: "n2", Event: elected("n2")}, {At: 100, Event: ping{}}},
		Windows: []history.Window{
			{Kind: "kill", Start: 10, End: 40, Down: []string{"n1"}, Took: true},
			{Kind: "power-loss", Start: 20, End: 30, Down: []string{"n1"}, Took: true},
			{Kind: "kill", Start: 45, End: 46, Down: []string{"n2"}},
			{Kind: "membership", Start: 47, End: 48, Down: []string{"n2"}, Took: true},
			{Kind: "pause", Start: 50, End: 60, Down: []string{"n2"}, Took: true},
			{Kind: "decommission", Start: 70, End: 80, Down: []string{"n1"}, Permanent: []string{"n1"}, Took: true},
		},
		End: 100,
	}
	got := FromLogs(Containers, pingSystem, h, []Line{{120, "n2", "shutting down"}, {41, "n1", "recovered"}})
	wantOutline(t, got, `
		5 client:c1 invoke ping
		10 n1 crash killed
		15 n2 leader leader
		20 n1 crash power loss
		25 client:c1 return unknown
		40 n1 boot restart
		41 n1 log
		50 n2 pause
		60 n2 resume
		70 n1 crash down
		120 n2 log`)
	if got.Source != Containers || got.End != 120 || len(got.Notes) != 2 {
		t.Errorf("source %s, end %d, notes %q", got.Source, got.End, got.Notes)
	}
}
