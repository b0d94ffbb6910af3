package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// built makes a WebAssembly program of a folder.
func built(t testing.TB, folder string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "program.wasm")
	cmd := exec.Command("go", "build", "-o", to, ".")
	cmd.Dir, cmd.Env = folder, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOFLAGS=", "GOWORK=off", "GOPROXY=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return to
}

type Hello struct{}

// logs keeps what nodes write to standard error.
type logs struct{ lines []string }

func (l *logs) Event(time.Duration, nodes.ID, any)           {}
func (l *logs) Reached(nodes.ID, string)                     {}
func (l *logs) Log(_ time.Duration, _ nodes.ID, line string) { l.lines = append(l.lines, line) }

func TestMisbehavingGuestIsReportedWithCause(t *testing.T) {
	program := built(t, "testdata/odd")
	for _, tc := range []struct{ does, want string }{
		{"silent", `did not answer init within 10s; expected {"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}; it wrote nothing to standard error`},
		{"loops", "appears to loop forever: it took 1073741824 steps (function calls and loop iterations) without waiting for input or a timer; it wrote nothing to standard error"},
		{"grows", "exited unexpectedly with status 2, after it exceeded the memory limit (128 MiB per program, 768 MiB per run); a node is expected to run until it is killed; its last lines on standard error: "},
		{"floods", "flooded: it wrote 50001 lines"},
		{"forwards", `flooded: it wrote 50001 lines, 2908 KiB, within a second; it wrote "{\"id\":25001,\"src\":\"n1\",\"dest\":\"n1\",\"body\":{\"type\":\"rumour\"}}"; expected: at most 50000 lines and 48 MiB`},
		{"writes one line", "flooded: it wrote a line of more than 16 MiB"},
		{"writes garbage", `broke the protocol: it wrote a line that is not a message; it wrote "hello"; expected: one JSON object on each line`},
		{"exits", "exited unexpectedly with status 3; a node is expected to run until it is killed; its last lines on standard error: I have had enough"},
		{"panics", "exited unexpectedly with status 2; a node is expected to run until it is killed; its last lines on standard error: panic: assignment to entry in nil map"},
		{"reads no more", "stopped reading: for 5s it has left lines unread on standard input; a node must read its input promptly"},
		{"looks around", "its last lines on standard error: passwd: open /etc/passwd: No such file or directory environment: [HOME=/]"},
	} {
		t.Run(tc.does, func(t *testing.T) {
			t.Parallel()
			c, err := Start(nodes.Spec{
				System: nodes.System{Name: "test", Bodies: []any{Hello{}}}, Program: []string{program, tc.does}, Observer: &logs{},
				Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			for range 30 {
				c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(any, bool) {})
				err := c.Run(c.Now() + time.Second)
				if broken, ok := errors.AsType[*nodes.Broken](err); ok {
					if !strings.Contains(broken.What, tc.want) {
						t.Errorf("it says\n%s\nand not\n%s", broken.What, tc.want)
					}
					return
				}
			}
			t.Error("nobody noticed")
		})
	}
}

func TestProgramsOfARunShareABoundedMemory(t *testing.T) {
	hoards := func(programs int) error {
		var members []nodes.Member
		for i := range programs {
			members = append(members, nodes.Member{ID: nodes.ID(fmt.Sprint("n", i)), Region: "here", Zone: "here"})
		}
		c, err := Start(nodes.Spec{
			System:  nodes.System{Name: "test", Bodies: []any{Hello{}}},
			Program: []string{built(t, "testdata/odd"), "hoards"}, Observer: &logs{}, Topology: nodes.Topology{Members: members},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		for _, m := range members {
			c.Call(nodes.Member{ID: "c1", Region: "here"}, m.ID, Hello{}, time.Second, func(any, bool) {})
		}
		return c.Run(time.Second)
	}
	if err := hoards(6); err != nil {
		t.Errorf("six with 100 MiB each: %v", err)
	}
	if err := hoards(9); err == nil || !strings.Contains(err.Error(), "exceeded the memory limit") {
		t.Errorf("nine with 100 MiB each: %v", err)
	}
}

// A counter is a service that greets back.
type counter struct{ asked int }

func (c *counter) Start(nodes.Env)        {}
func (c *counter) Wake(nodes.Env, string) {}
func (c *counter) Receive(env nodes.Env, m nodes.Message) {
	c.asked++
	env.Send(m.From, m.Body)
}

func TestAProgramIsAnsweredByServices(t *testing.T) {
	asked := &counter{}
	c, err := Start(nodes.Spec{
		System:  nodes.System{Name: "test", Bodies: []any{Hello{}}, Services: map[string]func() nodes.Node{"counter": func() nodes.Node { return asked }}},
		Program: []string{built(t, "testdata/odd"), "relays"}, Observer: &logs{},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	answered := false
	c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(reply any, ok bool) { answered = ok && reply == Hello{} })
	if err := c.Run(2 * time.Second); err != nil || !answered || asked.asked != 1 {
		t.Errorf("answered: %v, the service was asked %d times, %v", answered, asked.asked, err)
	}
}

func TestEveryLineThatAProgramReadsHasAnID(t *testing.T) {
	log, tapped := &logs{}, map[bool][]string{}
	c, err := Start(nodes.Spec{
		Tap: func(_ nodes.ID, written bool, line []byte) {
			tapped[written] = append(tapped[written], strings.TrimSpace(string(line)))
		},
		System:  nodes.System{Name: "test", Bodies: []any{Hello{}}, Services: map[string]func() nodes.Node{"counter": func() nodes.Node { return &counter{} }}},
		Program: []string{built(t, "testdata/odd"), "logs its input"}, Observer: log,
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(any, bool) {})
	if err := c.Run(2 * time.Second); err != nil {
		t.Fatal(err)
	}
	const want = `{"id":0,"src":"c0","dest":"n1","body":{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}
{"id":1,"src":"c1","dest":"n1","body":{"type":"hello","msg_id":1}}
{"id":2,"src":"n1","dest":"n1","body":{"type":"hello","msg_id":7}}
{"id":3,"src":"counter","dest":"n1","body":{"type":"hello","in_reply_to":7}}`
	if got := strings.Join(log.lines, "\n"); got != want {
		t.Errorf("the program read\n%s\nwant\n%s", got, want)
	}
	if strings.Join(tapped[false], "\n") != want || len(tapped[true]) != 3 {
		t.Errorf("the tap saw %v; want the lines that the program read, and the 3 that it wrote", tapped)
	}
}

func TestGuestsStopWhenRunIsInterrupted(t *testing.T) {
	c, err := Start(nodes.Spec{
		System: nodes.System{Name: "test", Bodies: []any{Hello{}}}, Program: []string{built(t, "testdata/odd"), "forwards"}, Observer: &logs{},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, interrupt := context.WithCancel(t.Context())
	c.Within(ctx)
	interrupt()
	c.world.ended = time.Now().Add(-lastReplies)
	c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(any, bool) {})
	if err := c.Run(20 * time.Second); err != nil {
		t.Errorf("it went on: %v", err)
	}
}

func TestGuestContinuesAfterPanics(t *testing.T) {
	c, err := Start(nodes.Spec{
		System: nodes.System{Name: "test", Bodies: []any{Hello{}}}, Program: []string{built(t, "testdata/odd"), "recovers"}, Observer: &logs{},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	answered := false
	c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(reply any, ok bool) { answered = ok && reply == Hello{} })
	if err := c.Run(2 * time.Second); err != nil || !answered {
		t.Errorf("answered: %v, %v", answered, err)
	}
}

func TestAProgramThatExitsAfterAFailedFsyncIsOnlyStopped(t *testing.T) {
	said := &logs{}
	c, err := Start(nodes.Spec{
		System: nodes.System{Name: "test", Bodies: []any{Hello{}}}, Program: []string{built(t, "testdata/odd"), "syncs"}, Observer: said,
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	request := func() error {
		c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(any, bool) {})
		return c.Run(c.Now() + time.Second)
	}
	heal, err := c.Damage(t.Context(), "n1", nodes.Damage{Form: nodes.FailedFsync})
	if err := errors.Join(err, request(), heal(t.Context()), c.Boot(t.Context(), "n1"), request()); err != nil {
		t.Fatal(err)
	}
	want := "sync file: I/O error | stopped: an fsync failed, the disk is failing | synced"
	if got := strings.Join(slices.DeleteFunc(said.lines, func(l string) bool { return strings.HasPrefix(l, "power loss") }), " | "); got != want {
		t.Errorf("the log is %q, want %q", got, want)
	}
}

func TestAnUnknownDiskModelIsRefused(t *testing.T) {
	if _, err := Start(nodes.Spec{DiskModel: "xfs"}); err == nil || !strings.Contains(err.Error(), "use ext4 or strict") {
		t.Errorf("got %v", err)
	}
}

func TestInvalidProgramIsRejected(t *testing.T) {
	dir := t.TempDir()
	empty := []byte("\x00asm\x01\x00\x00\x00")
	for _, tc := range []struct {
		name string
		text []byte
		want string
	}{
		{"script.sh", []byte("#!/bin/sh\n"), "it is not compiled to WebAssembly"},
		{"empty.wasm", empty, "not a runnable WASI preview 1 program: the module does not export the entry point _start"},
		{"cut.wasm", append(empty[:8:8], 1, 200), "not a runnable WASI preview 1 program: it ends in the middle"},
		{"odd.wasm", append(empty[:8:8], 10, 6, 1, 4, 0, 0xff, 0x0b, 0x0b), "not a runnable WASI preview 1 program: function 0: it has the unknown instruction ff"},
	} {
		path := filepath.Join(dir, tc.name)
		if err := os.WriteFile(path, tc.text, 0o666); err != nil {
			t.Fatal(err)
		}
		if err := Runnable(path); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v; want %s", tc.name, err, tc.want)
		}
	}
	if err := Runnable(filepath.Join(dir, "nothing")); err == nil || !strings.HasSuffix(err.Error(), "nothing: no such file or directory") {
		t.Error(err)
	}
}
