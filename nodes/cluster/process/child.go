package process

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/internal/postmortem"
	"faultlab/nodes/internal/rawio"
	"faultlab/nodes/wire"
)

// Limits on the input and output of one process.
const (
	lineMax    = 16 << 20         // bytes of one line
	lineTime   = 10 * time.Second // timeout for the next MiB of a long line
	longLine   = 1 << 20          // bytes from which a line counts as long
	longReply  = 4 << 20          // bytes from which a reply counts as long
	longMax    = 24 << 20         // total bytes of its long replies, which the history keeps
	queueLines = 1 << 13          // lines queued for its input; further lines are dropped
	queueBytes = 8 << 20
	floodLines = 50_000 // lines that it may write per second
	floodBytes = 48 << 20
	unhandled  = 1 << 12 // lines read but not yet handled; reading pauses at this limit

	readMax = 24 << 20 // bytes of long lines being read or handled, over all processes

	errLine = 2 << 10 // bytes kept of each line of standard error
	errRate = 500     // lines of standard error kept per second
	errLast = 8       // lines of standard error that a verdict shows
)

// A child is one process of a node.
type child struct {
	c    *Cluster
	m    *member
	cmd  *exec.Cmd
	pid  int
	mark string // in the environment of all its descendants
	in   *os.File
	out  *os.File
	exit string        // "status 1", once dead
	code int           // the exit code, once dead
	dead chan struct{} // closed when it and all its descendants are gone

	shell bool // the program is a script without a #! line

	mu     sync.Mutex
	queue  [][]byte
	bytes  int
	lost   int
	closed bool
	news   chan struct{}
	taken  atomic.Uint64 // completed writes to its input

	applied atomic.Uint64 // the number of the last control message that it has confirmed

	behind atomic.Bool   // it may be blocked until the lab reads its output, and so not read its input
	slots  chan struct{} // one for each line that is read and not handled

	errMu sync.Mutex
	last  []string // the last lines of standard error

	// Only the reading goroutine uses these fields.
	long   int
	inited bool

	// Only the cluster's event loop uses these fields.
	mute bool // ignore all its output
	n    uint64
}

// spawn starts a node's process, and the goroutines that serve it.
func (c *Cluster) spawn(m *member, program []string, mark string) (*child, error) {
	k := &child{c: c, m: m, mark: mark, dead: make(chan struct{}), news: make(chan struct{}, 1), slots: make(chan struct{}, unhandled), n: 2}
	if k.shell = needsShell(program[0]); k.shell {
		program = append([]string{shell}, program...)
	}
	k.cmd = exec.Command(program[0], program[1:]...)
	k.cmd.Dir = m.dir
	k.cmd.Env = append(os.Environ(), markName+"="+mark, "LAB_NODE_ID=") // a node gets its id from the init message
	group(k.cmd)
	if c.cell != nil {
		k.cmd.Env = append(c.cell.env(m.dir), markName+"="+mark)
		if err := c.cell.confine(k.cmd); err != nil {
			return nil, err
		}
	}
	var theirs [3]*os.File
	var stderr *os.File
	fail := func(err error) (*child, error) {
		for _, f := range []*os.File{k.in, k.out, stderr, theirs[0], theirs[1], theirs[2]} {
			if f != nil {
				f.Close()
			}
		}
		return nil, err
	}
	var err error
	if theirs[0], k.in, err = os.Pipe(); err != nil {
		return fail(err)
	}
	if k.out, theirs[1], err = os.Pipe(); err != nil {
		return fail(err)
	}
	if stderr, theirs[2], err = os.Pipe(); err != nil {
		return fail(err)
	}
	shrinkPipe(k.in)
	if c.own { // for package rawio; an external program expects blocking pipes
		for i := range 2 {
			theirs[i], err = nonBlocking(theirs[i])
			if err != nil {
				return fail(err)
			}
		}
	}
	k.cmd.Stdin, k.cmd.Stdout, k.cmd.Stderr = theirs[0], theirs[1], theirs[2]
	if err := k.cmd.Start(); err != nil {
		return fail(explainStartError(cause(err)))
	}
	k.pid = k.cmd.Process.Pid
	for _, f := range theirs {
		f.Close()
	}
	read, heard := make(chan struct{}), make(chan struct{})
	go k.write()
	go func() {
		defer close(read)
		k.read()
	}()
	go func() {
		defer close(heard)
		k.readStderr(stderr)
	}()
	go k.reap(stderr, read, heard)
	return k, nil
}

