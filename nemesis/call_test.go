package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// administered returns the ground of three services whose client has administrative functions.
func administered() Ground {
	g := services("r1 r2 r3")
	g.Roles, g.Groups = []string{Leader}, [][]nodes.ID{members("r1 r2 r3")}
	g.Services.Functions = []string{"transfer", "snapshot", "remove", "add"}
	g.Services.Faults = map[string][]Action{
		"transfer": {{Call: "transfer", On: []string{Follower}}},
		"remove":   {{Call: "remove", UndoCall: "add", On: []string{Any}}},
		"crash":    {{Call: "snapshot", On: []string{Any}}, {Fault: "pause", On: []string{Any}}},
	}
	return g
}

// administer plays a plan for 20 s and lets it settle for up to 10 s. Each call takes 2 s. It returns the concluded
// strikes, and the calls as "1s remove r2".
func administer(t *testing.T, plan Schedule, result func(function string, now time.Duration) CallResult) ([]Strike, []string) {
	t.Helper()
	c, g := newComposed(), administered()
	plan = plan.Linked(g)
	if err := plan.Validate(g, time.Minute); err != nil {
		t.Fatal(err)
	}
	var calls []string
	target := c.target()
	target.Cluster, target.Ground = c, g
	target.Call = func(function string, id nodes.ID, _ time.Duration, done func(CallResult)) {
		calls = append(calls, fmt.Sprint(c.now, " ", function, " ", id))
		r := result(function, c.now)
		target.After(2*time.Second, func() { done(r) })
	}
	strikes := make([]Strike, len(plan))
	p := Play(t.Context(), target, plan, 0, func(i int, w Window) { strikes[i] = w.Strike })
	c.run(20 * time.Second)
	if err := p.HealAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	for at := 21 * time.Second; !p.Settled() && at < 30*time.Second; at += time.Second {
		c.run(at)
	}
	for i := range strikes {
		strikes[i].Conclude(c.now)
	}
	return strikes, calls
}

func TestACallIsUndoneUnlessItDefinitelyFailed(t *testing.T) {
	unknown, refused := CallResult{Error: "timeout"}, CallResult{Error: "no leader", Definite: true}
	for _, c := range []struct {
		name         string
		result       CallResult
		undoFailsFor time.Duration
		calls, why   string
		took, failed bool
	}{
		{name: "success", calls: "1s remove r2, 3s add r2", took: true},
		{name: "refusal", result: refused, calls: "1s remove r2", why: "remove(r2): no leader"},
		{name: "unknown", result: unknown, calls: "1s remove r2, 3s add r2, 21s add r2", why: "timeout", took: true},
		{name: "late undo", undoFailsFor: 6 * time.Second, calls: "1s remove r2, 3s add r2, 5.5s add r2, 8s add r2", took: true},
		{name: "no undo", undoFailsFor: time.Hour, why: "step 1: undo: add(r2) never succeeded: no leader", failed: true},
	} {
		plan := Schedule{{Kind: "remove", Nodes: members("r2"), At: time.Second, For: time.Second}}
		strikes, calls := administer(t, plan, func(function string, now time.Duration) CallResult {
			if function == "remove" {
				return c.result
			} else if now < c.undoFailsFor {
				return refused
			}
			return CallResult{}
		})
		w, got := strikes[0], strings.Join(calls, ", ")
		if c.calls != "" && got != c.calls || w.Took != c.took || w.Failed != c.failed ||
			!strings.Contains(w.Why, c.why) || (w.Why == "") != (c.why == "") {
			t.Errorf("%s: calls %q, strike %+v", c.name, got, w)
		}
	}
}

func TestAdminChangesNeverOverlap(t *testing.T) {
	strikes, calls := administer(t, Schedule{
		{Kind: "remove", Nodes: members("r1"), For: 3 * time.Second},
		{Kind: "remove", Nodes: members("r2"), At: 4 * time.Second, For: time.Second}, // the undo has not returned yet
		{Kind: "remove", Nodes: members("r3"), At: 6 * time.Second, For: 3 * time.Second},
	}, func(string, time.Duration) CallResult { return CallResult{} })
	if got := strings.Join(calls, ", "); got != "0s remove r1, 3s add r1, 6s remove r3, 9s add r3" ||
		strikes[1].Took || !strings.Contains(strikes[1].Why, "remove(r1) was not yet undone") {
		t.Errorf("calls %q, second strike %+v", got, strikes[1])
	}
}

