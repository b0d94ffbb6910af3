package host

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/nodelog"
)

func TestNodeInitializesServesAndStops(t *testing.T) {
	r := pipe(t, system(plain), t.TempDir())
	r.tell("<early")
	r.want(`{"type":"error","code":11,"text":"there was no init yet","in_reply_to":1}`)
	if got := r.init(""); got != `{"type":"init_ok","in_reply_to":2}` {
		t.Fatal(got)
	}
	r.want("*new 1 [] <nil>")
	r.tell("<hello >there *noted ~self")
	r.want("c1 hello", "a2 there", "*noted", "*a1 said self")
	r.write(`{"src":"a2","dest":"a1","body":{"type":"say","Text":"hi"}}`)
	r.want("*a2 said hi")
	r.write(`{"src":"c1","dest":"a1","body":{"type":"dance","msg_id":77}}`)
	r.want(`{"type":"error","code":10,"text":"wire: \"dance\": unknown type","in_reply_to":77}`)
	r.write(`nonsense`)
	r.want(`{"type":"error","code":12,"text":"wire: message: invalid character 'o' in literal null (expecting 'u')"}`)
	if got := r.lab(`{"type":"init","node_id":"a1","node_ids":["a1","a2"]}`); !strings.Contains(got, "init_ok") {
		t.Error(got)
	}
	if got := r.lab(`{"type":"init","node_id":"b9","node_ids":["b9"]}`); !strings.Contains(got, "this is a1, not b9") {
		t.Error(got)
	}
	if got := r.lab(`{"type":"dance"}`); !strings.Contains(got, `"code":10`) {
		t.Error(got)
	}
	if err := r.end(); err != nil {
		t.Error(err)
	}
}

func TestAnyProtocolClientMayInitNode(t *testing.T) {
	r := pipe(t, system(plain), t.TempDir())
	r.write(`{"src":"c0","dest":"a1","body":{"type":"init","msg_id":1,"node_id":7}}`)
	if _, got := r.next(); !strings.HasPrefix(got, `{"type":"error","code":12,"text":"no init could be read`) {
		t.Error(got)
	}
	r.write(`{"src":"c0","dest":"a1","body":{"type":"init","msg_id":1,"node_id":"a1","node_ids":["a1","a2"]}}`)
	r.want(`{"type":"init_ok","in_reply_to":1}`)
	r.tell("<hello")
	r.want("c1 hello")
	if err := r.end(); err != nil {
		t.Error(err)
	}
}

func TestMessagesAfterSyncAreSentInOrderOnceDurable(t *testing.T) {
	r := pipe(t, system(plain), t.TempDir())
	if got := r.lab(`{"type":"ctl","disk":{"slow_ns":50000000}}`); got != `{"type":"ctl_ok","in_reply_to":1}` {
		t.Fatal(got)
	}
	r.init("")
	r.want("*new 1 [] <nil>")
	began := time.Now()
	r.tell("x <before ! >one *two <three")
	r.tell("<four")
	r.want("c1 before")
	early := time.Since(began)
	r.want("a2 one", "*two")
	if took := time.Since(began); took < 50*time.Millisecond || early > took {
		t.Errorf("what waits for a slow fsync left after %s, what does not after %s", took, early)
	}
	r.want("c1 four") // its request was another, and that of "three" was answered
	r.end()
}

func TestARestartedNodeHasItsDiskAndNoTimers(t *testing.T) {
	dir := t.TempDir()
	r := pipe(t, system(plain), dir)
	r.init("")
	r.tell("x y ^1 ! z @t,1h #")
	r.want("*new 1 [] <nil>")
	_, before := r.next()
	if err := r.end(); err != nil {
		t.Fatal(err)
	}
	r = pipe(t, system(plain), dir)
	r.init("")
	r.want("*restart 2 [y z] <nil>")
	r.tell("#")
	if _, again := r.next(); again == before {
		t.Error("two boots draw the same")
	}
	r.end()
	for body, want := range map[string]string{
		`{"type":"init","node_id":"a1","node_ids":["a1"],"boot":"new"}`:       "cannot boot a1 as a new node: the folder " + dir + " has been used before",
		`{"type":"init","node_id":"a1","node_ids":["a1"],"boot":"sometimes"}`: `invalid boot \"sometimes\": use new, restart or replaced`,
		`{"type":"init","node_id":"b1","node_ids":["b1"]}`:                    "belongs to a1, not to b1",
		`{"type":"init","node_id":"c1","node_ids":["b1"]}`:                    `\"c1\" is not in the list of nodes`,
		`{"type":"init","node_id":"a1","node_ids":["a1"],"bug":"none"}`:       `has no bug \"none\"`,
	} {
		r = pipe(t, system(plain), dir)
		if got := r.lab(body); !strings.Contains(got, want) {
			t.Errorf("%s is answered with %s", body, got)
		}
		if err := <-r.ended; err == nil {
			t.Errorf("%s does not end it", body)
		}
	}
	r = pipe(t, system(plain), dir)
	r.init(`,"boot":"replaced"`)
	r.want("*replaced 2 [y z] <nil>")
	r.end()
}

