package queue

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	q "faultlab/nodes/designs/queue"
)

func TestAPlanForcesItsPromotionUnlessItSaysOtherwise(t *testing.T) {
	for field, forced := range map[string]bool{``: true, `,"force":true`: true, `,"force":false`: false} {
		plan, err := nemesis.ReadPlan(strings.NewReader(`format: 1
faults:
  - {kind: manual, form: request, at: 1s, nodes: [b2], request: '{"type":"promote","home":"A","to":"B"` + field + `}'}`))
		if err != nil {
			t.Fatal(err)
		}
		ops := simulated(t, labs.Options{Seed: 1, Time: 2 * time.Second, Plan: plan}).History.Ops
		manual := slices.IndexFunc(ops, func(op history.Op) bool { return op.ClientFault == nemesis.Manual })
		if want := (q.Promote{Home: "A", To: "B", Force: forced}); manual < 0 || ops[manual].In != want {
			t.Errorf("with the field %q, the plan did not send %+v", field, want)
		}
	}
}
