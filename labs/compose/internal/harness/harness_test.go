package harness

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/cluster/docker"
)

func commandsOf(names string) (all []Command) {
	for name := range strings.FieldsSeq(names) {
		if !strings.Contains(name, "/") {
			name = "t/" + name
		}
		all = append(all, Command{name, []string{"client"}})
	}
	return all
}

func TestFindSelectsPrefixedExecutablesAndReportsIgnoredFiles(t *testing.T) {
	commands, notes := Find(map[string]map[string]fs.FileMode{
		"a": {
			"t/parallel_driver_x": 0o755, "t/finally_y": fs.ModeSymlink, "t/first_source.go": 0o644, "t/driver": 0o755,
			"t/helper_z": 0o755, "t/README": 0o644, "t/anytime_folder": fs.ModeDir | 0o755, "helper_lib/anytime_a": 0o755,
			"u/finally_alone": 0o755, "t/parallel_driver_x.go": 0o644,
		},
		"b": {"t/parallel_driver_x": 0o700},
	})
	want := []Command{{"t/finally_y", []string{"a"}}, {"t/parallel_driver_x", []string{"a", "b"}}}
	if !reflect.DeepEqual(commands, want) {
		t.Errorf("got %v", commands)
	}
	for i, part := range []string{"t/driver cannot run", "first_source.go cannot run, because it is not executable", "template u"} {
		if len(notes) != 3 || !strings.Contains(notes[i], part) {
			t.Fatalf("the notes are %q", notes)
		}
	}
}

func TestTheOnlyCommandOfAHarnessRunsWhateverItsPrefix(t *testing.T) {
	for _, prefix := range prefixes {
		commands, notes := Find(map[string]map[string]fs.FileMode{"client": {"t/" + string(prefix) + "a": 0o755}})
		l := LineupOf(commands, 1)
		if runs := l.First != nil || l.Last != nil || len(l.Drivers)+len(l.Anytime) > 0; !runs || len(notes) > 0 {
			t.Errorf("%s: the lineup is %+v, and the notes are %q", prefix, l, notes)
		}
	}
	commands, notes := Find(map[string]map[string]fs.FileMode{"client": {"t/first_a": 0o755, "u/anytime_a": 0o755}})
	if len(commands) != 1 || len(notes) != 1 {
		t.Errorf("beside a template with a load, the commands are %v, and the notes are %q", commands, notes)
	}
}

func TestTheFirstSeedsUseEveryCommandAndLaterOnesEveryCombination(t *testing.T) {
	commands := commandsOf("first_a first_b parallel_driver_a serial_driver_a singleton_driver_a anytime_a " +
		"finally_a finally_b eventually_a u/anytime_b")
	used, combinations := map[string]bool{}, map[string]bool{}
	for seed := range uint64(200) {
		if int(seed) == SeedsForAll(commands) && len(used) != len(commands) {
			t.Errorf("%d seeds use only %v", seed, used)
		}
		l := LineupOf(commands, seed+1)
		all := slices.Concat(l.Drivers, l.Anytime)
		if l.First != nil {
			all = append(all, *l.First, *l.Last)
			combinations[l.First.Name+l.Drivers[0].Name+l.Last.Name] = true
		}
		for _, c := range all {
			used[c.Name] = true
		}
		if len(Templates(all)) != 1 || len(with(all, Singleton)) > 0 && len(l.Drivers) != 1 {
			t.Fatalf("seed %d has %v", seed+1, all)
		}
	}
	if SeedsForAll(commands) != 6 || len(combinations) != 2*2*3 {
		t.Errorf("%d seeds use all commands, and there are %d combinations", SeedsForAll(commands), len(combinations))
	}
}

// A fake runs commands in virtual time. A command lasts 1 s, unless its name has one of the words below.
type fake struct {
	began time.Time

	mu        sync.Mutex
	down      bool
	running   map[int]execution
	overlaps  map[[2]Prefix]bool // a command of the first prefix has started while one of the second ran
	most      int                // parallel drivers at one time
	recovered bool
	events    []history.Event
}

type execution struct {
	prefix Prefix
	killed chan struct{}
}

