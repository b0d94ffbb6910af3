package replicated

import (
	"io"

	"faultlab/nodes"
)

// This file names the optional methods that a design's types may have.

// A checkedState is a [State] that checks its invariants after each entry. Holds panics if an invariant is violated.
type checkedState interface{ Holds() }

// A checksummedState is a [State] that computes its own checksum, so that it need not be serialized for each digest.
type checksummedState interface{ Sum() uint64 }

// An indexedState is a [State] that receives the log index before an entry is applied or a snapshot is loaded.
type indexedState interface{ At(index uint64) }

// A copyingState is a [State] with data outside its snapshots, which it copies from other members.
type copyingState interface{ Complete() bool }

// A leadingState is a [State] with leader-only logic. Lead is called when the member starts to lead.
type leadingState interface {
	Lead(nodes.Env, *Lead) Leader
}

// An applyObserver is a [Leader] that is notified after each entry is applied.
type applyObserver interface{ Applied(nodes.Env) }

// A booter is the unreplicated part of a node (see Design.Beside), if it examines the disk at each boot, before any
// Raft log is read.
type booter interface{ Boot(nodes.Env) }

// A digestEvent is an event that reports a state's checksum: a [StateDigest], or a result of Design.Digest.
type digestEvent interface{ Told() StateDigest }

// A sized value is a [State], or the unreplicated part of a node, that reports the approximate size of its data.
type sized interface{ Bytes() int }

// A freezingState is a [Saver] whose snapshots can be written in the background.
type freezingState interface {
	Freeze(sessions []Session) func(io.Writer)
}
