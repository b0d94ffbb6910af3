package cli

import (
	"context"
	"fmt"
	"os"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/process"
)

// This file turns the options of a run, or a saved run, into a subject. Commands read only the subject's traits.

// A subject is a [nodeSubject] or a [composeSystem].
type subject interface {
	labs.Subject
	// about returns the first line of a run's output.
	about() string
	// checkProgram returns an error if the nodes cannot run the program at path.
	checkProgram(path string) error
}

// subjectOf returns the subject of options that this package has resolved.
func subjectOf(o labs.Options) subject { return o.Subject.(subject) }

// A nodeSubject is the nodes of a built-in lab on a runtime: the lab's own, a program, an image or a database.
type nodeSubject struct {
	runtime     nodeRuntime
	runnable    func(path string) error
	traits      labs.Traits
	fingerprint string
}

func (s *nodeSubject) Start(_ context.Context, spec nodes.Spec) (labs.Cluster, error) {
	return s.runtime.start(spec)
}

func (s *nodeSubject) Unstarted() labs.Cluster        { return s.runtime.kind }
func (s *nodeSubject) Traits() labs.Traits            { return s.traits }
func (s *nodeSubject) Fingerprint() string            { return s.fingerprint }
func (s *nodeSubject) about() string                  { return s.runtime.about }
func (s *nodeSubject) checkProgram(path string) error { return s.runnable(path) }

// resolveNodes returns the subject that the fields On, Image and Program of o select for a built-in lab. It executes
// nothing, and the caller checks that the program can run.
func resolveNodes(lab labs.Lab, o labs.Options) (*nodeSubject, error) {
	on, err := runtimeNamed(o.On)
	if err != nil {
		return nil, err
	}
	s := &nodeSubject{runtime: on, runnable: func(path string) error { _, err := os.Stat(path); return err }}
	s.traits = lab.Traits(labs.Options{On: o.On, Image: o.Image, Program: o.Program})
	const realDisk = " (in real time, with a real network and disk)"
	switch {
	case o.Image != "" && on.name != onDocker:
		return nil, usage.Errorf("--image %s cannot be used with --on %s: an image runs only in containers; omit --on",
			o.Image, on.name)
	case len(o.Program) > 0:
		return s, s.useProgram(o.Program)
	case o.Image != "":
		s.fingerprint = labs.Fingerprint(o.Image)
		s.runtime.about = "real containers of the image " + o.Image + realDisk
		s.runtime.kind = &docker.Powered{}
		s.runtime.start = func(spec nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartImage(spec, o.Image)) }
	case lab.System.Server != nil && on.name != onDocker:
		return nil, usage.Errorf("--on %s: %s runs only in containers; omit --on", on.name, lab.System.Name)
	case lab.System.Server != nil:
		s.runtime.about = "real containers with the locally installed " + lab.System.Name + realDisk
		s.runtime.kind = &docker.Powered{}
		s.runtime.start = func(spec nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartServer(spec)) }
	case on.name == onProcess:
		s.runnable = runnableAsProcess
	}
	return s, nil
}

// useProgram replaces the lab's own nodes with a program and its arguments.
func (s *nodeSubject) useProgram(program []string) error {
	on := &s.runtime
	switch on.name {
	case onDocker:
		return usage.Errorf("--bin %s cannot be used with --on %s: "+
			"a program runs as processes or in the simulator; omit --on", relativePath(program[0]), on.name)
	case onProcess:
		on.start, on.kind = starter(process.Start), on.programKind
		s.runnable, s.fingerprint = runnableAsProcess, labs.Fingerprint(program...)
		return nil
	}
	on.about = "simulated" // without the hint of --on docker, which refuses a program
	// The arguments count as text, because only an ordinary program sees the files that they name.
	s.fingerprint = labs.Fingerprint(program[0], fmt.Sprintf("%q", program[1:]))
	if guest.IsProgram(program[0]) {
		on.start, on.kind = starter(guest.Start), on.programKind
		s.runnable = guest.Runnable
		return nil
	}
	on.start, on.kind = starter(gosim.StartNodes), &gosim.NodeCluster{Cluster: &gosim.Cluster{}}
	s.runnable, s.traits.Kernel = gosim.Check, true
	if isOrdinary(program[0]) {
		s.useOrdinary(program)
	}
	return nil
}

// useOrdinary makes the simulated nodes run a script or an ordinary executable, with the interpreters and libraries of
// this machine.
func (s *nodeSubject) useOrdinary(command []string) {
	program, err := gosim.FromHost(command, gosim.HostOptions{})
	s.runnable = func(path string) error {
		if path != command[0] {
			return fmt.Errorf("%s: the simulator upgrades only WebAssembly and output of lab build; use --on process", path)
		}
		return err
	}
	s.runtime.start = func(nodes.Spec) (labs.Cluster, error) { return nil, err }
	if err == nil {
		s.runtime.start, s.fingerprint = starter(program.StartNodes), labs.Fingerprint(program.Digest)
	}
}

// isOrdinary reports whether the file at path was not built for the simulator: it is neither WebAssembly nor output of lab
// build.
func isOrdinary(path string) bool { return !guest.IsProgram(path) && !gosim.IsProgram(path) }

// runtimeOfProgram returns the runtime of a --bin program if --on is not given.
func runtimeOfProgram(bin string) string {
	if isOrdinary(lookPath(bin)) {
		return onProcess
	}
	return onSim
}

// restartable returns a copy of the run that is saved in dir with its subject as it is now, and the lab that runs it
// again. It first asks for consent to the programs of a folder that the user did not make.
func (a *app) restartable(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	hostAccess, quiet bool) (*labs.Run, labs.Lab, error) {
	if err := a.confirmPrograms(ctx, dir, saved, lab, hostAccess, quiet); err != nil {
		return nil, lab, err
	}
	from := *saved
	if saved.Traits().Services {
		system, o, err := a.reloadCompose(ctx, dir, saved, lab, hostAccess, quiet)
		if err != nil {
			return nil, lab, err
		}
		from.Options, lab = o, system.Lab()
	} else {
		o := saved.Options
		o.On = savedRuntime(saved)
		s, err := resolveNodes(lab, o)
		if err != nil {
			return nil, lab, usage.Errorf("%s: %w", dir, err)
		}
		if program := saved.Options.Program; len(program) > 0 {
			if err := s.checkProgram(program[0]); err != nil {
				return nil, lab, usage.Errorf("%s: its program can no longer be run: %w", dir, err)
			}
		}
		from.Options = saved.Options.With(s)
	}
	return &from, lab, interruptible(ctx, func() error { _, err := preflight(lab, from.Again()); return err })
}

// savedTraits is like [labs.Run.Traits] for a run that was loaded, but also recognizes a program on the simulated kernel.
func savedTraits(saved *labs.Run) labs.Traits {
	t := saved.Traits()
	t.Kernel = t.Kernel || t.Deterministic && t.Stdio && !guest.IsProgram(saved.Options.Program[0])
	return t
}
