package workload

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
)

var fullConsent = client.Consent{ValueBytes: 4096, Boundaries: true}

// withProfile returns a trial of a consenting client, with one knob set.
func withProfile(workload, knob string, value int, b behavior) trial {
	tr := trial{workload: workload, behavior: b, config: Config{Consent: fullConsent}}
	tr.options.Settings = labs.NewSettings(map[string]string{knob: fmt.Sprint(value)})
	return tr
}

// sentUnder returns the calls of the fault phase that a correct system receives.
func sentUnder(t *testing.T, workload, knob string, value int) (calls []testCall) {
	b := correct()
	expectPass(t, withProfile(workload, knob, value, func(c testCall) any {
		if time.Second+100*time.Millisecond < c.now && c.now < healed {
			calls = append(calls, c)
		}
		return b(c)
	}).run(t))
	return calls
}

func countCalls(calls []testCall, matches func(testCall) bool) int {
	return len(slices.DeleteFunc(slices.Clone(calls), func(c testCall) bool { return !matches(c) }))
}

func TestEachKnobChangesTheRequests(t *testing.T) {
	readPercent := func(calls []testCall) int {
		return 100 * countCalls(calls, func(c testCall) bool { return !c.writes }) / len(calls)
	}
	compares := func(calls []testCall) int {
		return countCalls(calls, func(c testCall) bool { return c.function == "lin-kv cas" })
	}
	earlyKeys := func(calls []testCall) int {
		keys := map[int64]bool{}
		for _, c := range calls[:50] {
			if c.writes {
				keys[c.Key] = true
			}
		}
		return len(keys)
	}
	longest := func(calls []testCall) int {
		return slices.MaxFunc(calls, func(a, b testCall) int { return a.bytes - b.bytes }).bytes
	}
	peak := func(calls []testCall) (most int) { // in 50 ms
		counts := map[time.Duration]int{}
		for _, c := range calls {
			counts[c.now/(50*time.Millisecond)]++
			most = max(most, counts[c.now/(50*time.Millisecond)])
		}
		return most
	}
	idleSeconds := func(writes bool) func([]testCall) int {
		return func(calls []testCall) int {
			var longest, last time.Duration = 0, calls[0].now
			for _, c := range calls {
				if c.writes == writes {
					longest, last = max(longest, c.now-last), c.now
				}
			}
			return int(longest.Seconds())
		}
	}
	usual := sentUnder(t, "lin-kv", burstsKnob, 1)
	for _, tc := range []struct {
		knob               string
		value, least, most int
		measure            func([]testCall) int
	}{
		{readWeightKnob, 10, 4, 12, readPercent}, {readWeightKnob, 400, 70, 85, readPercent},
		{optionalKnob, 0, 0, 0, compares}, {optionalKnob, 5, 5, 40, compares},
		{keysKnob, 1, 1, 2, earlyKeys}, {keysKnob, 32, 12, 32, earlyKeys},
		{valueBytesKnob, 4096, 4096, 4096, longest},
		{burstsKnob, 16, 25, 100, peak},
		{idleWritersKnob, 1, 1, 1, idleSeconds(true)}, {idleReadersKnob, 1, 1, 1, idleSeconds(false)},
	} {
		calls := sentUnder(t, "lin-kv", tc.knob, tc.value)
		within := func(n int) bool { return tc.least <= n && n <= tc.most }
		if got, before := tc.measure(calls), tc.measure(usual); !within(got) || within(before) {
			t.Errorf("%s=%d: measured %d, and %d by default; want %d to %d",
				tc.knob, tc.value, got, before, tc.least, tc.most)
		}
		if percent := 100 * len(calls) / len(usual); percent < 80 || percent > 110 {
			t.Errorf("%s=%d: %d%% of the usual number of requests", tc.knob, tc.value, percent)
		}
	}
}

