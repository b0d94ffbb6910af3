package compose

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"
)

func TestAHealRequestIsAnsweredAfterTheHeal(t *testing.T) {
	for want, ready := range map[int]error{http.StatusOK: nil, http.StatusServiceUnavailable: errors.New("down")} {
		h, err := newHealEndpoint(func(context.Context) error { return ready })
		if err != nil {
			t.Fatal(err)
		}
		defer h.server.Close()
		post := func(url string) int {
			reply, err := http.Post(url, "", nil)
			if err != nil {
				return 0
			}
			reply.Body.Close()
			return reply.StatusCode
		}
		if got := post(h.url + "x"); got != http.StatusNotFound || h.HealRequested() {
			t.Fatalf("a wrong token gives status %d, or requests a heal", got)
		}
		status := make(chan int, 1)
		go func() { status <- post(h.url) }()
		for requested := false; !requested; {
			requested = h.HealRequested()
			select {
			case got := <-status:
				t.Fatalf("status %d before the heal", got)
			case <-time.After(20 * time.Millisecond):
			}
		}
		h.Healed()
		if got := <-status; got != want {
			t.Errorf("got status %d, want %d", got, want)
		}
	}
}
