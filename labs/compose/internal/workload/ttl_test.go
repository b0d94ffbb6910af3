package workload

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes/wire"
)

func (m *memoryStore) applyToLease(in invocation) any {
	expires, exists := in.now+time.Duration(in.TTL)*time.Second, in.now < m.leases[in.ID]
	switch {
	case in.function == "ttl grant":
		m.leases[1<<60+in.Key] = expires
		return 1<<60 + in.Key
	case in.function == "ttl renew" && exists:
		m.leases[in.ID] = expires
	case in.function == "ttl revoke":
		delete(m.leases, in.ID)
	}
	return exists
}

// leaseBugs are stores with one bug each. A function returns nil to leave the request to the correct store.
var leaseBugs = []struct {
	name, consistency, guarantee, reason string
	behave                               func(m *memoryStore, c testCall) any
}{
	{"a deposed leader revokes all leases", eventual, "C1", "expired early", func(m *memoryStore, c testCall) any {
		if c.now > failsAt && c.now < failsAt+100*time.Millisecond {
			clear(m.leases)
		}
		return nil
	}},
	{"renewals have no effect", eventual, "C1", "expired early", func(m *memoryStore, c testCall) any {
		if c.function == "ttl renew" {
			return c.now < m.leases[c.ID]
		}
		return nil
	}},
	{"a renewal creates the lease", eventual, "C2", "came back", func(m *memoryStore, c testCall) any {
		if c.function == "ttl renew" {
			m.leases[c.ID] = c.now + time.Second
		}
		return nil
	}},
	{"a node expires leases late", strong, "C2", "found it gone", func(m *memoryStore, c testCall) any {
		if c.function == "ttl alive" && c.node == "n3" {
			return m.leases[c.ID] > 0 && c.now < m.leases[c.ID]+2*time.Second
		}
		return nil
	}},
	{"a node never expires leases", eventual, "C3", "n3 answered the alive", func(m *memoryStore, c testCall) any {
		if c.function == "ttl alive" && c.node == "n3" {
			return m.leases[c.ID] > 0
		}
		return nil
	}},
}

func withLeaseMistake(behave func(*memoryStore, testCall) any) behavior {
	m := newMemoryStore()
	return func(c testCall) any {
		if value := behave(m, c); value != nil {
			return value
		}
		return m.apply(c.invocation)
	}
}

func TestTTLCatchesEachLeaseBug(t *testing.T) {
	for _, tc := range leaseBugs {
		t.Run(tc.name, func(t *testing.T) {
			for seed := range uint64(3) {
				tr := trial{workload: "ttl", behavior: flaky(withLeaseMistake(tc.behave), seed)}
				tr.options.Seed, tr.config.Consistency = seed, tc.consistency
				expect(t, tr.run(t), tc.guarantee, history.Fail, tc.reason)
			}
		})
	}
}

func TestTTLVerdictDependsOnConsistencyLevel(t *testing.T) {
	expectPass(t, trial{workload: "ttl", behavior: withLeaseMistake(leaseBugs[3].behave)}.run(t))

	tr := trial{workload: "ttl", behavior: withLeaseMistake(leaseBugs[0].behave), config: Config{Consistency: bestEffort}}
	expect(t, tr.run(t), "C1", history.Fail, "expired early")
	tr.behavior, tr.options.Plan = withLeaseMistake(leaseBugs[0].behave), marker()
	expectPass(t, tr.run(t))
}

func TestTTLAllowsAnElectionToRestartEveryLease(t *testing.T) {
	elected := false
	tr := trial{workload: "ttl", behavior: withLeaseMistake(func(m *memoryStore, c testCall) any {
		switch {
		case c.now < failsAt || elected:
			return nil
		case c.now < promotedAt && c.writes:
			return readOnly
		case c.now < promotedAt:
			return m.leases[c.ID] > failsAt
		}
		for id, expires := range m.leases {
			if expires > failsAt {
				m.leases[id] = c.now + 3*time.Second
			}
		}
		elected = true
		return nil
	})}
	tr.config = Config{Consistency: strong, Options: map[string]json.RawMessage{"grace": json.RawMessage("1")}}
	expectPass(t, tr.run(t))
}

