package spelling

// The names of the signals for which an operator waits. Nodes and the engine report them as steps.
const (
	// AdminDone is the step at which a node acknowledges an admin operation of the nemesis, or its undo.
	AdminDone = "admin-done"
	// Rejoining is the probe at which a node that lost its disk starts as a learner.
	Rejoining = "raft: rejoining without a disk"
	// Rejoined is the probe at which a node that lost its disk has announced its vote in each of its groups.
	Rejoined = "raft: voter again in all groups"
)