// cause strips the path from an operating system error, because the surrounding message already names it.
func cause(err error) error {
	if p, ok := errors.AsType[*os.PathError](err); ok {
		return p.Err
	}
	return err
}

// explainStartError explains why an existing executable file did not start. For a script, the system's error refers to
// the #! line without saying so.
func explainStartError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%w: the file is not an executable for this system; "+
			"a script must start with a line such as #!/usr/bin/env python3", err)
	case errors.Is(err, syscall.ENOENT):
		return fmt.Errorf("%w: the interpreter in the script's #! line does not exist", err)
	}
	return err
}

// leftTime is how long to keep reading the output of a process after it has exited.
const leftTime = time.Second

// reap waits for the process to exit, and then kills its descendants; [sweep] says which it finds.
func (k *child) reap(stderr *os.File, read, heard <-chan struct{}) {
	unmonitor := k.c.waits.Add(k.pid)
	state, err := k.cmd.Process.Wait()
	unmonitor()
	switch {
	case err != nil:
		k.exit, k.code = err.Error(), -1
	default:
		k.exit, k.code = strings.Replace(state.String(), "exit status", "status", 1), state.ExitCode()
	}
	signalGroup(k.pid, kill)
	k.c.cell.clear(k.m.dir) // first, since it kills all at once; a fork bomb outruns sweep
	sweep(k.mark+"\x00", k.m.dir)
	limit := time.Now().Add(leftTime)
	k.out.SetReadDeadline(limit)
	stderr.SetReadDeadline(limit)
	k.stop()
	close(k.dead)
	<-read
	<-heard
	k.in.Close()
	k.out.Close()
	stderr.Close()
	k.c.Arrive(func() { k.m.ended(k) })
}

// kill kills the process and its group immediately. Descendants that left the group are killed soon afterwards.
func (k *child) kill() {
	signalGroup(k.pid, kill)
	k.cmd.Process.Kill() // it may have joined another group
}

// stop prevents further writes to the process.
func (k *child) stop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.closed = true
	k.queue, k.bytes = nil, 0
	k.in.SetWriteDeadline(time.Now())
	k.poke()
}

func (k *child) poke() {
	select {
	case k.news <- struct{}{}:
	default:
	}
}

// send queues a line for the process's standard input. For an external node, it adds the "id" field to the envelope. If
// the line is dropped, send returns the reason.
func (k *child) send(line []byte) (lost string) {
	if !k.c.own {
		line = k.c.envelopes.Number(line)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed {
		return receiverDown
	}
	if len(k.queue) >= queueLines || k.bytes+len(line) > queueBytes && len(k.queue) > 0 {
		if k.lost++; k.lost == 1 {
			k.c.spec.Observer.Log(k.c.Now(), k.m.id,
				fmt.Sprintf("lab is dropping input for this node, because %d lines are still unread", len(k.queue)))
		}
		return inputFull
	}
	if tap := k.c.spec.Tap; tap != nil && !k.c.own {
		tap(k.m.id, false, line)
	}
	k.queue = append(k.queue, line)
	k.bytes += len(line)
	k.poke()
	return ""
}

// say sends the process one of the control messages that package host defines.
func (k *child) say(src nodes.ID, n uint64, word any) {
	body, err := host.Protocol().Encode(word)
	if err != nil {
		panic(err)
	}
	k.sayText(src, n, body)
}

func (k *child) sayText(src nodes.ID, n uint64, body []byte) {
	line, err := wire.Message{Src: src, Dest: k.m.id, ID: n, Body: body}.Append(nil)
	if err != nil {
		panic(err)
	}
	k.send(line)
}

// backlog returns the number of queued lines and the number of completed writes.
func (k *child) backlog() (waiting int, taken uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.queue), k.taken.Load()
}