func TestTTLExcusesAUserDefinedClockFault(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{In: grant{1, 3}, Out: leased{"1"}, Return: 1, Outcome: history.OK},
		{Index: 1, In: renew{1, "1", 3}, Out: refused{}, Call: 2, Return: 3, Outcome: history.OK},
	}}
	lasts := ttlGuarantees(ttl().settings(Config{ClockFaults: []string{"leap"}}))[0].Checker
	for name, want := range map[string]history.Verdict{"leap": history.Undetermined, "failover": history.Fail} {
		h.Windows = []history.Window{{Kind: nemesis.Custom, Form: name, End: time.Second, Took: true}}
		if got := lasts.Check(h); got.Verdict != want {
			t.Errorf("%s: %s: %s", name, got.Verdict, got.Reason)
		}
	}
}

func TestTTLExcusesAPermanentClockFaultUntilTheEnd(t *testing.T) {
	h := &history.History{
		Ops: []history.Op{
			{In: grant{1, 3}, Out: leased{"1"}, Call: time.Minute, Return: time.Minute + 1, Outcome: history.OK},
			{Index: 1, In: renew{1, "1", 3}, Out: refused{}, Call: time.Minute + 2, Return: time.Minute + 3, Outcome: history.OK},
		},
		Windows: []history.Window{{Kind: nemesis.Custom, Form: "leap", End: time.Second, Took: true}}, End: 2 * time.Minute,
	}
	for permanent, want := range map[string]history.Verdict{"leap": history.Undetermined, "other": history.Fail} {
		lasts := ttlGuarantees(ttl().settings(Config{ClockFaults: []string{"leap"}, PermanentFaults: []string{permanent}}))[0].Checker
		if got := lasts.Check(h); got.Verdict != want {
			t.Errorf("%s is permanent: %s: %s", permanent, got.Verdict, got.Reason)
		}
	}
}

func TestTTLPassesAnIDBackUnchanged(t *testing.T) {
	w := named(t, "ttl")
	for _, id := range []string{`7587869753155677445`, `"adf4238a-882b"`, `"7"`} {
		reply, err := w.Reply(grant{}, json.RawMessage(id))
		if err != nil {
			t.Fatal(err)
		}
		if _, args := w.Request(alive{1, reply.(leased).ID}); string(args) != `{"id":`+id+`}` {
			t.Errorf("%s became %s", id, args)
		}
	}
	for value, request := range map[string]any{`true`: grant{}, `""`: grant{}, `null`: renew{}, `-2`: alive{}} {
		if _, err := w.Reply(request, json.RawMessage(value)); err == nil || !strings.Contains(err.Error(), "must return") {
			t.Errorf("%T returned %s: %v", request, value, err)
		}
	}
}

func TestAnExportedTTLHistoryGetsTheSameVerdict(t *testing.T) {
	for _, b := range []behavior{correct(), withLeaseMistake(leaseBugs[0].behave), withLeaseMistake(leaseBugs[3].behave)} {
		tr := trial{workload: "ttl", behavior: flaky(b, 1), config: Config{Consistency: strong}}
		run := tr.run(t)
		var file bytes.Buffer
		if err := history.WriteOps(&file, run.History.Ops, wire.Must(append(tr.lab(t).System.Bodies, wire.Error{})...)); err != nil {
			t.Fatal(err)
		}
		model, _ := checker.ModelNamed("ttl")
		if got, err := model.Judge(history.ReadAny(&file), checker.Question{}); err != nil || got.Verdict != run.Verdict {
			t.Errorf("the run is %s, and the model says %s: %s, %v", run.Verdict, got.Verdict, got.Reason, err)
		}
	}
}
