// Package raftlog implements replicated logs. A node can run many Raft groups, each of which applies the same entries in the
// same order to a [Machine] on every member. The package has effects only through [nodes.Env], so it runs in every runtime.
// It does not interpret entries.
//
// It is built on the RawNode of go.etcd.io/raft/v3, with PreVote, CheckQuorum and ReadIndex. It adds the parts that the
// library leaves to its user:
//   - elections driven by Env timers (the library takes its own timeouts from crypto/rand, so only leaders are ticked);
//   - timeouts that grow while fsyncs are slow;
//   - a disk format, snapshots and compaction;
//   - the transfer of a snapshot in parts;
//   - one disk sync for all groups of a node;
//   - linearizable reads;
//   - members that come back without their disk.
//
// The package does not forward proposals to the leader, retry them, or detect duplicates, because only the caller knows what
// its entries mean. It reads no clock: safety depends only on durable state, and liveness on timers.
package raftlog

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
	"faultlab/nodes/internal/founding"
)

// ErrorPrefix starts the text of an error from a proposal or a membership change. A checker uses it to find such an
// error in a reply to a client.
const ErrorPrefix = "raftlog: "

// ErrNotLeader is returned when an operation needs the leader and this member is not the leader.
var ErrNotLeader = errors.New(ErrorPrefix + "not the leader")

// A Config describes one group. All members are given the same one.
type Config struct {
	Name string // unique within the cluster ("A1"), without "/"; also the name of its log on disk

	// Voters are the initial members. They matter only at the first boot; afterwards the log determines the membership. The
	// first voter campaigns immediately at its first boot, so it usually leads a new group.
	Voters []nodes.ID

	Tick     time.Duration // a leader's heartbeat interval
	Election time.Duration // a follower campaigns after this long without a leader, plus a random delay

	// QuorumTimeout is the interval at which a leader checks that a quorum has answered, and steps down if none has. It also
	// limits a leadership transfer, so it must be several round trips. It is at least 10 ticks.
	QuorumTimeout time.Duration

	AppendBytes     int // bytes of entries in one append message; 256 KiB if it is 0
	AppendsInFlight int // unacknowledged append messages to one follower; 256 if it is 0
	PartBytes       int // bytes of a snapshot in one message; 256 KiB if it is 0
	CatchUpEntries  int // committed entries that a member may lack to become a voter or the leader; 64 if it is 0

	// SnapshotEvery is the number of applied entries between snapshots, 1000 if it is 0. A snapshot also waits until the log
	// has grown by the size of the previous snapshot, so that a large state does not raise the cost per entry (Ongaro's
	// thesis, section 5.1.3). Fewer entries suffice if they hold 16 MiB.
	SnapshotEvery int

	// LazyCommit sends the commit index to followers with the next entries or the next heartbeat, and not immediately. They
	// then apply entries up to a tick later, and an entry needs half as many messages.
	LazyCommit bool

	// Founding lets package replicated decide whether a member with an empty log is new or has lost its disk. Other
	// callers leave it nil, and the member then follows [nodes.Env.Boot].
	Founding *founding.Control

	// NoJitter enables a bug: candidates wait exactly the election timeout instead of a random time, so they split the
	// vote repeatedly. The masters of YugabyteDB 1.1.9 had this bug.
	NoJitter bool
	// UnsyncedVote is a bug: the term and the vote are never written, so a restarted member has forgotten them and may vote
	// twice in one term.
	UnsyncedVote bool
	// Unsynced is a bug: writes are not synced before the messages that depend on them are sent.
	Unsynced bool
	// Reformats is a bug: a member that lost its disk starts again under its old Raft id, and votes with it.
	Reformats bool
}

// quorumTicks returns QuorumTimeout in ticks.
func (c *Config) quorumTicks() int { return max(10, int((c.QuorumTimeout+c.Tick-1)/c.Tick)) }

// A Machine is the state machine that a group replicates. Its methods are called only from within calls to [Logs] and
// [Group]. Every member applies the same entries in the same order.
//
// A Machine with a large state should also have the method
//
//	Freeze() (write func(io.Writer), saved func(nodes.Env))
//
// write is called later, possibly in another goroutine, and writes the bytes that Snapshot would have returned at the
// time of Freeze. saved is called once those bytes have replaced the log. If write is nil, Snapshot is used.
//
// A Machine that copies data from other members after Restore should also have the method
//
//	Complete() bool
//
// It reports whether the Machine has that data on disk. A learner gets no vote until then. Complete is called for each
// reply to the leader, so it must be fast.
type Machine interface {
	// Apply executes a committed entry. Entries are applied in order and once per boot; after a restart they are applied
	// again from the last snapshot on. The effect on the state must depend only on the state, index and data. Apply may keep
	// data but must not modify it, because other members can share the same bytes.
	Apply(env nodes.Env, index uint64, data []byte)
	// Snapshot returns the whole state as of the last Apply. It may return nil if it has no state to save now, and is then
	// called again after the next entries. The result is never modified.
	Snapshot() []byte
	// Restore replaces the state with a snapshot taken at index, either at a restart or because the leader sent it. It must
	// not modify data.
	Restore(index uint64, data []byte)
	// Leading reports a change of leadership. With true, this member now leads in the given term, and has applied all
	// earlier committed entries. With false, it no longer leads. Calls with true and false alternate, except across a
	// crash.
	Leading(env nodes.Env, leading bool, term uint64)
}

