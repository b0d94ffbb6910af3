package compose

import (
	"slices"
	"testing"

	"faultlab/labs/compose/internal/file"
)

func TestOnlyFaultsThatDamageDataAreDestructive(t *testing.T) {
	faults := map[string][]file.Step{}
	for _, fault := range []string{"wipe", "disk", "disk:bit-flip", "disk:slow:delay=1s", "disk:full", "disk:failed-fsync", "kill"} {
		faults[fault] = []file.Step{{Fault: fault}}
	}
	d := description{Settings: file.Settings{Faults: faults}}
	if got, want := d.destructive(), []string{"disk", "disk:bit-flip", "wipe"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	d.Settings.Tolerated = []string{"wipe"}
	if got, want := d.destructive(), []string{"disk", "disk:bit-flip"}; !slices.Equal(got, want) {
		t.Errorf("if wiped services rejoin: got %q, want %q", got, want)
	}
}
