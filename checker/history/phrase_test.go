package history

import (
	"slices"
	"testing"
	"time"
)

func TestRefutedTakesKeysAndTimesFromItsArguments(t *testing.T) {
	const at = 1500400 * time.Microsecond
	r := Refuted(nil, "p99 of r%d %s 5%% of %q in %v; %s", 37, "lost", "orders", []string{"eu/x", "k7"},
		Phrasef("%s said so at %s", "a1", Seconds(at)))
	if want := `p99 of r37 lost 5% of "orders" in [eu/x k7]; a1 said so at 1.500 s`; r.Reason != want {
		t.Errorf("reason %q, want %q", r.Reason, want)
	}
	if !slices.Equal(r.Keys, []string{"r37", "orders", "eu/x", "k7", "a1"}) || !slices.Equal(r.Times, []time.Duration{at}) {
		t.Errorf("keys %q, times %v", r.Keys, r.Times)
	}
}
