package multimaster

import (
	"slices"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

// electionKind is the kind of the windows that slowElections returns.
const electionKind = "election"

// slowElections returns a window for each election during which a member's disk was slow. Raft's timeouts then grow with the
// fsyncs, so no knob bounds an election. It ends when the new leader reports it, and starts after the group's last progress.
func (j *judge) slowElections(h *history.History) (elections []history.Window) {
	type progress struct {
		at     time.Duration // of the last election, or of the first report of the entry index
		index  uint64
		leader string
	}
	last := map[string]progress{} // by group
	for i := range h.Events {
		e := &h.Events[i]
		switch b := e.Event.(type) {
		case mm.Digest:
			if p := last[b.Group]; b.Index > p.index {
				last[b.Group] = progress{e.At, b.Index, p.leader}
			}
		case raftlog.Leads:
			p := last[b.Group]
			last[b.Group] = progress{e.At, p.index, e.Node}
			if g := j.layout.Group(b.Group); g != nil && p.leader != "" {
				members := append(names(g.Voters), p.leader, e.Node)
				if start, slow := electionStart(h.Windows, members, p.at, e.At); slow {
					elections = append(elections, history.Window{Kind: electionKind, Start: start, End: e.At, Nodes: members})
				}
			}
		}
	}
	return elections
}

// electionStart returns when a group may have lost its leader between its last progress and its next election, and whether a
// member's disk was slow after that. An idle group reports no progress, so the election starts with the first fault that hit
// a member. A slow disk counts as that fault only if there is no other.
func electionStart(windows []history.Window, members []string, progress, elected time.Duration) (start time.Duration, slow bool) {
	isMember := func(id string) bool { return slices.Contains(members, id) }
	within := func(l history.Link) bool { return isMember(l.From) && isMember(l.To) }
	struck, slowFrom, slowTo := elected, elected, time.Duration(0)
	for _, w := range windows {
		switch from := max(w.Start, progress); {
		case from >= elected || w.EffectEnd() < progress:
		case w.FsyncDelay > 0 && slices.ContainsFunc(w.Nodes, isMember):
			slowFrom, slowTo = min(slowFrom, from), max(slowTo, w.EffectEnd())
		case slices.ContainsFunc(w.Down, isMember) || slices.ContainsFunc(slices.Concat(w.Cuts, w.Hurts), within):
			struck = min(struck, from)
		}
	}
	if struck == elected {
		return slowFrom, slowTo > slowFrom
	}
	return struck, slowTo > struck
}
