package client

import (
	"bufio"
	"cmp"
	"errors"
	"os"
	"sync/atomic"
	"time"
)

const (
	exitWait = 2 * time.Second // for the exit status and the last output of a process that has closed a stream
	quitWait = time.Second     // for the stack of a process that hangs
)

// A process is one operating-system process that runs the user's client program.
type process struct {
	dialog
	child   child
	in, out *os.File
	replies chan Reply
	exited  chan struct{}
	status  error // set before exited is closed

	stopped atomic.Bool // by lab, so that neither its exit nor its output is an error
}

// startProcess starts a client process. The caller must send the "hello" handshake.
func (p *Pool) startProcess(name string) (*process, error) {
	stdin, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	out, stdout, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, stdin.Close(), in.Close())
	}
	c := &process{
		dialog: dialog{
			stderr: &stream{log: p.log, name: name}, banner: p.runner.banner,
			interpreter: p.runner.interpreter, moved: p.runner.moved, alone: len(p.hello.Addresses) == 0,
		},
		in: in, out: out, replies: make(chan Reply, 1), exited: make(chan struct{}),
	}
	if c.child, err = p.runner.start(stdin, stdout, c.stderr); err != nil {
		in.Close()
		out.Close()
		return nil, &Error{Problem: "cannot start the client: " + err.Error()}
	}
	go func() {
		c.status = c.child.wait()
		c.stderr.flush()
		close(c.exited)
		_ = out.SetReadDeadline(time.Now().Add(exitWait)) // a process that it started may keep the pipe open
	}()
	return c, nil
}

// send writes a request to the process. If the write fails, either [process.read] reports the failure or the call times
// out.
func (c *process) send(r Request) error {
	line, err := c.request(r)
	if err != nil {
		return err
	}
	_ = c.in.SetWriteDeadline(time.Now().Add(r.Timeout))
	_, _ = c.in.Write(line)
	return nil
}

// read delivers the replies of the process until its output ends. It returns the reason for the end, or nil if
// [process.stop] was called or the exit is the outcome of a call.
func (c *process) read() error {
	defer c.out.Close()
	err := c.readLines()
	if c.stopped.Load() {
		return nil
	}
	return err
}

func (c *process) readLines() error {
	lines := bufio.NewScanner(c.out)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		reply, err := c.receive(lines.Bytes())
		if err != nil {
			return err
		}
		if reply != nil {
			c.replies <- *reply
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return c.tooLong()
	}
	select {
	case <-c.exited:
	case <-time.After(exitWait):
		return &Error{Problem: "the client closed its standard output " + c.when(), Detail: c.stderr.tail()}
	}
	status := cmp.Or(c.status, errors.New("exit status 0")).Error()
	if c.mayExit() {
		c.replies <- Reply{Outcome: Exited, Text: "the client exited (" + status + ")"}
		return nil
	}
	return c.exitError(status)
}

// stack stops a hung process and returns its standard error. That output ends with a stack trace if the process can
// print one.
func (c *process) stack() string {
	c.stopped.Store(true)
	c.child.quit()
	c.stop(quitWait)
	return c.stderr.tail()
}

// stop closes the standard input of the process, and kills the process if it has not exited after the grace period.
func (c *process) stop(grace time.Duration) {
	c.stopped.Store(true)
	c.in.Close()
	select {
	case <-c.exited:
	case <-time.After(grace):
		c.child.kill()
		<-c.exited
	}
}

// unlessExited returns the process, or nil if the reply says that it has exited.
func (c *process) unlessExited(reply Reply) *process {
	if reply.Outcome == Exited {
		return nil
	}
	return c
}
