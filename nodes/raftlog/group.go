package raftlog

import (
	"encoding/binary"
	"fmt"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
)

const (
	maxApplyBytes       = 256 << 10 // of entries that are applied in one round
	maxUncommittedBytes = 64 << 20  // beyond this a leader drops proposals
	maxInflightBytes    = 4 << 20   // of unacknowledged entries to one follower
)

// A Group is this node's replica of one Raft group.
type Group struct {
	cfg     Config  `inspect:"-"`
	machine Machine `inspect:"-"`
	logs    *Logs   `inspect:"-"`
	timer   string  `inspect:"-"`

	id      uint64        // this member's Raft id; see peers
	rn      *raft.RawNode `inspect:"-"`
	storage *storage
	disk    disk             `inspect:"-"`
	conf    raftpb.ConfState // as of applied
	seated  uint64           // see Seated
	applied uint64

	hard    raftpb.HardState // the latest that raft has reported
	lead    uint64           // Raft id of the known leader
	leader  bool             // this member won the election of this term
	leading bool             // ... and has applied its own first entry
	dirty   bool             // in logs.dirty
	ready   bool             `inspect:"-"` // rd is between write and publish
	rd      raft.Ready       `inspect:"-"`

	proposals []raftpb.Entry          // from this host call, plus those that raft has not accepted yet
	asking    []func(nodes.Env, bool) // reads requested in this host call
	reads     []read                  // submitted to raft, in order
	lastRead  uint64

	followers []follower // tracked since this member won the election
	ticks     int        // since it won the election
	joining   uint64     `inspect:"-"` // the index that must be applied before join proposes again
	settling  uint64     `inspect:"-"` // the index that must be applied before a promotion is announced; see settle

	lastSent uint64 `inspect:"-"` // the last [Raft.Seq] that this member used
	newest   stamp  `inspect:"-"` // of the messages that leaders have sent to this member in this boot

	armed time.Duration `inspect:"-"` // the duration that the timer was set to; 0 once it has fired
	pulse any           `inspect:"-"` // the last reply to a heartbeat; see answerHeartbeat

	refused  bool     // an append was rejected since the timer last fired; see pretend
	stranger nodes.ID `inspect:"-"` // the last member of another founding that was logged

	unannounced bool `inspect:"-"` // announceVote has yet to log its line

	standby  *standby  `inspect:"-"` // not nil while the member waits; see Config.Founding
	draft    *draft    `inspect:"-"`
	download *download `inspect:"-"`

	watch  `inspect:"-"` // when to campaign
	lags   `inspect:"-"` // how slow the disks are
	growth `inspect:"-"` // when to take a snapshot
	shadow `inspect:"-"`
}

// A follower is a leader's record of another member.
type follower struct {
	id       uint64
	matched  uint64 // the highest index that it has acknowledged in this term
	sent     uint64 // the last index that was sent to it
	beaten   bool   // it has answered a heartbeat since; the next append may probe for missing entries
	answered int    // the tick at which it last answered a heartbeat

	report report `inspect:"-"` // its latest
	goal   uint64 `inspect:"-"` // of a learner: the commit index at most an election timeout ago, or 0
}

// follower returns the record of a member, and creates it if necessary.
func (g *Group) follower(id uint64) *follower {
	for i := range g.followers {
		if f := &g.followers[i]; f.id == id {
			return f
		}
	}
	g.followers = append(g.followers, follower{id: id})
	return &g.followers[len(g.followers)-1]
}

// A read is a batch of reads that share one ReadIndex.
type read struct {
	context uint64
	index   uint64 // 0 until a quorum has confirmed it
	done    []func(nodes.Env, bool)
}

