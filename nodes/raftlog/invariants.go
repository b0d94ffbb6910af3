package raftlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"faultlab/nodes"
)

// What always holds of a member. A breach is a mistake of ours, so it panics, and says what should hold and what was seen.

// synced notes that what these have written is durable.
func synced(all []*Group) {
	for _, g := range all {
		g.disk.owes, g.loose = false, false
	}
}

// checkSynced panics if a member is about to speak while it may yet forget what that rests on.
func (g *Group) checkSynced() {
	if g.disk.owes && !g.cfg.Unsynced {
		g.broken("a member speaks once what it has written is durable: that up to record %d is not", g.disk.last)
	}
}

// checkNext panics if an entry is left out, or done again.
func (g *Group) checkNext(e *raftpb.Entry) {
	if e.Index != g.applied+1 {
		g.broken("entries are done once, one after another: %d follows %d", e.Index, g.applied)
	}
}

// checkIdle panics if a group still has something to do when its node rests, or will not be woken in its time: it would wait
// for the next message.
func checkIdle(all []*Group) {
	for _, g := range all {
		switch {
		case g.rn.HasReady():
			g.broken("nothing is left to do when a node rests")
		case len(g.asking) > 0:
			g.broken("who reads does not wait for the next message")
		case g.armed == 0, g.leader && g.armed != g.cfg.Tick:
			g.broken("a leader is woken at each of its ticks, and others in their time: the timer of this one has %v", g.armed)
		case g.leading && g.heardOf != g.lastRead && g.rn.BasicStatus().RaftState == raft.StateLeader:
			g.broken("a quorum is asked whether it is led when somebody reads: it was not for read %d", g.lastRead)
		}
	}
}

func (g *Group) broken(format string, values ...any) {
	panic(fmt.Sprintf("raftlog: group %s: ", g.cfg.Name) + fmt.Sprintf(format, values...))
}

// A shadow is what a member notes beside what it acts on.
type shadow struct {
	silence int    // looks since a leader spoke, or since this member began to wait for one
	looks   bool   // for a leader, since the timer went off
	signs   bool   // of a leader, or of one to be, since the last look
	heardOf uint64 // the last read that others were asked about
	proven  uint64 // the last read that a quorum has confirmed
	writes  int    // of entries, terms and votes in this boot
	copies  int    // snapshots in this boot
	loose   bool   // the last of them is not durable
	due     bool   // the disk is to be read
	none    bool   // the machine had no snapshot to keep when it was last asked
	wanted  bool   // a snapshot was asked for, and is not taken yet
	oldest  uint64 // the read that has waited for longest
	waited  int    // and for how many ticks
	held    bool   // raft would not take what was offered
	changes uint64 // the last change of members that was done
	counted int    // ticks as a leader
	unheard int    // ticks for which a member that came back could have had its vote
	handing int    // ticks since a transfer of leadership began
	joiner  uint64 // who asked last to be a member again
	asked   int    // the tick at which it did so first,
	again   int    // and last
}

// waits notes that this member begins to wait for a leader.
func (g *Group) waits() {
	if g.watch != (watch{}) {
		g.broken("who begins to wait has heard nothing yet: %v", g.watch)
	}
	g.silence, g.signs = 0, false
}

// sign notes what a message says of a leader.
func (g *Group) sign(m *raftpb.Message) {
	if cap(m.Entries) > len(m.Entries) {
		g.broken("what raft appends to a message's entries is seen by nobody else")
	}
	if m.To != g.id {
		g.broken("a member takes what is for it, and not what is for a former self: %v", *m) // a copy, or each message would move to the heap
	}
	if (m.Type == raftpb.MsgApp || m.Type == raftpb.MsgHeartbeat || m.Type == raftpb.MsgSnap) && m.Term >= g.hard.Term {
		g.silence, g.signs = -1, true // the next look may come at once
	}
}

func (g *Group) noteVote(vote uint64) {
	g.signs = g.signs || vote != g.hard.Vote && vote != g.id && vote != raft.None
}

// looked notes that this member looks for a leader.
func (g *Group) looked() {
	g.looks = true
	g.silence, g.signs = g.silence+1, false
}

// checkRefuses panics if a leader does not answer as one.
func (g *Group) checkRefuses() {
	if g.leader {
		g.broken("a leader lets others read")
	}
}

