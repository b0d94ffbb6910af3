package nemesis

import (
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func members(text string) (all []nodes.ID) {
	for name := range strings.FieldsSeq(text) {
		all = append(all, nodes.ID(name))
	}
	return all
}

// services returns a ground with these services and nothing else.
func services(names string) Ground {
	g := Ground{Services: &Services{}}
	for _, id := range members(names) {
		g.Topology.Members = append(g.Topology.Members, nodes.Member{ID: id, Region: "here", Zone: string(id)})
	}
	return g
}

// sentinel returns the ground of three Redis servers, three sentinels that form a quorum, and a spared proxy.
func sentinel() Ground {
	g := services("r1 r2 r3 s1 s2 s3")
	g.Roles, g.Groups = []string{Leader}, [][]nodes.ID{members("s1 s2 s3")}
	g.Services = &Services{
		Roles: map[string][]nodes.ID{
			"redis": members("r1 r2 r3"), "sentinels": members("s1 s2 s3"), "front": members("proxy r1"),
		},
		Spared:   members("proxy"),
		Upgrades: map[nodes.ID]string{"r1": "redis:8", "r2": "redis:8"},
		Events:   map[string]Event{"elected": {On: members("s1"), Log: "elected"}},
		Faults: map[string][]Action{
			"failover": {
				{Fault: "partition", On: []string{Leader}},
				{After: 2 * time.Second, Fault: "kill", On: []string{Leader}, Permanent: true},
				{On: []string{"r2"}, Exec: []string{"promote"}},
			},
			"drain": {
				{On: []string{"proxy"}, Exec: []string{"drain"}, Undo: []string{"fill"}},
				{Fault: "pause:r3", For: time.Second},
			},
		},
	}
	return g
}

// A composed is a fake that also runs commands, which take one second, and reports events.
type composed struct {
	*fake
	failing string // the command that fails
	waiting map[int]func(e Event, id nodes.ID)
	awaits  int
}

func newComposed() *composed {
	c := &composed{fake: newFake(), waiting: map[int]func(Event, nodes.ID){}}
	c.roles[Leader] = members("r1")
	return c
}

func (c *composed) Command(id nodes.ID, _ string, argv []string) func(bool) (bool, error) {
	c.does("exec %s %s", id, argv[0])
	end := c.now + time.Second
	return func(block bool) (bool, error) {
		switch {
		case !block && c.now < end:
			return false, nil
		case argv[0] == c.failing:
			return true, errors.New("exit status 1: not in standby mode")
		}
		return true, nil
	}
}

func (c *composed) CannotAwait(Event) string { return "" }

func (c *composed) Await(e Event, f func(nodes.ID) bool) (func(), error) {
	c.awaits++
	n := c.awaits
	c.waiting[n] = func(seen Event, id nodes.ID) {
		if seen.Log == e.Log && seen.Fsync == e.Fsync && slices.Contains(e.On, id) && f(id) {
			delete(c.waiting, n)
		}
	}
	return func() { delete(c.waiting, n) }, nil
}

// emit reports an event at a time.
func (c *composed) emit(at time.Duration, e Event, id nodes.ID) {
	c.target().After(at, func() {
		for _, f := range c.waiting {
			f(e, id)
		}
	})
}

// play plays a schedule for a minute, and returns its windows in the order of the schedule.
func (c *composed) play(t *testing.T, g Ground, s Schedule) []Window {
	t.Helper()
	if err := s.Validate(g, time.Minute); err != nil {
		t.Fatal(err)
	}
	target := c.target()
	target.Cluster, target.Ground = c, g
	windows := make([]Window, len(s))
	p := Play(t.Context(), target, s, 0, func(i int, w Window) { windows[i] = w })
	c.run(time.Minute)
	if err := p.HealAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	return windows
}

func drawnOver(t *testing.T, g Ground, seed uint64, over time.Duration, specs ...string) Schedule {
	t.Helper()
	s, skipped, err := DrawExact(rand.New(rand.NewPCG(seed, 0)), g, specs, over, newComposed())
	if err == nil {
		err = s.Validate(g, over)
	}
	if err != nil || len(skipped) > 0 || len(s) == 0 {
		t.Fatalf("%v, seed %d: %v, skipped %v, drawn %v", specs, seed, err, skipped, s)
	}
	return s
}

func planned(t *testing.T, g Ground, faults string) Schedule {
	t.Helper()
	s, err := ReadPlan(strings.NewReader("format: 1\nfaults: " + faults))
	if err != nil {
		t.Fatal(err)
	}
	return s.Linked(g)
}

func TestFaultHitsOnlyItsTarget(t *testing.T) {
	for spec, want := range map[string]string{
		"kill:r2": "r2", "kill:sentinels": "s1 s2 s3", "pause:leader": "r1", "partition:leader+s2": "r1 s2",
		"power-loss:front": "r1", "slow:r3:delay=50ms": "r3", "disk:slow:r2": "r2", "clock:r2:offset=5s": "r2",
		"lost-reply:leader": "r1", "partition:flapping:redis": "r1 r2 r3", "partition:r2:one-way": "r2",
		"upgrade": "r1 r2", "upgrade:s1:image=localhost:5000/redis:8": "s1",
	} {
		g, c := sentinel(), newComposed()
		for _, w := range c.play(t, g, drawnOver(t, g, 1, time.Minute, spec)) {
			if got := join(w.Strike.Nodes); got != want || !w.Strike.Took {
				t.Errorf("%s hit %q (%s); want %q", spec, got, w.Strike.Why, want)
			}
			for _, l := range slices.Concat(w.Strike.Cuts, w.Strike.Hurts) {
				if slices.Contains(members(want), l.From) == slices.Contains(members(want), l.To) {
					t.Errorf("%s degraded the link %v", spec, l)
				}
			}
		}
		if left := c.harmless(); left != "" {
			t.Errorf("%s left %s", spec, left)
		}
	}
}

func TestUpgradeUsesTheImageOfEachService(t *testing.T) {
	g, c := sentinel(), newComposed()
	c.play(t, g, drawnOver(t, g, 1, time.Minute, "upgrade", "upgrade:s1:image=localhost:5000/redis:9"))
	all := strings.Join(c.lines, "\n")
	for _, want := range []string{"use r1 redis:8", "use r2 redis:8", "use s1 localhost:5000/redis:9"} {
		if strings.Count(all, want) != 1 {
			t.Errorf("want %q once in\n%s", want, all)
		}
	}
}

func TestTheLeaderIsCutOffWithAMinority(t *testing.T) {
	g, sides := sentinel(), map[string]bool{}
	for seed := range uint64(20) {
		for _, w := range newComposed().play(t, g, drawnOver(t, g, seed, time.Minute, "partition:leader+minority")) {
			if side := w.Strike.Nodes; len(side) != 2 || side[0] != "r1" || len(w.Strike.Cuts) != 16 {
				t.Fatalf("cut off %v with %d links; want r1 and one other with 16", side, len(w.Strike.Cuts))
			}
			sides[join(w.Strike.Nodes)] = true
		}
	}
	if len(sides) != 5 {
		t.Errorf("sides %v; want all 5", sides)
	}
}

func TestInvalidSpecsAreExplained(t *testing.T) {
	for _, c := range []struct {
		g          Ground
		spec, want string
	}{
		{sentinel(), "kill:proxy", "proxy is spared"},
		{sentinel(), "kill:r4", `no service or role "r4": use one of r1, r2`},
		{sentinel(), "kill:r1:r2", "r1+r2"},
		{sentinel(), "failover:r1", "takes no target"},
		{sentinel(), "failover:for=1s", "starts after 2s"},
		{sentinel(), "failovr", "use one of drain, failover, partition"},
		{sentinel(), "kill:at=electd", "use one of elected, fsync, rename"},
		{sentinel(), "kill:nth=2", "no event is named"},
		{sentinel(), "kill:log=(", "missing closing )"},
		{sentinel(), "kill:fsync=[", "not a valid glob"},
		{sentinel(), "upgrade:s1", "no image to upgrade to"},
		{sentinel(), "kill:region", "only for built-in designs"},
		{sentinel(), "ops", "x-lab.faults"},
		{services("a b"), "pause:leader", "defines leader(node)"},
		{services("a b"), "kill:minority", "three or more"},
		{services("a"), "partition", "needs two services"},
		{services(""), "kill", "lists every service"},
	} {
		if _, _, err := c.g.Parse(c.spec); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v; want %q", c.spec, err, c.want)
		}
	}
}

