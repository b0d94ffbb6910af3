package nemesis

import (
	"context"
	"time"

	"faultlab/nodes"
)

// This file defines the capabilities of a runtime, one small interface each. A Kind requires those it needs, and a runtime
// implements those it supports. Faults may be injected and healed at any time, for nodes in any state. Healing is idempotent.

// Limited is implemented by a cluster that cannot always inject the faults that it has methods for, for example on a
// machine without FUSE.
type Limited interface {
	// Obstacle returns why f cannot be injected and what the user can do about it, or "" if it can be injected.
	Obstacle(f Fault) string
}

// Links is a cluster whose links can be degraded, each direction separately.
type Links interface {
	// Degrade degrades the links until heal is called. Faults on one link add up (see nodes.Quality).
	Degrade(ctx context.Context, links []nodes.Link, q nodes.Quality) (heal func(context.Context) error, err error)
}

// A packetCounter is a cluster that counts the traffic on its links.
type packetCounter interface {
	// Packets returns the number of messages or packets that each link has carried, including those that a fault has
	// dropped. It omits the links that the cluster cannot observe. A cluster may start to count only at the first call.
	Packets() map[nodes.Link]uint64
}

// A linkRefuser is a cluster that cannot inject every network fault, for example for lack of a kernel feature.
type linkRefuser interface {
	// Refuses returns why q cannot be applied to the links, or "" if it can.
	Refuses(links []nodes.Link, q nodes.Quality) string
}

// LateCopies is a cluster whose Links can deliver a message again seconds later; see nodes.Quality.LatePerMille.
type LateCopies interface {
	// DropLateCopies discards the copies that have not arrived yet.
	DropLateCopies()
}

// Opaque is a cluster of third-party nodes, whose byte streams lab cannot split into messages. Its Links can be cut, slowed and
// made to lose packets, but faults cannot target individual messages.
type Opaque interface {
	Links
	Opaque()
}

// Processes is a cluster whose nodes can be killed and booted. A killed node keeps all that it wrote, synced or not.
type Processes interface {
	Kill(ctx context.Context, id nodes.ID) error
	Boot(ctx context.Context, id nodes.ID) error // no-op if it runs
}

// Together is a cluster that can kill and boot several nodes concurrently. A runtime needs it if doing so sequentially is so
// slow that the first node would be back before the last is killed.
type Together interface {
	KillAll(ctx context.Context, ids []nodes.ID) error
	BootAll(ctx context.Context, ids []nodes.ID) error
}

// Pauses is a cluster whose nodes can be paused. A paused node handles nothing: its timers fire late and its messages wait.
type Pauses interface {
	Pause(ctx context.Context, id nodes.ID) error
	Resume(ctx context.Context, id nodes.ID) error // no-op if it is not paused
}

// Starves is implemented by a cluster that can starve its programs of CPU time.
type Starves interface {
	// Starve holds back goroutines of these nodes until relieve is called. It kills nothing.
	Starve(ids []nodes.ID, s nodes.Starvation) (relieve func(), err error)
}

// Stops is implemented by a cluster that can shut its programs down gracefully.
type Stops interface {
	// Stop sends a node its stop signal and returns. The node is killed if it still runs after its grace period.
	Stop(ctx context.Context, id nodes.ID) error
}

// Power is a cluster whose nodes can lose power. They die at the same instant, and every byte not covered by a completed sync
// is lost or torn. Processes.Boot restarts them.
type Power interface {
	PowerLoss(ctx context.Context, ids []nodes.ID) error
}

// Clocks is a cluster whose clocks can be skewed. After Skew, the node's Env.Now is offset ahead of true time and runs driftPPM
// parts per million fast. Zero for both resets the clock.
type Clocks interface {
	Skew(ctx context.Context, id nodes.ID, offset time.Duration, driftPPM int) error
}

// A skewVerifier is a cluster whose programs may bypass a skewed clock. Such a clock fault has no effect.
type skewVerifier interface {
	// SkewSeen reports whether a program of the node read the skewed clock. It is called after the heal.
	SkewSeen(id nodes.ID) bool
}

// Disks is a cluster whose disks can fail.
type Disks interface {
	// Damage damages the disk of a node. A form that corrupts stored data (nodes.DamageForm.Stored) applies immediately, to a
	// node that is down, and is an error if there is no synced data. Its heal does nothing, because only the system can repair
	// the data. The other forms last until heal, and may start while the node runs. A node whose Sync fails stops and loses its
	// unsynced data; Processes.Boot restarts it.
	Damage(ctx context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error)
}

// A damageRefuser is a cluster that supports only some forms of disk damage.
type damageRefuser interface {
	// Spoils returns why this form of damage cannot be injected, or "" if it can.
	Spoils(form nodes.DamageForm) string
}

// Wipes is a cluster that can erase a node's disk, which also kills the node. Processes.Boot restarts it as a new member with
// the old name. It boots as nodes.Replaced or nodes.Empty until it has synced a write.
type Wipes interface {
	Wipe(ctx context.Context, id nodes.ID) error
}

// Builds is a cluster whose nodes can switch programs. From its next boot, the node runs the program at path, or its original
// program if path is empty. Use returns an error if path is not a runnable program.
type Builds interface {
	Use(ctx context.Context, id nodes.ID, path string) error
}

// Clients injects faults into the workload's clients. In each method, the parameter near selects the clients in the
// same zone and region as the given nodes, and the result who lists the affected clients. Healing is idempotent.
type Clients interface {
	// Crash aborts the clients' current requests, with unknown outcome, and stops them from sending more.
	Crash(near []nodes.ID) (who []nodes.ID, heal func())
	// Duplicate makes these clients submit each request to two members at once, and take the first reply.
	Duplicate(near []nodes.ID) (who []nodes.ID, heal func())
}

// Watched is implemented by a cluster whose messages and disk writes can be observed. The cluster calls f before each
// message or write takes effect. The argument named what is the body of a message, or a nodes.Write, in which case the
// sender and the receiver are the same node. Clients appear as nodes.Clients. f may inject faults, even into the acting
// node. Watch(nil) stops the calls.
type Watched interface {
	Watch(f func(from, to nodes.ID, what any))
}