func TestAWorkloadHasOnlyTheKnobsThatItsClientAndOptionsAllow(t *testing.T) {
	const rhythm = "bursts idle-writers idle-readers"
	for _, tc := range []struct {
		workload, want string
		config         Config
	}{
		{"lin-kv", "read-weight keys " + rhythm, Config{}},
		{"lin-kv", "read-weight " + rhythm, Config{Options: map[string]json.RawMessage{"keys": []byte("3")}}},
		{"lin-kv", "read-weight optional keys value-bytes boundaries " + rhythm,
			Config{Defined: []string{"cas"}, Consent: fullConsent}},
		{"bank", "read-weight boundaries " + rhythm, Config{}},
		{"ttl", "read-weight bursts idle-readers", Config{Consent: fullConsent}},
		{"lock", "bursts", Config{Defined: []string{"use"}, Consent: fullConsent}},
	} {
		w, _ := Named(tc.workload)
		var names []string
		for _, k := range w.Knobs(tc.config) {
			names = append(names, strings.TrimPrefix(k.Name, "requests-"))
		}
		if got := strings.Join(names, " "); got != tc.want {
			t.Errorf("%s has the knobs %s, want %s", tc.workload, got, tc.want)
		}
	}
}

func TestBoundariesWithoutConsentStayWithinTheContract(t *testing.T) {
	for _, name := range []string{"bank", "watch"} {
		m := newMemoryStore()
		tr := withProfile(name, boundariesKnob, 20, func(c testCall) any {
			repeated := c.function == "watch compact" && c.Revision == m.feed.floor
			empty := c.function == "bank transfer" && (c.Amount < 1 || c.Source == c.Target)
			if c.After > m.feed.last() || c.Value > 1e6 || repeated || empty {
				t.Errorf("the client received %+v", c)
			}
			return m.apply(c.invocation)
		})
		tr.config.Consent = client.Consent{}
		expectPass(t, tr.run(t))
	}
}

func TestAProfileFindsBugsThatTheUsualRequestsMiss(t *testing.T) {
	// afterSilence returns a bug that loses the first call that follows 1 s without a call of that kind.
	afterSilence := func(writes bool, lose func(*memoryStore, testCall) any) func(*memoryStore, testCall) any {
		last := map[*memoryStore]time.Duration{}
		return func(m *memoryStore, c testCall) any {
			if c.writes != writes {
				return m.apply(c.invocation)
			}
			silent := c.now-last[m] >= time.Second && c.now < healed
			last[m] = c.now
			if silent {
				return lose(m, c)
			}
			return m.apply(c.invocation)
		}
	}
	for name, tc := range map[string]struct {
		workload, knob string
		value          int
		bug            func(*memoryStore, testCall) any
	}{
		"a large value is dropped": {"set", valueBytesKnob, 4096, func(m *memoryStore, c testCall) any {
			if c.bytes > 4000 {
				return nil
			}
			return m.apply(c.invocation)
		}},
		"a large append is dropped": {"txn-list-append", valueBytesKnob, 4096, func(m *memoryStore, c testCall) any {
			if c.bytes > 4000 {
				return m.clone().apply(c.invocation)
			}
			return m.apply(c.invocation)
		}},
		"a value has 32 bits": {"log", boundariesKnob, 5, func(m *memoryStore, c testCall) any {
			c.Value = int64(int32(c.Value))
			return m.apply(c.invocation)
		}},
		"a cas to the same value deletes the key": {"lin-kv", boundariesKnob, 10, func(m *memoryStore, c testCall) any {
			reply := m.apply(c.invocation)
			if c.function == "lin-kv cas" && c.Old == c.New && reply == 1 {
				delete(m.registers, c.Key)
			}
			return reply
		}},
		"a delta of 0 counts as 1": {"counter", boundariesKnob, 10, func(m *memoryStore, c testCall) any {
			c.Delta = 1
			return m.apply(c.invocation)
		}},
		"a self-transfer creates money": {"bank", boundariesKnob, 20, func(m *memoryStore, c testCall) any {
			if c.writes && c.Source == c.Target {
				m.balances[c.Target] += c.Amount
			}
			return m.apply(c.invocation)
		}},
		"a watch from the future starts now": {"watch", boundariesKnob, 20, func(m *memoryStore, c testCall) any {
			if c.After > m.feed.last() {
				c.After = m.feed.last() - 1
			}
			return m.apply(c.invocation)
		}},
		"a write is lost after idle writers": {"set", idleWritersKnob, 1,
			afterSilence(true, func(*memoryStore, testCall) any { return nil })},
		"an event is lost after idle readers": {"watch", idleReadersKnob, 1,
			afterSilence(false, func(m *memoryStore, c testCall) any {
				c.After = max(c.After+10, m.feed.floor)
				return m.apply(c.invocation)
			})},
	} {
		t.Run(name, func(t *testing.T) {
			varied, usual := newMemoryStore(), newMemoryStore()
			run := withProfile(tc.workload, tc.knob, tc.value, func(c testCall) any { return tc.bug(varied, c) }).run(t)
			if run.Verdict != history.Fail {
				t.Errorf("the verdict is %s with %s=%d", run.Verdict, tc.knob, tc.value)
			}
			steady := withProfile(tc.workload, burstsKnob, 1, func(c testCall) any { return tc.bug(usual, c) })
			expectPass(t, steady.run(t))
		})
	}
}