func TestEverySpecThatParsesGivesAValidScheduleOrAReason(t *testing.T) {
	kinds := append(names(), "failover", "drain", Custom, "")
	words := strings.Fields(`r1 a proxy redis sentinels leader leader+minority r1+ minority+minority one minority all link
		halves one-way flapping requests rolling torn jump in-turn at=elected at=fsync log=a:b rename=* nth=2 after=1s
		for=3s image=x:1 hard=50 =`)
	r := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		g, spec := []Ground{sentinel(), services("a"), services("a r1")}[r.IntN(3)], kinds[r.IntN(len(kinds))]
		for range r.IntN(4) {
			spec += ":" + words[r.IntN(len(words))]
		}
		c := newComposed()
		s, skipped, err := DrawExact(r, g, []string{spec}, time.Minute, c)
		if err != nil || len(skipped) > 0 {
			continue
		}
		if err := s.Unlinked(g).Linked(g).Validate(g, time.Minute); err != nil || len(s) == 0 {
			t.Fatalf("%s drew %v: %v", spec, s, err)
		}
		c.emit(30*time.Second, Event{Log: "elected"}, "s1")
		c.play(t, g, s)
	}
}

func TestAServiceMayHaveTheNameOfAForm(t *testing.T) {
	g := services("leader follower one")
	for _, name := range []string{"leader", "one"} {
		for _, f := range drawnOver(t, g, 1, time.Minute, "kill:"+name) {
			if join(f.Nodes) != name {
				t.Errorf("kill:%s drew %v", name, f)
			}
		}
	}
}

