package nemesis

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestFaultIsInjectedAtItsStep(t *testing.T) {
	// The steps of the system, 100 ms apart, starting in the twelfth second.
	steps := []Taken{
		{"offer", "a1", "b1", true}, {"append", "b1", "b1", false}, {"adopt", "a1", "b1", true}, {"sync", "a1", "a1", false},
		{"sync", "b1", "b1", false}, {"adopt", "a1", "c1", false}, {"a range was moved", "c1", "c1", true},
	}
	const ms = time.Millisecond
	for _, c := range []struct {
		name string
		f    Fault
		want string
	}{
		{"its sender is hit, right after it", Fault{Kind: "kill", Step: &Step{Name: "adopt"}}, "kill a1 at 12.2s; fault: hit a1 from 12.2s to 13.2s at adopt from a1 to b1"},
		{"or its receiver, a while later", Fault{Kind: "kill", Step: &Step{Name: "adopt", On: Receiver, After: 5 * ms}}, "kill b1 at 12.205s; fault: hit b1 from 12.205s to 13.205s at adopt from a1 to b1"},
		{"at the second", Fault{Kind: "pause", Step: &Step{Name: "adopt", On: Receiver, Nth: 2}}, "pause c1 at 12.5s; fault: hit c1 from 12.5s to 13.5s at adopt from a1 to c1"},
		{"a link is cut before the message leaves", Fault{Kind: "partition", Form: "link", Step: &Step{Name: "adopt"}}, "cut a1>b1 b1>a1 at 12.2s; fault: hit a1 b1 from 12.2s to 13.2s at adopt from a1 to b1"},
		{"one member is cut off from all but the sender", Fault{Kind: "partition", Form: "one-node", Step: &Step{Name: "adopt", On: Others, Nth: 2}},
			"cut c1>a2 c1>a3 c1>b1 c1>b2 c1>b3 c1>c2 c1>c3 a2>c1 a3>c1 b1>c1 b2>c1 b3>c1 c2>c1 c3>c1 at 12.5s; fault: hit c1 from 12.5s to 13.5s at adopt from a1 to c1"},
		{"whoever has a role is hit at it", Fault{Kind: "kill", Role: "leader of A1", Step: &Step{Name: "adopt"}}, "kill a3 at 12.2s; fault: hit a3 from 12.2s to 13.2s at adopt from a1 to b1"},
		{"whoever is named is hit at it", Fault{Kind: "kill", Nodes: ids("a2"), Step: &Step{Name: "a range was moved"}}, "kill a2 at 12.6s; fault: hit a2 from 12.6s to 13.6s at a range was moved at c1"},
		{"a member dies between its write and what follows", Fault{Kind: "power-loss", Step: &Step{Name: "adopt", On: Receiver, Disk: nodes.Syncing}}, "power-loss b1 at 12.4s; fault: hit b1 from 12.4s to 13.4s at adopt from a1 to b1"},
		{"a disk that does nothing more is no crash point", Fault{Kind: "kill", Step: &Step{Name: "adopt", On: Receiver, Disk: nodes.Synced}}, "fault: never took from 13.2s to 13.2s at adopt from a1 to b1: no synced followed its step"},
		{"of rare steps each sort counts once", Fault{Kind: "kill", Step: &Step{Name: RareStep, Nth: 3}}, "kill c1 at 12.6s; fault: hit c1 from 12.6s to 13.6s at a range was moved at c1"},
		{"of any step too", Fault{Kind: "kill", Step: &Step{Name: AnyStep, Nth: 4}}, "kill a1 at 12.3s; fault: hit a1 from 12.3s to 13.3s at sync at a1"},
		{"and messages between members can be told from the rest", Fault{Kind: "kill", Step: &Step{Name: RareMessage, Nth: 3, Within: second}}, "fault: never took from 13s to 13s: its step was not taken in time"},
		{"an operation is done to the member", Fault{Kind: "ops", Form: "split", Step: &Step{Name: "adopt", On: Receiver}}, "split b1 Gb1 at 12.2s; undo split b1 Gb1 at 13.2s; fault: hit b1 from 12.2s to 13.2s at adopt from a1 to b1"},
		{"if there is one for it", Fault{Kind: "ops", Form: "split", Step: &Step{Name: "offer", On: Sender, Pick: 7}}, "split a1 Ga1 at 12s; undo split a1 Ga1 at 13s; fault: hit a1 from 12s to 13s at offer from a1 to b1"},
		{"a step that does not come is waited for until the end", Fault{Kind: "kill", Step: &Step{Name: "adopted"}}, "fault: never took from 30s to 30s: the phase ended before it could strike"},
	} {
		t.Run(c.name, func(t *testing.T) {
			fake := newFake()
			fake.roles["leader of A1"] = ids("a3")
			c.f.At, c.f.For = 2*second, second
			p := Play(t.Context(), fake.target(), Schedule{c.f}.Linked(nine()), 10*second, func(_ int, w Window) {
				hit := "hit " + join(w.Strike.Nodes)
				if !w.Strike.Took {
					hit = "never took"
				}
				line := fmt.Sprintf("fault: %s from %v to %v", hit, w.Start, w.End)
				if w.Taken.Name != "" {
					line += " at " + w.Taken.String()
				}
				if w.Strike.Why != "" {
					line += ": " + w.Strike.Why
				}
				fake.lines = append(fake.lines, line)
			})
			for i, step := range steps {
				fake.target().After(12*second+time.Duration(i)*100*ms, func() { fake.take(step) })
			}
			fake.run(30 * second)
			if err := p.HealAll(t.Context()); err != nil {
				t.Error(err)
			}
			var lines []string
			for _, line := range fake.lines {
				at, what, _ := strings.Cut(line, " ")
				if _, err := time.ParseDuration(at); err != nil {
					lines = append(lines, line)
				} else if verb, _, _ := strings.Cut(what, " "); !slices.Contains([]string{"step", "boot", "resume", "mend"}, verb) && what != "mend" {
					lines = append(lines, what+" at "+at)
				}
			}
			if got := strings.Join(lines, "; "); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			if left := fake.harmless(); left != "" {
				t.Error("left", left)
			}
		})
	}
}

