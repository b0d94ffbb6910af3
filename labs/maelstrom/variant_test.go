package maelstrom

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// testLab returns the variant of a lab with three nodes and the defaults of lab test. change may be nil.
func testLab(t *testing.T, l labs.Lab, change func(*TestSettings)) labs.Lab {
	t.Helper()
	s := TestSettings{
		Nodes: []string{"n0", "n1", "n2"}, LatencyDist: "constant", Topology: "grid",
		ConsistencyModels: []string{"strict-serializable"}, KeyCount: 10, MaxTxnLength: 4, MaxWritesPerKey: 16,
	}
	if change != nil {
		change(&s)
	}
	variant, err := json.Marshal(s)
	if err == nil {
		l, err = l.Varied(variant)
	}
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// runTest runs a variant whose nodes are in this process, for 10 s at 100 requests per second.
func runTest(t *testing.T, l labs.Lab) *labs.Run {
	t.Helper()
	r, err := labs.Do(t.Context(), l, labs.Options{
		Seed: 5, Time: 10 * time.Second, Rate: 100, Nemesis: []string{"none"},
		Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// A nodeFunc is a node that only receives.
type nodeFunc func(env nodes.Env, m nodes.Message)

func (nodeFunc) Start(nodes.Env)                          {}
func (nodeFunc) Wake(nodes.Env, string)                   {}
func (f nodeFunc) Receive(env nodes.Env, m nodes.Message) { f(env, m) }

func (f nodeFunc) in(l labs.Lab) labs.Lab {
	l.System.New = func(string) nodes.Node { return f }
	return l
}

func TestOnlyMaelstromsChecksDecideATest(t *testing.T) {
	type trial struct {
		lab, mistake string
		verdict      history.Verdict
		fails        string
	}
	trials := []trial{
		{"echo", "echo another", history.Fail, "E1"},
		{"unique-ids", "the id of before", history.Fail, "U1"},
		{"broadcast", "drop a message", history.Fail, "B3"},
		{"g-set", "drop an element", history.Fail, "S3"},
		{"g-counter", "count twice", history.Fail, "C3"},
		{"pn-counter", "count twice", history.Fail, "P3"},
		{"kafka", "lose a record", history.Fail, "K3"},
		{"lin-kv", "drop a write", history.Fail, "L2"},
		{"txn-list-append", "forget a write", history.Fail, "T1"},
		{"txn-rw-register", "forget a write", history.Fail, "W1"},

		{"g-set", "one twice", history.Pass, "S1"},
		{"g-counter", "a wrong reply", history.Pass, "M1"},
		{"kafka", "commit too much", history.Pass, "K2"},
		{"lin-kv", "deny a key", history.Pass, "L1"},
	}
	byName := map[string]labs.Lab{}
	for _, l := range Labs() {
		byName[l.Name], trials = l, append(trials, trial{l.Name, "", history.Pass, ""})
	}
	for _, x := range trials {
		r := runTest(t, simulated(testLab(t, byName[x.lab], nil), x.mistake))
		var failed []string
		for _, j := range r.Judged {
			if j.Verdict == history.Fail {
				failed = append(failed, j.ID)
			}
		}
		if r.Verdict != x.verdict || x.fails == "" && failed != nil || x.fails != "" && !slices.Contains(failed, x.fails) {
			t.Errorf("%s %q: got %s with %v failed, want %s with %q", x.lab, x.mistake, r.Verdict, failed, x.verdict, x.fails)
		}
	}
}

func TestClientTimeoutMatchesMaelstrom(t *testing.T) {
	for _, c := range []struct {
		lab     labs.Lab
		latency int
		want    time.Duration
	}{{EchoLab(), 200, 5 * time.Second}, {LinKV(), 0, time.Second}, {LinKV(), 200, 2 * time.Second}} {
		l := testLab(t, c.lab, func(s *TestSettings) { s.Latency = c.latency })
		r := runTest(t, nodeFunc(func(nodes.Env, nodes.Message) {}).in(l))
		if op := r.History.Ops[0]; op.Return-op.Call != c.want {
			t.Errorf("%s with latency %d: the client waited %s, want %s", l.Name, c.latency, op.Return-op.Call, c.want)
		}
		if l.Name == "echo" && !r.Broke("E2") {
			t.Error("E2 holds without any reply")
		}
	}
}

func TestFinalReadsFollowTenIdleSeconds(t *testing.T) {
	l := simulated(testLab(t, BroadcastLab(), nil), "")
	node := l.System.New("")
	r := runTest(t, nodeFunc(func(env nodes.Env, m nodes.Message) {
		if env.ID() != "n2" {
			node.Receive(env, m)
		}
	}).in(l))
	ops := r.History.Ops
	load := slices.IndexFunc(ops, func(op history.Op) bool { return op.Phase == history.Final })
	if load < 900 || load > 1100 || len(ops)-load != 3 {
		t.Fatalf("%d requests and %d final reads, want about 1000 although one client is stuck, and 3", load, len(ops)-load)
	}
	var last time.Duration
	for _, op := range ops[:load] {
		last = max(last, op.Return)
	}
	if idle := ops[load].Call - last; idle < 10*time.Second || idle > 10200*time.Millisecond {
		t.Errorf("the final reads start %s after the last operation", idle)
	}
}

func TestAWorkloadWithoutFinalReadsEndsWithItsLoad(t *testing.T) {
	r := runTest(t, simulated(testLab(t, EchoLab(), func(s *TestSettings) { s.Skip = 0.75 }), ""))
	if n := len(r.History.Ops); n < 200 || n > 300 || r.History.End > 10200*time.Millisecond {
		t.Errorf("%d requests in %s, want about 250 in 10s", n, r.History.End)
	}
}

func TestLatencyDelaysServersAndKeepsTheirOrder(t *testing.T) {
	for _, to := range []nodes.ID{"n0", "n1", "lin-tso"} {
		var sent time.Time
		var arrivals []time.Duration
		var order []int64
		l := testLab(t, EchoLab(), func(s *TestSettings) { s.Latency = 100 })
		r := runTest(t, nodeFunc(func(env nodes.Env, m nodes.Message) {
			switch body := m.Body.(type) {
			case Echo:
				env.Send(m.From, EchoOK(body))
				if env.ID() != "n0" || !sent.IsZero() {
					return
				}
				sent = env.Now()
				for i := range int64(20) {
					if to == "lin-tso" {
						env.Send(to, Ts{})
					} else {
						env.Send(to, TsOK{i})
					}
				}
			case TsOK:
				arrivals, order = append(arrivals, env.Now().Sub(sent).Truncate(10*time.Millisecond)), append(order, body.Ts)
			}
		}).in(l))
		want := 100 * time.Millisecond
		if to == "lin-tso" {
			want *= 2
		}
		if len(order) != 20 || !slices.IsSorted(order) || slices.Min(arrivals) != want || slices.Max(arrivals) != want {
			t.Errorf("to %s: messages %v arrived after %v, want %s", to, order, arrivals, want)
		}
		if op := r.History.Ops[0]; op.Return-op.Call > time.Millisecond || len(r.History.Windows) > 0 {
			t.Errorf("a request took %s, with %d faults", op.Return-op.Call, len(r.History.Windows))
		}
	}
}

func TestTransactionsHaveTheRequestedShape(t *testing.T) {
	l := testLab(t, TxnListAppend(), func(s *TestSettings) { s.KeyCount, s.MaxTxnLength, s.MaxWritesPerKey = 2, 7, 3 })
	writes, longest, most, live := map[JSON]int{}, 0, 0, 0
	for _, op := range runTest(t, simulated(l, "")).History.Ops {
		steps := op.In.(Txn).Txn
		longest = max(longest, len(steps))
		for _, s := range steps {
			if s[0] == doAppend {
				writes[s[1]]++
				most = max(most, writes[s[1]])
			}
		}
	}
	for _, n := range writes {
		if n < 3 {
			live++
		}
	}
	if longest != 7 || most != 3 || live > 2 {
		t.Errorf("up to %d steps and %d writes per key, and %d keys in use at the end", longest, most, live)
	}
}