func TestEveryKindCanBeDrawnForAnyNumberOfServices(t *testing.T) {
	for _, g := range []Ground{services("a"), services("a b"), sentinel()} {
		g.ClientForms = ClientForms
		for _, k := range Kinds {
			single := len(g.Topology.Members) == 1
			if k.Open || k.Name == "membership" || single && k.Name == "partition" {
				continue
			}
			spec := strings.Replace(k.Name, "upgrade", "upgrade:image=new", 1)
			for seed := range uint64(10) {
				s := drawnOver(t, g, seed, time.Minute, spec)
				if again := s.Unlinked(g).Linked(g); !reflect.DeepEqual(s, again) {
					t.Fatalf("%s: a plan changes\n%v to\n%v", spec, s, again)
				}
				for _, f := range s {
					if !tolerable(g, f) || !g.expendable(f) {
						t.Errorf("%v destroys data of a majority, or data without replicas", f)
					}
				}
			}
		}
	}
}

func TestFaultsOutlastFailureDetectorsAndEachSpecHasItsTurn(t *testing.T) {
	for seed := range uint64(20) {
		for _, over := range []time.Duration{5 * time.Second, time.Minute} {
			s := drawnOver(t, sentinel(), seed, over, "failover", "partition:leader", "pause:redis")
			if len(s) < 3 || s[0].Kind == s[1].Kind || slices.IndexFunc(s, Fault.isCustom) != len(s)-1 {
				t.Fatalf("%v; want both kinds, and one failover at the end", s)
			}
			for i, f := range s[:len(s)-1] {
				if over == time.Minute && f.For < detection || f.end() >= s[i+1].At {
					t.Errorf("%v is too short, or overlaps %v", f, s[i+1])
				}
			}
		}
	}
	specs := []string{"kill:for=8s", "pause:for=8s"}
	_, _, err := DrawExact(rand.New(rand.NewPCG(1, 0)), sentinel(), specs, 10*time.Second, newComposed())
	if err == nil || !strings.Contains(err.Error(), "--time 19s") {
		t.Errorf("got %v; want the time that is needed", err)
	}
}

func (f Fault) isCustom() bool { return f.Kind == Custom }

func TestWipingAQuorumNeedsBeyond(t *testing.T) {
	g := sentinel()
	_, skipped, _ := DrawExact(rand.New(rand.NewPCG(1, 0)), g, []string{"wipe:sentinels"}, time.Minute, newComposed())
	if len(skipped) != 1 || !strings.Contains(skipped[0], "--beyond") {
		t.Errorf("skipped %q", skipped)
	}
	drawnOver(t, g, 1, time.Minute, "wipe:redis") // no quorum has these
	g.Beyond = true
	drawnOver(t, g, 1, time.Minute, "wipe:sentinels")
}

func TestAPlanNamesRolesAndUserDefinedFaults(t *testing.T) {
	g := sentinel()
	s := planned(t, g, `[{kind: kill, role: sentinels, at: 1s, for: 1s},
  {kind: partition, nodes: [leader, s1], at: 3s, for: 1s},
  {kind: pause, form: redis, at: 5s, for: 1s}, {kind: drain, at: 7s}]`)
	var got []string
	for _, w := range newComposed().play(t, g, s) {
		got = append(got, join(w.Strike.Nodes))
	}
	if want := []string{"s1 s2 s3", "r1 s1", "r1 r2 r3", "proxy r3"}; !slices.Equal(got, want) {
		t.Errorf("hit %q; want %q", got, want)
	}
	for plan, want := range map[string]string{
		`[{kind: kill, nodes: [proxy], for: 1s}]`:                      "proxy is spared",
		`[{kind: partition, links: [r1>proxy], for: 1s}]`:              "proxy is spared",
		`[{kind: failover}, {kind: failover, at: 20s}]`:                "only once",
		`[{kind: kill, for: 1s, step: {name: elected, on: receiver}}]`: "only for built-in designs",
	} {
		if err := planned(t, g, plan).Validate(g, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %q", plan, err, want)
		}
	}
}

