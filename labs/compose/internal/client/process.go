package client

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

const (
	maxLine  = 64 << 20        // bytes of one reply
	exitWait = 2 * time.Second // for the exit status and the last output of a process that has closed a stream
	quitWait = time.Second     // for the stack of a process that hangs
)

// A process is one running client. It has at most one unanswered request.
type process struct {
	pool    *Pool
	child   child
	in, out *os.File
	stderr  *stream
	replies chan Reply
	exited  chan struct{}
	status  error // set before exited is closed

	timeouts bool // see Reply.timeouts

	mu      sync.Mutex
	sent    uint64   // the number of requests so far; hello has the id 0
	pending *Request // nil if the last request has been answered
	stopped bool     // by lab, so that neither its exit nor its output is an error
}

// startProcess starts a process. The caller sends hello.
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
		pool: p, in: in, out: out, stderr: &stream{log: p.log, name: name},
		replies: make(chan Reply, 1), exited: make(chan struct{}),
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

// send writes a request. A failed write is reported by read, or ends in a timeout.
func (c *process) send(r Request) error {
	c.mu.Lock()
	line, err := r.encode(c.sent)
	c.sent++
	c.pending = &r
	c.mu.Unlock()
	if err != nil {
		return fmt.Errorf("encode the arguments of %s: %w", r.Function, err)
	}
	_ = c.in.SetWriteDeadline(time.Now().Add(r.Timeout))
	_, _ = c.in.Write(line)
	return nil
}

// read delivers the replies of the process. It returns the reason why there are no more, or nil after stop.
func (c *process) read() error {
	defer c.out.Close()
	err := c.readLines()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return nil
	}
	return err
}

func (c *process) readLines() error {
	lines := bufio.NewScanner(c.out)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		line := bytes.TrimSpace(bytes.TrimPrefix(lines.Bytes(), []byte("\ufeff")))
		if len(line) == 0 {
			continue
		}
		if err := c.receive(line); err != nil {
			return err
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return &Error{Problem: fmt.Sprintf("the client printed a line of more than %d MiB %s", maxLine>>20, c.when())}
	}
	select {
	case <-c.exited:
	case <-time.After(exitWait):
		return &Error{Problem: "the client closed its standard output " + c.when(), Detail: c.stderr.tail()}
	}
	status := cmp.Or(c.status, errors.New("exit status 0"))
	return &Error{Problem: fmt.Sprintf("the client exited %s (%v)", c.when(), status), Detail: c.stderr.tail()}
}

func (c *process) receive(line []byte) error {
	reply, err := decode(line)
	c.mu.Lock()
	request, id := c.pending, c.sent-1
	switch {
	case err != nil:
	case request == nil:
		err = errors.New("every request has been answered already")
	case reply.id != id:
		err = fmt.Errorf("the id of the request is %d", id)
	case reply.Outcome != bug:
		c.pending = nil
	}
	c.mu.Unlock()
	switch {
	case err != nil && id == 0 && request != nil && c.pool.runner.banner && line[0] != '{':
		_, _ = c.stderr.Write(append(bytes.Clone(line), '\n'))
	case err != nil:
		return &Error{
			Problem: fmt.Sprintf("the client printed an invalid reply %s: %v", c.when(), err),
			Detail:  Shorten(strings.ToValidUTF8(string(line), "\ufffd"), maxText) + "\n" + c.stderr.tail(),
			Advice:  "Standard output is for replies. Print everything else to standard error.",
		}
	case reply.Outcome == bug:
		return &Error{Problem: "the client failed " + c.when(), Detail: reply.Detail(), Advice: c.advice(reply, id == 0)}
	default:
		c.replies <- reply
	}
	return nil
}

var connectionError = regexp.MustCompile(`(?i)connect|resolve|name or service|name resolution|timeout`)

// advice returns a hint for a programming error in a Python client.
func (c *process) advice(r Reply, atStart bool) string {
	switch interpreter := c.pool.runner.interpreter; {
	case interpreter != "" && strings.Contains(r.Text, "No module named"):
		return "The interpreter was " + interpreter + ".\n" +
			"Install the module for it, activate a virtualenv, or add a #! line to the client."
	case atStart && r.Traceback != "" && len(c.pool.hello.Addresses) == 0 && connectionError.MatchString(r.Text):
		return "lab loads the client before it starts the services, and again after a timeout.\n" +
			"Connect inside a function; @lab.per_node caches the connection."
	}
	return ""
}

// when describes the state of the process, to complete a sentence.
func (c *process) when() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.pending == nil:
		return "between two requests"
	case c.sent == 1:
		return "at start"
	}
	return "in " + c.pending.String()
}

// stack stops a process that hangs, and returns its standard error, which then ends with its stack if it can print one.
func (c *process) stack() string {
	c.mu.Lock()
	c.stopped = true
	c.mu.Unlock()
	c.child.quit()
	c.stop(quitWait)
	return c.stderr.tail()
}

// stop closes the standard input of the process, and kills the process if it has not exited after the grace period.
func (c *process) stop(grace time.Duration) {
	c.mu.Lock()
	c.stopped = true
	c.mu.Unlock()
	c.in.Close()
	select {
	case <-c.exited:
	case <-time.After(grace):
		c.child.kill()
		<-c.exited
	}
}
