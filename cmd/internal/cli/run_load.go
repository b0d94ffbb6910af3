package cli

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/labs"
)

// loadNotes says how a run's load differed from the number of clients and the rate that the user chose.
func loadNotes(run *labs.Run, clients, defaultRate int) (notes []string) {
	o := run.Options
	if clients > 0 && o.Clients > clients {
		notes = append(notes, fmt.Sprintf("note: the run had %d clients instead of %d, one for each role of the workload",
			o.Clients, clients))
	}
	var sent float64
	for i := range run.History.Ops {
		if run.History.Ops[i].Phase == history.Safety {
			sent++
		}
	}
	// Requests are due at random times, so a small shortfall means nothing.
	phase, _ := run.Injected()
	if due := float64(o.Rate) * phase.Seconds(); o.Rate != defaultRate && sent > 0 && sent < 0.8*due-20 {
		notes = append(notes, fmt.Sprintf("note: --rate %d was not reached: the clients sent %.0f requests per second. "+
			"A client sends no request while it waits for a reply, or while its role has no work.", o.Rate, sent/phase.Seconds()))
	}
	return notes
}