// Logs holds the groups of one node. At each boot, a node creates it with [New], adds its groups, and then passes every
// Start, Receive and Wake to it.
type Logs struct {
	groups []*Group
	named  map[string]*Group
	peers  peers

	dirty, spare []*Group // groups with pending work, in the order in which they were touched
	flushing     bool
}

// New returns Logs without groups.
func New() *Logs { return &Logs{named: map[string]*Group{}} }

// Add makes this node a member, or a possible member, of a group. It must be called before Start, and names must be unique.
func (l *Logs) Add(cfg Config, m Machine) *Group {
	cfg.SnapshotEvery = cmp.Or(max(cfg.SnapshotEvery, 0), 1000)
	cfg.AppendBytes = cmp.Or(max(cfg.AppendBytes, 0), 256<<10)
	cfg.AppendsInFlight = cmp.Or(max(cfg.AppendsInFlight, 0), 256)
	cfg.PartBytes = cmp.Or(max(cfg.PartBytes, 0), 256<<10)
	cfg.CatchUpEntries = cmp.Or(max(cfg.CatchUpEntries, 0), 64)
	if l.named[cfg.Name] != nil || cfg.Tick <= 0 || cfg.Election <= 0 || len(cfg.Voters) == 0 {
		panic("raftlog: group " + cfg.Name + " already exists, or its Config lacks Tick, Election or Voters")
	}
	g := &Group{cfg: cfg, machine: m, logs: l, timer: timerPrefix + cfg.Name}
	if cfg.Founding != nil {
		g.bind(cfg.Founding)
	}
	l.groups = append(l.groups, g)
	l.named[cfg.Name] = g
	return g
}

// Group returns the group of that name, or nil.
func (l *Logs) Group(name string) *Group {
	if len(l.groups) > 16 {
		return l.named[name]
	}
	for _, g := range l.groups { // a short scan is faster than the map
		if g.cfg.Name == name {
			return g
		}
	}
	return nil
}

// Start reads each group's log, restores its machine from the last snapshot, and sets its timer. Entries committed after that
// snapshot are applied once a leader has sent its commit index.
func (l *Logs) Start(env nodes.Env) {
	l.peers = newPeers(env.Topology())
	// A killed process may have left unsynced writes in any log. The node must not act on them until they are durable.
	sync := env.Boot() == nodes.Restart
	for _, g := range l.groups {
		sync = g.start(env) || sync
		l.touch(g)
	}
	if sync {
		makeDurable(env, l.groups)
	}
	l.Flush(env)
}

// makeDurable syncs the disk, and with it all writes of these groups.
func makeDurable(env nodes.Env, groups []*Group) {
	env.Disk().Sync()
	synced(groups)
}

// Receive handles a message if it belongs to this package, and reports whether it did.
func (l *Logs) Receive(env nodes.Env, m nodes.Message) bool {
	switch b := m.Body.(type) {
	case Raft:
		if g := l.Group(b.Group); g != nil && b.Message != nil {
			g.step(env, m.From, b)
		}
	case raftFetch:
		if g := l.Group(b.Group); g != nil && l.peers.places[m.From] != 0 {
			g.servePart(env, m.From, b)
		}
	case raftPart:
		if g := l.Group(b.Group); g != nil {
			g.receivePart(env, b)
		}
	case Rejoin:
		if g := l.Group(b.Group); g != nil {
			g.join(m.From, b.Raft)
		}
	default:
		return false
	}
	l.Flush(env)
	return true
}

// The name of a timer is timerPrefix, the name of a group, and possibly one of the suffixes.
const (
	timerPrefix = "raft/"
	draftTimer  = "/draft"
	fetchTimer  = "/fetch"
)

// Wake handles a timer if it belongs to this package, and reports whether it did. Those timers start with "raft/".
func (l *Logs) Wake(env nodes.Env, timer string) bool {
	name, ok := strings.CutPrefix(timer, timerPrefix)
	if !ok {
		return false
	}
	if g := l.Group(name); g != nil {
		g.wake(env)
		l.touch(g)
	} else if g := l.Group(strings.TrimSuffix(name, draftTimer)); g != nil {
		g.pollDraft(env)
	} else if g := l.Group(strings.TrimSuffix(name, fetchTimer)); g != nil {
		g.retryParts(env)
	}
	l.Flush(env)
	return true
}