// checkSilence panics if a member is about to depose a leader that speaks, or still holds others back from being elected.
func (g *Group) checkSilence() {
	if lead := g.rn.BasicStatus().Lead; g.silence < looks || lead != raft.None {
		g.broken("who has heard nothing for an election time campaigns: it was %d looks, and it follows %q", g.silence, g.logs.peers.node(lead))
	}
	if g.looks && !g.cfg.NoJitter {
		g.broken("who misses a leader lets others go first for a random time")
	}
}

// checkTurn panics if a member that may lose an election tries again when others do.
func (g *Group) checkTurn(wait time.Duration) {
	if !g.cfg.NoJitter && wait == g.cfg.Election {
		g.broken("who campaigns again lets others go first for a random time")
	}
}

// noteReads notes which reads are to be confirmed.
func (g *Group) noteReads() {
	if g.heardOf == g.lastRead {
		return
	}
	note := func(context []byte) {
		if len(context) == 8 {
			g.heardOf = max(g.heardOf, binary.BigEndian.Uint64(context))
		}
	}
	for i := range g.rd.Messages {
		if m := &g.rd.Messages[i]; m.Type == raftpb.MsgHeartbeat {
			note(m.Context)
		}
	}
	for i := range g.rd.ReadStates { // where nobody else has a vote
		note(g.rd.ReadStates[i].RequestCtx)
	}
}

// proves notes that a read is confirmed.
func (g *Group) proves(s *raft.ReadState) {
	g.proven = max(g.proven, binary.BigEndian.Uint64(s.RequestCtx))
}

func (g *Group) holds() { g.held = true }

// checkOffered panics if an entry waits though raft would take it.
func (g *Group) checkOffered() {
	if len(g.proposals) > 0 && !g.held {
		g.broken("what is offered is handed on: %d entries are not", len(g.proposals))
	}
	g.held = false
}

// checkApplied panics if a change of members was passed over.
func (g *Group) checkApplied(e *raftpb.Entry) {
	if e.Type != raftpb.EntryNormal && g.changes != e.Index {
		g.broken("a change of members is done: not that in entry %d", e.Index)
	}
}

// checkAnswers panics if a read is about to be answered that no quorum has confirmed, or before its entries are done.
func (g *Group) checkAnswers(r *read) {
	if r.context > g.proven || r.index > g.applied {
		g.broken("a read is answered once it is confirmed and applied: read %d, which is of entry %d", r.context, r.index)
	}
}

// checkAnswered panics if a read waits that could be answered.
func (g *Group) checkAnswered() {
	if len(g.reads) > 0 && g.reads[0].index > 0 && g.reads[0].index <= g.applied {
		g.broken("a read is answered once it is confirmed and applied: not read %d", g.reads[0].context)
	}
}

// checkReads panics if nobody would be told that a read is confirmed.
func (g *Group) checkReads() {
	if n := len(g.reads); n == 0 || g.reads[n-1].context != g.lastRead || g.lastRead <= g.heardOf {
		g.broken("a quorum is asked anew for each read, and who reads is told: not for read %d", g.lastRead)
	}
}

// ageMost is for how many ticks a leader may owe something. One that hears no quorum has stepped down long before.
const ageMost = 60

// checkLeads panics if a leader does not do its duties. It is called at each tick.
func (g *Group) checkLeads() {
	if g.counted++; g.ticks == 1 {
		g.counted = 1
	}
	if g.ticks != g.counted {
		g.broken("a leader counts its ticks: it is at %d after %d", g.ticks, g.counted)
	}
	if !g.rn.HasReady() && len(g.conf.Voters)+len(g.conf.Learners) > 1 {
		g.broken("a leader says at each tick that it is there")
	}
	if term, _ := g.storage.Term(g.applied); term == g.hard.Term && !g.leading {
		g.broken("who has applied an entry of its own term leads: entry %d", g.applied)
	}
	if g.handing++; g.rn.BasicStatus().LeadTransferee == raft.None {
		g.handing = 0
	}
	if g.handing > ageMost {
		g.broken("a transfer ends: this one has not in %d ticks", g.handing)
	}
	g.checkQuorum()
	if g.rn.BasicStatus().RaftState == raft.StateLeader { // who steps down at this tick has forgotten what others have
		g.checkMatched()
		if g.ticks%8 == 0 { // it is seldom asked of those who cannot, and looks at its own answer
			g.CanLead(g.logs.peers.ids[g.ticks/8%len(g.logs.peers.ids)])
		}
	}
	if id := g.logs.peers.node(g.id); slices.Contains(g.conf.Voters, g.id) && g.member(g.conf.Voters, id) != g.id {
		g.broken("members are found by their names: not %s", id)
	}
	if len(g.reads) == 0 || g.reads[0].context != g.oldest {
		g.oldest, g.waited = 0, 0
	}
	if len(g.reads) > 0 {
		g.oldest = g.reads[0].context
		if g.waited++; g.waited > ageMost {
			g.broken("a read is confirmed while a quorum answers: read %d was not in %d ticks", g.oldest, g.waited)
		}
	}
	if g.unheard++; !slices.ContainsFunc(g.conf.Learners, func(id uint64) bool { return returned(id) && g.hasAll(id) }) {
		g.unheard = 0
	}
	if g.unheard > ageMost {
		g.broken("a member that came back without its disk votes once it has caught up: %v still do not", g.Learners())
	}
}