// open creates the RawNode from the storage, with its snapshot counted as applied.
func (g *Group) open() {
	snap, _ := g.storage.Snapshot()
	g.applied = snap.Metadata.Index
	g.conf, g.seated = snap.Metadata.ConfState, g.applied
	g.hard, _, _ = g.storage.InitialState()
	rn, err := raft.NewRawNode(&raft.Config{
		ID:                        g.id,
		ElectionTick:              g.cfg.quorumTicks(),
		HeartbeatTick:             1,
		Storage:                   g.storage,
		Applied:                   g.applied,
		MaxSizePerMsg:             uint64(g.cfg.AppendBytes),
		MaxCommittedSizePerReady:  maxApplyBytes,
		MaxInflightMsgs:           g.cfg.AppendsInFlight,
		MaxInflightBytes:          uint64(max(maxInflightBytes, g.cfg.AppendBytes)),
		MaxUncommittedEntriesSize: maxUncommittedBytes,
		CheckQuorum:               true,
		PreVote:                   true,
		ReadOnlyOption:            raft.ReadOnlySafe,
		Logger:                    quiet{},
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
	})
	if err != nil {
		panic(fmt.Sprintf("raftlog: group %s: %v", g.cfg.Name, err))
	}
	g.rn = rn
	g.unannounced = returned(g.id) // the previous boot may have ended before the line
	g.checkMembers()
}

// step handles a message from another member. Raft keeps the slice of entries and may append to it, but does not change its
// elements. With no spare capacity, the slice can safely be shared with the sender and with duplicates of the message.
func (g *Group) step(env nodes.Env, from nodes.ID, r Raft) {
	if g.standby != nil {
		g.standby.from, g.standby.last = from, r
		return
	}
	if !g.sameFounding(env, from, r) {
		return
	}
	shared := r.Message
	g.refuseOutdatedLog(from, shared)
	if shared.To != g.id {
		g.mistaken(env, from, shared)
		return
	}
	m := *shared
	m.Entries = m.Entries[:len(m.Entries):len(m.Entries)]
	if (g.cfg.Reformats || g.cfg.Unsynced) && !g.pretend(&m) {
		return
	}
	if g.predatesBoot(&m) {
		// A live leader also lowers the commit index in its heartbeats if it has missed an acknowledgement. The reply
		// makes that leader send an append, which has its real commit index.
		if m.Type == raftpb.MsgHeartbeat {
			g.answerHeartbeat(env, &m)
		}
		return
	}
	if !g.hear(&m, r.Seq) {
		return
	}
	if r.Offer != nil && r.Offer.Index > g.hard.Commit && m.Term >= g.hard.Term { // otherwise raft ignores the data
		g.fetchFromLeader(env, from, m, *r.Offer)
		return
	}
	g.noteLag(m.From, r.lag)
	if g.ignores(env, &m) {
		return
	}
	if m.Type == raftpb.MsgHeartbeat && !r.unsettled {
		g.announceVote(env)
	}
	if m.Type == raftpb.MsgHeartbeat && g.beat(env, &m) {
		return
	}
	if g.leader && m.Type == raftpb.MsgAppResp && !m.Reject && m.Term == g.hard.Term {
		f := g.follower(m.From)
		f.matched = max(f.matched, m.Index)
	}
	if g.leader && m.Type == raftpb.MsgHeartbeatResp {
		f := g.follower(m.From)
		f.beaten, f.answered = true, g.ticks
	}
	g.noteReport(m.From, r.report)
	_ = g.rn.Step(m) // an error only means that the message is obsolete, as any message may be
	g.logs.touch(g)
}

// beat replies to a heartbeat without new information, which is the common case: it comes from the known leader in the
// current term, and has no higher commit index. Raft would send the same reply and change nothing, so it is bypassed. beat
// returns false if raft must see the heartbeat.
func (g *Group) beat(env nodes.Env, m *raftpb.Message) bool {
	if m.From != g.lead || m.Term != g.hard.Term || m.Commit > g.hard.Commit {
		return false
	}
	g.answerHeartbeat(env, m)
	return true
}

// answerHeartbeat sends raft's reply to a heartbeat of the current term. It reuses the last reply if that is the same.
func (g *Group) answerHeartbeat(env nodes.Env, m *raftpb.Message) {
	old, _ := g.pulse.(Raft)
	report, lag := g.report(), ownLag(env)
	same := old.Message != nil && old.Message.To == m.From && old.Message.Term == m.Term && old.report == report
	if !same || old.lag != lag || old.Message.Context != nil || m.Context != nil {
		reply := &raftpb.Message{Type: raftpb.MsgHeartbeatResp, To: m.From, From: g.id, Term: m.Term, Context: m.Context}
		g.pulse = Raft{Group: g.cfg.Name, Message: reply, identity: g.identity(), report: report, lag: lag}
	}
	env.Send(g.logs.peers.node(m.From), g.pulse)
}

