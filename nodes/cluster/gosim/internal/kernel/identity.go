package kernel

import (
	"path"
	"time"
)

// NameMax is the longest name of a process, in bytes.
const NameMax = 15

// A Threaded guest has several threads.
type Threaded interface {
	// ThreadIDs returns the IDs of the live threads, oldest first.
	ThreadIDs() []int
	// CPUClock returns the clock of the virtual time that a thread has run, or nil if the process has no such thread.
	// The ID 0 names the thread that is making a call, and AllThreads names the process.
	CPUClock(thread int) func() time.Duration
}

// AllThreads selects the CPU clock of a whole process.
const AllThreads = -1

// newProcess returns a process of root without descriptors.
func (m *Machine) newProcess(program Program) *Process {
	p := &Process{
		Machine: m, Program: program, PID: m.NewID(), Started: m.Monotonic(),
		Parent: ParentPID, Group: ParentPID, Session: ParentPID, Credentials: NewCredentials(0, 0, []uint32{0}),
		Ulimits: initialUlimits(program), stdin: &Pipe{}, budget: &callBudget{},
	}
	if len(program.Args) > 0 {
		p.NameAfter(program.Args[0])
	}
	return p
}

// CreateInit sets Machine.Init if the new process is the only one. As under docker run --init, process 1 has the user, the
// environment and the output with which that process starts.
func (p *Process) CreateInit() {
	m := p.Machine
	if m.Profile == Original || len(m.processes) > 1 {
		return
	}
	m.Init = &Process{
		Machine: m, Program: p.Program, PID: ParentPID, Group: ParentPID, Session: ParentPID, Name: "docker-init",
		Started: p.Started, Credentials: p.Credentials, Ulimits: p.Ulimits, stdin: &Pipe{},
	}
	m.Init.Program.Args = append([]string{"/sbin/docker-init", "--"}, p.Program.Args...)
	m.Init.openStandardFiles()
}

// NameAfter sets the name of the process to that of a file, as execve does.
func (p *Process) NameAfter(file string) {
	name := path.Base(file)
	p.Name = name[:min(len(name), NameMax)]
}

// ThreadIDs returns the IDs of the live threads, oldest first.
func (p *Process) ThreadIDs() []int {
	if g, ok := p.Guest.(Threaded); ok {
		return g.ThreadIDs()
	}
	return []int{p.PID}
}

// CPUClock is [Threaded.CPUClock] for any process. A program from lab build appears to use 1% of its age.
func (p *Process) CPUClock(thread int) func() time.Duration {
	if g, ok := p.Guest.(Threaded); ok {
		return g.CPUClock(thread)
	}
	if thread > 0 && thread != p.PID {
		return nil
	}
	return func() time.Duration { return (p.Machine.Monotonic() - p.Started) / 100 }
}

// CPUTime returns the CPU time of all threads of the process.
func (p *Process) CPUTime() time.Duration { return p.CPUClock(AllThreads)() }

// OnFork registers a function that is called when a process has inherited the attributes of its parent.
func (m *Machine) OnFork(f func(parent, child *Process)) { m.onFork = append(m.onFork, f) }

// inherit gives a new process the attributes and the descriptors of its parent.
func (p *Process) inherit(parent *Process) {
	p.Parent, p.Group, p.Session = parent.PID, parent.Group, parent.Session
	p.Name, p.Credentials = parent.Name, parent.Credentials
	p.Ulimits, p.budget = parent.Ulimits, parent.budget
	p.Auxv = parent.Auxv
	p.Program.Exited = func(Exit) {}
	for fd, d := range parent.files {
		if d != nil {
			p.install(fd, d.Description, d.closeOnExec)
		}
	}
	for _, f := range p.Machine.onFork {
		f(parent, p)
	}
}
