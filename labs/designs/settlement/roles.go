package settlement

import (
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// steps lists the steps of a cross-shard payment, as roles name them. A payment is at the step of its last event.
var steps = []string{"screened", "prepare", "vote", "resolve", "resolved"}

// leaders returns the role of each shard's leader.
func leaders(l *layout) (all []string) {
	for _, shard := range l.shards {
		all = append(all, labs.LeaderOf(shard.name))
	}
	return all
}

// moments returns the roles of the coordinator and the participant of a cross-shard payment at each step.
func moments() (all []string) {
	for _, step := range steps {
		all = append(all, "coordinator at "+step)
		if step != "screened" {
			all = append(all, "participant at "+step)
		}
	}
	return all
}

const lately = 400 * time.Millisecond // a step that was reached longer ago is probably over

// resolve returns the nodes that have a role now.
func resolve(h *history.History, role string) []nodes.ID {
	if who, step, ok := strings.Cut(role, " at "); ok {
		return atStep(h, who, step)
	}
	return labs.Leader(h, role)
}

// atStep returns the coordinator or the participant of the payment that most recently reached a step and is not known to have
// passed it. It considers only payments whose coordinator and participant are on different nodes.
func atStep(h *history.History, who, step string) []nodes.ID {
	further := map[string]bool{}
	for i := len(h.Events) - 1; i >= 0 && h.Events[len(h.Events)-1].At-h.Events[i].At < lately; i-- {
		payment, reached, coordinator, participant := "", "", "", ""
		switch e := h.Events[i].Event.(type) {
		case s.Crossed:
			payment, reached = e.Payment, e.What
			coordinator, participant = e.From, e.To
			if e.From != ledger.Home(payment) {
				coordinator, participant = participant, coordinator
			}
		case s.Screened:
			payment, reached, coordinator = e.Payment, "screened", ledger.Home(e.Payment)
		case s.Notified:
			payment, reached = e.Payment, "ended"
		}
		if payment == "" || further[payment] {
			continue
		}
		if further[payment] = true; reached != step {
			continue
		}
		c, p := resolve(h, labs.LeaderOf(coordinator)), resolve(h, labs.LeaderOf(participant))
		switch {
		case who == "coordinator" && len(c) > 0 && (step == "screened" || len(p) > 0 && c[0] != p[0]):
			return c
		case who == "participant" && len(p) > 0 && len(c) > 0 && c[0] != p[0]:
			return p
		}
	}
	return nil
}