func (k *child) write() {
	var batch []byte
	in := rawio.Writer(k.in)
	for range k.news {
		for {
			k.mu.Lock()
			n := 0
			batch = batch[:0]
			for n < len(k.queue) && len(batch)+len(k.queue[n]) <= 1<<16 {
				batch = append(batch, k.queue[n]...)
				n++
			}
			if n == 0 && len(k.queue) > 0 {
				batch, n = append(batch, k.queue[0]...), 1
			}
			closed := k.closed
			k.mu.Unlock()
			if closed {
				return
			}
			if n == 0 {
				break
			}
			if _, err := in.Write(batch); err != nil {
				return // it exited or closed its input; its requests will time out
			}
			k.taken.Add(1)
			k.mu.Lock()
			if !k.closed {
				for _, line := range k.queue[:n] {
					k.bytes -= len(line)
				}
				clear(k.queue[:n])
				if k.queue = k.queue[n:]; len(k.queue) == 0 {
					k.queue = nil
				}
			}
			k.mu.Unlock()
			if cap(batch) > 1<<20 {
				batch = nil
			}
		}
	}
}

// read passes each line of the process to the loop, until the process exits or violates the protocol.
func (k *child) read() {
	in := bufio.NewReaderSize(rawio.Reader(k.out), 1<<16)
	lines, bytes, second := 0, 0, time.Now()
	for {
		text, weight, err := k.line(in)
		if err == nil {
			if now := time.Now(); now.Sub(second) > time.Second {
				lines, bytes, second = 0, 0, now
			}
			lines, bytes = lines+1, bytes+len(text)
			if lines > floodLines || bytes > floodBytes {
				err = odd(fmt.Sprintf("flooded: it wrote %d lines, %d KiB, within a second", lines, bytes>>10), fmt.Sprintf("at most %d lines and %d MiB", floodLines, floodBytes>>20))
			}
		}
		var f func()
		if err == nil {
			f, err = k.parseLine(text)
			f = k.tapped(text, f)
		}
		k.behind.Store(false)
		if why, ok := errors.AsType[*wire.Odd](err); ok {
			quote := wire.Short(text)
			k.c.Arrive(func() { k.m.failProtocol(k, quote, why) })
		}
		if f == nil {
			k.c.budget.give(weight)
		} else {
			select {
			case k.slots <- struct{}{}:
			default:
				k.behind.Store(true)
				select {
				case k.slots <- struct{}{}:
				case <-k.c.gone:
					return
				}
			}
			k.c.Arrive(func() {
				<-k.slots
				k.c.budget.give(weight)
				if !k.mute {
					f()
				}
			})
		}
		if err != nil {
			return
		}
	}
}

// tapped returns a function that passes a line to Spec.Tap and then calls handle. It returns nil if handle is nil.
func (k *child) tapped(text []byte, handle func()) func() {
	tap := k.c.spec.Tap
	if tap == nil || handle == nil || k.c.own {
		return handle
	}
	line := slices.Clone(text) // the reader reuses its buffer
	return func() {
		tap(k.m.id, true, line)
		handle()
	}
}

