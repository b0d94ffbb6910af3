package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// maxLabel is the length of Step.Label, in characters.
const maxLabel = 48

// step generates the text for a [draft], and returns the finished [Step].
func (s *slice) step(d *draft) Step {
	h := d.head()
	st := Step{At: h.At, Kind: NodeStep, Lanes: lanesOf(d.heads, nodeOf), Site: h.Site}
	for _, e := range slices.Concat(d.heads, d.others) {
		st.Events = append(st.Events, e.ID)
	}
	slices.Sort(st.Events)
	st.Events = slices.Compact(st.Events)
	who := s.list(st.Lanes) + spread(h.At, d.heads[len(d.heads)-1].At)
	does := func(singular, plural string) string { return who + " " + verb(st.Lanes, singular, plural) }
	switch h.Kind {
	case trace.Invoke:
		s.wordRequest(&st, d)
	case trace.Return:
		s.wordResult(&st, d, h)
	case nodes.ActionSend:
		if s.endsOperation(h) {
			s.wordResult(&st, d, s.byIndex[h.Op].end)
		} else {
			s.wordMessage(&st, d)
		}
	case nodes.ActionWrite:
		s.wordWrite(&st, d, who)
	case nodes.ActionLost:
		st.Kind, st.Label = LossStep, "write lost"
		st.Text = fmt.Sprintf("%s a write to %s (%s): %s", does("loses", "lose"), fileName(h.Name),
			cmp.Or(h.Detail, nodes.NotSynced), cmp.Or(s.excerpt(s.Content(h)), s.Content(h).Detail))
	case nodes.ActionFile:
		st.Kind, st.Label = DiskStep, strings.Trim(fileName(h.Name)+": "+h.Detail, ": ")
		st.Text = "On " + who + ": " + st.Label
	case nodes.ActionCrash:
		st.Kind, st.Label = FaultStep, cmp.Or(h.Detail, "down")
		st.Text = does("goes", "go") + " down (" + st.Label + ")" + s.until(trace.DownBand, d)
	case nodes.ActionBoot:
		st.Label, st.Text = "restart", does("restarts", "restart")
		if h.Detail == nodes.Replaced.String() {
			st.Text += " with an empty disk"
		} else if h.Detail == nodes.New.String() {
			st.Label, st.Text = "start", does("starts", "start")
		}
	case nodes.ActionPause:
		st.Kind, st.Label, st.Text = FaultStep, "paused", does("is", "are")+" paused"+s.until(trace.PausedBand, d)
	case nodes.ActionResume:
		st.Label, st.Text = "resumed", does("resumes", "resume")
	case nodes.ActionSkew:
		st.Kind, st.Label = FaultStep, "clock "+cmp.Or(h.Detail, "correct again")
		st.Text = "The clock of " + who + " is " + cmp.Or(h.Detail, "correct again")
	case nodes.ActionClock:
		st.Label, st.Text = "reads its wall clock", does("reads its", "read their")+" wall clock"+inFunction(h)
		if h.Detail != "" {
			st.Text += "; the clock is " + h.Detail
		}
	case trace.Leader:
		if st.Label = leaderOf(h.Group); strings.ContainsAny(h.Text, digits) {
			st.Label += " (" + h.Text + ")" // its term
		}
		if st.Text = who + " becomes the " + st.Label; !s.exactCauses() {
			st.Text = who + " is found to be the " + leaderOf(h.Group) + " by now"
		}
	case trace.Probe:
		st.Label, st.Text = h.Text, does("reports", "report")+": "+h.Text
	case trace.Log:
		st.Label, st.Text = logMessage(h), does("logs", "log")+":"+logText(h)
		if !isOutput(h) { // a note of lab
			st.Text = "On " + who + ":" + strings.TrimPrefix(logText(h), " "+strings.TrimSpace(tracetext.LabNote))
		}
	default:
		st.Label = cmp.Or(s.content(h), h.Detail)
		st.Text = who + s.trigger(d) + " " + verb(st.Lanes, "reports", "report") + " " + st.Label
	}
	st.Text += s.remarks[h.ID]
	st.Label, st.Text = clip(st.Label, maxLabel), sentence(st.Text)
	return st
}

// until returns " until 1.200 s" if the outages or pauses of a step all end at that time, and otherwise "".
func (s *slice) until(kind trace.BandKind, d *draft) string {
	var ends []string
	for _, b := range s.bands {
		starts := func(e *trace.Event) bool { return e.At == b.From && slices.Contains(b.Nodes, e.Node) }
		if b.Kind == kind && slices.ContainsFunc(d.heads, starts) {
			boot := s.following(s.lastAt(b.To-1), func(e *trace.Event) bool { return e.Node == b.Nodes[0] })
			if boot == nil || boot.Kind == nodes.ActionCrash || b.To == s.End {
				return ""
			}
			ends = append(ends, moment(b.To))
		}
	}
	if len(slices.Compact(ends)) != 1 {
		return ""
	}
	return " until " + ends[0]
}

