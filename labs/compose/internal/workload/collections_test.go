package workload

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestDuplicatesInASetAreReportedAndFailExactlyOnce(t *testing.T) {
	repeating := func() behavior {
		store := correct()
		return func(c testCall) any {
			if c.writes && (c.Value == 50 || c.Value == 100) {
				store(c)
			}
			return store(c)
		}
	}
	for _, model := range []string{eventual, strong} {
		run := trial{workload: "set", behavior: repeating(), config: Config{Consistency: model}}.run(t)
		expectPass(t, run)
		expect(t, run, "C1", history.Pass, "2 duplicated elements")
		if n := run.Impact.Losses.Duplicated; n != 2 {
			t.Errorf("the summary counts %d duplicated writes, want 2", n)
		}
	}
	once := Config{Consistency: exactlyOnce}
	run := trial{workload: "set", behavior: repeating(), config: once}.run(t)
	expect(t, run, "C2", history.Fail, "element 50 2 times")
	expectPass(t, trial{workload: "set", behavior: flaky(correct(), 1), config: once}.run(t))
}

func TestAnEmptyReadOfTheBankIsAllowedOnlyBeforeTheSetupArrives(t *testing.T) {
	for _, tc := range []struct {
		name     string
		from, to time.Duration // when the reads of n2 return the reply
		reply    any
		want     history.Verdict
		reason   string
	}{
		{"late setup", 0, 3 * time.Second, nil, history.Pass, "preceded the setup"},
		{"no setup", 0, time.Hour, nil, history.Undetermined, "no read of n2"},
		{"empty", 5 * time.Second, 6 * time.Second, nil, history.Fail, "no account #0"},
		{"partial", 5 * time.Second, 6 * time.Second, map[int]int{0: 100}, history.Fail, "no account #1"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			store := correct()
			run := trial{workload: "bank", behavior: func(c testCall) any {
				if c.node == "n2" && !c.writes && tc.from <= c.now && c.now < tc.to {
					return tc.reply
				}
				return store(c)
			}}.run(t)
			expect(t, run, "C1", tc.want, tc.reason)
		})
	}
}

func TestUnknownOutcomesThatCanHideABugDoNotPass(t *testing.T) {
	for _, name := range []string{"counter", "bank"} {
		for _, tc := range []struct {
			every    int  // one in this many writes is rejected
			reply    any  // to a rejected write
			repeated bool // 5% of the other writes are applied twice
			want     history.Verdict
		}{
			{3, exception, false, history.Pass}, // the reads show that no unknown write took effect
			{8, exception, true, history.Undetermined},
			{8, exception, false, history.Pass}, // the final state equals the sum of the acknowledged writes
			{3, readOnly, false, history.Pass},
			{3, readOnly, true, history.Fail},
		} {
			t.Run(fmt.Sprint(name, tc), func(t *testing.T) {
				store, n := correct(), 0
				run := trial{workload: name, behavior: func(c testCall) any {
					if !c.writes {
						return store(c)
					}
					if n++; n%tc.every == 0 {
						return tc.reply
					}
					if tc.repeated && n%20 == 1 {
						store(c)
					}
					return store(c)
				}}.run(t)
				switch {
				case tc.want == history.Undetermined:
					expect(t, run, "W1", tc.want, "as a definite failure")
				case tc.want == history.Pass:
					expect(t, run, "W1", tc.want, "no loss")
				case run.Verdict != tc.want:
					t.Errorf("verdict %s: %s", run.Verdict, run.Reason)
				}
			})
		}
	}
}