// line reads one line of the process's output. weight is the number of bytes charged to the shared memory [budget].
func (k *child) line(in *bufio.Reader) (text []byte, weight int, err error) {
	var all []byte
	for {
		before := len(all) / longLine
		text, err = in.ReadSlice('\n')
		if err == nil && all == nil {
			return text, 0, nil
		}
		all = append(all, text...)
		switch {
		case err == nil:
			k.out.SetReadDeadline(time.Time{})
			return all, weight, nil
		case weight > 0 && errors.Is(err, os.ErrDeadlineExceeded):
			select {
			case <-k.dead:
				return nil, weight, err
			default:
			}
			return all, weight, odd(fmt.Sprintf("stalled in a line of more than %d MiB for %s",
				longLine>>20, lineTime), "a complete line")
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, weight, err
		case len(all) > lineMax:
			return all, weight, odd(fmt.Sprintf("flooded: it wrote a line of more than %d MiB", lineMax>>20), "a shorter line")
		case len(all)/longLine > before && weight > 0:
			k.out.SetReadDeadline(time.Now().Add(lineTime))
		case len(all) > longLine && weight == 0:
			k.behind.Store(true)
			weight = lineMax
			if !k.c.budget.take(weight) {
				return nil, 0, io.EOF
			}
			all = append(make([]byte, 0, len(all)*2), all...)
			k.out.SetReadDeadline(time.Now().Add(lineTime))
		}
	}
}

// readStderr reads the process's standard error, and keeps it up to the limits on line length and rate.
func (k *child) readStderr(from io.Reader) {
	in := bufio.NewReaderSize(from, errLine)
	n, left, second, inside := 0, 0, time.Now(), false
	for {
		text, err := in.ReadSlice('\n')
		line := strings.TrimRight(string(text), "\r\n")
		if line != "" && !inside {
			if now := time.Now(); now.Sub(second) > time.Second {
				if left > 0 {
					k.log(fmt.Sprintf("... %d lines were not kept", left))
				}
				n, left, second = 0, 0, now
			}
			k.errMu.Lock()
			if k.last = append(k.last, line); len(k.last) > keptErr {
				k.last = append(k.last[:0:0], k.last[len(k.last)-keptErr:]...)
			}
			k.errMu.Unlock()
			if n++; n <= errRate {
				k.log(line)
			} else {
				left++
			}
		}
		inside = errors.Is(err, bufio.ErrBufferFull)
		if err != nil && !inside {
			return
		}
	}
}

const keptErr = 64 // lines of standard error that are searched for a crash message

func (k *child) log(line string) {
	k.c.Arrive(func() { k.c.spec.Observer.Log(k.c.Now(), k.m.id, line) })
}

// cause returns nodes.Broken.Cause for a process that has ended. crash is the message of a built-in node's panic, if any.
func (k *child) cause(crash string) string {
	k.errMu.Lock()
	defer k.errMu.Unlock()
	return postmortem.Cause(crash + "\n" + strings.Join(k.last, "\n"))
}

// stderrText returns the last lines of the process's standard error.
func (k *child) stderrText() string {
	k.errMu.Lock()
	defer k.errMu.Unlock()
	lines := k.last
	if !k.c.own {
		lines = lines[max(0, len(lines)-errLast):]
		// Go prints its crash message before a stack that may be long.
		for _, l := range k.last[:len(k.last)-len(lines)] {
			if strings.HasPrefix(l, "panic: ") || strings.HasPrefix(l, "fatal error: ") {
				lines = append([]string{l}, lines[1:]...)
			}
		}
	}
	out := make([]string, len(lines))
	for i, l := range lines {
		if out[i] = l; len(l) > 2*quoteMax {
			out[i] = l[:2*quoteMax] + "..."
		}
	}
	return strings.Join(out, "\n")
}

// A budget is a memory quota, in bytes, that several goroutines share.
type budget struct {
	mu   sync.Mutex
	free int
	over bool
	more *sync.Cond
}

func (b *budget) init(n int) {
	b.free, b.more = n, sync.NewCond(&b.mu)
}

// take waits until n bytes are free and takes them. It returns false if the budget is closed.
func (b *budget) take(n int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.free < n && !b.over {
		b.more.Wait()
	}
	b.free -= n
	return !b.over
}

func (b *budget) give(n int) {
	if n == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free += n
	b.more.Broadcast()
}

func (b *budget) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.over = true
	b.more.Broadcast()
}
