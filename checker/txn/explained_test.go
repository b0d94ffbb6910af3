package txn

import (
	"strings"
	"testing"
)

func TestAnomalyIsReportedWithoutExplainableExample(t *testing.T) {
	f := newFindings(Options{})
	f.add("G1c", func() Anomaly { panic("no reason for a ww edge") })
	if got := f.anomalies["G1c"]; f.counts["G1c"] != 1 || len(got) != 1 || got[0].Name != "G1c" || !strings.Contains(got[0].Reason, "no reason for a ww edge") {
		t.Errorf("%+v", got)
	}
}