// checkQuorum panics if a leader goes on that has long been answered by no majority.
func (g *Group) checkQuorum() {
	if g.ticks <= ageMost {
		return
	}
	answer := 0
	for _, id := range g.conf.Voters {
		if id == g.id || g.ticks-g.follower(id).answered <= ageMost {
			answer++
		}
	}
	if 2*answer <= len(g.conf.Voters) && g.rn.BasicStatus().RaftState == raft.StateLeader {
		g.broken("a leader that hears no majority steps down: %d of %v have answered in %d ticks", answer, g.Voters(), ageMost)
	}
}

// checkJoins panics if a member that came back without its disk asks again and again to be one.
func (g *Group) checkJoins(id uint64) {
	if id != g.joiner || !g.leader || g.ticks < g.again || g.ticks > g.again+silentTicks {
		g.joiner, g.asked = id, g.ticks
	}
	if g.again = g.ticks; g.again-g.asked > 2*ageMost { // where links are slow it asks on though it has been taken in
		g.broken("who has lost its disk is taken in again: %s has asked for %d ticks", g.logs.peers.node(id), g.again-g.asked)
	}
}

// checkTouched panics if what was offered would wait for the next message.
func (g *Group) checkTouched() {
	if !g.dirty {
		g.broken("what is offered is done at the next Flush")
	}
}

// hasAll says whether a member lacks nothing that is committed.
func (g *Group) hasAll(id uint64) bool {
	p := g.rn.Status().Progress[id]
	return p.State == tracker.StateReplicate && p.Match >= g.hard.Commit
}

// checkCan panics if it is said of a member that it can lead, and it could not.
func (g *Group) checkCan(id uint64, can bool) {
	if !can {
		return
	}
	p, known := g.rn.Status().Progress[id] // of a leader alone
	if !known || p.IsLearner || id == g.id || p.Match+caughtUp < g.hard.Commit || g.ticks-g.follower(id).answered > silentTicks {
		g.broken("another voter can lead that answers and has nearly all: %s has %d of %d", g.logs.peers.node(id), p.Match, g.hard.Commit)
	}
}

// checkTransfer panics if leadership was asked for another member that can take it, and is not on its way to anybody; or if it
// is on its way to one that cannot. Before is whom it was on its way to until now.
func (g *Group) checkTransfer(to nodes.ID, before uint64) {
	s := g.rn.BasicStatus()
	switch on := s.LeadTransferee != raft.None; {
	case s.RaftState != raft.StateLeader:
	case !on && g.CanLead(to):
		g.broken("leadership is handed over where it is asked for and can be: not to %s", to)
	case on && before == raft.None && !g.CanLead(to):
		g.broken("leadership is handed to who can take it at once: %s cannot", to)
	}
}

// checkNeedless panics if a follower is not sent what may tell it something.
func (g *Group) checkNeedless(m *raftpb.Message, f *follower) {
	if len(m.Entries) > 0 || m.Index > f.matched && (m.Index != f.sent || f.beaten) {
		g.broken("only what a follower knows need not be sent: %v, to one that has %d", m, f.matched)
	}
}

// checkNeeded panics if a follower is told what it knows, or hears with the next entries or heartbeat.
func (g *Group) checkNeeded(m *raftpb.Message, f *follower) {
	if g.cfg.LazyCommit && len(m.Entries) == 0 && m.Index <= f.matched {
		g.broken("what is committed is told with something else: %v", m)
	}
	if g.cfg.LazyCommit && len(m.Entries) == 0 {
		if m.Index == f.sent && m.Index == f.idle {
			g.broken("who is asked what it lacks is asked again once it has answered a heartbeat: %v", m)
		}
		f.idle = m.Index
	}
}

