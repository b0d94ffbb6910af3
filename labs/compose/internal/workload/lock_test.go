package workload

import (
	"encoding/json"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestLockThatAnyOwnerCanReleaseFails(t *testing.T) {
	for seed := range uint64(5) {
		m := newMemoryStore()
		run := trial{workload: "lock", options: labs.Options{Seed: seed}, behavior: func(c testCall) any {
			if c.function == "lock release" {
				c.Owner = m.owner
			}
			return m.apply(c.invocation)
		}}.run(t)
		if run.Verdict == history.Fail {
			expect(t, run, "C2", history.Fail, "held it from")
			return
		}
	}
	t.Error("no run failed")
}

func TestLockThatForgetsItsHolderInARestartFails(t *testing.T) {
	m := newMemoryStore()
	run := trial{workload: "lock", behavior: func(c testCall) any {
		if c.now < healed && c.now%(2*time.Second) > 1600*time.Millisecond {
			m.owner = ""
			return readOnly
		}
		return m.apply(c.invocation)
	}}.run(t)
	expect(t, run, "C2", history.Fail, "held it from")
}

func TestHeldLockIsNotAnOutageAndIsReleasedOnce(t *testing.T) {
	for _, clients := range []int{1, 2, 6} {
		store, released := correct(), map[string]bool{}
		tr := trial{workload: "lock", options: labs.Options{Clients: clients}, behavior: func(c testCall) any {
			if c.node == "n3" {
				return readOnly
			}
			if c.function == "lock release" {
				if released[c.Owner] {
					t.Errorf("%s released the lock twice", c.Owner)
				}
				released[c.Owner] = true
			}
			return store(c)
		}}
		tr.options.Availability = 0.99
		expectPass(t, tr.run(t))
	}
}

// tokenless returns a trial of a lock whose acquire returns only whether it succeeded.
func tokenless(b behavior) trial {
	config := Config{Options: map[string]json.RawMessage{"tokens": json.RawMessage("false")}}
	return trial{workload: "lock", config: config, behavior: func(c testCall) any {
		reply := b(c)
		if _, isToken := reply.(int64); isToken {
			return true
		}
		return reply
	}}
}

func TestCorrectLockWithoutTokensPasses(t *testing.T) {
	for seed, fault := range []string{"none", "kill", "pause", "lost-reply"} {
		tr := tokenless(flaky(correct(), uint64(seed)))
		tr.options = labs.Options{Seed: uint64(seed), Nemesis: []string{fault}}
		run := tr.run(t)
		expectPass(t, run)
		expect(t, run, "C2", history.Pass, "never by two clients")
		expect(t, run, "C4", history.Pass, "refused")
		for _, j := range run.Judged {
			if j.ID == "C1" || j.ID == "C3" {
				t.Errorf("a lock without tokens has the guarantee %s", j.Name)
			}
		}
	}
}

func TestLockWithoutTokensThatExcludesNoClientFails(t *testing.T) {
	expect(t, tokenless(func(testCall) any { return true }).run(t), "C2", history.Fail, "held it from")
}

func TestUncontendedLockWithoutTokensIsUnknown(t *testing.T) {
	tr := tokenless(func(testCall) any { return true })
	tr.options.Clients = 1
	run := tr.run(t)
	expect(t, run, "C2", history.Undetermined, "too few acquires")
	if run.Verdict != history.Undetermined {
		t.Errorf("the verdict is %s", run.Verdict)
	}
}

func TestBrokenExtendFails(t *testing.T) {
	for name, tc := range map[string]struct {
		id     string
		extend func(*memoryStore, testCall) any
	}{
		"keeps the old expiry": {"C2", func(m *memoryStore, c testCall) any { return m.owner == c.Owner && c.now < m.expires }},
		"ignores the owner": {"C4", func(m *memoryStore, c testCall) any {
			c.Owner = m.owner
			return m.apply(c.invocation)
		}},
		"takes a free lock": {"C4", func(m *memoryStore, c testCall) any {
			if m.owner == "" {
				m.owner, m.expires = c.Owner, c.now+time.Second
			}
			return m.apply(c.invocation)
		}},
	} {
		failures := 0
		for seed := range uint64(10) {
			m := newMemoryStore()
			tr := tokenless(func(c testCall) any {
				if c.function == "lock extend" {
					return tc.extend(m, c)
				}
				return m.apply(c.invocation)
			})
			tr.options.Seed = seed
			for _, j := range tr.run(t).Judged {
				if j.ID == tc.id && j.Verdict == history.Fail {
					failures++
				}
			}
		}
		t.Logf("an extend that %s fails %s in %d of 10 runs", name, tc.id, failures)
		if failures == 0 {
			t.Fail()
		}
	}
}

func TestLockHistories(t *testing.T) {
	op := func(millis time.Duration, in, out any) history.Op {
		at := millis * time.Millisecond
		return history.Op{In: in, Out: out, Outcome: history.OK, Call: at, Return: at + time.Millisecond}
	}
	takes := func(millis time.Duration, owner string) history.Op {
		return op(millis, acquire{Owner: owner, TTLSeconds: 2}, acknowledged{})
	}
	extends := func(millis time.Duration, yes bool) history.Op { return op(millis, extend{"a", 2}, verdictOf(yes)) }
	var (
		overlap    = []history.Op{takes(0, "a"), takes(900, "b")}
		renewed    = []history.Op{takes(0, "a"), extends(800, true), takes(1700, "b")}
		expired    = []history.Op{takes(0, "a"), extends(800, true), takes(1900, "b")}
		ended      = []history.Op{takes(0, "a"), extends(100, true), extends(200, false), takes(300, "b")}
		revived    = []history.Op{takes(0, "a"), takes(2000, "b"), op(2100, release{"b"}, acknowledged{}), extends(2200, true)}
		stayedLost = []history.Op{takes(0, "a"), extends(100, true), takes(2000, "b"), extends(2200, false)}
		refusing   = []history.Op{takes(0, "a"), extends(100, false), takes(2000, "b"), extends(2200, false)}
		untouched  = []history.Op{takes(0, "a"), extends(5000, true)}
	)
	exclusion, revival := settings.checkExclusion, settings.checkRevival
	for _, tc := range []struct {
		name         string
		check        func(settings, *history.History) history.Result
		ops          []history.Op
		tokens       int64
		model, fault string
		want         history.Verdict
	}{
		{"tokens excuse a fault", exclusion, overlap, 1, fencing, "kill", history.NotJudged},
		{"a fault is no excuse without tokens", exclusion, overlap, 0, fencing, "kill", history.Fail},
		{"a clock fault is an excuse", exclusion, overlap, 0, fencing, "clock", history.Undetermined},
		{"best-effort excuses an overlap", exclusion, overlap, 0, bestEffort, "kill", history.Undetermined},
		{"an extend prolongs the hold", exclusion, renewed, 1, lease, "kill", history.Fail},
		{"a prolonged hold expires", exclusion, expired, 1, lease, "kill", history.Pass},
		{"a refused extend ends the hold", exclusion, ended, 1, lease, "kill", history.Pass},
		{"a lost lock is revived", revival, revived, 1, fencing, "clock", history.Fail},
		{"best-effort excuses a revival", revival, revived, 1, bestEffort, "kill", history.NotJudged},
		{"a lost lock stays lost", revival, stayedLost, 1, fencing, "kill", history.Pass},
		{"every extend is refused", revival, refusing, 1, fencing, "kill", history.Undetermined},
		{"no other owner had the expired lock", revival, untouched, 1, fencing, "kill", history.NotJudged},
	} {
		h := &history.History{Ops: tc.ops, Windows: []history.Window{{Kind: tc.fault, End: time.Second, Took: true}}}
		for i := range h.Ops {
			h.Ops[i].Index = i
		}
		s := settings{Consistency: tc.model, values: map[string]int64{"tokens": tc.tokens}}
		if r := tc.check(s, h); r.Verdict != tc.want {
			t.Errorf("%s: got %s (%s), want %s", tc.name, r.Verdict, r.Reason, tc.want)
		}
	}
}
