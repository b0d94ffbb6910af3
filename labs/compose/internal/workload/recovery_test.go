package workload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

func TestFailedRecoveryQuotesEachDistinctErrorOnce(t *testing.T) {
	const s = time.Second
	replies := []string{"transfer in progress", "not the leader", "not the leader"}
	for name, healed := range map[string]time.Duration{"after the last heal": 2 * s, "between faults": 60 * s} {
		for shift := range replies {
			h := &history.History{Windows: []history.Window{{Start: s, End: 2 * s, Took: true}}, Healed: healed, End: 62 * s}
			for at := time.Duration(0); at < h.End; at += s / 2 {
				node := (len(h.Ops) + shift) % len(replies)
				op := history.Op{Index: len(h.Ops), Node: fmt.Sprint("n", node+1), In: add{}, Call: at, Return: at + 1,
					Outcome: history.OK, Phase: history.Safety}
				if at >= healed {
					op.Phase = history.Recovery
				}
				switch {
				case at == s:
					op.Out, op.Outcome = wire.Error{Text: "during the fault"}, history.Unknown
				case at > s && (at < 60*s || healed < 60*s):
					op.Out, op.Outcome = wire.Error{Text: replies[node]}, history.Unknown
				}
				h.Ops = append(h.Ops, op)
			}
			d := set()
			got := d.recovers(d.settings(Config{RecoverWithin: 10 * s})).Checker.Check(h)
			for text, want := range map[string]int{replies[0]: 1, replies[1]: 1, `on n1: "transfer`: 1, "n2, n3: ": 1, "during the fault": 0} {
				if got.Verdict != history.Fail || strings.Count(got.Reason, text) != want {
					t.Errorf("%s: %s: %s; want a failure with %d of %q", name, got.Verdict, got.Reason, want, text)
				}
			}
		}
	}
}

func TestAvailabilityDoesNotQuoteRefusedWritesAsErrors(t *testing.T) {
	h := &history.History{End: 10 * time.Second}
	for i := range 100 {
		at := time.Duration(i) * 100 * time.Millisecond
		op := history.Op{Index: i, Node: "n1", In: transfer{}, Out: refused{}, Outcome: history.Failed, Call: at, Return: at + 1}
		if i%40 == 0 {
			op.Out = wire.Error{Text: "no leader"}
		}
		h.Ops = append(h.Ops, op)
	}
	got := bank().available(nodes.Topology{}, 0.9).Checker.Check(h)
	if got.Verdict != history.Fail || !strings.HasSuffix(got.Reason, `on n1: "no leader" (3 times)`) {
		t.Errorf("%s: %s", got.Verdict, got.Reason)
	}
}

func TestLateRecoveryFailsInTheSimulator(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		outage          time.Duration
		simulated, real history.Verdict
	}{
		{29 * s, history.Pass, history.Pass},
		{31 * s, history.Undetermined, history.Undetermined}, // within one timeout of the limit
		{44 * s, history.Fail, history.Undetermined},
		{95 * s, history.Fail, history.Fail},
	} {
		h := &history.History{Windows: []history.Window{{Start: s, End: 2 * s, Took: true}}, Healed: 2 * s, End: 100 * s}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			op := history.Op{Index: len(h.Ops), In: add{}, Call: at, Return: at + 1, Outcome: history.OK, Phase: history.Safety}
			if at >= h.Healed {
				op.Phase = history.Recovery
			}
			if s <= at && at < h.Healed+c.outage {
				op.Outcome = history.Failed
			}
			h.Ops = append(h.Ops, op)
		}
		for simulated, want := range map[bool]history.Verdict{true: c.simulated, false: c.real} {
			d := set()
			got := d.recovers(d.settings(Config{Simulated: simulated})).Checker.Check(h)
			if got.Verdict != want {
				t.Errorf("an outage of %s, simulated %t: %s: %s", c.outage, simulated, got.Verdict, got.Reason)
			}
		}
	}
}

func TestRecoveryBetweenFaultsStartsAfterBackoff(t *testing.T) {
	const s = time.Second
	for back, want := range map[time.Duration]history.Verdict{125 * s: history.Pass, 160 * s: history.Fail} {
		outage := history.Window{Start: s, End: 61 * s, Backoff: 60 * s, Took: true}
		h := &history.History{Windows: []history.Window{outage}, Healed: 170 * s, End: 170 * s}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			op := history.Op{Index: len(h.Ops), In: add{}, Call: at, Return: at + 1, Outcome: history.OK, Phase: history.Safety}
			if s <= at && at < back {
				op.Outcome = history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
		got := recovery{"write", func(*history.Op) bool { return true }, served, 10 * s, 30 * s}.betweenFaults(h)
		if got.Verdict != want {
			t.Errorf("service from %s on: %s: %s", back, got.Verdict, got.Reason)
		}
	}
}

func TestRecoveryFailsIfOneKeyStaysUnavailableOnAllNodes(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name     string
		from, to time.Duration // in which reads of key 2 fail
		end      time.Duration
		asked    int // nodes
		want     history.Verdict
	}{
		{"it never recovers", 5 * s, time.Hour, 50 * s, 2, history.Fail},
		{"it recovers in time", 5 * s, 18 * s, 50 * s, 2, history.Pass},
		{"it recovers late", 5 * s, 28 * s, 50 * s, 2, history.Undetermined},
		{"it recovers in the end", 5 * s, 48 * s, 50 * s, 2, history.Fail},
		{"it never worked", 0, time.Hour, 50 * s, 2, history.Undetermined},
		{"the run ends too early", 5 * s, time.Hour, 30 * s, 2, history.Undetermined},
		{"another node may serve it", 5 * s, time.Hour, 50 * s, 1, history.Pass},
	} {
		h := &history.History{Windows: []history.Window{{Start: 5 * s, End: 10 * s, Took: true}}, Healed: 10 * s, End: c.end}
		for at := time.Duration(0); at < h.End; at += s / 4 {
			i := len(h.Ops)
			op := history.Op{Index: i, Node: fmt.Sprint("n", i/2%c.asked), In: read{Key: int64(1 + i%2)}, Call: at, Return: at + 1,
				Outcome: history.OK, Phase: history.Safety}
			if at >= h.Healed {
				op.Phase = history.Final
			}
			if i%2 == 1 && c.from <= at && at < c.to {
				op.Outcome = history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
		d := linKV()
		got := d.recovers(d.settings(Config{RecoverWithin: 10 * s, Nodes: []nodes.ID{"n0", "n1"}})).Checker.Check(h)
		if got.Verdict != c.want || c.want != history.Pass && !strings.Contains(got.Reason, `read {"key":2} succeeded`) {
			t.Errorf("%s: %s: %s; want %s", c.name, got.Verdict, got.Reason, c.want)
		}
	}
}
