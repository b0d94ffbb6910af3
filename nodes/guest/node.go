package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"syscall"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental/sysfs"
	"github.com/tetratelabs/wazero/sys"

	"faultlab/nodes"
	"faultlab/nodes/wasm"
	"faultlab/nodes/wire"
)

const (
	bootPatience = 10 * time.Second // for a program to answer init
	readPatience = 5 * time.Second  // for it to read what waits for it
	unreadMost   = 8 << 20          // bytes that wait for it to read them; what comes beyond is lost
	earlyMost    = 1024             // lines kept for a program that boots
	lineMost     = 16 << 20         // bytes of one line that it writes
	wordsMost    = 2 << 10          // bytes of a line of standard error that are kept
	lastMost     = 8                // such lines that a verdict shows
	floodLines   = 50_000           // that it writes in a second of its time, as package process has it too
	floodBytes   = 48 << 20

	pollTimer = "poll"
	bootTimer = "boot"

	// killed is the exit status by which a program is ended from outside. None that it chooses is as high.
	killed = 1 << 30
)

// A node is one process of a program.
type node struct {
	w    *world
	life uint64 // of all processes of a run
	env  nodes.Env

	resume func() (struct{}, bool)
	yield  func(struct{}) bool
	stop   func()
	inside bool // the program runs, and does not wait
	over   bool // its process is no more
	module api.Module
	err    error // how it ended

	until, reached time.Duration // when its next timer is due; how far a timer has brought it

	in     []byte // standard input that it is yet to read
	unread time.Duration
	out    []byte // a line that it has begun to write
	lines  int    // that it has written since second
	bytes  int
	second time.Duration
	errors []byte
	last   []string // of standard error
	odd    error    // what it did that no node may
	denied bool     // it asked for more memory than there is

	ready bool // it has answered init, and is greeted
	early []line
	files *folder
}

// Start begins the process, and tells it who it is.
func (n *node) Start(env nodes.Env) {
	n.env = env
	n.files = openFolder(env, n.w.mode, n.w.seed)
	env.After(bootPatience, bootTimer)
	n.resume, n.stop = iter.Pull(n.process)
	n.introduce()
	n.run()
}

// process is the life of the program, as a coroutine that goes on while the node handles something.
func (n *node) process(yield func(struct{}) bool) {
	n.yield = yield
	if n.odd = n.w.memory.fits(n.w.program); n.odd != nil {
		return
	}
	ctx := n.w.memory.with(context.WithValue(context.Background(), nodeKey{}, n), &n.denied)
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions().WithArgs(n.w.args...).
		WithStdin(input{n}).WithStdout(output{n.write}).WithStderr(output{n.complain}).
		WithRandSource(chance{n}).
		WithNanotime(func() int64 { return int64(n.elapsed()) }, 1).
		WithWalltime(func() (int64, int32) { now := n.env.Now(); return now.Unix(), int32(now.Nanosecond()) }, 1).
		WithFSConfig(wazero.NewFSConfig().(sysfs.FSConfig).WithSysFSMount(mount{folder: n.files}, "/"))
	if n.module, n.err = n.w.program.in.InstantiateModule(ctx, n.w.program.code, config); n.err == nil {
		defer n.module.Close(ctx)
		_, n.err = n.module.ExportedFunction("_start").Call(ctx)
	}
}

// run lets the program go on until it waits for something.
func (n *node) run() {
	if n.over {
		return
	}
	n.afford()
	if n.module != nil {
		n.module.ExportedGlobal(wasm.StepsName).(api.MutableGlobal).Set(wasm.StepsMost)
	}
	n.inside = true
	_, waits := n.resume()
	n.inside = false
	n.spend()
	if len(n.in) == 0 {
		n.unread = 0
	}
	if waits || n.over {
		return
	}
	n.over = true
	if n.odd == nil && n.files.syncFailed { // exiting is the right reaction to a failed fsync
		n.files.disk.Stop()
		return
	}
	panic(nodes.Breach(n.end()))
}

// end says how the process ended by itself, or why it was ended.
func (n *node) end() string {
	exit := (*sys.ExitError)(nil)
	switch {
	case n.odd != nil:
		return n.odd.Error()
	case n.err == nil:
		return n.ended("ended by itself with status 0")
	case errors.As(n.err, &exit):
		return n.ended(fmt.Sprintf("ended by itself with status %d", exit.ExitCode()))
	case n.module != nil && n.module.ExportedGlobal(wasm.StepsName).Get() == 0:
		return fmt.Sprintf("computed without end: it took %d steps, which are calls and rounds of loops, and waited for nothing%s", wasm.StepsMost, n.lastWords())
	}
	text, trace, _ := strings.Cut(n.err.Error(), "\n")
	if said, ours := strings.CutSuffix(text, " (recovered by wazero)"); ours {
		return said // a flood, which the simulator has stopped
	}
	if _, first, ok := strings.Cut(trace, "\t"); ok {
		first, _, _ = strings.Cut(first, "\n")
		text += " in " + first
	}
	return n.ended("crashed with a " + text)
}