func TestBoundaryTransfersMoveTheWholeBalanceAndOneMore(t *testing.T) {
	m, whole, more := newMemoryStore(), 0, 0
	expectPass(t, withProfile("bank", boundariesKnob, 20, func(c testCall) any {
		if balance := m.balances[c.Source]; c.writes && c.Amount == balance && balance > 0 {
			whole++
		} else if c.writes && c.Amount == balance+1 {
			more++
		}
		return m.apply(c.invocation)
	}).run(t))
	if whole < 10 || more < 10 {
		t.Errorf("%d transfers of the whole balance, and %d of one more", whole, more)
	}
}

func TestAPaddedValueAlwaysHasTheSameText(t *testing.T) {
	w, topology := linKV().workload(), nodes.Topology{Knobs: map[string]int64{valueBytesKnob: 100}}
	long := 0
	for value := range int64(200) {
		var written, compared struct{ Value, Old json.RawMessage }
		_, args := w.RequestIn(topology, write{1, value + 1})
		_, casArgs := w.RequestIn(topology, cas{1, value + 1, 500})
		if json.Unmarshal(args, &written) != nil || json.Unmarshal(casArgs, &compared) != nil ||
			string(written.Value) != string(compared.Old) {
			t.Fatalf("%s, but %s", args, casArgs)
		}
		reply, err := w.Reply(read{Key: 1}, written.Value)
		if err != nil || *reply.(found).Value != value+1 {
			t.Fatalf("a read of %s gives %v, %v", written.Value, reply, err)
		}
		if len(written.Value) == len(`""`)+100 {
			long++
		}
	}
	if long == 0 {
		t.Error("no value has the greatest length")
	}
}

func TestThePaddingOfACollectionFitsIntoOneReply(t *testing.T) {
	total := 0
	for value := range int64(1_000_000) {
		total += paddedLength(value, 1<<20, true)
	}
	if total > 48<<20 {
		t.Errorf("the values have %d MiB", total>>20)
	}
}

func TestACorrectSystemPassesUnderRandomProfiles(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		for seed := range uint64(10) {
			tr := trial{workload: name, behavior: flaky(correct(), seed), config: Config{Consent: fullConsent}}
			tr.options = labs.Options{
				Seed: seed, Knobs: labs.KnobsRandom, Rate: 50,
				Nemesis: []string{[]string{"kill", "pause", "lost-reply"}[seed%3]},
			}
			if seed%2 == 1 {
				tr.options.Consistency = strongestModel(name)
			}
			expectPass(t, tr.run(t))
		}
	})
}

