// Package server runs an external program as one node. It is process 1 of the node's container: it starts the program when the
// lab sends init, and passes client requests to it. An adapter translates them for the program.
package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/wire"
)

const (
	readyWithin = time.Minute // for a first boot, even on a busy machine; after that, clients see the errors
	readyAgain  = 50 * time.Millisecond
	readyTry    = 2 * time.Second
	askWithin   = 5 * time.Second
	endWithin   = 2 * time.Second // from SIGTERM to SIGKILL
)

// Ended is the error for a program that exited unexpectedly.
type Ended struct{ How string }

func (e *Ended) Error() string { return "the server exited unexpectedly: " + e.How }

// A node is a running program with its adapter.
type node struct {
	adapter nodes.Adapter
	codec   *wire.Codec
	data    string
	out     io.Writer
	began   atomic.Bool // the program has started, so the adapter may be called
	ended   chan error
}

// Run runs a node of the system until ctx is done, and then returns nil. It returns an error sooner if the program
// fails to start or exits. The parameter data names the directory that the program may write to, and out receives the
// program's output.
func Run(ctx context.Context, system nodes.System, set map[string]string, listen, data string, out io.Writer) error {
	codec, err := wire.New(append(system.Bodies[:len(system.Bodies):len(system.Bodies)], wire.Error{})...)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	defer l.Close()
	n := &node{adapter: system.Server.New(set), codec: codec, data: data, out: out, ended: make(chan error, 1)}
	calls, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go n.serve(calls, conn)
		}
	}()
	select {
	case err := <-n.ended:
		return err
	case <-ctx.Done():
	}
	cancel()
	if n.began.Load() {
		select {
		case <-n.ended: // start has arranged for it to get SIGTERM
		case <-time.After(endWithin):
		}
	}
	return nil
}

// serve handles the lab's messages on one connection.
func (n *node) serve(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	var mu sync.Mutex
	say := func(to wire.Message, codec *wire.Codec, body any) {
		text, err := codec.Encode(body)
		if err == nil {
			text, err = wire.Message{Src: to.Dest, Dest: to.Src, InReplyTo: to.ID, Body: text}.Append(nil)
		}
		if err != nil {
			fmt.Fprintln(n.out, "lab:", err)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		conn.Write(text)
	}
	for in := bufio.NewReader(conn); ; {
		line, err := in.ReadBytes('\n')
		if err != nil {
			return
		}
		m, err := wire.ReadMessage(line)
		if err != nil {
			fmt.Fprintln(n.out, "lab:", err)
			return
		}
		if m.Type == "init" {
			if err := n.start(ctx, m.Body); err != nil {
				n.end(err)
				return
			}
			say(m, host.Protocol(), host.InitOK{})
			continue
		}
		go func() { say(m, n.codec, n.do(ctx, m.Body)) }()
	}
}

func (n *node) end(err error) {
	select {
	case n.ended <- err:
	default:
	}
}

// do answers one request.
func (n *node) do(ctx context.Context, body []byte) any {
	request, err := n.codec.Decode(body)
	if err != nil {
		return wire.Error{Code: wire.NotSupported, Text: err.Error()}
	}
	if !n.began.Load() {
		return wire.Error{Code: wire.Unavailable, Text: "the server has not been started"}
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	reply, err := n.adapter.Do(ctx, request)
	if err != nil {
		return wire.Error{Code: wire.Crash, Text: err.Error()}
	}
	return reply
}

// start starts the program. Except on a restart, it waits up to readyWithin for the program to be ready.
func (n *node) start(ctx context.Context, body []byte) error {
	if n.began.Load() {
		return errors.New("received a second init")
	}
	word, err := host.Protocol().Decode(body)
	init, ok := word.(host.Init)
	if err != nil || !ok {
		return fmt.Errorf("invalid init: %w", err)
	}
	at := nodes.Place{ID: init.NodeID, Members: init.NodeIDs, Hosts: map[nodes.ID]string{}, Data: n.data}
	for id, address := range init.Addresses {
		if at.Hosts[id], _, err = net.SplitHostPort(address); err != nil {
			return fmt.Errorf("init: %w", err)
		}
	}
	for _, b := range []nodes.Boot{nodes.New, nodes.Restart, nodes.Replaced} {
		if init.Boot == b.String() {
			at.Boot = b
		}
	}
	cmd, err := n.adapter.Start(at)
	if err != nil {
		return fmt.Errorf("start the server: %w", err)
	}
	cmd.Stdout, cmd.Stderr = n.out, n.out
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start the server: %w", err)
	}
	n.began.Store(true)
	stop := context.AfterFunc(ctx, func() { cmd.Process.Signal(syscall.SIGTERM) })
	exited := make(chan struct{})
	go func() {
		err := cmd.Wait()
		stop()
		how := "with status 0"
		if err != nil {
			how = err.Error()
		}
		close(exited)
		n.end(&Ended{how})
	}()
	if at.Boot == nodes.Restart {
		return nil
	}
	n.awaitReady(ctx, exited, readyWithin)
	return nil
}

// awaitReady calls the adapter's Ready method until it succeeds or the program exits. After the timeout awaitReady
// returns, but the calls continue in the background. A server that starts late still needs Ready to create its table or
// stream.
func (n *node) awaitReady(ctx context.Context, exited <-chan struct{}, timeout time.Duration) {
	var last atomic.Pointer[error]
	last.Store(&context.DeadlineExceeded)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			try, cancel := context.WithTimeout(ctx, readyTry)
			err := n.adapter.Ready(try)
			cancel()
			if err == nil {
				return
			}
			last.Store(&err)
			select {
			case <-exited:
				return // Run says why
			case <-ctx.Done():
				return
			case <-time.After(readyAgain):
			}
		}
	}()
	select {
	case <-done:
	case <-time.After(timeout):
		fmt.Fprintf(n.out, "lab: not ready within %s: %v\n", timeout, *last.Load())
	}
}

// Data creates a directory in the node's data directory, and reports whether it already existed.
func Data(at nodes.Place, name string) (path string, there bool, err error) {
	path = at.Data + "/" + name
	if _, err := os.Stat(path); err == nil {
		return path, true, nil
	}
	return path, false, os.MkdirAll(path, 0o700)
}
