package client

import (
	"bytes"
	_ "embed"
	"fmt"
	"path"
	"slices"
	"strconv"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file starts the processes of a simulated Python client as forks of one interpreter, on one machine. Starting an
// interpreter for each session would take most of the CPU time of a short run.

//go:embed _helpers/lab_sessions.py
var sessionsHelper string

// sharedMemory is the memory limit of the machine that has all sessions, in bytes.
const sharedMemory = 4 * gosim.DefaultMemory

// Forking returns a client whose processes are forks of one interpreter, if the pool has shown that to be safe. Otherwise
// it returns the pool's own client. A process of the pool must have answered hello.
func (p *SimulatedPool) Forking() Simulated {
	c := p.client
	i := slices.Index(c.Program.Args, path.Join(helperFolder, pythonHelperName))
	if i < 0 || !p.endsOwnCalls { // lab.py ends its calls only if it can fork
		return c
	}
	helper := gosim.Mount{Target: path.Join(helperFolder, "lab_sessions.py"), Content: []byte(sessionsHelper), ReadOnly: true}
	c.Program.Args = slices.Clone(c.Program.Args)
	c.Program.Args[i] = helper.Target
	c.Program.Memory = max(c.Program.Memory, sharedMemory)
	c.Mounts = append(slices.Clone(c.Mounts), helper)
	c.SharesMachine = true
	return c
}

// A forkServer is the interpreter that runs lab_sessions.py, which describes the protocol.
type forkServer struct {
	cluster *gosim.Cluster
	machine nodes.ID
	process *gosim.Client
	stderr  *stream
	forks   []*fork // by their number in the protocol
	unread  []byte  // the start of a frame
}

// A fork is the process of one session.
type fork struct {
	server  *forkServer
	number  int
	pid     int                 // 0 until the server has reported it
	options gosim.ClientOptions // only the functions are used
	ended   bool
}

// startFork starts a process as a fork. The first call starts the server, on the machine of its options.
func (p *SimulatedPool) startFork(o gosim.ClientOptions) (_ *fork, err error) {
	if p.server == nil {
		s := &forkServer{cluster: p.cluster, machine: o.Member.ID, stderr: &stream{log: p.log, name: "python"}}
		own := o
		own.Stdout = func(data []byte) { p.fail(s.read(data)) }
		own.Stderr = func(data []byte) { _, _ = s.stderr.Write(data) }
		own.Exited = func(exit gosim.Exit) {
			var all []*simulatedProcess
			for _, session := range p.sessions {
				if session.process != nil {
					all = append(all, session.process)
				}
			}
			p.server = nil
			p.lose(exit, s.exited(exit), all...)
		}
		if s.process, err = p.cluster.StartClient(own); err != nil {
			return nil, err
		}
		p.server = s
	}
	f := &fork{server: p.server, number: len(p.server.forks), options: o}
	p.server.forks = append(p.server.forks, f)
	return f, nil
}

// read handles bytes of the server's standard output.
func (s *forkServer) read(data []byte) error {
	s.unread = append(s.unread, data...)
	for {
		header, rest, complete := bytes.Cut(s.unread, []byte{'\n'})
		if !complete {
			return nil
		}
		var number, length uint
		var kind string
		if _, err := fmt.Sscan(string(header), &number, &kind, &length); err != nil || number >= uint(len(s.forks)) {
			return &Error{
				Problem: "the client's interpreter printed an invalid reply at start", Detail: Shorten(string(header), maxText),
				Advice: "Standard output is for replies. Print everything else to standard error.",
			}
		}
		if uint(len(rest)) < length {
			return nil
		}
		s.forks[number].receive(kind, rest[:length])
		s.unread = rest[length:]
	}
}

func (s *forkServer) exited(exit gosim.Exit) error {
	s.stderr.flush()
	problem := fmt.Sprintf("the client's interpreter exited (exit status %d)", exit.Status)
	if exit.Crashed {
		problem = "the client crashed: " + exit.Why
	}
	return &Error{Problem: problem, Detail: s.stderr.tail()}
}

// receive handles a frame.
func (f *fork) receive(kind string, data []byte) {
	if f.ended {
		return
	}
	switch kind {
	case "out":
		f.options.Stdout(data)
	case "err":
		f.options.Stderr(data)
	case "pid":
		f.pid, _ = strconv.Atoi(string(data)) // it only labels a trace
	case "exit":
		status, _ := strconv.Atoi(string(data)) // it only appears in a message
		f.ended = true
		f.options.Exited(gosim.Exit{Status: status})
	}
}

// Write sends one line to the process.
func (f *fork) Write(line []byte) { f.server.process.Write(fmt.Appendf(nil, "%d %s", f.number, line)) }

// Kill ends the process and its children.
func (f *fork) Kill() {
	f.ended = true
	f.Write([]byte{'\n'})
}

// Stack returns "", because lab.py reports the stacks of its own calls.
func (*fork) Stack() string { return "" }

// trace attributes the traffic of the process to the call that it is about to get.
func (f *fork) trace(client nodes.ID, routine bool) {
	f.server.cluster.TraceSession(f.server.machine, f.pid, client, routine)
}