// Two of three nodes reject writes, so a rejection often is the last or the first write of a busy period.
func TestIdlePeriodsAreNoOutages(t *testing.T) {
	for seed := range uint64(10) {
		b := correct()
		tr := withProfile("lin-kv", idleWritersKnob, 1, func(c testCall) any {
			if c.writes && c.node != "n1" {
				return readOnly
			}
			return b(c)
		})
		tr.options.Seed, tr.options.Availability = seed, 1
		expectPass(t, tr.run(t))
	}
}

func TestTheMixOfACounterReturnsToUsualAfterUnknownWrites(t *testing.T) {
	b, late := correct(), map[bool]int{}
	expectPass(t, withProfile("counter", readWeightKnob, 10, func(c testCall) any {
		if c.writes && 2*time.Second < c.now && c.now < 2100*time.Millisecond {
			return exception
		}
		if 3*time.Second < c.now && c.now < healed {
			late[c.writes]++
		}
		return b(c)
	}).run(t))
	if 2*late[false] < late[true] {
		t.Errorf("%d reads and %d writes", late[false], late[true])
	}
}

func TestIdleWritersDoNotRaiseTheAvailability(t *testing.T) {
	const s = time.Second
	h := &history.History{End: 10 * s} // 4 s of writes, 4 s without requests, and an outage of 2 s
	for at := time.Duration(0); at <= h.End; at += s / 2 {
		op := history.Op{In: write{}, Call: at, Return: at + 1, Outcome: history.OK}
		if 8*s <= at && at < h.End {
			op.Outcome = history.Failed
		}
		if at < 4*s || at >= 8*s {
			h.Ops = append(h.Ops, op)
		}
	}
	for idle, want := range map[int64]history.Verdict{0: history.Pass, 1: history.Pass, 4: history.Fail} {
		topology := nodes.Topology{Knobs: map[string]int64{idleWritersKnob: idle}}
		if got := linKV().available(topology, 0.75).Checker.Check(h); got.Verdict != want {
			t.Errorf("idle for %d s: %s (%s), want %s", idle, got.Verdict, got.Reason, want)
		}
	}
}

func TestAValueWithOtherPaddingIsCorrupt(t *testing.T) {
	topology := nodes.Topology{Knobs: map[string]int64{valueBytesKnob: 100}}
	for _, tc := range []struct {
		workload string
		request  any
		format   string // of the reply, with V for the value
	}{
		{"lin-kv", read{Key: 1}, `"V"`}, {"queue", dequeue{}, `["V"]`},
		{"set", read{}, `[1, "V"]`}, {"log", read{}, `"{1,V}"`},
		{"watch", watch{}, `[["007", "001", "V"]]`},
		{"txn-list-append", Txn{[]step{{action: stepRead, key: 1}}}, `[["r", 1, ["V"]]]`},
	} {
		w, value := named(t, tc.workload), stored(2)
		for paddedLength(int64(value), 100, w.definition.varies.grows) < 10 {
			value++
		}
		text := padded(value, 100, w.definition.varies.grows).(string)
		for returned, want := range map[string]history.Verdict{
			text: history.Pass, decimal(int64(value)): history.Pass,
			text[1:]: history.Fail, "0" + text: history.Fail, text[:5]: history.Fail,
		} {
			raw := json.RawMessage(strings.ReplaceAll(tc.format, "V", returned))
			reply, err := w.Reply(tc.request, raw)
			if err != nil {
				t.Fatal(err)
			}
			h := &history.History{Ops: []history.Op{{Out: w.ScreenPadding(topology, "read", raw, reply)}}}
			passes := checker.Func(func(*history.History) history.Result { return history.Passed("") })
			if got := uncorrupted(passes).Check(h); got.Verdict != want {
				t.Errorf("%s returned %s: %s (%s), want %s", tc.workload, raw, got.Verdict, got.Reason, want)
			}
		}
	}
}
