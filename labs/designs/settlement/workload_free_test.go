package settlement

import (
	"math/rand/v2"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	s "faultlab/nodes/designs/settlement"
)

func TestAnyFreeRequestMayFollowAnyOtherUnderOneKey(t *testing.T) {
	top, err := Lab().Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorkload(top, nil).(*workload)
	c := &labs.Client{ID: "c1", Region: "EU", Rand: rand.New(rand.NewPCG(1, 1))}
	p := w.payer(c)
	p.done(w, &history.Op{In: s.Reverse{Client: p.own.name}, Out: s.Paid{Payment: "EU1-7", State: s.Voided}})
	last, pairs := map[string]string{}, map[[2]string]bool{}
	for range 1000 {
		body := p.free(w, p.own, c.Rand)
		_, key := named(body)
		if in, is := body.(s.GetReceipt); is {
			key = in.Key
		}
		pairs[[2]string{last[key], typeName(body)}] = true
		last[key] = typeName(body)
	}
	const types = 4
	if len(pairs) != types+types*types { // each type is also the first with its key
		t.Errorf("the keys had only the successions %v", pairs)
	}
}
