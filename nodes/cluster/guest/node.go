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

	"faultlab/internal/wasm"
	"faultlab/nodes"
	"faultlab/nodes/internal/talk"
)

const (
	pollTimer = "poll"

	// killed is the exit status of a program that lab ends. It is higher than any status that a program would choose.
	killed = 1 << 30
)

// A node runs one process of a WebAssembly program in the simulator.
type node struct {
	w      *world
	talker *talk.Talker
	env    nodes.Env

	resume func() (struct{}, bool)
	yield  func(struct{}) bool
	stop   func()
	inside bool // the program is running, not waiting
	over   bool // its process has ended
	module api.Module
	err    error // how it ended

	until, reached time.Duration // when its next timer is due; when its last timer fired

	unread time.Duration // since when input has been waiting
	errors []byte        // an incomplete line of standard error
	odd    error         // its violation of the rules for nodes, if any
	denied bool          // a request for more memory was denied

	files *folder
}

// Start starts the process and sends it init.
func (n *node) Start(env nodes.Env) {
	n.env = env
	n.files = openFolder(env, n.w.mode, n.w.seed, n.w.tracer)
	env.After(talk.InitTimeout, talk.InitTimer)
	n.resume, n.stop = iter.Pull(n.process)
	n.talker.Start(env)
	n.run()
}

// process runs the program as a coroutine, which is resumed while the node handles an event.
func (n *node) process(yield func(struct{}) bool) {
	n.yield = yield
	if n.odd = n.w.memory.fits(n.w.program); n.odd != nil {
		return
	}
	ctx := n.w.memory.with(context.WithValue(context.Background(), nodeKey{}, n), &n.denied)
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions().WithArgs(n.w.args...).WithEnv("HOME", "/").
		WithStdin(input{n}).WithStdout(output{n.write}).WithStderr(output{n.logStderr}).
		WithRandSource(randomSource{n}).
		WithNanotime(func() int64 { return int64(n.elapsed()) }, 1).
		WithWalltime(func() (int64, int32) { now := n.env.Now(); return now.Unix(), int32(now.Nanosecond()) }, 1).
		WithFSConfig(wazero.NewFSConfig().(sysfs.FSConfig).WithSysFSMount(mount{folder: n.files}, "/"))
	if n.module, n.err = n.w.program.in.InstantiateModule(ctx, n.w.program.code, config); n.err == nil {
		defer n.module.Close(ctx)
		_, n.err = n.module.ExportedFunction("_start").Call(ctx)
	}
}

// run resumes the program until it waits again.
func (n *node) run() {
	if n.over {
		return
	}
	n.enforceLimits()
	if n.module != nil {
		n.module.ExportedGlobal(wasm.StepsName).(api.MutableGlobal).Set(wasm.StepsMost)
	}
	n.inside = true
	_, waits := n.resume()
	n.inside = false
	n.spend()
	if len(n.talker.Input) == 0 {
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
	broken := &nodes.Broken{What: n.end()}
	if n.odd == nil && (n.err == nil || errors.As(n.err, new(*sys.ExitError))) {
		broken.Cause = n.talker.Cause()
	}
	panic(broken)
}

// end describes how the process exited, or why lab ended it.
func (n *node) end() string {
	exit := (*sys.ExitError)(nil)
	switch {
	case n.odd != nil:
		return n.odd.Error()
	case n.err == nil:
		return n.ended("exited unexpectedly with status 0")
	case errors.As(n.err, &exit):
		return n.ended(fmt.Sprintf("exited unexpectedly with status %d", exit.ExitCode()))
	case n.module != nil && n.module.ExportedGlobal(wasm.StepsName).Get() == 0:
		return fmt.Sprintf("appears to loop forever: it took %d steps (function calls and loop iterations) without "+
			"waiting for input or a timer%s", wasm.StepsMost, n.talker.LastWords())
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
	detail := ""
	if n.denied {
		detail = fmt.Sprintf(", after it exceeded the memory limit (%d MiB per program, %d MiB per run)",
			memoryMax>>4, maxTotalMemory>>20)
	}
	return n.talker.Ended(how, detail)
}

// End ends the process.
func (n *node) End() {
	n.over = true
	if n.files != nil {
		n.files.ended = true
	}
	if n.stop != nil && !n.inside { // a process killed during its own call ends when it next waits
		n.stop()
	}
}

// Receive passes a message to the program as a line on its standard input.
func (n *node) Receive(env nodes.Env, m nodes.Message) {
	if n.env = env; n.w.still() {
		return
	}
	if line := n.talker.Receive(m); line != nil {
		n.give(line)
	}
}

// Wake handles a timer: either one that the program set, or the timeout for its reply to "init".
func (n *node) Wake(env nodes.Env, name string) {
	n.env = env
	switch {
	case n.w.still():
	case name == pollTimer:
		n.reached = n.until
		n.run()
	case !n.talker.Ready:
		n.broke(n.talker.NoInit())
	}
}

// broke ends the process from outside and reports it as broken.
func (n *node) broke(what string) {
	n.End()
	panic(nodes.Breach(what))
}

// give appends a line to the program's input, and resumes the program.
func (n *node) give(text []byte) {
	switch now := n.elapsed(); {
	case n.unread == 0:
		n.unread = now
	case now-n.unread >= talk.ReadTimeout:
		n.broke(n.talker.NotReading())
	}
	if len(n.talker.Input)+len(text) > talk.MaxUnread && len(n.talker.Input) > 0 {
		return
	}
	n.talker.Input = append(n.talker.Input, text...)
	n.run()
}

// A monotonicClock is a [nodes.Env] that reports the time since the cluster started, unaffected by clock jumps.
type monotonicClock interface{ Elapsed() time.Duration }

// elapsed returns the node's monotonic time.
func (n *node) elapsed() time.Duration {
	if e, ok := n.env.(monotonicClock); ok {
		return max(e.Elapsed()+time.Second, n.reached) // never 0, which Go's runtime takes for a broken clock
	}
	return max(time.Duration(n.env.Now().UnixNano()), n.reached)
}

// input is the program's standard input.
type input struct{ n *node }

func (i input) Read(buf []byte) (int, error) {
	n := i.n
	for len(n.talker.Input) == 0 {
		if n.w.program.polls {
			return 0, syscall.EAGAIN
		}
		n.wait(1<<63 - 1)
	}
	k := copy(buf, n.talker.Input)
	if n.talker.Input = n.talker.Input[k:]; len(n.talker.Input) == 0 {
		n.talker.Input = nil
	}
	return k, nil
}

// output is the program's standard output or standard error.
type output struct{ write func(text []byte) }

func (o output) Write(text []byte) (int, error) {
	o.write(text)
	return len(text), nil
}

// write receives the program's standard output, and handles each complete line.
func (n *node) write(text []byte) {
	if err := n.talker.Write(text, n.elapsed()); err != nil {
		n.odd = err
		panic(sys.NewExitError(killed))
	}
}

// logStderr logs each line that the program writes to standard error.
func (n *node) logStderr(text []byte) {
	n.errors = append(n.errors, text...)
	for {
		line, rest, whole := bytes.Cut(n.errors, []byte{'\n'})
		if !whole && len(n.errors) < talk.MaxLogLine {
			return
		}
		n.errors = rest
		if line = n.talker.Remember(line); len(line) > 0 {
			n.w.tracer.output(n.env.ID())
			n.env.Logf("%s", line)
		}
	}
}

// randomSource is the source of the program's random_get.
type randomSource struct{ n *node }

func (c randomSource) Read(buf []byte) (int, error) {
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
