package cli

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestLoadNotesReportAMissedRateAndAddedClients(t *testing.T) {
	h := &history.History{Ops: slices.Repeat([]history.Op{{Phase: history.Safety}}, 1000)}
	for _, c := range []struct {
		rate, clients int
		want          string
	}{
		{110, 9, ""},
		{200, 0, ""}, // the defaults
		{5000, 9, "note: --rate 5000 was not reached: the clients sent 100 requests per second"},
		{100, 2, "note: the run had 9 clients instead of 2"},
	} {
		run := &labs.Run{History: h, Options: labs.Options{Time: 10 * time.Second, Rate: c.rate, Clients: 9}}
		got := strings.Join(loadNotes(run, c.clients, 200), "\n")
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("rate %d and %d clients: got %q, want %q", c.rate, c.clients, got, c.want)
		}
	}
}
