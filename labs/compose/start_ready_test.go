package compose

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// A fakeStore is a primary a and a replica b, as a client sees them. It implements startCalls in virtual time.
type fakeStore struct {
	upAt    time.Duration
	missing string // the error for a key without a value; "" means that the read returns null

	now     time.Duration
	written map[int]bool
}

func (f *fakeStore) call(_ context.Context, r client.Request) (client.Reply, error) {
	var args struct{ Key int }
	json.Unmarshal(r.Args, &args)
	f.now += time.Millisecond
	switch {
	case f.now < f.upAt, r.Function == "write" && r.Node != "a":
		return client.Reply{Outcome: client.Failed, Text: "no leader"}, nil
	case r.Function == "write":
		f.written[args.Key] = true
	case f.written[args.Key]:
		return client.Reply{Outcome: client.OK, Value: []byte("1")}, nil
	case f.missing != "":
		return client.Reply{Outcome: client.Unknown, Text: f.missing}, nil
	}
	return client.Reply{Outcome: client.OK, Value: []byte("null")}, nil
}

func (f *fakeStore) sleep(_ context.Context, d time.Duration) error { f.now += d; return nil }
func (f *fakeStore) elapsed() time.Duration                         { return f.now }
func (*fakeStore) lastFailure(string) client.Reply                  { return client.Reply{} }
func (*fakeStore) progress(string)                                  {}
func (*fakeStore) note(string)                                      {}

func TestReadinessNeedsNoReadOfAnUnwrittenKey(t *testing.T) {
	const never = 0
	for name, test := range map[string]struct {
		workload string
		store    fakeStore
		readyBy  time.Duration
		writes   int
		noted    bool
	}{
		"a read returns null":      {"lin-kv", fakeStore{upAt: time.Second}, 2 * time.Second, 0, false},
		"a read fails":             {"lin-kv", fakeStore{missing: "status 500"}, 6 * time.Second, 1, true},
		"a late leader":            {"lin-kv", fakeStore{upAt: 20 * time.Second, missing: "EOF"}, 21 * time.Second, 1, true},
		"no leader":                {"lin-kv", fakeStore{upAt: time.Hour}, never, 0, false},
		"an empty set is an error": {"set", fakeStore{missing: "key not found"}, 61 * time.Second, 0, true},
		"a set has another error":  {"set", fakeStore{missing: "status 500"}, never, 0, false},
	} {
		var notes []string
		s := &System{file: &file.File{}, options: Options{Note: func(text string) { notes = append(notes, text) }}}
		s.workload, _ = workload.Named(test.workload)
		s.about.Config = workload.Config{Nodes: []nodes.ID{"b", "a"}, Timeout: time.Second}
		store := &test.store
		store.written = map[int]bool{}
		err := s.awaitReady(t.Context(), store)
		if (err != nil) != (test.readyBy == never) || err == nil && store.now > test.readyBy {
			t.Errorf("%s: after %s, the error is %v", name, store.now, err)
		}
		if len(store.written) != test.writes || store.written[0] || store.written[1] {
			t.Errorf("%s: lab wrote the keys %v", name, store.written)
		}
		if strings.Contains(strings.Join(notes, "\n"), "read fails before the first write") != test.noted {
			t.Errorf("%s: the notes are %q", name, notes)
		}
	}
}
