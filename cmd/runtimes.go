package cmd

import (
	"context"
	"fmt"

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

// A place is a runtime: where nodes can run.
type place struct {
	name  string
	about string // the first line of a run's output
	start func(nodes.Spec) (labs.Cluster, error)
	// program starts a cluster whose nodes are an external program, and foreign is like kind for such a cluster. Both are nil if
	// the runtime cannot run external programs.
	program func(nodes.Spec) (labs.Cluster, error)
	foreign labs.Cluster
	// runnable returns an error if a file is not a program that this runtime can run.
	runnable func(path string) error
	real     bool         // it uses real time, so runs are not reproducible
	kind     labs.Cluster // an unstarted cluster, whose type shows which faults are supported
	// check returns an error if the runtime does not work on this machine. Its result refuses returns an error for a network
	// fault that is not supported here. check is nil if the runtime works everywhere.
	check func(context.Context) (about string, refuses func(nodes.Quality) error, err error)
	// disk reads the saved disk of one node from a folder.
	disk func(folder string) ([]nodes.StoredLog, error)
	// image returns this runtime with nodes from a third-party image. It is nil if images are not supported.
	image func(ref string) place
	// server returns this runtime with the server of a lab's system as the nodes. It is nil if servers are not supported.
	server func(s nodes.System) place
}

// places lists all runtimes. The first is the default.
var places = []place{
	{
		name: "sim", about: "simulated (--on docker for real containers)",
		start:    func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
		program:  simulateProgram,
		runnable: simulatable,
		kind:     (*sim.Cluster)(nil),
		foreign:  (*guest.Cluster)(nil),
		disk:     sim.ReadDisk,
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
		real:    true,
		kind:    &process.Own{}, // not nil, because Close is called on it
		foreign: (*process.Cluster)(nil),
		check:   checkProcess,
		disk:    host.ReadDisk,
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

// simulatable returns why simulateProgram cannot run a file.
func simulatable(path string) error {
	if gosim.IsProgram(path) {
		return gosim.Check(path)
	}
	return guest.Runnable(path)
}

// composePlace is the runtime of compose files. Its clusters are started by a composeSystem.
var composePlace = place{name: "docker", about: "real containers of a compose file, in real time", real: true, kind: compose.Unstarted()}

// simulatedComposePlace is the runtime of compose files whose services are Go programs.
var simulatedComposePlace = place{
	name: "sim", about: "the Go programs of a compose file, in the deterministic simulator",
	kind: compose.UnstartedSimulation(),
}

// placeOfCompose returns the runtime of the lab of a compose file.
func placeOfCompose(lab labs.Lab) place {
	if _, o := compose.Source(lab); o.Simulated {
		return simulatedComposePlace
	}
	return composePlace
}

// placeOf returns the runtime of a run of the lab with these options.
func placeOf(lab labs.Lab, o labs.Options) (place, error) {
	if lab.Description != nil {
		return placeOfCompose(lab), nil
	}
	p, err := where(o.On, o.Image, lab.System.Of(o.Program))
	if len(o.Program) > 0 && !p.real {
		p.about = "simulated" // without the hint of --on docker, which refuses a program
	}
	return p, err
}

// imageOnDocker returns the container runtime for nodes from an image.
func imageOnDocker(ref string) place {
	return place{
		name: "docker", about: "real containers of the image " + ref + " (in real time, with a real network and disk)",
		start: func(s nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartImage(s, ref)) },
		real:  true,
		kind:  &docker.Powered{},
	}
}

// serverOnDocker returns the container runtime for a server that is installed on this machine.
func serverOnDocker(s nodes.System) place {
	return place{
		name: "docker", about: fmt.Sprintf("real containers with the locally installed %s (in real time, with a real network and disk)", s.Name),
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

// where returns the runtime with that name. Its nodes come from the image if one is named, and otherwise from the system's
// server if it has one.
func where(name, image string, s nodes.System) (place, error) {
	p, err := placeNamed(name)
	if err != nil || image == "" && s.Server == nil {
		return p, err
	}
	if image == "" && p.server == nil {
		return p, badly("--on %s: %s runs only in containers; omit --on", name, s.Name)
	}
	if image == "" {
		return p.server(s), nil
	}
	if p.image == nil {
		return p, badly("--image %s cannot be used with --on %s: an image runs only in containers; omit --on", image, name)
	}
	return p.image(image), nil
}

// begin returns the function that starts a cluster: of the external program if there is one, or else of the usual nodes.
func (p place) begin(program []string) func(nodes.Spec) (labs.Cluster, error) {
	if len(program) > 0 {
		return p.program
	}
	return p.start
}

// sort returns an unstarted cluster of the type that begin would start.
func (p place) sort(program []string) labs.Cluster {
	if len(program) > 0 {
		return p.foreign
	}
	return p.kind
}

// placeNamed finds a runtime by its name.
func placeNamed(name string) (place, error) {
	var names []string
	for _, p := range places {
		if p.name == name {
			return p, nil
		}
		names = append(names, p.name)
	}
	return place{}, badly("%s", unknown("runtime", name, names))
}