// checkDue panics if a snapshot is taken before its time.
func (g *Group) checkDue() {
	if !g.changed && (g.applied < g.at+uint64(g.cfg.SnapshotEvery) || g.bytes < g.size) {
		g.broken("a snapshot waits for %d entries, and for as many bytes as the last one had: that at %d follows %d", g.cfg.SnapshotEvery, g.applied, g.at)
	}
}

// wants notes that a snapshot is asked for.
func (g *Group) wants() { g.wanted = true }

// checkShort panics if the log goes on without a snapshot that is due.
func (g *Group) checkShort() {
	if !g.none && (g.changed || g.wanted || g.applied >= g.at+uint64(g.cfg.SnapshotEvery) && g.bytes >= g.size) {
		g.broken("a snapshot is taken when it is due: not at %d, and the last one was at %d", g.applied, g.at)
	}
}

// checkSnapped panics if there is no durable snapshot though one was asked for.
func (g *Group) checkSnapped() {
	if (g.at < g.applied || g.loose) && !g.none {
		g.broken("a snapshot is taken when it is asked for: not at %d, and the last one was at %d", g.applied, g.at)
	}
}

// checkStranger panics if a member is taken for none.
func (g *Group) checkStranger(node nodes.ID) {
	if slices.Contains(g.Voters(), node) || slices.Contains(g.Learners(), node) {
		g.broken("%s is a member", node)
	}
}

// checkAlone panics if a member may not go though others have votes.
func (g *Group) checkAlone() {
	if n := len(g.Voters()); n > 1 {
		g.broken("the last voter alone has to stay: there are %d", n)
	}
}

// checkNear panics if a member counts as caught up that is none, or lacks much.
func (g *Group) checkNear(node nodes.ID, near bool) {
	if !near {
		return
	}
	for id, p := range g.rn.Status().Progress {
		if g.logs.peers.node(id) == node && p.State == tracker.StateReplicate && p.Match+caughtUp >= g.hard.Commit {
			return
		}
	}
	g.broken("who has caught up has nearly all that is committed: %s has not", node)
}

func (g *Group) declined(snapshot []byte) {
	if g.none = true; snapshot != nil {
		g.broken("a snapshot that there is is kept")
	}
}

// deaf is what a leader notes of a follower that answers and gets no further.
type deaf struct {
	told uint64 // what it had last said that it has
	vain int    // ticks since in which it answered, while it lacked something
	at   int    // the last of them
	idle uint64 // the entry after which it was last sent nothing, since it last answered a heartbeat
}

// vainMost is beyond chance even on a link that loses half of all messages: three in four tries fail there.
const vainMost = 100

// checkAnswer panics if a leader does not note that a follower has answered its heartbeat.
func (g *Group) checkAnswer(m *raftpb.Message) {
	if !g.leader || m.Type != raftpb.MsgHeartbeatResp {
		return
	}
	f := g.follower(m.From)
	f.idle = 0
	if !f.beaten || f.answered != g.ticks {
		g.broken("who answers a heartbeat is there: %s", g.logs.peers.node(m.From))
	}
	g.checkHears(f)
}

// checkMatched panics if a follower is taken to have more than it has said.
func (g *Group) checkMatched() {
	g.rn.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		for i := range g.followers {
			if f := &g.followers[i]; f.id == id && f.matched > p.Match {
				g.broken("a follower has what it says: %s has %d, and is taken to have %d", g.logs.peers.node(id), p.Match, f.matched)
			}
		}
	})
}

// checkHears panics if a follower answers again and again and never gets what it lacks.
func (g *Group) checkHears(f *follower) {
	last, _ := g.storage.LastIndex()
	if f.matched > f.told || f.matched >= last || g.cfg.Reformats || g.cfg.Unsynced || g.cfg.UnsyncedVote {
		f.deaf = deaf{told: f.matched}
		return
	}
	if f.at != g.ticks { // many answers can come at once, when a link is mended
		f.at = g.ticks
		f.vain++
	}
	if f.vain > vainMost {
		g.broken("a follower that answers gets what it lacks: %s has had nothing beyond %d of %d in %d heartbeats", g.logs.peers.node(f.id), f.matched, last, f.vain)
	}
}

