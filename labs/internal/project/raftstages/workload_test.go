package raftstages

import (
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestClientRepeatsItsFinalReadUntilItIsServedOrTimeRunsOut(t *testing.T) {
	for timeouts, want := range map[int]int{0: 1, 3: 4, 100: 10} {
		w, client := newListRequests(rand.New(rand.NewPCG(1, 1)), false), &labs.Client{}
		reads := 0
		for ; reads <= want; reads++ {
			if _, more := w.Next(client, history.Final); !more {
				break
			}
			call := time.Minute + time.Duration(reads)*time.Second
			op := history.Op{Phase: history.Final, Call: call, Return: call + time.Second, Outcome: history.OK}
			if reads < timeouts {
				op.Outcome = history.Unknown
			}
			w.Done(client, &op)
		}
		if reads != want {
			t.Errorf("with %d timeouts, the client sent %d final reads, want %d", timeouts, reads, want)
		}
	}
}