func (c *composed) did(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, line := range c.lines {
		if before, _, cut := strings.Cut(line, " cut "); cut {
			line = before + " cut"
		}
		got = append(got, line)
	}
	if !slices.Equal(got, want) {
		t.Errorf("did %q; want %q", got, want)
	}
}

func TestStepsRunInOrderAndAPermanentOneIsNeverHealed(t *testing.T) {
	g, c := sentinel(), newComposed()
	c.target().After(2*time.Second, func() { c.roles[Leader] = members("r3") }) // the steps keep the first leader
	w := c.play(t, g, planned(t, g, `[{kind: failover, at: 1s, for: 5s}, {kind: kill, nodes: [r1], at: 10s, for: 1s}]`))[0]
	c.did(t, "1s cut", "3s kill r1", "3s exec r2 promote", "6s mend", "10s kill r1")
	if !w.Strike.Took || join(w.Strike.Permanent) != "r1" || len(w.Strike.Cuts) != 10 {
		t.Errorf("strike %+v", w.Strike)
	}
}

func TestAStepWaitsForTheCommandBeforeItAndUndoRunsAtTheEnd(t *testing.T) {
	g, c := sentinel(), newComposed()
	c.play(t, g, planned(t, g, `[{kind: drain, for: 5s}]`))
	c.did(t, "0s exec proxy drain", "1s pause r3", "2s resume r3", "5s exec proxy fill")
}

func TestStepsThatAreLateStillRun(t *testing.T) {
	g, c := sentinel(), newComposed()
	c.play(t, g, planned(t, g, `[{kind: drain, for: 500ms}]`))
	c.did(t, "0s exec proxy drain", "500ms pause r3", "500ms resume r3", "500ms exec proxy fill")
}

func TestASlowInjectionDoesNotReorderTheSteps(t *testing.T) {
	g, c := sentinel(), newComposed()
	c.takes = 5 * time.Second
	g.Services.Faults["blip"] = []Action{
		{Fault: "partition:r1", For: time.Second},
		{After: 2 * time.Second, On: []string{"r1"}, Exec: []string{"check"}},
	}
	c.play(t, g, planned(t, g, `[{kind: blip, for: 30s}]`))
	c.did(t, "0s cut", "10s mend", "10s exec r1 check")
}

func TestAFailedCommandIsReportedAndEverythingIsHealed(t *testing.T) {
	for fault, command := range map[string]string{"failover": "promote", "drain": "fill"} {
		g, c := sentinel(), newComposed()
		c.failing = command
		w := c.play(t, g, planned(t, g, `[{kind: `+fault+`}]`))[0].Strike
		if w.Took || !w.Failed || !strings.Contains(w.Why, "not in standby mode") || c.harmless() != "" {
			t.Errorf("%s: strike %+v; left %q", fault, w, c.harmless())
		}
	}
}

func TestAFaultWaitsForItsEvent(t *testing.T) {
	g, c := sentinel(), newComposed()
	for i, id := range members("r2 r3 r2 r2") {
		c.emit([]time.Duration{20, 21, 22, 40}[i]*time.Second, Event{Fsync: "*.aof"}, id)
	}
	windows := c.play(t, g, drawnOver(t, g, 1, time.Minute, "power-loss:fsync=*.aof:for=2s"))
	// The faults take turns, so the events during the first one and soon after it do not count.
	c.did(t, "20s power-loss r2", "22s boot r2", "40s power-loss r2", "42s boot r2")
	if last := windows[len(windows)-1].Strike; last.Took || last.Why != "the event fsync=*.aof did not happen" {
		t.Errorf("last strike %+v", last)
	}
	if len(c.waiting) > 0 {
		t.Errorf("%d faults still wait", len(c.waiting))
	}
}

func TestTriggerEventCountsAtNamedServicesOrElseAtTargets(t *testing.T) {
	g, c := sentinel(), newComposed()
	c.emit(time.Second, Event{Log: "elected"}, "s2")
	c.emit(2*time.Second, Event{Log: "elected"}, "s1")
	c.emit(10*time.Second, Event{Fsync: "*"}, "r2")
	c.emit(11*time.Second, Event{Fsync: "*"}, "r1")
	c.emit(12*time.Second, Event{Fsync: "*"}, "r1")
	c.play(t, g, planned(t, g, `[{kind: kill, nodes: [r3], for: 1s, step: elected},
  {kind: pause, role: leader, for: 1s, step: {name: fsync, nth: 2, after: 5ms}}]`))
	c.did(t, "2s kill r3", "3s boot r3", "12.005s pause r1", "13.005s resume r1")
}
