//go:build linux && (amd64 || arm64)

package gosim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
)

// actions is a tracer that keeps everything.
type actions []nodes.Action

func (all *actions) Record(a nodes.Action) nodes.ActionID {
	*all = append(*all, a)
	return nodes.ActionID(len(*all))
}

// line returns the kind, node, name, detail, type and text of an action. A result of a send or a write shows their content.
func (all actions) line(a nodes.Action) string {
	if a.Kind == nodes.ActionReceive || a.Kind == nodes.ActionDrop || a.Kind == nodes.ActionLost {
		a.Body = all[a.Cause-1].Body
	}
	if a.Kind == nodes.ActionSend || a.Kind == nodes.ActionConn {
		a.Name = "" // it has a random port
	}
	var d nodes.Description
	if body, ok := a.Body.(nodes.Describer); ok {
		d = body.Describe()
	}
	return strings.Join(strings.Fields(fmt.Sprintln(a.Kind, a.Node, a.Name, a.Detail, d.Type, d.Text)), " ")
}

func (all actions) lines() (lines []string) {
	for _, a := range all {
		lines = append(lines, all.line(a))
	}
	return lines
}

// count returns the number of lines with a prefix.
func (all actions) count(prefix string) int {
	return len(slices.DeleteFunc(all.lines(), func(line string) bool { return !strings.HasPrefix(line, prefix) }))
}

// traced plays a scenario with and without a tracer, checks that the two runs are the same, and returns the trace.
func traced(t *testing.T, seed uint64, play func(*testCluster), services ...Service) (all actions) {
	t.Helper()
	run := func(tracer nodes.Tracer) []string {
		c := startWith(t, nodes.Spec{Seed: seed, Tracer: tracer}, Options{}, services...)
		play(c)
		c.must(c.Close())
		for _, m := range c.machines {
			c.merged = append(c.merged, fmt.Sprint(m.Digest()))
		}
		return append(c.merged, fmt.Sprint(c.Carried()))
	}
	if plain, with := run(nil), run(&all); !slices.Equal(plain, with) {
		t.Fatalf("the tracer changed the run from %q to %q", plain, with)
	}
	for i, a := range all {
		if int(a.Cause) > i || int(a.Ref) > i || i > 0 && a.At < all[i-1].At {
			t.Fatalf("action %d is out of order: %+v", i+1, a)
		}
	}
	return all
}

func tracedPair(t *testing.T, scenario string, play func(*testCluster)) actions {
	t.Helper()
	return traced(t, 1, play,
		Service{ID: "server", Program: program(t, "net", "serve")}, Service{ID: "client", Program: program(t, "net", scenario)})
}

