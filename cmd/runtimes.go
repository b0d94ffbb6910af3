package cmd

import (
	"context"
	"fmt"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/guest"
	"faultlab/nodes/host"
)

// A nodeRuntime is an environment in which nodes can run.
type nodeRuntime struct {
	name  string
	about string // the first line of a run's output
	start func(nodes.Spec) (labs.Cluster, error)
	// program starts a cluster whose nodes are an external program, and programKind is like kind for such a cluster.
	// Both are nil if the runtime cannot run external programs.
	program     func(nodes.Spec) (labs.Cluster, error)
	programKind labs.Cluster
	// runnable returns an error if a file is not a program that this runtime can run.
	runnable func(path string) error
	real     bool         // it uses real time, so runs are not reproducible
	kind     labs.Cluster // an unstarted cluster, whose type shows which faults are supported
	// check returns an error if the runtime does not work on this machine. It also returns the function "refuses",
	// which returns an error for a network fault that this machine does not support. check is nil if the runtime works
	// everywhere.
	check func(context.Context) (about string, refuses func(nodes.Quality) error, err error)
	// disk reads the saved disk of one node from a folder.
	disk func(folder string) ([]nodes.StoredLog, error)
	// image returns this runtime with nodes from a third-party image. It is nil if images are not supported.
	image func(ref string) nodeRuntime
	// server returns this runtime with the server of a lab's system as the nodes. It is nil if servers are not
	// supported.
	server func(s nodes.System) nodeRuntime
}

// runtimes lists all runtimes. The first is the default.
var runtimes = []nodeRuntime{
	{
		name: "sim", about: "simulated (--on docker for real containers)",
		start:       func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
		program:     simulateProgram,
		runnable:    simulatable,
		kind:        (*sim.Cluster)(nil),
		programKind: (*guest.Cluster)(nil),
		disk:        sim.ReadDisk,
	},
	{
		name: "process", about: "real processes (one per node, in real time; lab routes their messages)",
		start: func(s nodes.Spec) (labs.Cluster, error) {
			c, err := process.StartOwn(s)
			if err != nil {
				return nil, err
			}
			return c, nil
		},
		program: func(s nodes.Spec) (labs.Cluster, error) {
			c, err := process.Start(s)
			if err != nil {
				return nil, err
			}
			return c, nil
		},
		runnable: func(path string) error {
			if guest.IsProgram(path) {
				return fmt.Errorf("%s is WebAssembly, which runs only in the simulator; omit --on", path)
			}
			if gosim.IsProgram(path) {
				return fmt.Errorf("%s: lab build made it for the simulator; omit --on, or build it with go build", path)
			}
			return process.Runnable(path)
		},
		real:        true,
		kind:        &process.Own{}, // not nil, because Close is called on it
		programKind: (*process.Cluster)(nil),
		check:       checkProcess,
		disk:        host.ReadDisk,
	},
	{
		name: "docker", about: "real containers (one per node, in real time, with a real network and disk)",
		start: func(s nodes.Spec) (labs.Cluster, error) {
			c, err := docker.Start(s)
			if err != nil {
				return nil, err
			}
			return c, nil
		},
		real:  true,
		kind:  (*docker.Cluster)(nil),
		check: checkDocker,
		disk:  host.ReadDisk,
		image: imageOnDocker, server: serverOnDocker,
	},
}

