package standard

import (
	"maps"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
	"faultlab/nodes"
)

func neverFails(int, time.Duration) bool { return false }

// The fault lasts from 10 s to 20 s, and there are 20 requests per second.
func TestOutageCountsEachExemptRequestOnce(t *testing.T) {
	h := progressHistory(neverFails, history.Window{Kind: "kill", Nodes: []string{"c"}, Down: []string{"c"}})
	h.Ops[300].ClientFault = "patient"
	rule := exempt.Rule{
		Name:   "own",
		Broken: func(_ *history.History, op *history.Op) bool { return op.Index/10 == 31 },
	}
	r := OneNodeDown(nodes.Topology{Members: make([]nodes.Member, 3)}, Requests{Exempt: exempt.Rules{rule}}).Check(h)
	if want := (map[string]int{"settled": 60, "scenario-lasts": 19, "ordinary-client": 1, "own": 10}); !maps.Equal(r.Exempt, want) {
		t.Errorf("exempt %v, want %v", r.Exempt, want)
	}
}

func TestProgressCountsEachRequestAsDueOrExempt(t *testing.T) {
	for name, w := range map[string]history.Window{
		"healthy-gateway":   {Kind: "kill", Nodes: []string{"a"}},
		"quorum":            {Kind: "kill", Nodes: []string{"b", "c"}},
		"healthy-leaders":   {Kind: "upgrade", Nodes: []string{"b"}},
		"connected-leaders": {Kind: "loss", Types: []string{"prepare"}, LossPerMille: 1000, Hurts: []history.Link{{From: "b", To: "a"}}},
	} {
		r := progressOfOneGroup().Check(progressHistory(neverFails, w))
		if r.Exempt[name] != 219 || r.Samples[0].Count+r.Exempt[name]+r.Exempt["failover-complete"] != 600 {
			t.Errorf("%s: %d due, exempt %v", name, r.Samples[0].Count, r.Exempt)
		}
	}
}

func TestOutageCountsARequestUnderItsFirstBrokenAssumption(t *testing.T) {
	kill := func(id string) history.Window {
		return history.Window{Kind: "kill", Nodes: []string{id}, Down: []string{id}}
	}
	h := progressHistory(neverFails, kill("b"), kill("c"))
	h.Ops[210].ClientFault = "patient"
	o := OneNodeDown(nodes.Topology{Members: make([]nodes.Member, 3)}, Requests{})
	listed := o.assumptions()
	if got, want := o.Check(h).Exempt, (map[string]int{listed[0].Name: 1, listed[1].Name: 199}); !maps.Equal(got, want) {
		t.Errorf("exempt %v, want %v", got, want)
	}
}
