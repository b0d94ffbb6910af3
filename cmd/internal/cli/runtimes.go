package cli

import (
	"context"
	"fmt"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/cluster/sim"
)

// The names of the runtimes.
const (
	onSim     = "sim"
	onProcess = "process"
	onDocker  = "docker"
)

// A nodeRuntime is an environment in which nodes can run.
type nodeRuntime struct {
	name        string
	about       string // the first line of a run's output
	start       func(nodes.Spec) (labs.Cluster, error)
	real        bool         // it uses real time, so runs are not reproducible
	kind        labs.Cluster // an unstarted cluster, whose type shows which faults are supported
	programKind labs.Cluster // like kind, for the nodes of --bin; nil if the runtime has none
	// check returns an error if the runtime does not work on this machine. It is nil if the runtime works everywhere.
	check func(context.Context) (runtimeCheck, error)
	// disk reads the saved disk of one node from a folder.
	disk func(folder string) ([]nodes.StoredLog, error)
}

// runtimes lists all runtimes. The first is the default.
var runtimes = []nodeRuntime{
	{
		name: onSim, about: "simulated (--on docker for real containers)",
		start: starter(sim.Start), kind: &sim.Cluster{}, programKind: &guest.Cluster{}, disk: sim.ReadDisk,
	},
	{
		name: onProcess, about: "real processes (one per node, in real time; lab routes their messages)",
		start: starter(process.StartOwn), kind: &process.Own{}, programKind: (*process.Cluster)(nil),
		real: true, check: checkProcess, disk: host.ReadDisk,
	},
	{
		name: onDocker, about: "real containers (one per node, in real time, with a real network and disk)",
		start: starter(docker.Start), kind: (*docker.Cluster)(nil),
		real: true, check: checkDocker, disk: host.ReadDisk,
	},
}

// starter converts the start function of a runtime. After an error, the cluster is a nil interface.
func starter[C labs.Cluster](start func(nodes.Spec) (C, error)) func(nodes.Spec) (labs.Cluster, error) {
	return func(spec nodes.Spec) (labs.Cluster, error) {
		c, err := start(spec)
		if err != nil {
			return nil, err
		}
		return c, nil
	}
}

// runnableAsProcess returns an error if the file at path is not a native program.
func runnableAsProcess(path string) error {
	if guest.IsProgram(path) {
		return fmt.Errorf("%s is WebAssembly, which runs only in the simulator; omit --on", path)
	}
	if gosim.IsProgram(path) {
		return fmt.Errorf("%s: lab build made it for the simulator; omit --on, or build it with go build", path)
	}
	return process.Runnable(path)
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

// runtimeNamed finds a runtime by its name.
func runtimeNamed(name string) (nodeRuntime, error) {
	for _, p := range runtimes {
		if p.name == name {
			return p, nil
		}
	}
	return nodeRuntime{}, usage.Errorf("%s", usage.Unknown("runtime", name, runtimeNames()))
}

func runtimeNames() []string {
	var names []string
	for _, p := range runtimes {
		names = append(names, p.name)
	}
	return names
}