func TestAPickedServiceIsTheSameInAllStepsAndInAReplay(t *testing.T) {
	failing := func(string, time.Duration) CallResult { return CallResult{Error: "timeout"} }
	seen := map[nodes.ID]bool{}
	for at := range time.Duration(20) {
		plan := Schedule{{Kind: "transfer", At: at, For: time.Second}, {Kind: "crash", At: time.Second + at, For: 5 * time.Second}}
		strikes, calls := administer(t, plan, failing)
		follower, crash := strikes[0].Nodes, strikes[1]
		if len(follower) != 1 || follower[0] == "r1" || len(crash.Nodes) != 1 || !slices.Equal(crash.Down, crash.Nodes) {
			t.Fatalf("strikes %+v", strikes)
		}
		seen[follower[0]] = true
		plan[0].Nodes, plan[1].Nodes = follower, crash.Nodes
		plan[0].At, plan[1].At = at+time.Second, at+3*time.Second
		_, again := administer(t, plan, failing)
		for i := range calls {
			if !slices.Equal(strings.Fields(calls[i])[1:], strings.Fields(again[i])[1:]) {
				t.Fatalf("the calls %q were replayed as %q", calls, again)
			}
		}
	}
	if len(seen) != 2 {
		t.Errorf("the followers were %v", seen)
	}
}

func TestAdministrativeFaultsAreDrawnAroundTheOthers(t *testing.T) {
	for _, simulated := range []bool{false, true} {
		g := administered()
		g.Services.Simulated = simulated
		during, before := 0, 0
		for seed := range uint64(20) {
			s := drawnOver(t, g, seed, 2*time.Minute, "transfer", "remove", "partition", "wipe")
			others := only(s, func(f Fault) bool { return f.Kind != Custom })
			if alone := drawnOver(t, g, seed, 2*time.Minute, "partition", "wipe"); len(others) < len(alone)-2 ||
				!slices.ContainsFunc(others, func(f Fault) bool { return f.Kind == "wipe" }) {
				t.Fatalf("seed %d: of the faults %v, only %v are left", seed, alone, others)
			}
			for _, name := range []string{"transfer", "remove"} {
				if !slices.ContainsFunc(s, func(f Fault) bool { return f.Form == name }) {
					t.Fatalf("seed %d: no %s in %v", seed, name, s)
				}
			}
			for _, f := range only(s, g.Administrative) {
				for _, e := range others {
					switch {
					case f.Form == "remove" && e.Kind == "wipe" && e.At < f.end()+replacedWithin && f.At < e.end()+replacedWithin:
						t.Fatalf("seed %d: %v is too close to %v", seed, f, e)
					case e.At <= f.At && f.At < e.end():
						during++
					case f.At < e.At && e.At-f.At < 100*time.Millisecond:
						before++
					}
				}
			}
		}
		if during < 20 || before < 10 {
			t.Errorf("simulated %t: %d calls during a fault, and %d just before one", simulated, during, before)
		}
	}
}

func TestAFaultThatCannotCallOrPickIsRefused(t *testing.T) {
	for want, change := range map[string]func(*Ground){
		"does not define transfer(node)": func(g *Ground) { g.Services.Functions = nil },
		"follower needs a client":        func(g *Ground) { g.Roles = nil },
		"follower needs two services":    func(g *Ground) { g.Services.Receivers = members("r1") },
		"both any and leader":            func(g *Ground) { g.Services.Faults["transfer"][0].On = []string{Any, Leader} },
	} {
		g := administered()
		change(&g)
		if _, err := DrawOne(rand.New(&rand.PCG{}), g, "transfer", newComposed()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
}