func (f *fake) Run(ctx context.Context, _, file string, number int) (int, []string, error) {
	own := execution{Command{Name: file}.Prefix(), make(chan struct{}, maxKills)}
	f.mu.Lock()
	if f.down {
		f.mu.Unlock()
		return 0, nil, ErrNotStarted
	}
	parallel := 0
	for _, other := range f.running {
		f.overlaps[[2]Prefix{own.prefix, other.prefix}] = true
	}
	f.running[number] = own
	for _, other := range f.running {
		if other.prefix == Parallel {
			parallel++
		}
	}
	f.most = max(f.most, parallel)
	early := !f.recovered && (own.prefix == Finally || own.prefix == Eventually)
	f.mu.Unlock()
	defer func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.running, number)
	}()
	lasts, name := time.Second, path.Base(file)
	if strings.Contains(name, "slow") {
		lasts = 3 * time.Second // longer than the longest pause before an anytime command
	}
	if strings.Contains(name, "endless") {
		lasts = 1000 * time.Hour
	}
	killed := own.killed
	if strings.Contains(name, "hidden") {
		killed = nil
	}
	select {
	case <-killed:
		return statusKilled, nil, nil
	case <-ctx.Done():
		return 0, nil, ctx.Err()
	case <-time.After(lasts):
	}
	switch {
	case strings.Contains(name, "failing") || early:
		return 3, []string{"it broke"}, nil
	case strings.Contains(name, "interrupted"):
		return 0, nil, ErrInterrupted
	case strings.Contains(name, "engine"):
		return 0, nil, errors.New("the engine is gone")
	}
	return 0, nil, nil
}

func (f *fake) Kill(_ context.Context, _ string, numbers []int) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, n := range numbers {
		if e, runs := f.running[n]; runs {
			e.killed <- struct{}{}
		}
	}
	return nil
}

func (f *fake) AwaitRecovery(context.Context) { f.recovered = true }

func (f *fake) Report(service string, event any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.events = append(f.events, history.Event{At: time.Since(f.began), Node: service, Event: event})
}

// play runs the commands of seed 1 with 30 s of faults. It returns the verdict of each command, by file name.
func play(t *testing.T, names string, down bool) (f *fake, verdicts map[string]history.Verdict, err error) {
	commands, verdicts := commandsOf(names), map[string]history.Verdict{}
	synctest.Test(t, func(t *testing.T) {
		f = &fake{began: time.Now(), down: down, running: map[int]execution{}, overlaps: map[[2]Prefix]bool{}}
		s := NewSession(t.Context(), LineupOf(commands, 1), f, Options{Seed: 1, Parallel: 3, Alone: time.Minute, Drain: time.Minute})
		defer s.Close()
		s.Prepare()
		s.Drive()
		for i := 0; i < 30 && !s.Driven(); i++ {
			time.Sleep(time.Second)
		}
		<-s.Finish()
		err = s.Err()
	})
	for _, c := range commands {
		verdicts[path.Base(c.Name)] = c.judge(&history.History{Events: f.events}).Verdict
	}
	return f, verdicts, err
}

func TestCommandsOverlapOnlyAsTheirPrefixesAllow(t *testing.T) {
	f, verdicts, _ := play(t, "first_a parallel_driver_a parallel_driver_b serial_driver_a serial_driver_b anytime_a finally_a", false)
	want := map[[2]Prefix]bool{
		{Parallel, Parallel}: true, {Parallel, Anytime}: true, {Anytime, Parallel}: true, {Serial, Anytime}: true, {Anytime, Serial}: true,
	}
	if !reflect.DeepEqual(f.overlaps, want) || f.most != 3 {
		t.Errorf("the overlaps are %v, with up to %d parallel drivers", f.overlaps, f.most)
	}
	for name, v := range verdicts {
		if v != history.Pass {
			t.Errorf("%s: %s", name, v)
		}
	}
}

