package graph

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The names of the known bugs. Each bug is a branch in the code that is taken only when the bug is enabled.
const (
	lastInTheList = "last-in-the-list"
	totalsUnsaved = "aggregates-not-saved"
	oneLate       = "coordinator-one-late"
	earlyIsLost   = "early-is-lost"
	redoOnePart   = "redo-one-part"
	emptyIsWhole  = "empty-is-whole"
	zombieVertex  = "zombie-vertex"
	firstStands   = "first-path-stands"

	servesOn      = "serves-after-seal"
	staysOpen     = "snapshot-stays-open"
	seenForgotten = "seen-is-forgotten"
	takenTwice    = "resent-is-new"
	unfenced      = "unfenced"
)

var bugs = []nodes.Bug{
	{
		Name:    lastInTheList,
		About:   "recovery sorts checkpoints by name, so it takes checkpoint 8 and not 12 (Giraph 54a1a8de)",
		Refutes: []string{"B7"}, Nemesis: "kill:leader", Seeds: 5,

		Unobservable: "the job repeats more steps, but its result is correct",
	}, {
		Name:    totalsUnsaved,
		About:   "a checkpoint lacks the number of vertices (Giraph GIRAPH-296)",
		Refutes: []string{"B3"}, Nemesis: "kill:leader", Seeds: 5,
	}, {
		Name:    oneLate,
		About:   "the coordinator saves its part one step after the shards (Giraph GIRAPH-297)",
		Refutes: []string{"B3"}, Nemesis: "kill:leader", Seeds: 5,
	}, {
		Name:    earlyIsLost,
		About:   "messages that arrive before their receiver is ready are dropped (Giraph GIRAPH-46)",
		Refutes: []string{"B3", "B4"}, Nemesis: "slow", Seeds: 2,
	}, {
		Name:    redoOnePart,
		About:   "after a failure only the lost shard recomputes, and the other shards keep their newer state (Spark SPARK-23207)",
		Refutes: []string{"B3", "B5"}, Nemesis: "kill:leader", Seeds: 5,
	}, {
		Name:    emptyIsWhole,
		About:   "a part of a checkpoint that was never written is read as an empty part (GraphFrames #872)",
		Refutes: []string{"B3"}, Nemesis: "power-loss", Seeds: 5,
	}, {
		Name:    zombieVertex,
		About:   "a new edge to a dropped vertex is kept, which partly revives the vertex (JanusGraph #993)",
		Refutes: []string{"B6"}, Nemesis: "none", Seeds: 2,
	}, {
		Name:    firstStands,
		About:   "a vertex that already has a path ignores a shorter one (Neo4j graph algorithms #600)",
		Refutes: []string{"B3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    servesOn,
		About:   "a shard still serves reads for a community that it has handed over",
		Refutes: []string{"B1"}, Nemesis: "ops:move", Seeds: 3,
	}, {
		Name:    staysOpen,
		About:   "shards keep assigning timestamps at or below that of a snapshot",
		Refutes: []string{"B2"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    seenForgotten,
		About:   "a write gets a lower timestamp than one that its client has already seen",
		Refutes: []string{"B2"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    takenTwice,
		About:   "messages that are resent after a timeout are delivered twice",
		Refutes: []string{"B3", "B4"}, Nemesis: "slow", Seeds: 2,
	}, {
		Name:    unfenced,
		About:   "messages from before a job's restart are delivered if their step number matches",
		Refutes: []string{"B3", "B5"}, Nemesis: "pause", Seeds: 5,
	},
	replicated.Mistake(replicated.ReadUnapplied, "", 12, "B1"),
}