// checkPulse panics if a heartbeat gets the answer to another one.
func (g *Group) checkPulse(m *raftpb.Message) {
	if m.From != g.lead || m.Term != g.hard.Term || m.Commit > g.hard.Commit {
		g.broken("raft sees what is new to it: not %v", *m)
	}
	if a, _ := g.pulse.(Raft); a.Message == nil || a.Message.To != m.From || a.Message.Term != m.Term || !bytes.Equal(a.Message.Context, m.Context) {
		g.broken("a heartbeat has its own answer: %v has %v", *m, a.Message)
	}
}

// checkBegun panics if a log does not begin as it must, given what came of reading it.
func (g *Group) checkBegun(env nodes.Env, err error) {
	lost := err == errDamaged || err == errFresh && env.Boot() == nodes.Replaced && !g.cfg.Reformats
	founder := err == errFresh && env.Boot() == nodes.New && g.cfg.Voters[0] == env.ID()
	switch {
	case lost && !returned(g.id):
		g.broken("who may have lost what it promised comes back as another member")
	case err != nil && !g.disk.owes:
		g.broken("what a log begins with is written")
	case founder && g.rn.BasicStatus().RaftState == raft.StateFollower:
		g.broken("the first voter of a new group campaigns at once")
	}
}

// checkOpen panics if this member and raft begin with different things.
func (g *Group) checkOpen() {
	if has := g.rn.BasicStatus().HardState; has != g.hard {
		g.broken("raft has %v, and this member %v", has, g.hard)
	}
	if g.logs.named[g.cfg.Name] != g {
		g.broken("a group is found by its name")
	}
	g.checkMembers()
}

// checkRest panics if this member has come to rest with other things than raft, or than its disk.
func (g *Group) checkRest() {
	if lead := g.rn.BasicStatus().Lead; lead != g.lead {
		g.broken("raft follows %s, and this member %s", g.logs.peers.node(lead), g.logs.peers.node(g.lead))
	}
	if g.heard != g.signs {
		g.broken("a leader that speaks, and one that has this member's vote, count as heard, and nobody else: %t, where there was a sign is %t", g.heard, g.signs)
	}
	g.looks = false
	g.checkDisk()
}

// checkMembers panics if this member takes others for members than raft does.
func (g *Group) checkMembers() {
	status := g.rn.Status()
	for _, id := range g.conf.Voters {
		if _, has := status.Config.Voters[0][id]; !has {
			g.broken("raft knows the voters: not %s", g.logs.peers.node(id))
		}
	}
	if len(g.conf.Voters) != len(status.Config.Voters[0]) || len(g.conf.Learners) != len(status.Config.Learners) {
		g.broken("raft has the members %v, and this one has %v", status.Config, g.conf)
	}
}

// checkChanged panics if a change of members has changed nothing.
func (g *Group) checkChanged(changes []raftpb.ConfChangeSingle) {
	if g.changes = g.applied; !g.changed {
		g.broken("a change of members is followed by a snapshot: new ones ignore one that they are not in")
	}
	for _, c := range changes {
		voter := slices.Contains(g.conf.Voters, c.NodeID)
		learner := slices.Contains(g.conf.Learners, c.NodeID) || slices.Contains(g.conf.LearnersNext, c.NodeID)
		if voter != (c.Type == raftpb.ConfChangeAddNode) || learner != (c.Type == raftpb.ConfChangeAddLearnerNode) {
			g.broken("a change of members is done once it is applied: %v has led to %v", c, g.conf)
		}
	}
}

// wrote and kept have the disk read at the next timer: now and then, and after the second snapshot, which replaces one.
func (g *Group) wrote() {
	if len(g.rd.Entries) > 0 && g.bytes == 0 {
		g.broken("what is written is counted, so that a snapshot comes in its time")
	}
	g.writes++
	switch g.writes {
	case 1, 4, 16, 64: // a long log of before this boot is read once, by one member of three
		g.due = g.due || len(g.disk.marks) <= 2*g.writes || g.writes == 4 && g.id%3 == 0
	}
}

func (g *Group) kept() {
	if first, _ := g.storage.FirstIndex(); g.applied+1-first > uint64(g.cfg.SnapshotEvery/2) {
		g.broken("behind a snapshot a tail is kept for those who lag, and no more: from %d to %d", first, g.applied)
	}
	g.none, g.wanted, g.loose = false, false, true
	g.copies++
	g.due = g.due || g.copies == 2 && g.id%3 == 0 // one member of three does
}