func (n *node) ended(how string) string {
	if !n.ready {
		how += " before it had answered init"
	}
	if n.denied {
		how += fmt.Sprintf(", after it had asked for more memory than there is (%d MiB for a program, %d MiB for all of a run)", memoryMost>>4, togetherMost>>20)
	}
	return how + "; a node is expected to run until it is killed" + n.lastWords()
}

// lastWords is what the program wrote to standard error at last, as the end of a sentence.
func (n *node) lastWords() string {
	if len(n.last) == 0 {
		return "; it wrote nothing to standard error"
	}
	return "; the last it wrote to standard error: " + strings.Join(n.last, " | ")
}

// End ends the process.
func (n *node) End() {
	n.over = true
	if n.files != nil {
		n.files.ended = true
	}
	if n.stop != nil && !n.inside { // one that is killed in the middle of its own call ends when it next waits
		n.stop()
	}
}

// Wake lets the program have a time that it waited for.
func (n *node) Wake(env nodes.Env, name string) {
	n.env = env
	switch {
	case n.w.still():
	case name == pollTimer:
		n.reached = n.until
		n.run()
	case !n.ready:
		n.broke(fmt.Sprintf("did not answer init within %s; expected is %s%s", bootPatience, n.wantInit(), n.lastWords()))
	}
}

// broke ends the process for what it did, from outside of it.
func (n *node) broke(what string) {
	n.End()
	panic(nodes.Breach(what))
}

// give adds a line to what the program can read, and lets it do so.
func (n *node) give(text []byte) {
	switch now := n.elapsed(); {
	case n.unread == 0:
		n.unread = now
	case now-n.unread >= readPatience:
		n.broke(fmt.Sprintf("stopped reading: for %s it has not read all lines that wait for it on standard input; expected is that it reads each line soon%s", readPatience, n.lastWords()))
	}
	if len(n.in)+len(text) > unreadMost && len(n.in) > 0 {
		return
	}
	n.in = append(n.in, text...)
	n.run()
}

// elapsed is the time that does not jump, by the node's clock.
func (n *node) elapsed() time.Duration {
	if e, ok := n.env.(interface{ Elapsed() time.Duration }); ok {
		return max(e.Elapsed()+time.Second, n.reached) // never 0, which Go's runtime takes for a broken clock
	}
	return max(time.Duration(n.env.Now().UnixNano()), n.reached)
}

// input is the program's standard input.
type input struct{ n *node }

func (i input) Read(buf []byte) (int, error) {
	n := i.n
	for len(n.in) == 0 {
		if n.w.program.polls {
			return 0, syscall.EAGAIN
		}
		n.wait(1<<63 - 1)
	}
	k := copy(buf, n.in)
	if n.in = n.in[k:]; len(n.in) == 0 {
		n.in = nil
	}
	return k, nil
}

// output is where the program writes to.
type output struct{ write func(text []byte) }

func (o output) Write(text []byte) (int, error) {
	o.write(text)
	return len(text), nil
}

// write takes what the program writes to standard output, and acts on each whole line.
func (n *node) write(text []byte) {
	n.out = append(n.out, text...)
	for {
		line, rest, whole := bytes.Cut(n.out, []byte{'\n'})
		if !whole {
			break
		}
		err := n.floods(line)
		if err == nil {
			err = n.hear(line)
		}
		if err != nil {
			n.odd = err
			panic(sys.NewExitError(killed))
		}
		n.out = rest
	}
	if len(n.out) > lineMost {
		n.odd = fmt.Errorf("flooded: it wrote a line of more than %d MiB", lineMost>>20)
		panic(sys.NewExitError(killed))
	}
	n.out = append([]byte(nil), n.out...)
}

// floods says that this line is one too many.
func (n *node) floods(line []byte) error {
	if now := n.elapsed(); now-n.second > time.Second {
		n.lines, n.bytes, n.second = 0, 0, now
	}
	if n.lines, n.bytes = n.lines+1, n.bytes+len(line); n.lines <= floodLines && n.bytes <= floodBytes {
		return nil
	}
	return breach(&wire.Odd{
		What: fmt.Sprintf("flooded: it wrote %d lines, %d KiB, within a second", n.lines, n.bytes>>10),
		Want: fmt.Sprintf("at most %d lines and %d MiB", floodLines, floodBytes>>20),
	}, line)
}

// complain keeps what the program writes to standard error.
func (n *node) complain(text []byte) {
	n.errors = append(n.errors, text...)
	for {
		line, rest, whole := bytes.Cut(n.errors, []byte{'\n'})
		if !whole && len(n.errors) < wordsMost {
			return
		}
		n.errors = rest
		if line = bytes.TrimSpace(line[:min(len(line), wordsMost)]); len(line) > 0 {
			n.env.Logf("%s", line)
			if n.last = append(n.last, string(line)); len(n.last) > lastMost {
				n.last = n.last[1:]
			}
		}
	}
}

// chance is the program's random_get.
type chance struct{ n *node }

func (c chance) Read(buf []byte) (int, error) {
	fill(buf, c.n.env.Rand())
	return len(buf), nil
}

func fill(buf []byte, r *rand.Rand) {
	for i := 0; i < len(buf); i += 8 {
		x := r.Uint64()
		for j := i; j < min(i+8, len(buf)); j++ {
			buf[j] = byte(x)
			x >>= 8
		}
	}
}
