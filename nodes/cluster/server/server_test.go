package server

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/nodes"
)

// A lateAdapter becomes ready at a time, and then closes setUp.
type lateAdapter struct {
	nodes.Adapter
	at    time.Time
	setUp chan struct{}
}

func (a lateAdapter) Ready(context.Context) error {
	if time.Now().Before(a.at) {
		return errors.New("still starting")
	}
	close(a.setUp)
	return nil
}

func TestAServerThatStartsLateIsStillSetUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		adapter := lateAdapter{at: time.Now().Add(2 * time.Second), setUp: make(chan struct{})}
		(&node{adapter: adapter, out: &log}).awaitReady(t.Context(), nil, time.Second)
		if want := "lab: not ready within 1s: still starting\n"; log.String() != want {
			t.Errorf("logged %q; want %q", log.String(), want)
		}
		select {
		case <-adapter.setUp:
		case <-time.After(time.Minute):
			t.Error("Ready was not called after the timeout")
		}
	})
}