func TestEmptyFoldersGiveDifferentRandomNumbers(t *testing.T) {
	drawn := map[string]bool{}
	for range 2 {
		r := pipe(t, system(plain), t.TempDir())
		r.init(`,"seed":7`)
		r.want("*new 1 [] <nil>")
		r.tell("#")
		_, number := r.next()
		drawn[number] = true
		r.end()
	}
	if len(drawn) != 2 {
		t.Errorf("a node drew %v after both wipes", drawn)
	}
}

func TestNodeThatDetectsALostDiskIsNotToldThatItIsNew(t *testing.T) {
	s := system(plain)
	s.DetectsLostDisk = true
	for field, want := range map[string]string{"": "empty", `,"boot":"new"`: "new", `,"boot":"replaced"`: "replaced"} {
		r := pipe(t, s, t.TempDir())
		r.init(field)
		r.want("*" + want + " 1 [] <nil>")
		r.end()
	}
}

func TestNodeThatHasOnlyWaitedMayBootAsNew(t *testing.T) {
	dir := t.TempDir()
	d, err := openDisk(dir, DiskFaults{})
	if err != nil {
		t.Fatal(err)
	}
	d.Log(nodelog.Name).Append([]byte("x"))
	d.Log("A")
	d.Sync()
	d.settle()
	d.close()
	for _, field := range []string{"", `,"boot":"new"`} {
		r := pipe(t, system(plain), dir)
		r.init(field)
		r.want("*new 1 [] <nil>")
		r.end()
	}
}

// A refusingNode refuses its configuration.
type refusingNode struct{ nodes.Node }

func (refusingNode) Start(nodes.Env) { panic(crashtext.Refusal("width is 4")) }

func TestRefusalIsNoCrash(t *testing.T) {
	s := system(plain)
	s.New = func(string) nodes.Node { return refusingNode{} }
	r := pipe(t, s, t.TempDir())
	r.init("")
	if err := r.end(); err != crashtext.Refusal("width is 4") {
		t.Errorf("the host ended with %#v", err)
	}
}

func TestNodePanicOrFloodStopsHost(t *testing.T) {
	for words, want := range map[string]string{
		"<ok %": "panic: index out of range [0] with length 0",
		"&":     "flooded: 262144 actions in one call; its most frequent message is say",
	} {
		r := pipe(t, system(plain), t.TempDir())
		r.init("")
		r.want("*new 1 [] <nil>")
		r.tell(words)
		_, said := r.next()
		err := <-r.ended
		if crash := (*Crash)(nil); !errors.As(err, &crash) || !strings.HasPrefix(crash.What, want) || said != "log "+crash.What || len(crash.Stack) == 0 {
			t.Errorf("%s: it says %q and ends with %v", words, said, err)
		}
	}
}

func TestUsingEnvAfterItsCallIsAnError(t *testing.T) {
	defer func() {
		if what := fmt.Sprint(recover()); what != "host: the Env of a1 was used outside of the call it was passed to" {
			t.Error(what)
		}
	}()
	env{&Host{group: Group{Self: "a1"}}}.After(0, "x")
}

func TestFailedFsyncStopsHostAndSendsNothing(t *testing.T) {
	for _, fault := range []string{`"fail_sync":true`, `"full":true`, `"io_error":true`} {
		dir := t.TempDir()
		r := pipe(t, system(plain), dir)
		r.init("")
		r.want("*new 1 [] <nil>")
		r.lab(`{"type":"ctl","disk":{` + fault + `}}`)
		r.tell("x ! <lie")
		if _, said := r.next(); !strings.HasPrefix(said, "log host: disk: ") {
			t.Errorf("%s: it says %q", fault, said)
		}
		if disk := (*DiskError)(nil); !errors.As(<-r.ended, &disk) {
			t.Errorf("%s: it ends otherwise", fault)
		}
		r = pipe(t, system(plain), dir)
		if got := r.init(""); !strings.Contains(got, "init_ok") {
			t.Error(got)
		}
		r.end()
	}
}

func TestHostExitsCleanlyAtEndOfInput(t *testing.T) {
	r := pipe(t, system(plain), t.TempDir())
	r.init("")
	r.to.(io.Closer).Close()
	if err := <-r.ended; !errors.Is(err, ErrNoInput) {
		t.Error(err)
	}
}

func TestDataFolderIsExclusiveToOneHost(t *testing.T) {
	dir := t.TempDir()
	r := pipe(t, system(plain), dir)
	if _, err := New(Config{System: system(plain), Dir: dir}); err == nil || !strings.Contains(err.Error(), "in use by another node") {
		t.Error(err)
	}
	r.end()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := New(Config{System: system(plain), Dir: file}); err == nil {
		t.Error("a file is no folder")
	}
}