// pretend keeps a member running after it has lost acknowledged entries, although it should no longer be a member.
// Without this, raft would panic at a commit index beyond its log, and would reject the same append in a tight loop.
// After a reformat, a leader would also answer each acknowledgement beyond its log with a snapshot, without end.
// pretend reports whether the message should be passed to raft.
func (g *Group) pretend(m *raftpb.Message) (heed bool) {
	last, _ := g.storage.LastIndex()
	ahead := g.cfg.Reformats && g.leader && m.Term == g.hard.Term && m.Index > last
	switch {
	case m.Type == raftpb.MsgHeartbeat:
		m.Commit = min(m.Commit, last)
	case m.Type == raftpb.MsgApp && m.Index > last, m.Type == raftpb.MsgAppResp && (m.Reject || ahead):
		if g.refused {
			return false
		}
		g.refused = true
	}
	return true
}

// write is the first half of handling a raft.Ready. It takes the next Ready, writes the state that must be durable, and
// sends the messages that need not wait for the disk. It reports whether a sync is needed.
func (g *Group) write(env nodes.Env) (sync bool) {
	if len(g.proposals) > 0 {
		// One proposal message yields one append message per follower, however many entries it has. Raft rejects proposals
		// during a leadership transfer, and while too many bytes are uncommitted. They are offered again at the next tick, if
		// this member still leads.
		if g.rn.Step(raftpb.Message{Type: raftpb.MsgProp, From: g.id, Entries: g.proposals}) == nil {
			g.proposals = nil
		}
	}
	if len(g.asking) > 0 {
		g.lastRead++
		g.reads = append(g.reads, read{context: g.lastRead, done: g.asking})
		g.asking = nil
		g.rn.ReadIndex(binary.BigEndian.AppendUint64(nil, g.lastRead))
	}
	if g.ready = g.rn.HasReady(); !g.ready {
		return false
	}
	g.rd = g.rn.Ready()
	rd := &g.rd
	for i := range rd.Messages {
		if m := &rd.Messages[i]; beforeSync(m.Type) {
			g.send(env, m)
		}
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		if vote := rd.HardState.Vote; vote != raft.None && (vote != g.hard.Vote || rd.HardState.Term != g.hard.Term) {
			g.voted(vote)
		}
		g.hard = rd.HardState
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		g.install(env)
		sync = true
	}
	if n := len(rd.Entries); n > 0 {
		if last, _ := g.storage.LastIndex(); rd.Entries[0].Index <= last {
			env.Reached("raft: conflicting suffix overwritten")
		}
		g.storage.append(rd.Entries)
	}
	// A commit index alone needs no record, because a leader will send it again.
	if rd.MustSync {
		g.grow(g.disk.append(g, rd.Entries))
		sync = !g.cfg.Unsynced
		g.noteWrite()
	}
	return sync
}

// publish is the second half of handling a raft.Ready, after [Group.write]. It does the work whose effects may become
// visible only after the writes are durable.
func (g *Group) publish(env nodes.Env) {
	if !g.ready {
		return
	}
	g.checkSynced()
	rd := &g.rd
	for i := range rd.Messages {
		if m := &rd.Messages[i]; !beforeSync(m.Type) {
			g.send(env, m)
		}
	}
	if rd.SoftState != nil {
		g.roles(env, rd.SoftState)
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		g.applied = rd.Snapshot.Metadata.Index
		g.setMembers(rd.Snapshot.Metadata.ConfState, g.applied)
		g.machine.Restore(g.applied, rd.Snapshot.Data)
		g.notifyWaiters(env)
	}
	for i := range rd.CommittedEntries {
		g.apply(env, &rd.CommittedEntries[i])
	}
	for i := range rd.ReadStates {
		g.confirm(&rd.ReadStates[i])
	}
	g.answer(env)
	g.rn.Advance(*rd)
	g.rd = raft.Ready{}
	g.snapshotIfDue(env)
	if g.rn.HasReady() {
		g.logs.touch(g)
	}
}

func beforeSync(t raftpb.MessageType) bool {
	return t == raftpb.MsgApp || t == raftpb.MsgHeartbeat || t == raftpb.MsgSnap
}