func TestStepTriggerParsesAndPrints(t *testing.T) {
	g := nine()
	g.Steps = []string{"adopt", "move_range"}
	for text, want := range map[string]string{
		"{kind: partition, form: link, for: 400ms, step: Adopt}":                                   "0s partition link at adopt for 400ms",
		"{kind: kill, for: 1s, at: 2s, step: {name: MoveRange, nth: 2, on: receiver, after: 5ms}}": "2s kill at the 2nd move_range of its receiver after 5ms for 1s",
		"{kind: kill, for: 1s, step: {name: rare, nth: 3, disk: sync}}":                            "0s kill at the 3rd distinct step (rare) at the next sync for 1s",
		"{kind: kill, for: 1s, step: adpt}":                                                        `there is no step "adpt": use one of any, rare, rare-message, adopt, move_range`,
		"{kind: kill, for: 1s, step: {name: adopt, on: me}}":                                       `invalid value "me" for "on" of a step: use one of [sender receiver link others]`,
		"{kind: kill, for: 1s, step: {name: adopt, disk: fsync}}":                                  `unknown disk operation "fsync": use one of [append sync synced]`,
		"{kind: kill, for: 1s, step: {name: adopt, on: link}}":                                     `kill does not act on links: set "on" to sender or receiver`,
		"{kind: kill, for: 1s, step: {name: adopt, nth: -1}}":                                      `"nth", "after", "within" and "pick" of a step may not be negative`,
		"{kind: ops, form: merge, for: 1s, step: adopt}":                                           `there is no operation "merge"`,
		"{kind: partition, form: bridge, for: 1s, step: adopt}":                                    "affects no link",
		"{kind: kill, for: 1s, step: {name: adopt, nth: two}}":                                     `plan:3:52: "two": nth must be an integer`,
		"{kind: kill, for: 1s, step: {name: adopt, when: 2}}":                                      "a step has no such field: use one of name, nth, on, after, disk, within, pick",
	} {
		s, err := ReadPlan(strings.NewReader("format: 1\nfaults:\n  - " + text + "\n"))
		if err == nil {
			s = s.Linked(g)
			err = s.Validate(g, time.Minute)
		}
		if got := fmt.Sprint(err); err != nil && !strings.Contains(got, want) || err == nil && s[0].String() != want {
			t.Errorf("%s: %v, %v, and not %s", text, s, err, want)
		}
	}
}

