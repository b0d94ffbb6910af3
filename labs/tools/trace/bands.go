package trace

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// A Band is a period of a trace during which some condition holds, such as a fault, an outage or a node's leadership.
type Band struct {
	Kind     BandKind
	From, To time.Duration
	Nodes    []string       // the lanes that it covers; none means all
	Label    string         // "partition:leader", "power loss", "leader of group A2"
	Group    string         // of a leader
	Cuts     []history.Link // of a fault
}

// IsAdmin reports whether the band shows an admin action of the workload; see [AdminAction].
func (b Band) IsAdmin() bool { return strings.HasPrefix(b.Label, AdminAction+":") }

// A BandKind says what a band shows.
type BandKind string

const (
	FaultBand  BandKind = "fault"
	DownBand   BandKind = "down"
	PausedBand BandKind = "paused"
	SkewBand   BandKind = "skew"
	// A LeaderBand lasts until the node crashes or the group has another leader. The node may notice that much later.
	LeaderBand BandKind = "leader"
)

// Bands returns the faults, outages, wrong clocks and leaderships of the trace, in the order of their start.
func (t *Trace) Bands() []Band {
	var bands []Band
	for _, w := range t.Faults {
		bands = append(bands, Band{Kind: FaultBand, From: w.Start, To: w.End, Nodes: w.Nodes, Label: FaultName(w), Cuts: w.Cuts})
	}
	var open []int // indexes in bands
	end := func(at time.Duration, match func(b *Band) bool) {
		open = slices.DeleteFunc(open, func(i int) bool {
			if match(&bands[i]) {
				bands[i].To = at
				return true
			}
			return false
		})
	}
	endAt := func(e *Event, kinds ...BandKind) {
		end(e.At, func(b *Band) bool { return b.Nodes[0] == e.Node && slices.Contains(kinds, b.Kind) })
	}
	start := func(e *Event, kind BandKind, label string) {
		open = append(open, len(bands))
		bands = append(bands, Band{Kind: kind, From: e.At, To: t.End, Nodes: []string{e.Node}, Label: label, Group: e.Group})
	}
	for i := range t.Events {
		switch e := &t.Events[i]; e.Kind {
		case nodes.ActionCrash:
			endAt(e, DownBand, PausedBand, LeaderBand)
			start(e, DownBand, cmp.Or(e.Detail, "down"))
		case nodes.ActionBoot:
			endAt(e, DownBand)
		case nodes.ActionPause:
			endAt(e, PausedBand)
			start(e, PausedBand, "paused")
		case nodes.ActionResume:
			endAt(e, PausedBand)
		case nodes.ActionSkew:
			if endAt(e, SkewBand); e.Detail != "" {
				start(e, SkewBand, "clock "+e.Detail)
			}
		case Leader:
			end(e.At, func(b *Band) bool { return b.Kind == LeaderBand && b.Group == e.Group })
			if e.Group == "" {
				start(e, LeaderBand, "leader")
			} else {
				start(e, LeaderBand, "leader of group "+e.Group)
			}
		}
	}
	slices.SortStableFunc(bands, func(a, b Band) int { return cmp.Compare(a.From, b.From) })
	return bands
}

// FaultName returns the name of a fault as --nemesis takes it.
func FaultName(w history.Window) string {
	if w.Form == "" {
		return w.Kind
	}
	return w.Kind + ":" + w.Form
}
