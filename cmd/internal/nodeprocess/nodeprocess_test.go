package nodeprocess

import (
	"testing"
	"time"

	"faultlab/labs/settlement"
	ledger "faultlab/nodes/settlement"
)

func TestOperatedLedgerKeepsEntriesForADayUnlessSet(t *testing.T) {
	for want, knobs := range map[time.Duration]map[string]string{
		24 * time.Hour:   nil,
		20 * time.Second: {"retention-period": "20s"},
		720 * time.Hour:  {"retention-period": "720h"},
	} {
		init, err := Options{id: "l1", knobs: knobs}.initMessage(settlement.Lab(), "7000")
		if err != nil {
			t.Fatal(err)
		}
		if got := ledger.TuningOf(*init.Topology).RetentionPeriod; got != want {
			t.Errorf("with %v the period is %v, want %v", knobs, got, want)
		}
	}
}