// leaderOf returns "leader of group A2", or "leader" if the group has no name.
func leaderOf(group string) string { return strings.TrimSuffix("leader of group "+group, " of group ") }

// inFunction returns the innermost method of an event's call stack, in the form " in machine.leased", or "". A plain
// function may only wrap the call, so it is named only if the stack has no method.
func inFunction(e *trace.Event) string {
	if len(e.Site) == 0 {
		return ""
	}
	method := slices.IndexFunc(e.Site, func(f trace.Frame) bool { return strings.Count(f.Function, ".") > 1 })
	_, function, _ := strings.Cut(e.Site[max(method, 0)].Function, ".")
	return " in " + strings.NewReplacer("(*", "", ")", "").Replace(function)
}

func (s *slice) wordRequest(st *Step, d *draft) {
	h := d.head()
	op := s.byIndex[h.Op]
	to := ""
	if len(op.own) > 0 {
		to = op.own[0].Peer
	} else if op.end != nil {
		to = op.end.Peer
	}
	st.Kind, st.Label = RequestStep, s.content(h)
	st.Text = name(h.Node) + " -> " + cmp.Or(s.name(to), "a node") + s.deliveries(d) + ": " + st.Label
}

func (s *slice) wordResult(st *Step, d *draft, end *trace.Event) {
	st.Kind, st.Label = ResultStep, s.content(end)
	if end.Type == "" && end.Text == "" {
		st.Label = "no reply"
		st.Text = fmt.Sprintf("%s gets no reply (outcome: %s)", name(end.Node), end.Detail)
		if request := s.Event(end.Ref); request != nil {
			st.Text += " to its request of " + moment(request.At) + ": " + s.content(request)
		}
		return
	}
	from := cmp.Or(end.Peer, "The node")
	if h := d.head(); h != end {
		from = h.Node
	}
	st.Text = s.name(from) + " -> " + name(end.Node)
	if d.head() == end && end.Detail != string(history.OK) { // the client itself may have made the error
		st.Text = name(end.Node) + " ends its request"
	}
	if end.Detail != string(history.OK) {
		st.Text += " (outcome: " + end.Detail + ")"
	} else if op := s.byIndex[end.Op]; op != nil && (s.leads(op) || s.ops == nil) && s.answeredAlone(op) {
		role := ""
		if group := s.deposed(s.reply(op)); group != "" {
			role = from + " no longer leads " + group + "; "
		}
		st.Text += " (" + role + "no message from other nodes since the request)"
	}
	st.Text += ": " + st.Label
}

func (s *slice) wordMessage(st *Step, d *draft) {
	h := d.head()
	st.Kind, st.Label = MessageStep, s.content(h)
	to := s.list(lanesOf(d.heads, peerOf))
	if len(d.heads) == 1 && h.Peer == h.Node {
		to = "itself"
	}
	if op := s.byIndex[h.Op]; op != nil && isClient(h.Node) && len(op.own) > 0 && op.own[0].Text == h.Text {
		st.Label = "the same request again"
	} else if h == s.passedOn {
		st.Label = "the reply that " + name(s.ops[0].invoke.Node) + " then gets"
	}
	st.Text = s.list(st.Lanes) + " -> " + to + s.trigger(d) + s.deliveries(d) + ": " + st.Label
}

// trigger returns " on a timer" if a timer caused the events of a step, and "" if it caused none. If it caused only
// some, the result names their nodes.
func (s *slice) trigger(d *draft) string {
	timed := slices.DeleteFunc(slices.Clone(d.heads), func(e *trace.Event) bool { return !s.onTimer(e) })
	if len(timed) == 0 || !s.exactCauses() {
		return ""
	} else if lanes := lanesOf(timed, nodeOf); len(lanes) < len(lanesOf(d.heads, nodeOf)) {
		return " (" + s.list(lanes) + " on a timer)"
	}
	return " on a timer"
}

