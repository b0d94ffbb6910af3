package labs

import (
	"context"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/coverage"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file declares the optional capabilities of a [Cluster]. The engine detects each one with a type assertion.
// The capabilities for injecting faults are in nemesis/target.go.

// A carrier is a Cluster that counts the messages that nodes have sent to other nodes.
type carrier interface {
	Carried() uint64
}

// An eventCounter is a simulated cluster that counts the events that it has processed; see [Run.Work].
type eventCounter interface{ Events() uint64 }

// A powerLossCounter is a simulated cluster that counts the power losses of its nodes, and those that discarded data.
type powerLossCounter interface {
	PowerLosses() (all, discarding int)
}

// An ext4Observer is a simulated cluster that notices when a program relies on ext4; see [Activity].
type ext4Observer interface{ RelianceOnExt4() string }

// A reseeder is a simulated cluster whose random generators can be reseeded during a run; see [Branch].
type reseeder interface{ Reseed(seed uint64) }

// An interruptible cluster stops waiting for its nodes when the run is interrupted.
type interruptible interface {
	// Within gives the cluster the context of the run. It is called once, before the warm-up.
	Within(ctx context.Context)
}

// A poster is a real-time cluster, on which it takes time to inject or heal a fault. The timers of After wait
// meanwhile.
type poster interface {
	// Post calls f at the given cluster time, even while a fault is being injected or healed.
	Post(at time.Duration, f func())
}

// A lateListener is a cluster that can deliver a reply after its request has timed out.
type lateListener interface {
	// OnLateReply sets the function that gets such a reply, for the requests that Call sends from now on.
	OnLateReply(late func(reply any))
}

// A callCanceler is a cluster in which a client's call blocks its later calls.
type callCanceler interface {
	// CancelCalls ends the unanswered calls of a client. Their callbacks are never called.
	CancelCalls(client nodes.ID)
}

// A stallReporter is a real-time cluster that detects when the machine is too busy for its event loop or a node.
type stallReporter interface {
	// Stalls returns the start and end of each period in which the machine was too busy, sorted by time.
	Stalls() [][2]time.Duration
}

// A diskSaver is a cluster that can copy the disks of its nodes into the run folder.
type diskSaver interface {
	// SaveDisks writes the files of each node to dir/ID/disk. It is called after Close.
	SaveDisks(dir string) error
}

// A diskMeasurer is a cluster that can measure the files of its node programs; see Lab.Internal.MeasuresDisks.
type diskMeasurer interface {
	// DiskSize returns the total size of a node's files and of their names, in bytes, or 0 if no file has data.
	// ok is false if the files cannot be measured.
	DiskSize(id nodes.ID) (bytes int64, ok bool)
}

// A logReader is a cluster whose simulated disks can be read while the nodes run.
type logReader interface {
	Stored(id nodes.ID) []nodes.StoredLog
}

// A nodeReader is a cluster whose nodes run in lab's own memory.
type nodeReader interface {
	// Node returns nil if the node is down.
	Node(id nodes.ID) nodes.Node
}

// A linkRefuser is a cluster that cannot inject every network fault, for example for lack of a kernel feature.
type linkRefuser interface {
	// Refuses returns why q cannot be applied to the links, or "" if it can.
	Refuses(links []nodes.Link, q nodes.Quality) string
}

// A restarter is a cluster whose servers may exit by themselves. They are started again when the faults end.
type restarter interface {
	nemesis.Together
	Exited() []nodes.ID
}

// A supervisor is a cluster that watches its servers during the recovery phase, and may repair them.
type supervisor interface {
	// Supervise is polled with the history so far and Lab.Writes. If it returns the event of a repair, the phase starts
	// again. The phase ends early only if the servers are stable.
	Supervise(context.Context, *history.History, func(*history.Op) bool) (repair any, stable bool, err error)
}

// A demandObserver is a Workload whose requests depend on the demands of the run.
type demandObserver interface {
	// Demand is called before the first request.
	Demand(d Demands)
}

// A healObserver is a Workload whose final reads depend on the time of the last heal.
type healObserver interface {
	// Healed is called when the recovery phase starts, unless the run had no fault.
	Healed(at time.Duration)
}

// A lossObserver is a Workload that adapts to a permanent loss, as an operator who follows the design's procedure does.
type lossObserver interface {
	// Lost is called when nodes are killed permanently; see nemesis.Fault.Permanent. The losses of user-defined faults
	// are reported when the recovery phase starts.
	Lost(ids []nodes.ID)
}

// An instrumented cluster reports the code coverage of its nodes.
type instrumented interface {
	// Coverage returns nil if the nodes have no coverage counters. It may be called after Close.
	Coverage() *coverage.Profile
}

// A checkpointer is a cluster that records periodic hashes of the run, which show where a replay diverges.
type checkpointer interface{ Checkpoints() nodes.Checkpoints }

// An incompleteKernel is a cluster whose simulated kernel lacks some system calls.
type incompleteKernel interface {
	// UnsupportedUse and UnsupportedCalls return the values for the fields of [Run]. They may be called after Close.
	UnsupportedUse() string
	UnsupportedCalls() []nodes.UnsupportedCall
}

// A traceSourcer is a cluster that names its [trace.Source].
type traceSourcer interface{ TraceSource() string }