// Flush submits the pending proposals, and then writes, sends and applies until no group has work left. The owner calls it at
// the end of each of its own Receive and Wake calls, so that everything in the call shares one write and one sync. It is not
// needed within Receive and Wake of Logs, or within a Machine's methods.
//
// Each round writes for all groups, syncs once, and then sends and applies. Sync returns before the data is durable, and
// RawNode.Advance immediately counts the member's own append or vote as stable. This is still safe. Every consequence of
// counting it (a message with a new commit index, leading with that vote, a reply of the machine, an event) is sent after the
// Sync, and so leaves the node only once the data is durable. If the node dies earlier, nothing that depends on the data has
// been observed.
//
// A leader's appends and heartbeats need not wait for its own disk, and are sent before the sync of the same round (Ongaro's
// thesis, section 10.2.1). Anything that depends on an earlier round already waits for that round's sync.
func (l *Logs) Flush(env nodes.Env) {
	if l.flushing {
		return
	}
	l.flushing = true
	for len(l.dirty) > 0 {
		batch := l.dirty
		l.dirty = l.spare[:0]
		sync := false
		for _, g := range batch {
			g.dirty = false
			sync = g.write(env) || sync
		}
		if sync {
			makeDurable(env, batch)
		}
		for _, g := range batch {
			g.publish(env)
		}
		l.spare = batch
	}
	l.flushing = false
	checkIdle(l.spare)
}

func (l *Logs) touch(g *Group) {
	if !g.dirty {
		g.dirty = true
		l.dirty = append(l.dirty, g)
	}
}

// Propose submits an entry, which is sent at the next Flush. During a Transfer, the entry waits until the transfer has
// failed. An accepted entry is not lost as long as this member leads. If the member stops leading, the entry may be lost or
// may be applied much later; only Apply shows which. data must not be empty, and must not be modified afterwards.
func (g *Group) Propose(env nodes.Env, data []byte) error {
	switch {
	case len(data) == 0:
		return errors.New(ErrorPrefix + "an entry may not be empty")
	case !g.leader:
		return ErrNotLeader
	}
	g.proposals = append(g.proposals, raftpb.Entry{Data: data})
	g.logs.touch(g)
	return nil
}

// Read performs a linearizable read (ReadIndex, Ongaro's thesis, section 6.4). It calls done with true once a quorum has
// confirmed that this member led when Read was called, and the member has applied every entry that was committed by then.
// done may then read the machine. Read calls done with false, possibly immediately, if this member does not lead or stops
// leading first.
func (g *Group) Read(env nodes.Env, done func(env nodes.Env, ok bool)) {
	if !g.leader {
		done(env, false)
		return
	}
	g.asking = append(g.asking, done)
	g.logs.touch(g)
}

// Leader returns the leader as far as this member knows, or "" if it knows none.
func (g *Group) Leader() nodes.ID { return g.logs.peers.node(g.lead) }

// Leading reports whether this member leads and has applied all entries committed before its term.
func (g *Group) Leading() bool { return g.leading }

// Term returns the highest term that this member has seen.
func (g *Group) Term() uint64 { return g.hard.Term }

// Holders returns the voters that are known to have the entry at index on disk: the leader itself, and the followers that
// acknowledged the entry in this term. It returns nil unless this member leads. The leader's own copy is durable after the
// next Sync, which its messages also wait for.
func (g *Group) Holders(index uint64) []nodes.ID {
	if !g.leader {
		return nil
	}
	var ids []uint64
	if last, _ := g.storage.LastIndex(); last >= index {
		ids = append(ids, g.id)
	}
	for _, f := range g.followers {
		if f.matched >= max(index, 1) && slices.Contains(g.conf.Voters, f.id) {
			ids = append(ids, f.id)
		}
	}
	return g.names(ids)
}

// Kept returns how many entries this member keeps in memory or on disk: those since the last snapshot, and a tail for slow
// followers. It returns 0 before Start.
func (g *Group) Kept() int {
	if g.storage == nil {
		return 0
	}
	first, _ := g.storage.FirstIndex()
	last, _ := g.storage.LastIndex()
	return max(int(last+1-first), len(g.disk.marks))
}

// Applied returns the index of the last entry that the machine's state contains.
func (g *Group) Applied() uint64 { return g.applied }

// Transfer hands the leadership to another voter, which is brought up to date first. It does nothing if this member does not
// lead, or if the other voter is not ready: see CanLead. A transfer is abandoned after Config.QuorumTimeout, and until then
// further calls do nothing.
func (g *Group) Transfer(env nodes.Env, to nodes.ID) {
	if g.rn.BasicStatus().LeadTransferee == raft.None && g.CanLead(to) {
		g.rn.TransferLeader(g.member(g.conf.Voters, to))
		g.logs.touch(g)
	}
}

// CanLead reports whether another voter could take over immediately: it has caught up, and has replied recently. It returns
// false unless this member is the leader.
func (g *Group) CanLead(node nodes.ID) bool {
	id := g.member(g.conf.Voters, node)
	if !g.leader || id == raft.None || id == g.id {
		return false
	}
	silent := g.ticks - g.follower(id).answered
	return silent <= g.cfg.quorumTicks()*2/5 && g.CaughtUp(node)
}