func (g *Group) installed() {
	if g.wanted = false; !g.disk.owes || len(g.disk.marks) > 0 {
		g.broken("a snapshot that was sent is written in place of all entries: that of %d is not", g.rd.Snapshot.Metadata.Index)
	}
	if g.due = true; g.at != g.rd.Snapshot.Metadata.Index {
		g.broken("a snapshot that was sent counts as the last one: that of %d does not", g.rd.Snapshot.Metadata.Index)
	}
}

// checkDisk panics if this member would not be at a restart what it is now. A disk that cannot be read says nothing of it.
func (g *Group) checkDisk() {
	due := g.due
	g.due = false
	if !due || g.cfg.Unsynced || g.cfg.UnsyncedVote || g.cfg.Reformats {
		return
	}
	if _, _, _, err := g.disk.log.Read(); err != nil {
		return
	}
	d := disk{log: g.disk.log}
	b, entries, machine, err := d.recover()
	if err == errFresh {
		return // a test's disk keeps nothing
	}
	if err != nil {
		g.broken("what was written can be read: %v", err)
	}
	if b.id != g.id || b.hard.Term != g.hard.Term || b.hard.Vote != g.hard.Vote {
		g.broken("the disk has what this member has promised, which is %v as %d: it has %v as %d", g.hard, g.id, b.hard, b.id)
	}
	if d.last != g.disk.last || !slices.Equal(d.marks, g.disk.marks) {
		g.broken("it is known where entries stand on the disk: %v up to %d, and not %v up to %d", d.marks, d.last, g.disk.marks, g.disk.last)
	}
	first, _ := g.storage.FirstIndex()
	last, _ := g.storage.LastIndex()
	snap, _ := g.storage.Snapshot()
	kept, _ := g.storage.Entries(first, last+1, math.MaxUint64)
	switch {
	case b.tail+1 != first || len(entries) != len(kept):
		g.broken("the disk has the entries from %d to %d: it has %d from %d on", first, last, len(entries), b.tail+1)
	case b.index != snap.Metadata.Index || b.term != snap.Metadata.Term || !bytes.Equal(machine, snap.Data) || b.conf.Equivalent(snap.Metadata.ConfState) != nil:
		g.broken("the disk has the snapshot of entry %d: it has that of %d", snap.Metadata.Index, b.index)
	}
	for i, e := range entries {
		if k := &kept[i]; e.Index != k.Index || e.Term != k.Term || e.Type != k.Type || !bytes.Equal(e.Data, k.Data) {
			g.broken("the disk has the entries that this member has: not %d", k.Index)
		}
	}
}

// checkHeard panics if a member that was heard to lead is not the one to ask.
func (s *Seeker) checkHeard(group string, leader nodes.ID) {
	if asked := s.Leader(group, nil, []nodes.ID{""}); asked != leader || !s.fresh[group] {
		panic(fmt.Sprintf("raftlog: group %s: who is heard to lead is asked: %s, not %s", group, leader, asked))
	}
}

// checkRotated panics if silence is not followed by another member's turn, or by that of one that was not yet asked.
func (s *Seeker) checkRotated(name string, g *Group, voters []nodes.ID, was nodes.ID, fresh bool) {
	stays := fresh || len(voters) == 1 || g != nil && g.Leader() != ""
	if is := s.Leader(name, g, voters); s.fresh[name] || stays != (is == was) {
		panic(fmt.Sprintf("raftlog: group %s: who is silent is not asked again at once: %s after %s", name, is, was))
	}
}

// checkReady panics if a member is to get its vote that has one, or lacks much.
func (g *Group) checkReady(id uint64) {
	if p, known := g.rn.Status().Progress[id]; !known || !p.IsLearner || p.State != tracker.StateReplicate || p.Match+caughtUp < g.hard.Commit {
		g.broken("a learner gets its vote when it has caught up: %s has not", g.logs.peers.node(id))
	}
}

// checkReported panics if a leader would wait for ever to hear of a snapshot that is lost.
func (g *Group) checkReported(to uint64) {
	if g.rn.Status().Progress[to].State == tracker.StateSnapshot {
		g.broken("who was sent a snapshot is asked what it has: %s is not", g.logs.peers.node(to))
	}
}