func drilled(number uint64, g Ground) Schedule {
	return Drill(rand.New(rand.NewPCG(number, 1)), g, []string{"partition", "kill", "power-loss", "pause", "slow", "loss", "lost-reply", "wipe", "disk", "ops", "membership"}, time.Minute, newFake(), number)
}

func TestDrillIsValidPlanWithinGroupTolerance(t *testing.T) {
	g, steps, longest := nine(), 0, time.Duration(0)
	for number := range uint64(60) {
		s := drilled(number, g)
		if again := drilled(number, g); !reflect.DeepEqual(s, again) {
			t.Fatalf("drill %d is %v, and then %v", number, s, again)
		}
		if err := s.Validate(g, time.Minute); err != nil {
			t.Fatalf("drill %d: %v\n%v", number, err, s)
		}
		var b bytes.Buffer
		if err := WriteYAML(&b, s.Unlinked(g)); err != nil {
			t.Fatal(err)
		}
		back, err := ReadPlan(&b)
		if err != nil || !reflect.DeepEqual(s, back.Linked(g)) {
			t.Fatalf("drill %d: %v\n%v\n%v", number, err, s, back.Linked(g))
		}
		for _, f := range s {
			if f.Step != nil {
				steps++
			}
			longest = max(longest, f.For)
		}
	}
	if steps < 60*8 || longest < 31*time.Second {
		t.Errorf("%d faults at steps in 60 drills, the longest fault %s", steps, longest)
	}
}

func TestConsecutiveDrillsCoverAllCombinations(t *testing.T) {
	const all, some = 500, 12
	for first := range uint64(longTurn) {
		met := map[int]bool{}
		for number := first; len(met) < all; number++ {
			if number > first+all*longTurn/(longTurn-1)/some+3 {
				t.Fatalf("from %d on %d of %d combinations were tried in %d drills", first, len(met), all, number-first)
			}
			if number%longTurn != longTurn-1 {
				for _, x := range combined(number, all, some) {
					met[x] = true
				}
			}
		}
	}
}

func TestDrillUsesOnlyRequestedFaults(t *testing.T) {
	for number := range uint64(40) {
		for _, f := range Drill(rand.New(rand.NewPCG(number, 1)), nine(), []string{"kill", "partition:link", "ops:split"}, time.Minute, newFake(), number) {
			if !f.Is("kill") && !f.Is("partition:link") && !f.Is("ops:split") {
				t.Errorf("drill %d has %s", number, f)
			}
		}
	}
}

func TestMutatedScheduleDiffersAndStaysWithinTolerance(t *testing.T) {
	g, specs, changed := nine(), names(), 0
	for seed := range uint64(200) {
		s := drawn(seed, specs, time.Minute)
		if seed%2 == 0 {
			s = drilled(seed, g)
		}
		before := fmt.Sprint(s)
		v := Vary(rand.New(rand.NewPCG(seed, 2)), g, specs, time.Minute, newFake(), s)
		if !reflect.DeepEqual(v, Vary(rand.New(rand.NewPCG(seed, 2)), g, specs, time.Minute, newFake(), s)) {
			t.Errorf("seed %d: it is varied in two ways", seed)
		}
		if err := v.Validate(g, time.Minute); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		if !reflect.DeepEqual(s, v) {
			changed++
		}
		if fmt.Sprint(s) != before {
			t.Errorf("seed %d: what it was varied from changed too", seed)
		}
	}
	if changed < 170 {
		t.Errorf("%d of 200 are as they were", 200-changed)
	}
}

func TestTakenNameInvertsString(t *testing.T) {
	for _, name := range []string{"vote", "log=stopped at 5", "log=moved from a to b"} {
		for _, step := range []Taken{{Name: name, From: "a1", To: "a1"}, {Name: name, From: "a1", To: "b1"}} {
			if got := TakenName(step.String()); got != name {
				t.Errorf("%s has the name %q", step, got)
			}
		}
	}
}
