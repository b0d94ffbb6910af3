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
	// program starts nodes that are a program of others, and foreign is the kind of such a cluster; nil where that cannot be done.
	program func(nodes.Spec) (labs.Cluster, error)
	foreign labs.Cluster
	// runnable says why a file is no program that could be one of them.
	runnable func(path string) error
	real     bool         // it takes real time, and so no two runs are the same
	kind     labs.Cluster // of its clusters: a nil one, to ask what faults it can do
	// check says why it cannot work on this machine, and of harm to links why that alone cannot; nil if it works anywhere.
	check func(context.Context) (about string, refuses func(nodes.Quality) error, err error)
	// disk reads the folder that its clusters save of one node's disk.
	disk func(folder string) ([]nodes.StoredLog, error)
	// image is the same place with nodes of an image that somebody else made; nil if it knows no images.
	image func(ref string) place
	// server is the same place with nodes that are the server of a lab's system; nil if it knows none.
	server func(s nodes.System) place
}

// places are all runtimes; the first is the default.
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
		name: "process", about: "real processes (one for each node, on real time; the lab carries their messages)",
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
				return fmt.Errorf("%s: it is compiled to WebAssembly, which the simulator runs, so leave --on out", path)
			}
			if gosim.IsProgram(path) {
				return fmt.Errorf("%s: lab build made it for the simulator, so leave --on out, or build it with go build", path)
			}
			return process.Runnable(path)
		},
		real:    true,
		kind:    &process.Own{}, // not nil, since it is closed
		foreign: (*process.Cluster)(nil),
		check:   checkProcess,
		disk:    host.ReadDisk,
	},
	{
		name: "docker", about: "real containers (a process for each node, on real time, with a real network and disk)",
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
var composePlace = place{name: "docker", about: "real containers of a compose file, on real time", real: true, kind: compose.Unstarted()}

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

// imageOnDocker is the runtime of containers with nodes of an image.
func imageOnDocker(ref string) place {
	return place{
		name: "docker", about: "real containers of the image " + ref + " (on real time, with a real network and disk)",
		start: func(s nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartImage(s, ref)) },
		real:  true,
		kind:  &docker.Powered{},
	}
}

// serverOnDocker is the runtime of containers with a server as it is installed.
func serverOnDocker(s nodes.System) place {
	return place{
		name: "docker", about: fmt.Sprintf("real containers with %s as it is installed here (on real time, with a real network and disk)", s.Name),
		start: func(s nodes.Spec) (labs.Cluster, error) { return withDisks(docker.StartServer(s)) },
		real:  true,
		kind:  &docker.Powered{},
	}
}

// withDisks is the cluster with all that can be done to it on this machine.
func withDisks(c *docker.Foreign, err error) (labs.Cluster, error) {
	if err != nil {
		return nil, err
	}
	if p := c.Powered(); p != nil {
		return p, nil
	}
	return c, nil
}

// where is the runtime of that name, with nodes of an image if one is named, and else with the server of the system if it has
// one.
func where(name, image string, s nodes.System) (place, error) {
	p, err := placeNamed(name)
	if err != nil || image == "" && s.Server == nil {
		return p, err
	}
	if image == "" && p.server == nil {
		return p, badly("--on %s: %s runs in containers alone, so leave --on out", name, s.Name)
	}
	if image == "" {
		return p.server(s), nil
	}
	if p.image == nil {
		return p, badly("--image %s --on %s: an image runs in containers alone, so give --on docker or leave it out", image, name)
	}
	return p.image(image), nil
}

// begin is how the place starts what a run asks for.
func (p place) begin(program []string) func(nodes.Spec) (labs.Cluster, error) {
	if len(program) > 0 {
		return p.program
	}
	return p.start
}

// sort is the kind of the place's clusters, for what a run asks for.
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