func (g *Group) send(env nodes.Env, m *raftpb.Message) {
	if m.Type == raftpb.MsgApp && g.leader {
		f := g.follower(m.To)
		if n := len(m.Entries); n > 0 {
			f.sent = m.Entries[n-1].Index
		} else if g.cfg.LazyCommit && (m.Index <= f.matched || m.Index == f.sent && !f.beaten) {
			return // the message carries only a commit index
		}
		f.beaten = false
	}
	g.yield(m)
	out := Raft{Group: g.cfg.Name, Message: m, identity: g.identity()}
	if beforeSync(m.Type) {
		g.lastSent++
		out.Seq = g.lastSent
	} else {
		out.lag = ownLag(env)
	}
	out.unsettled = m.Type == raftpb.MsgHeartbeat && g.unsettled(m.To)
	if m.Type == raftpb.MsgAppResp || m.Type == raftpb.MsgHeartbeatResp {
		out.report = g.report()
	}
	if m.Type == raftpb.MsgSnap {
		g.sendSnapshot(env, out)
		return
	}
	env.Send(g.logs.peers.node(m.To), out)
}

// roles handles a change of the leader, or of this member's role.
func (g *Group) roles(env nodes.Env, s *raft.SoftState) {
	g.logRole(env, s)
	g.lead = s.Lead
	switch leader := s.RaftState == raft.StateLeader; {
	case leader:
		g.leader, g.followers, g.ticks = true, nil, 0
		g.joining, g.settling = 0, 0
		env.Reached("raft: new leader")
		env.Emit(Leads{Group: g.cfg.Name, Node: env.ID(), Term: g.hard.Term})
		g.arm(env, g.cfg.Tick)
	case g.leader:
		g.leader = false
		env.Reached("raft: stepped down")
		g.follow(env)
		if g.leading {
			g.leading = false
			g.machine.Leading(env, false, g.hard.Term)
		}
		asking, reads := g.asking, g.reads
		g.asking, g.reads, g.proposals = nil, nil, nil
		for _, r := range append(reads, read{done: asking}) {
			for _, done := range r.done {
				done(env, false)
			}
		}
	}
}

func (g *Group) apply(env nodes.Env, e *raftpb.Entry) {
	g.checkNext(e)
	g.applied = e.Index
	switch {
	case e.Type != raftpb.EntryNormal:
		g.reconfigure(env, e)
	case len(e.Data) > 0:
		g.machine.Apply(env, e.Index, e.Data)
	case g.leader && !g.leading && e.Term == g.hard.Term:
		g.leading = true
		g.machine.Leading(env, true, e.Term)
	}
}

// confirm records the index at which a batch of reads may be answered. It also confirms earlier batches, which raft
// abandons if the leader becomes the only voter while they wait.
func (g *Group) confirm(s *raft.ReadState) {
	g.proves(s)
	for i := range g.reads {
		if r := &g.reads[i]; r.index == 0 && r.context <= binary.BigEndian.Uint64(s.RequestCtx) {
			r.index = s.Index
		}
	}
}

// answer completes the confirmed reads whose index is applied. Raft confirms reads in the order of their submission.
func (g *Group) answer(env nodes.Env) {
	for len(g.reads) > 0 && g.reads[0].index > 0 && g.reads[0].index <= g.applied {
		r := g.reads[0]
		g.checkAnswers(&r)
		g.reads = g.reads[1:]
		for _, done := range r.done {
			done(env, true)
		}
	}
}

// quiet is raft's logger. It drops log lines, because messages and events show the same more clearly, but keeps panics.
type quiet struct{}

func (quiet) Debug(...any)                   {}
func (quiet) Debugf(string, ...any)          {}
func (quiet) Info(...any)                    {}
func (quiet) Infof(string, ...any)           {}
func (quiet) Warning(...any)                 {}
func (quiet) Warningf(string, ...any)        {}
func (quiet) Error(...any)                   {}
func (quiet) Errorf(string, ...any)          {}
func (quiet) Fatal(v ...any)                 { panic("raft: " + fmt.Sprint(v...)) }
func (quiet) Fatalf(format string, v ...any) { panic("raft: " + fmt.Sprintf(format, v...)) }
func (quiet) Panic(v ...any)                 { panic("raft: " + fmt.Sprint(v...)) }
func (quiet) Panicf(format string, v ...any) { panic("raft: " + fmt.Sprintf(format, v...)) }
