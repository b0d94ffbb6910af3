package places

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"faultlab/labs/designs"
)

var rewrite = flag.Bool("rewrite", false, "write places.json from the source code")

const root = "../../../../.."

func TestTheTableMatchesTheSource(t *testing.T) {
	src := newSource(t, os.DirFS(root))
	fresh := table{}
	for _, lab := range designs.Labs() {
		system := src.system(lab.System.Name)
		fresh[lab.System.Name] = map[string][]Place{}
		for _, bug := range lab.System.Bugs {
			found := src.places(system, bug.Name)
			if len(found) == 0 {
				t.Errorf("%s: no code in %s or its imports compares a bug with a constant %q", lab.Name, system.dir, bug.Name)
			}
			fresh[lab.System.Name][bug.Name] = found
		}
	}
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", " ")
	if err := e.Encode(fresh); err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		if err := os.WriteFile("places.json", text.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if !bytes.Equal(text.Bytes(), embedded) {
		t.Error("places.json is stale: run go test ./labs/tools/explain/internal/places -rewrite")
	}
}

func TestASharedBugLeadsToTheCodeThatSkipsTheSync(t *testing.T) {
	found := Of("queue", "ack-before-sync")
	if len(found) == 0 || !strings.HasPrefix(found[0].File, "nodes/raftlog/") ||
		!strings.Contains(strings.Join(found[0].Code, "\n"), "sync = !g.cfg.Unsynced") {
		t.Errorf("places: %+v", found)
	}
	if found := Of("a user's system", "ack-before-sync"); found != nil {
		t.Errorf("a system that is not built in has places: %+v", found)
	}
}

func TestBugLocationsAreWhereBehaviourChanges(t *testing.T) {
	src := newSource(t, fstest.MapFS{
		"nodes/store/store.go": {Data: []byte(`package store

import "faultlab/nodes/log"

const (
	lazy   = "lazy"
	stale  = "stale"
	deaf   = "deaf"
	unused = "unused"
)

var system = System{Name: "store", Bugs: []Bug{{Name: lazy}, {Name: stale}, {Name: deaf}, {Name: unused}}}

func open(bug string) { log.Open(log.Config{Lazy: bug == lazy}) }

func route(bug string) {
	if bug == stale || bug == deaf {
		local()
	}
}

func get(bug string) { read(1, bug == stale) }

func read(key int, cached bool) {
	if cached {
		local()
	}
}

func (s *state) ignores() bool { return s.bug == deaf }

func (s *state) apply() {
	if s.broken && s.bug != unused {
		panic("broken")
	}
	if s.ignores() {
		return
	}
}
`)},
		"nodes/log/log.go": {Data: []byte(`package log

type Config struct {
	// Lazy is a mistake: nothing is synced.
	Lazy bool
}

func write(c Config) {
	if !c.Lazy {
		sync()
	}
}
`)},
		"nodes/log/invariants.go": {Data: []byte("package log\n\nfunc checked(c Config) bool { return !c.Lazy }\n")},
	})
	store := src.system("store")
	for bug, want := range map[string][]string{
		"lazy": {"write"}, "stale": {"read", "get", "route"}, "deaf": {"state.ignores", "state.apply", "route"}, "unused": nil,
	} {
		var got []string
		for _, p := range src.places(store, bug) {
			got = append(got, p.Function)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s is in %q, want %q", bug, got, want)
		}
	}
	if got := src.places(store, "lazy")[0].Comment; got != "Lazy is a mistake: nothing is synced." {
		t.Errorf("comment: %q", got)
	}
}
