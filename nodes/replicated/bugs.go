package replicated

import (
	"slices"

	"faultlab/nodes"
)

// Bugs that every design built on this package can have. A design lists the ones that it supports in its Bugs, with the
// guarantees that they violate: see [Mistake].
const (
	AckBeforeSync = "ack-before-sync"
	DedupInMemory = "dedup-in-memory"
	RetryAsNew    = "retry-unknown-as-new"
	RefuseUnknown = "refuse-unknown"
	ReadLocal     = "read-local-no-quorum"
	ReadUnapplied = "read-before-applied"
	LoseSessions  = "session-not-in-snapshot"
)

// sharedBugs describes each shared bug, and the faults that expose it quickly.
var sharedBugs = []nodes.Bug{
	{
		Name:    AckBeforeSync,
		About:   "a replica acknowledges log entries before it syncs them to disk",
		Nemesis: "power-loss:all",
	},
	{
		Name: DedupInMemory,
		About: "only the leader that executed a request remembers its id, " +
			"so the next leader executes a retry again (Midaz #1974)",
	},
	{
		Name:  RetryAsNew,
		About: "after a timeout, a gateway retries the request under a new id (MongoDB SERVER-48307, TiDB #26359)",
	},
	{
		Name:  RefuseUnknown,
		About: "after a timeout, a gateway reports the request as rejected, although it may have taken effect",
	},
	{Name: ReadLocal, About: "a gateway reads from its local replica without confirmation from a quorum (VoltDB 6.3)"},
	{
		Name:  ReadUnapplied,
		About: "a replica gets a read index from the leader, but replies before it has applied the log up to that index",
	},
	{
		Name:    LoseSessions,
		About:   "snapshots omit the client sessions, so a replica that restores a snapshot executes a retry again",
		Nemesis: "restart-all,kill,lost-reply",
	},
}

// Mistake returns one of the shared bugs, for a design's list of bugs. The parameter refutes names the guarantees that
// the bug violates in that design, and seeds is the number of seeds within which it is caught. nemesis names the faults
// that expose the bug; "" selects its default faults.
func Mistake(name, nemesis string, seeds int, refutes ...string) nodes.Bug {
	b := sharedBugs[slices.IndexFunc(sharedBugs, func(b nodes.Bug) bool { return b.Name == name })]
	if nemesis != "" {
		b.Nemesis = nemesis
	}
	b.Seeds, b.Refutes = seeds, refutes
	return b
}