func TestCommandVerdictDependsOnPrefixAndOutcome(t *testing.T) {
	const skipped, pass, unknown, fail = history.NotJudged, history.Pass, history.Undetermined, history.Fail
	for names, want := range map[string][]history.Verdict{
		"first_failing parallel_driver_a finally_a":                 {fail, skipped, skipped},
		"first_endless parallel_driver_a":                           {unknown, skipped},
		"parallel_driver_failing finally_a":                         {fail, pass},
		"parallel_driver_endless eventually_a":                      {unknown, pass},
		"parallel_driver_a anytime_endless finally_a":               {pass, unknown, pass},
		"parallel_driver_endless_hidden eventually_a":               {unknown, pass},
		"parallel_driver_endless serial_driver_a eventually_a":      {unknown, skipped, pass},
		"singleton_driver_endless finally_a":                        {unknown, unknown},
		"singleton_driver_interrupted finally_a eventually_failing": {unknown, unknown, fail},
		"singleton_driver_slow anytime_a finally_endless":           {pass, pass, unknown},
		"anytime_failing": {fail},
	} {
		_, verdicts, err := play(t, names, false)
		for i, name := range strings.Fields(names) {
			if verdicts[name] != want[i] || err != nil {
				t.Errorf("%s: %s is %s, want %s (%v)", names, name, verdicts[name], want[i], err)
			}
		}
	}
}

func TestADriverThatHangsAfterTheFaultsIsNotExcusedByOtherRuns(t *testing.T) {
	f, _, _ := play(t, "parallel_driver_endless finally_a", false)
	if r := commandsOf("parallel_driver_endless")[0].judge(&history.History{Events: f.events}); r.Verdict != history.Undetermined || r.Chance {
		t.Errorf("%+v", r)
	}
}

func TestASingletonDriverRunsOnceAndEndsTheFaults(t *testing.T) {
	f, _, _ := play(t, "singleton_driver_a finally_a", false)
	if len(f.events) != 2 || f.events[1].At > 4*time.Second {
		t.Errorf("the events are %+v", f.events)
	}
}

func TestCommandThatCannotRunDoesNotPass(t *testing.T) {
	if _, verdicts, _ := play(t, "parallel_driver_a eventually_a", true); verdicts["eventually_a"] != history.Undetermined {
		t.Errorf("in a service that is down: %v", verdicts)
	}
	if _, _, err := play(t, "parallel_driver_engine", false); err == nil {
		t.Error("an error of the engine did not end the session")
	}
}

func TestACrashFailsUnlessTheServiceRestartsOrItsDiskWasDamaged(t *testing.T) {
	for name, c := range map[string]struct {
		exit  docker.Exited
		fault history.Window
		want  history.Verdict
	}{
		"after a power loss":      {docker.Exited{Status: 2}, history.Window{Kind: "power-loss", Nodes: []string{"db"}}, history.Fail},
		"on a slow disk":          {docker.Exited{Status: 2}, history.Window{Kind: "disk", Form: "slow", Nodes: []string{"db"}}, history.Fail},
		"beside a full disk":      {docker.Exited{Status: 2}, history.Window{Kind: "disk", Form: "full", Nodes: []string{"x"}}, history.Fail},
		"on a full disk":          {docker.Exited{Status: 2}, history.Window{Kind: "disk", Form: "full", Nodes: []string{"db"}}, history.Pass},
		"with its restart policy": {docker.Exited{Status: 1, Restarts: true}, history.Window{}, history.Pass},
		"a panic and a restart":   {docker.Exited{Status: 2, Restarts: true}, history.Window{}, history.Fail},
	} {
		h := &history.History{Events: []history.Event{{At: time.Second, Node: "db", Event: c.exit}}, Windows: []history.Window{c.fault}}
		if got := judgeCrashes(h, false); got.Verdict != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestACrashAfterAWipeFailsOnlyIfWipedServicesRejoin(t *testing.T) {
	h := &history.History{
		Events:  []history.Event{{At: time.Second, Node: "db", Event: docker.Exited{Status: 2}}},
		Windows: []history.Window{{Kind: "wipe", Nodes: []string{"db"}}},
	}
	for rejoins, want := range map[bool]history.Verdict{false: history.Pass, true: history.Fail} {
		if got := judgeCrashes(h, rejoins); got.Verdict != want {
			t.Errorf("with rejoins=%t: %+v", rejoins, got)
		}
	}
}

func TestLateCommandDoesNotHideItsLaterFailure(t *testing.T) {
	late := history.Event{Event: CommandEnd{Command: "a", Stopped: "it took too long", Late: true}}
	for status, want := range map[int]history.Verdict{0: history.Undetermined, 1: history.Fail} {
		h := &history.History{Events: []history.Event{late, {Event: CommandEnd{Command: "a", Status: status}}}}
		if r := (Command{Name: "a"}).judge(h); r.Verdict != want {
			t.Errorf("after status %d: %v: %s", status, r.Verdict, r.Reason)
		}
	}
}
