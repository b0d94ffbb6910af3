package requestfuzz

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

type (
	Deposit struct {
		Account string `json:"account"`
		Amount  int64  `json:"amount"`
	}
	Total struct {
		Amount int64 `json:"amount"`
	}
)

// A bank is a node that sums deposits, with an optional defect.
type bank struct {
	defect string
	total  int64
	locked bool
}

func (b *bank) Start(env nodes.Env) {
	_, _, records, _ := env.Disk().Log("deposits").Read()
	for _, record := range records {
		var d Deposit
		if json.Unmarshal(record, &d) != nil || b.defect == "restart" && len(d.Account) > 255 {
			panic("unreadable record")
		}
		b.total += d.Amount
	}
}

func (*bank) Wake(nodes.Env, string) {}

func (b *bank) Receive(env nodes.Env, m nodes.Message) {
	d := m.Body.(Deposit)
	b.locked = b.locked || b.defect == "lockout" && d.Amount < 0
	switch {
	case b.defect == "crash" && strings.Count(d.Account, "/") > 1:
		panic("too many separators")
	case b.defect == "no reply" && d.Account == "":
	case b.defect == "endless retry" && d.Amount < 0:
		env.Send(m.From, replicated.NotYet{})
	case b.locked, d.Amount < 0, b.defect != "overflow" && d.Amount > 1e9:
		env.Send(m.From, replicated.Refused{})
	default:
		if b.defect == "divergence" && d.Account == "" {
			env.Emit(replicated.Diverged{})
		}
		record, _ := json.Marshal(d)
		env.Disk().Log("deposits").Append(record)
		b.total += d.Amount
		env.Send(m.From, Total{b.total})
	}
}

type deposits struct{}

func (deposits) Done(*labs.Client, *history.Op) {}

func (deposits) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	return labs.Request{Body: Deposit{"bank/" + c.Identity, 5}, To: []nodes.ID{"n1"}}, phase != history.Final
}

type bankModel struct{ total float64 }

func (m *bankModel) Step(round []Exchange, _ Send) error {
	for _, x := range round {
		if x.Outcome == history.OK {
			m.total += float64(x.Request.(Deposit).Amount)
		}
	}
	return nil
}

func (m *bankModel) Verify(send Send) error {
	if got := send("n1", Deposit{Account: "model"}).Reply.(Total); float64(got.Amount) != m.total {
		return fmt.Errorf("wrong total %d", got.Amount)
	}
	return nil
}

// A bankChecker panics on an empty account if it is fragile.
type bankChecker struct{ fragile bool }

func (c bankChecker) Check(h *history.History) history.Result {
	if c.fragile && slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.In.(Deposit).Account == "" }) {
		panic("empty account")
	}
	return history.Result{}
}

func bankCorpus(t *testing.T, defect string) *corpus {
	t.Helper()
	c, err := record(Design{
		Model: func(nodes.Topology) Model { return &bankModel{} },
		Lab: labs.Lab{
			Name: "bank", Outcome: labs.Told,
			System: nodes.System{
				Name: "bank", New: func(string) nodes.Node { return &bank{defect: defect} },
				Bodies: []any{Deposit{}, Total{}, replicated.Refused{}, replicated.NotYet{}, replicated.Diverged{}},
			},
			Protocol: []labs.Endpoint{{Request: Deposit{"bank/ann", 1}, Replies: []any{Total{}}}},
			Topology: func(int) (nodes.Topology, error) {
				return nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "A", Zone: "A1"}}}, nil
			},
			Ground:   func(t nodes.Topology) nemesis.Ground { return nemesis.Ground{Topology: t} },
			Workload: func(nodes.Topology, *rand.Rand) labs.Workload { return deposits{} },
			Guarantees: func(nodes.Topology) []labs.Guarantee {
				return []labs.Guarantee{{ID: "B1", Under: labs.SafetyFaults, Checker: bankChecker{defect == "checker"}}}
			},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func firstFailure(c *corpus) error {
	for seed := range uint64(4 * workloadEvery) {
		if _, err := c.try(seed); err != nil {
			return err
		}
	}
	return nil
}

func TestCorrectDesignPasses(t *testing.T) {
	if err := firstFailure(bankCorpus(t, "")); err != nil {
		t.Error(err)
	}
}

func TestEachDefectIsFound(t *testing.T) {
	for defect, want := range map[string]string{
		"crash":         "too many separators",
		"no reply":      "no reply",
		"endless retry": "no definite outcome",
		"lockout":       "ordinary requests",
		"restart":       "unreadable record",
		"divergence":    "diverged",
		"overflow":      "wrong total",
		"checker":       "the checker of B1 panicked",
	} {
		if err := firstFailure(bankCorpus(t, defect)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want an error with %q", defect, err, want)
		}
	}
}

func TestSeedDeterminesRequests(t *testing.T) {
	c := bankCorpus(t, "")
	first, _ := c.try(1)
	other, _ := c.try(2)
	again, _ := c.try(1)
	if !slices.Equal(first, again) || slices.Equal(first, other) {
		t.Error("want the same requests for the same seed, and other requests for another seed")
	}
}

func TestWatchdogReportsSpin(t *testing.T) {
	alarms := make(chan error, 1)
	w := watch("seed", 50*time.Millisecond, func(err error) { alarms <- err })
	defer w.stop()
	w.progress("the loop")
	for end := cpuTime() + spinLimit; len(alarms) == 0; {
		if cpuTime() > end {
			t.Fatal("the watchdog did not report the loop")
		}
	}
	if err := <-alarms; !strings.Contains(err.Error(), "the loop") {
		t.Errorf("the alarm does not name the activity: %v", err)
	}
}

func TestOrdersYieldsEachPermutation(t *testing.T) {
	var got []nodes.ID
	for o := range Orders([]Exchange{{Node: "a"}, {Node: "b"}, {Node: "c"}}) {
		got = append(got, o[0].Node+o[1].Node+o[2].Node)
	}
	if want := []nodes.ID{"abc", "acb", "bac", "bca", "cab", "cba"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
