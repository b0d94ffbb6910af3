package labs

import "time"

// Work estimates the CPU time of a simulated run from its events, operations and restarts. Unlike a measurement, it is
// the same on every machine. For a run that was loaded, it counts no events.
func (run *Run) Work() time.Duration { return run.workOn(run.Cluster) }

// workOn is like [Run.Work], for a run that may still be in progress on the cluster.
func (run *Run) workOn(cluster Cluster) time.Duration {
	perEvent, perRestart := builtInEvent, startWork
	if run.Traits().policy().SystemCalls {
		perEvent, perRestart = kernelEvent, kernelRestart
	} else if run.Options.thirdParty() {
		perEvent = programEvent
	}
	work := startWork + time.Duration(len(run.History.Ops))*operationWork
	for _, w := range run.History.Windows {
		if w.Kind != "pause" {
			work += time.Duration(len(w.Down)) * perRestart
		}
	}
	if c, ok := cluster.(eventCounter); ok {
		work += time.Duration(c.Events()) * perEvent
		if run.Options.followsTraffic(run.Traits()) { // an omitted request reaches no program
			work -= time.Duration(run.omitted) * perEvent
		}
	}
	return work
}

// The weights with which [Run.Work] estimates CPU time.
const (
	startWork     = time.Millisecond
	operationWork = 15 * time.Microsecond
	builtInEvent  = 2 * time.Microsecond
	programEvent  = 60 * time.Microsecond // a node in WebAssembly
	kernelEvent   = 22 * time.Microsecond // programs on the simulated kernel
	kernelRestart = 30 * time.Millisecond
)