// deliveries describes the delivery problems of a story step's messages, as a suffix for the step's text.
func (s *slice) deliveries(d *draft) string {
	var notes []string
	add := func(note string) {
		if !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	for _, e := range d.others {
		alike := lanesOf(d.others, func(o *trace.Event) string {
			if o.Kind != e.Kind || o.Detail != e.Detail {
				return ""
			}
			return o.Node
		})
		switch {
		case e.Kind == nodes.ActionDrop:
			add(fmt.Sprintf("never reaches %s: %s", s.list(alike), e.Detail))
		case e.Kind == nodes.ActionReceive && e.Detail != "":
			add(fmt.Sprintf("reaches %s at %s", s.name(e.Node), moment(e.At)))
		}
	}
	if len(notes) == 0 {
		return ""
	}
	return " (" + strings.Join(notes, "; ") + ")"
}

func (s *slice) wordWrite(st *Step, d *draft, who string) {
	h := d.head()
	st.Kind = DiskStep
	var outcome string
	switch s.syncState(h) {
	case synced:
		st.Label, outcome = "write and fsync", " and "+verb(st.Lanes, "fsyncs", "fsync")+s.lateFsync(d)
	case syncedLater:
		st.Label, outcome = "write, synced later", " (fsync on "+h.Node+" at "+moment(s.fate(h).At)+")"
	case syncUnknown:
		st.Label = "write"
	case interrupted:
		st.Label, outcome = "write, not synced yet", " (no fsync completes)"
	case syncedInVain:
		st.Label, outcome = "write and fsync, not durable", " and "+verb(st.Lanes, "fsyncs", "fsync")+" (but "+lossReason(s.fate(h))+")"
	case notSynced:
		st.Label, outcome = "write, no fsync", " without an fsync"
	}
	st.Label += ": " + s.excerpt(h)
	file := fileName(h.Name)
	if h.Group != "" && file == h.Group {
		file = "log " + h.Group
	}
	st.Text = fmt.Sprintf("%s %s to %s%s%s: %s", who, verb(st.Lanes, "writes", "write"), file, s.trigger(d), outcome,
		cmp.Or(s.excerpt(h), h.Detail, h.Type))
}

// lateFsync returns a remark if the reply to a request left before the fsync of its write had ended, and otherwise "".
func (s *slice) lateFsync(d *draft) string {
	write := d.head()
	for _, op := range s.ops {
		reply := s.reply(op)
		if reply == nil || reply.Node != write.Node || !slices.Contains(op.carriers, write) {
			continue
		}
		if done := s.fate(write); write.ID < reply.ID && max(reply.At, reply.Left) < done.At {
			return fmt.Sprintf(" (done on %s at %s, after its reply)", write.Node, moment(done.At))
		}
	}
	return ""
}

// lossReason returns why a write was lost, as a clause.
func lossReason(loss *trace.Event) string {
	if loss.Detail == "" || strings.HasPrefix(loss.Detail, nodes.NotSynced) {
		return "it had not been synced"
	}
	return loss.Detail
}

// faultSteps returns a story step for the start of a fault, and another for its end if the fault ended before the
// violation became visible.
func (s *slice) faultSteps(w history.Window) []Step {
	kind := trace.FaultName(w)
	start := Step{At: w.Start, Kind: FaultStep, Lanes: w.Nodes, Label: clip(kind, maxLabel), Text: "The fault " + kind + " starts"}
	if w.Kind == trace.AdminAction {
		start.Text = "Admin request: " + w.Why
		return []Step{start}
	}
	if len(w.Nodes) > 0 && w.Kind == nemesis.Client {
		start.Text += " on " + spelling.Clients(w.Nodes)
	} else if len(w.Nodes) > 0 {
		start.Text += " on " + s.list(w.Nodes)
	}
	if w.End > w.Start {
		start.Text += ", until " + moment(w.End)
	}
	if cuts := cutText(w.Cuts); cuts != "" {
		start.Text += "; " + cuts
	} else if links := linkText(w.Hurts); links != "" {
		start.Text += "; it affects " + links
	}
	start.Text += spelling.OnlyTypes(w.Types)
	if w.End >= s.Event(s.horizon).At || w.End == w.Start || len(w.Down) > 0 { // restarts have their own steps
		return []Step{start}
	}
	end := Step{At: w.End, Kind: FaultStep, Lanes: w.Nodes, Label: clip(kind+" ends", maxLabel), Text: "The fault " + kind + " ends"}
	return []Step{start, end}
}

// linkText names one link, in one direction or both. It returns "" for any other set of links.
func linkText(links []history.Link) string {
	switch {
	case len(links) == 1:
		return "the link from " + links[0].From + " to " + links[0].To
	case len(links) == 2 && links[0].From == links[1].To && links[0].To == links[1].From:
		return "the link between " + links[0].From + " and " + links[0].To
	}
	return ""
}

// cutText describes a partition as "X cannot reach Y". X is the node with the most cut links, together with the nodes
// that cannot reach the same peers.
func cutText(cuts []history.Link) string {
	var senders []string
	lost := map[string][]string{}
	for _, l := range cuts {
		if lost[l.From] == nil {
			senders = append(senders, l.From)
		}
		lost[l.From] = append(lost[l.From], l.To)
	}
	if len(senders) == 0 {
		return ""
	}
	worst := slices.MaxFunc(senders, func(a, b string) int { return len(lost[a]) - len(lost[b]) })
	side := slices.DeleteFunc(senders, func(n string) bool { return !slices.Equal(lost[n], lost[worst]) })
	return list(side) + " cannot reach " + list(lost[worst])
}
