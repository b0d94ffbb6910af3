//go:build linux && (amd64 || arm64)

package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nodes"
)

// initScript has a costly first start, which ends after the health check has passed. It refuses a page size other than
// that of its volume.
const initScript = `if [ ! -e /data/page ]; then
	echo initializing; cat /proc/sys/kernel/random/uuid >/data/id; echo $1 >/data/page
	dd if=/dev/zero of=/data/table bs=1 count=${COST:-6000} 2>/dev/null
	(sleep 3; echo complete >/data/schema) &
else
	echo "the schema is $(cat /data/schema)"
fi
[ $1 = $(cat /data/page) ] || exit 3
echo "serving $(cat /data/id) with cache $2"; touch /ready; sleep 1h
`

// An initProject is a compose project whose service db runs initScript. It has a cache of its own.
type initProject struct {
	*testing.T
	dir, cache, image string
}

func newInitProject(t *testing.T) initProject {
	service := `  db:
    image: IMAGE
    command: sh /init/start.sh ${page} ${cache}
    environment: {COST: "${cost}"}
    volumes: [/data, "./init:/init:ro"]
    healthcheck: {test: test -e /ready, interval: 100ms, retries: 100}`
	settings := `  set: {page: "4", cache: "1", cost: "6000"}
  knobs: {page: {min: 4, max: 8}, cache: {min: 1, max: 9}, cost: {min: 1, max: 9000}}
`
	image := busybox(t)
	text := strings.Replace(withImage(image, service), "{command: server}", "{command: server, volumes: [/data]}", 1)
	dir := withBinaries(t, map[string]string{"compose.yaml": text + settings, "init/start.sh": initScript})
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	return initProject{t, dir, filepath.Join(cache, "lab", "disks"), image}
}

func (p initProject) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p initProject) load(o Options) *System {
	p.Helper()
	o.Simulated = true
	s, err := Load(p.Context(), []string{p.dir}, o)
	p.must(err)
	p.Cleanup(func() { s.Close() })
	return s
}

// record returns the logs, the history and the hashes of the system calls of a short run.
func (p initProject) record(s *System, o labs.Options) string {
	o.Time, o.Calm, o.On = 2*time.Second, time.Second, "sim"
	if o.Nemesis == nil {
		o.Nemesis = []string{"none"}
	}
	run, err := labs.Do(p.Context(), s.Lab(), o.With(s))
	if err != nil {
		p.Error(err)
		return ""
	}
	return fmt.Sprintf("%v\n%+v\n%v", run.Logs, run.History.Ops, run.Cluster.(*simulated).Checkpoints().Digests)
}

func (p initProject) cached() []string {
	files, _ := filepath.Glob(filepath.Join(p.cache, "*"))
	return files
}

func TestARunIsTheSameWithAnEmptyAFilledAndADamagedCache(t *testing.T) {
	p := newInitProject(t)
	o := labs.Options{Seed: 2}
	want := p.record(p.load(Options{}), o)
	if !strings.Contains(want, "serving") || strings.Contains(want, "initializing") || len(p.cached()) != 1 {
		t.Fatalf("the cache has %v after the run:\n%s", p.cached(), want)
	}
	file := p.cached()[0]
	stored, err := os.Stat(file)
	p.must(err)
	if p.record(p.load(Options{}), o) != want {
		t.Error("the run differs with a filled cache")
	}
	if now, _ := os.Stat(file); !os.SameFile(stored, now) {
		t.Error("the second run did not use the cache")
	}

	p.must(os.Truncate(file, stored.Size()-1))
	first, second := p.load(Options{}), p.load(Options{})
	var runs sync.WaitGroup
	for _, s := range []*System{first, first, second} {
		runs.Go(func() {
			if p.record(s, o) != want {
				t.Error("a concurrent run differs with a damaged cache")
			}
		})
	}
	runs.Wait()
	p.must(new(initialization).read(file))
}