func (all actions) expect(t *testing.T, want ...string) {
	t.Helper()
	if got := all.lines(); !slices.Equal(got, want) {
		t.Errorf("the trace is:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestTraceHasOneReceiveForEachWriteOnABadLink(t *testing.T) {
	all := tracedPair(t, "fetch", func(c *testCluster) {
		c.degradeLinks(nodes.Quality{LossPerMille: 50, DuplicatePerMille: 100, ReorderPerMille: 100})
		c.runFor(time.Minute)
	})
	received := map[nodes.ActionID]bool{}
	for _, a := range all {
		if a.Kind == nodes.ActionReceive {
			received[a.Cause] = true
		}
	}
	if sends := all.count("send"); len(received) != sends || all.count("receive") != sends || all.count("drop") > 0 {
		t.Errorf("%d sends have %d receives and %d drops", sends, all.count("receive"), all.count("drop"))
	}
	for prefix, want := range map[string]int{
		"send client POST / /": 30, "send server HTTP 200": 30, "connection client connected": 7,
		"send client POST / / 7 7 7": 1, "crash client exited with status 0": 1,
	} {
		if got := all.count(prefix); got != want {
			t.Errorf("%d actions start with %q, want %d", got, prefix, want)
		}
	}
	if all.count("receive server delayed by retransmission") == 0 {
		t.Error("no message was delayed")
	}
}

func TestTraceSaysWhyAWriteIsNotRead(t *testing.T) {
	const request = " POST / / 1 1 1"
	pause := func(c *testCluster) { c.must(c.Pause(t.Context(), "server")) }
	cut := func(c *testCluster) { c.degradeLinks(nodes.Quality{Cut: true}) }
	powerLoss := func(id nodes.ID) func(*testCluster) {
		return func(c *testCluster) { c.must(c.PowerLoss(t.Context(), []nodes.ID{id})) }
	}
	for want, faults := range map[string][2]func(*testCluster){
		"receive server delayed by a pause":       {pause, func(c *testCluster) { c.must(c.Resume(t.Context(), "server")) }},
		"drop server the receiver was down":       {pause, func(c *testCluster) { c.must(c.Kill(t.Context(), "server")) }},
		"drop server the receiver had lost power": {pause, powerLoss("server")},
		"drop server the sender lost power":       {cut, powerLoss("client")},

		"drop server it was still being retransmitted when the run ended": {cut, func(*testCluster) {}},
	} {
		all := tracedPair(t, "twice", func(c *testCluster) {
			c.runFor(1500 * time.Millisecond)
			faults[0](c)
			c.runFor(2 * time.Second)
			faults[1](c)
			c.runFor(time.Second)
		})
		if all.count(want+request) != 1 {
			t.Errorf("no action is %q:\n%s", want, strings.Join(all.lines(), "\n"))
		}
	}
}

func TestTraceRecordsConnectionLifecycle(t *testing.T) {
	tracedPair(t, "watch", func(c *testCluster) {
		c.runFor(2 * time.Second)
		c.must(c.Pause(t.Context(), "server"))
		c.must(c.Kill(t.Context(), "server"))
		c.runFor(time.Second)
		c.must(c.Boot(t.Context(), "server"))
	}).expect(t, "boot server new", "boot client new", "connection client connected", "pause server", "crash server killed",
		"connection server closed", "connection client refused", "crash client exited with status 0",
		"connection client closed", "boot server restart")
}

func TestTraceRecordsDeliveryOrDropOfEachDatagram(t *testing.T) {
	all := tracedPair(t, "gossip", func(c *testCluster) {
		c.degradeLinks(nodes.Quality{LossPerMille: 200})
		c.runFor(6 * time.Second)
	})
	received, lost, unwanted := all.count("receive server UDP hello"), all.count("drop server packet loss"),
		all.count("drop server no socket had that port")
	if all.count("send client UDP hello") != 400 || received+lost+unwanted != 400 || min(received, lost, unwanted) == 0 {
		t.Errorf("of %d datagrams, %d were received, %d lost and %d unwanted", all.count("send client"), received, lost, unwanted)
	}
}

func tracedScript(t *testing.T, seed uint64, script ...string) actions {
	t.Helper()
	return traced(t, seed, func(c *testCluster) {
		c.runFor(time.Second)
		c.must(c.PowerLoss(t.Context(), []nodes.ID{"a"}))
	}, Service{ID: "a", Program: program(t, "files", script...)})
}

func TestTraceHasFileOperations(t *testing.T) {
	all := tracedScript(t, 1, "open f /tmp/new", "write f first", "rename /tmp/new /tmp/log", "fsync f", "truncate f 2",
		"create /dev/shm/volatile x", "remove /tmp/log")
	all[:10].expect(t, "boot a new", "file a /tmp/new created", "write a /tmp/new 5 bytes at offset 0 write first",
		"file a /tmp/new renamed to /tmp/log", "sync a /tmp/log", "synced a /tmp/log", "synced a /tmp/new as /tmp/log",
		"file a /tmp/log truncated from 5 to 2 bytes", "file a /tmp/log removed", "crash a power loss")
	if synced := all[5]; synced.Cause != 5 || synced.Ref != 3 {
		t.Errorf("the fsync ends with %+v", synced)
	}
}

func TestTraceHasFilesThatRestartedProgramOpens(t *testing.T) {
	all := traced(t, 1, func(c *testCluster) {
		c.runFor(time.Second)
		c.must(c.Kill(t.Context(), "a"))
		c.services["a"].service.Program.Args = []string{"files", "cat /tmp/db", "cat /tmp/db", "cat /tmp/gone", "cat /tmp/never"}
		c.must(c.Boot(t.Context(), "a"))
		c.runFor(time.Second)
	}, Service{ID: "a", Program: program(t, "files", "create /tmp/db abc", "cat /tmp/db", "create /tmp/gone x", "remove /tmp/gone")})
	all = slices.DeleteFunc(all, func(a nodes.Action) bool {
		return a.Kind != nodes.ActionBoot && a.Detail != tracetext.NotFound && !strings.HasPrefix(a.Detail, tracetext.Opened)
	})
	all.expect(t, "boot a new", "boot a restart", "file a /tmp/db opened (size 3)", "file a /tmp/gone not found")
}

func TestTraceHasTheWritesThatAPowerLossDiscards(t *testing.T) {
	const size = 16384
	seen := map[string]bool{}
	for seed := range uint64(10) {
		var left string
		all := traced(t, seed, func(c *testCluster) {
			c.runFor(time.Second)
			c.must(c.PowerLoss(t.Context(), []nodes.ID{"a"}))
			c.services["a"].service.Program.Args, c.logs["a"] = []string{"files", "cat /tmp/db"}, nil
			c.must(c.Boot(t.Context(), "a"))
			c.runFor(time.Second)
			left = c.output("a")
		}, Service{ID: "a", Program: program(t, "files", "open f /tmp/db", "write f X*16384", "fsync f", "pwrite f 0 Y*16384")})
		want, got := map[int]string{0: "not synced", size: "kept"}[strings.Count(left, "Y")], "kept"
		if want == "" {
			want = "not synced, and torn"
		}
		for _, a := range all {
			if a.Kind == nodes.ActionLost {
				got = a.Detail
			}
		}
		if seen[got] = true; got != want || all.count("lost") > 1 {
			t.Errorf("seed %d: the write is %s, but the trace says %s", seed, want, got)
		}
	}
	if !seen["not synced"] || !seen["not synced, and torn"] {
		t.Errorf("the seeds gave only %v", seen)
	}
}

func TestTraceOfANodeHasEachMessageOnceAndNoTimers(t *testing.T) {
	var all actions
	c := startTracedNode(t, "answers", &all)
	c.observed.must(c.request(2))
	c.observed.must(c.PowerLoss(t.Context(), []nodes.ID{"n1"}))
	c.observed.must(c.Boot(t.Context(), "n1"))
	c.observed.must(c.Run(c.Now() + time.Second))
	var got []string
	for _, a := range all {
		got = append(got, string(a.Kind))
	}
	if want := "boot" + strings.Repeat(" send receive", 4) + " crash boot"; strings.Join(got, " ") != want {
		t.Errorf("the trace is %q", all.lines())
	}
}
