package workload

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/stops"
	"faultlab/labs"
)

// delaying acknowledges the write of the value 20 at once, and applies it at the given time.
func delaying(until time.Duration) behavior {
	m := newMemoryStore()
	var held *invocation
	return func(c testCall) any {
		if held != nil && c.now >= until {
			m.apply(*held)
			held = nil
		}
		if c.Value == 20 {
			held = &c.invocation
			return nil
		}
		return m.apply(c.invocation)
	}
}

func TestALateWriteIsNotLost(t *testing.T) {
	bounded := func(settle string) Config {
		return Config{Simulated: true, Options: map[string]json.RawMessage{"settle": json.RawMessage(settle)}}
	}
	for _, name := range []string{"set", "queue"} {
		for _, c := range []struct {
			config Config
			until  time.Duration
			want   history.Verdict
			text   string
		}{
			{Config{Simulated: true}, 2 * time.Minute, history.Pass, "late but not lost"},
			{Config{Simulated: true}, time.Hour, history.Fail, "was lost"},
			{bounded("20"), 2 * time.Minute, history.Fail, "settle is 20s"},
			{bounded("120"), 2 * time.Minute, history.Pass, ""},
			{Config{}, 2 * time.Minute, history.Fail, "raise x-lab.options.settle"},
		} {
			tr := trial{workload: name, behavior: delaying(c.until), config: c.config, options: labs.Options{Rate: 20}}
			expect(t, tr.run(t), "W1", c.want, c.text)
		}
		run := trial{workload: name, behavior: correct(), config: Config{Simulated: true}}.run(t)
		if run.History.End > 20*time.Second {
			t.Errorf("%s: nothing was missing, but the run lasted %s", name, run.History.End)
		}
	}
}

func TestLossAfterAKilledStopDoesNotSuggestALongerWait(t *testing.T) {
	killed := &history.History{Events: []history.Event{{Node: "a", Event: stops.GraceExpired{Grace: time.Second}}}}
	var s settings
	if s.waitAdvice(killed) != "" || s.waitAdvice(&history.History{}) == "" {
		t.Errorf("the advice is %q after a kill, and %q otherwise", s.waitAdvice(killed), s.waitAdvice(&history.History{}))
	}
}

func TestDemandedModelDecidesTheWaitForALateWrite(t *testing.T) {
	for _, everyNode := range []bool{false, true} {
		run := func(inFile, demanded string) *labs.Run {
			config := Config{Simulated: true, Consistency: inFile, EveryNode: everyNode, Defined: []string{"add", "read"}}
			o := labs.Options{Rate: 20, Consistency: demanded}
			return trial{"set", delaying(2 * time.Minute), config, o}.run(t)
		}
		expect(t, run(strong, "eventual"), "W1", history.Pass, "late but not lost")
		expect(t, run("eventual", strong), "W1", history.Fail, "was lost")
	}
}

// redelivering applies the write of the value 5 a second time, at the given time after the faults.
func redelivering(after time.Duration) behavior {
	m := newMemoryStore()
	var held *invocation
	return func(c testCall) any {
		if strings.HasSuffix(c.function, " "+stateFunction) {
			return []any{1, "same"}
		}
		if c.Value == 5 {
			held = &c.invocation
		} else if held != nil && c.now >= healed+after {
			m.apply(*held)
			held = nil
		}
		return m.apply(c.invocation)
	}
}

func TestRunLooksForDuplicatesUntilTheHorizon(t *testing.T) {
	o := labs.Options{Rate: 20, Nemesis: []string{"pause"}, Consistency: exactlyOnce}
	for _, c := range []struct {
		name      string
		simulated bool
		settle    string
		horizon   time.Duration
	}{
		{"simulator", true, "", 195 * time.Second},
		{"simulator with settle", true, "400", 400 * time.Second},
		{"simulator with a short settle", true, "10", RedeliveryWait},
		{"containers", false, "", 15 * time.Second},
		{"containers with settle", false, "100", 100 * time.Second},
	} {
		for _, w := range []struct {
			name, id  string
			everyNode bool
			defined   []string
		}{
			{"set", "C2", false, nil}, {"log", "C1", false, nil}, {"queue", "C1", false, nil},
			{"set", "C2", true, []string{"add", "read"}}, {"log", "C1", true, []string{"append", "read", stateFunction}},
		} {
			t.Run(fmt.Sprintf("%s/%s/every_node=%t", c.name, w.name, w.everyNode), func(t *testing.T) {
				config := Config{Simulated: c.simulated, EveryNode: w.everyNode, Defined: w.defined}
				horizon := c.horizon
				if c.settle != "" {
					config.Options = map[string]json.RawMessage{"settle": json.RawMessage(c.settle)}
				} else if w.name == "queue" {
					horizon += 30 * time.Second // its default of settle is longer
				}
				run := trial{w.name, redelivering(horizon), config, o}.run(t)
				expect(t, run, w.id, history.Fail, "")
				expect(t, run, "W1", history.Pass, "")
				if w.everyNode {
					expect(t, run, "R2", history.Pass, "")
					expect(t, run, "A1", history.Pass, "")
				}
				expectPass(t, trial{w.name, redelivering(horizon + 20*time.Second), config, o}.run(t))
			})
		}
	}
}

func TestStarlarkFinalWaitsForALateResult(t *testing.T) {
	model := strings.NewReplacer(`"sell", "level"]`, `"sell"]`,
		`"level", "item": item}`, `"level", "item": item} if item == 1 else []`).Replace(starShop)
	for stale, want := range map[int]history.Verdict{40: history.Pass, 1 << 30: history.Fail} {
		run := runShop(t, model, func(f string, result any, _ map[int]int) any {
			if f != "level" || stale == 0 {
				return result
			}
			stale--
			return -1
		})
		expect(t, run, "C1", want, map[history.Verdict]string{history.Pass: "late but not lost", history.Fail: "= -1"}[want])
		if j := checkSaved(t, run); j.Verdict != want {
			t.Errorf("the saved history: %v: %s", j.Verdict, j.Reason)
		}
	}
}