func TestWhichRunsHaveAFirstStart(t *testing.T) {
	p := newInitProject(t)
	s := p.load(Options{})
	withKnob := func(name, value string) (o labs.Options) {
		o.Seed, o.Settings = 2, labs.NewSettings(map[string]string{name: value})
		return o
	}
	cheap := p.load(Options{Set: map[string]string{"cost": "10"}})
	_, savedEarlier := Source(labs.Lab{Description: []byte(`{"simulated": true}`)})
	_, savedNow := Source(s.Lab())
	for _, c := range []struct {
		name    string
		system  *System
		options labs.Options
		first   bool
		log     string
	}{
		{"every fifth seed", s, labs.Options{Seed: 6}, true, "serving"},
		{"another seed", s, labs.Options{Seed: 7}, false, "from the volumes of an earlier first start"},
		{"an early health check", s, labs.Options{Seed: 7}, false, "the schema is complete"},
		{"the strict disk model", s, labs.Options{Seed: 7, DiskModel: "strict"}, true, "serving"},
		{"a knob in the arguments", s, withKnob("cache", "5"), false, "with cache 5"},
		{"a knob in the environment", s, withKnob("cost", "10"), true, "serving"},
		{"a knob that the volume refuses", s, withKnob("page", "8"), true, "starting again with empty volumes"},
		{"a cheap first start", cheap, labs.Options{Seed: 7}, true, "serving"},
		{"a run of an earlier version", p.load(savedEarlier), labs.Options{Seed: 7}, true, "serving"},
		{"a run of this version", p.load(savedNow), labs.Options{Seed: 7}, false, "serving"},
	} {
		got := p.record(c.system, c.options)
		if strings.Contains(got, "initializing") != c.first || !strings.Contains(got, c.log) {
			t.Errorf("%s: want a first start: %v, and %q in:\n%.600s", c.name, c.first, c.log, got)
		}
	}
}

func TestVolumesAreReusedOnlyIfAllServicesAllowIt(t *testing.T) {
	p := newInitProject(t)
	path := filepath.Join(p.dir, "compose.yaml")
	text, err := os.ReadFile(path)
	p.must(err)
	for keys, want := range map[string]bool{
		`volumes: [/data], healthcheck: {test: "true"}`: true,
		`volumes: [/data]`:            false,
		`healthcheck: {test: "true"}`: false,
		`volumes: [/data, "./init:/init"], healthcheck: {test: "true"}`: false,
	} {
		peer := fmt.Sprintf("  peer: {image: %q, command: sleep 1h, %s}\n  db:", p.image, keys)
		p.must(os.WriteFile(path, []byte(strings.Replace(string(text), "  db:", peer, 1)), 0o666))
		if got := p.load(Options{}).about.InitializedDisks; got != want {
			t.Errorf("with a peer that has %s: got %v, want %v", keys, got, want)
		}
	}
}

func TestDiskFaultsApplyToRestoredVolumes(t *testing.T) {
	p := newInitProject(t)
	s := p.load(Options{})
	topology, _ := s.about.topology(0)
	started, err := s.Start(t.Context(), nodes.Spec{Seed: 2, Topology: topology})
	p.must(err)
	c := started.(*simulated)
	defer c.Close()
	saved := t.TempDir()
	p.must(c.SaveDisks(saved)) // it selects files as corruption does
	_, err = os.Stat(filepath.Join(saved, "db/disk/data/table"))
	p.must(err)

	p.must(c.Wipe(t.Context(), "db"))
	if left, err := c.Volumes(maxVolumeBytes); err != nil || len(left["db"][0].Children) > 0 {
		t.Errorf("a wipe has left %d files: %v", len(left["db"][0].Children), err)
	}
}

func TestAChangedInputGetsAnotherInitialization(t *testing.T) {
	p := newInitProject(t)
	for i, change := range []func(*Options){
		func(*Options) {},
		func(o *Options) { o.Set = map[string]string{"page": "8"} },
		func(o *Options) { o.SavedDate = new(time.Unix(2e9, 0)) },
		func(*Options) { p.must(os.Symlink("start.sh", filepath.Join(p.dir, "init/link"))) },
	} {
		var o Options
		change(&o)
		_, err := p.load(o).initialization(t.Context())
		p.must(err)
		if len(p.cached()) != i+1 {
			t.Fatalf("after change %d, the cache has %v", i, p.cached())
		}
	}
}

func TestAnInterruptedInitializationIsNotKept(t *testing.T) {
	p := newInitProject(t)
	s := p.load(Options{})
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	if _, err := s.initialization(ctx); !errors.Is(err, context.Canceled) || len(p.cached()) > 0 {
		t.Fatalf("the error is %v, and the cache has %v", err, p.cached())
	}
	if made, err := s.initialization(t.Context()); err != nil || made.Volumes == nil {
		t.Errorf("the next attempt gave %+v, %v", made, err)
	}
}

func TestAmortizedTimeGrowsWithTheCostOfStartUp(t *testing.T) {
	p := newInitProject(t)
	for cost, want := range map[int]time.Duration{10: 0, callsPerMinute / loadPerStart: 2 * time.Minute} {
		s := p.load(Options{FirstStart: true, Set: map[string]string{"cost": fmt.Sprint(cost)}}) // two calls for each byte
		if got, err := s.AmortizedTime(t.Context()); got != want || err != nil {
			t.Errorf("with the cost %d: got %s, %v; want %s", cost, got, err, want)
		}
	}
	if got := (&initialization{FirstCalls: 100 * callsPerMinute}).amortizedTime(); got != maxMinutes*time.Minute {
		t.Errorf("the longest time is %s", got)
	}
}