// simulateProgram starts nodes that are a Go program from lab build, or a WebAssembly module.
func simulateProgram(s nodes.Spec) (c labs.Cluster, err error) {
	if gosim.IsProgram(s.Program[0]) {
		c, err = gosim.StartNodes(s)
	} else {
		c, err = guest.Start(s)
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// simulatable returns an error if [simulateProgram] cannot run the file at path.
func simulatable(path string) error {
	if gosim.IsProgram(path) {
		return gosim.Check(path)
	}
	return guest.Runnable(path)
}

// composeRuntime is the runtime of compose files. Its clusters are started by a composeSystem.
var composeRuntime = nodeRuntime{
	name: "docker", about: "real containers of a compose file, in real time", real: true, kind: compose.Unstarted(),
}

// simulatedComposeRuntime is the runtime of compose files whose services are Go programs.
var simulatedComposeRuntime = nodeRuntime{
	name: "sim", about: "the Go programs of a compose file, in the deterministic simulator",
	kind: compose.UnstartedSimulation(),
}

// runtimeOfCompose returns the runtime of the lab of a compose file.
func runtimeOfCompose(lab labs.Lab) nodeRuntime {
	if _, o := compose.Source(lab); o.Simulated {
		return simulatedComposeRuntime
	}
	return composeRuntime
}

// runtimeOf returns the runtime of a run of the lab with these options.
func runtimeOf(lab labs.Lab, o labs.Options) (nodeRuntime, error) {
	if lab.Description != nil {
		return runtimeOfCompose(lab), nil
	}
	p, err := resolveRuntime(o.On, o.Image, lab.System.Of(o.Program))
	if len(o.Program) > 0 && !p.real {
		p.about = "simulated" // without the hint of --on docker, which refuses a program
	}
	return p, err
}

// imageOnDocker returns the container runtime for nodes from an image.
func imageOnDocker(ref string) nodeRuntime {
	return nodeRuntime{
		name: "docker", about: "real containers of the image " + ref + " (in real time, with a real network and disk)",
		start: func(s nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartImage(s, ref)) },
		real:  true,
		kind:  &docker.Powered{},
	}
}

// serverOnDocker returns the container runtime for a server that is installed on this machine.
func serverOnDocker(s nodes.System) nodeRuntime {
	return nodeRuntime{
		name: "docker", about: fmt.Sprintf("real containers with the locally installed %s (in real time, "+
			"with a real network and disk)", s.Name),
		start: func(s nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartServer(s)) },
		real:  true,
		kind:  &docker.Powered{},
	}
}

// withDisks returns the cluster with disk faults enabled, if this machine supports them.
func withDisks(c *docker.Foreign, err error) (labs.Cluster, error) {
	if err != nil {
		return nil, err
	}
	if p := c.Powered(); p != nil {
		return p, nil
	}
	return c, nil
}

// resolveRuntime returns the runtime with that name. Its nodes come from the image if one is named, and otherwise from
// the system's server if it has one.
func resolveRuntime(name, image string, s nodes.System) (nodeRuntime, error) {
	p, err := runtimeNamed(name)
	if err != nil || image == "" && s.Server == nil {
		return p, err
	}
	if image == "" && p.server == nil {
		return p, usage.Errorf("--on %s: %s runs only in containers; omit --on", name, s.Name)
	}
	if image == "" {
		return p.server(s), nil
	}
	if p.image == nil {
		return p, usage.Errorf("--image %s cannot be used with --on %s: an image runs only in containers; omit --on",
			image, name)
	}
	return p.image(image), nil
}

// starter returns the function that starts a cluster. The cluster runs the external program if one is given, and
// otherwise the runtime's usual nodes.
func (p nodeRuntime) starter(program []string) func(nodes.Spec) (labs.Cluster, error) {
	if len(program) > 0 {
		return p.program
	}
	return p.start
}

// prototype returns an unstarted cluster of the type that [nodeRuntime.starter] would start.
func (p nodeRuntime) prototype(program []string) labs.Cluster {
	if len(program) > 0 {
		return p.programKind
	}
	return p.kind
}

// runtimeNamed finds a runtime by its name.
func runtimeNamed(name string) (nodeRuntime, error) {
	var names []string
	for _, p := range runtimes {
		if p.name == name {
			return p, nil
		}
		names = append(names, p.name)
	}
	return nodeRuntime{}, usage.Errorf("%s", usage.Unknown("runtime", name, names))
}

func runtimeNames() []string {
	var names []string
	for _, p := range runtimes {
		names = append(names, p.name)
	}
	return names
}
