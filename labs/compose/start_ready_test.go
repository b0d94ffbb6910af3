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
	refusal string // if it is not empty, b refuses all requests with this error

	now     time.Duration
	written map[int]any
}

func (f *fakeStore) call(_ context.Context, r client.Request) (client.Reply, error) {
	var args struct {
		Key   int
		Steps [][]any
	}
	json.Unmarshal(r.Args, &args)
	writes := r.Function == "write"
	if r.Function == "txn" {
		writes, args.Key = args.Steps[0][0] != "r", int(args.Steps[0][1].(float64))
	}
	ok := func(value any) (client.Reply, error) {
		if r.Function == "txn" {
			if step := args.Steps[0]; !writes && value != nil {
				step[2] = f.written[args.Key]
			}
			value = args.Steps
		}
		text, err := json.Marshal(value)
		return client.Reply{Outcome: client.OK, Value: text}, err
	}
	f.now += time.Millisecond
	switch {
	case f.now < f.upAt, writes && r.Node != "a":
		return client.Reply{Outcome: client.Failed, Text: "no leader"}, nil
	case f.refusal != "" && r.Node == "b":
		return client.Reply{Outcome: client.Failed, Text: f.refusal}, nil
	case writes && r.Function == "txn" && args.Steps[0][0] == "append":
		f.written[args.Key] = []int{1}
	case writes:
		f.written[args.Key] = 1
	case f.written[args.Key] != nil:
		return ok(1)
	case f.missing != "":
		return client.Reply{Outcome: client.Unknown, Text: f.missing}, nil
	}
	return ok(nil)
}

func (f *fakeStore) sleep(_ context.Context, d time.Duration) error { f.now += d; return nil }
func (f *fakeStore) elapsed() time.Duration                         { return f.now }
func (*fakeStore) lastFailure(string) client.Reply                  { return client.Reply{} }
func (*fakeStore) progress(string)                                  {}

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
		"only the leader reads":    {"set", fakeStore{missing: "key not found", refusal: "not the leader"}, 61 * time.Second, 0, true},
		"a bank has no accounts":   {"bank", fakeStore{missing: "no rows in result set"}, never, 0, false},
		"ids have a wrong URL":     {"unique-ids", fakeStore{missing: "404 Not Found"}, never, 0, false},
		"a list is missing":        {"txn-list-append", fakeStore{missing: "status 500"}, 6 * time.Second, 1, true},
		"a register is missing":    {"txn-rw-register", fakeStore{missing: "status 500"}, 6 * time.Second, 1, true},
		"a late transaction":       {"txn-list-append", fakeStore{upAt: 20 * time.Second}, 21 * time.Second, 0, false},
		"a set has another error":  {"set", fakeStore{missing: "status 500"}, never, 0, false},
	} {
		var notes []string
		s := &System{file: &file.File{}, options: Options{Note: func(text string) { notes = append(notes, text) }}}
		s.workload, _ = workload.Named(test.workload)
		s.about.Config = workload.Config{Nodes: []nodes.ID{"b", "a"}, Timeout: time.Second}
		store := &test.store
		store.written = map[int]any{}
		err := s.awaitReady(t.Context(), store)
		if (err != nil) != (test.readyBy == never) || err == nil && store.now > test.readyBy {
			t.Errorf("%s: after %s, the error is %v", name, store.now, err)
		}
		if len(store.written) != test.writes || store.written[0] != nil || store.written[1] != nil {
			t.Errorf("%s: lab wrote the keys %v", name, store.written)
		}
		if strings.Contains(strings.Join(notes, "\n"), " fails before the first write") != test.noted {
			t.Errorf("%s: the notes are %q", name, notes)
		}
	}
}

func TestUnreadySystemListsErrorsOnlyIfTheyDiffer(t *testing.T) {
	for store, listed := range map[*fakeStore]bool{{upAt: 50 * time.Second, missing: "status 500"}: true, {upAt: time.Hour}: false} {
		s := &System{file: &file.File{}, options: Options{Note: func(string) {}}}
		s.workload, _ = workload.Named("set")
		s.about.Config = workload.Config{Nodes: []nodes.ID{"b", "a"}, Timeout: time.Second}
		err := s.awaitReady(t.Context(), store)
		if err == nil || strings.Contains(err.Error(), `a, b: "no leader" (`) != listed {
			t.Errorf("with a leader from %s on, the error is: %v", store.upAt, err)
		}
	}
}
