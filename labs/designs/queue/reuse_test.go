package queue

import (
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

func TestNoNumberIsReusedAfterTheClientsWereIdleForLong(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for now, want := range map[time.Duration]bool{20 * time.Second: true, 10 * time.Minute: false} {
		r := rand.New(rand.NewPCG(1, 1))
		w := newWorkload(top, r).(*workload)
		w.reuses, w.warmedUp, w.now = true, 15*time.Second, 15*time.Second
		for i := range 20 { // some keys are quiet
			s := q.Send{Home: "A", Key: key("A", i), Producer: "p", Number: 1, Values: []string{original}}
			w.noteReusable(s, &history.Op{Phase: history.WarmUp})
		}
		c, reused := &labs.Client{ID: "c1", Region: "A", Rand: r, Now: now}, false
		for range 1000 {
			c.Number++
			request, _ := w.Next(c, history.Safety)
			reused = reused || isReuse(request.Body)
		}
		if reused != want {
			t.Errorf("at %s: a number was reused: %v, want %v", now, reused, want)
		}
	}
}
