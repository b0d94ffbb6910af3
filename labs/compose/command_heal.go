package compose

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"faultlab/nodes"
)

// healReadyWithin is how long the services may take to become ready after a requested heal, without x-lab.start_within.
const healReadyWithin = 3 * time.Minute

// A healEndpoint lets the user's command end the faults with an HTTP request, before its final check.
type healEndpoint struct {
	url       string
	server    *http.Server
	requested atomic.Bool
	healed    chan struct{}
	once      sync.Once
}

// newHealEndpoint listens on a free loopback port. It replies to a request when Healed has been called and awaitReady
// has returned.
func newHealEndpoint(awaitReady func(context.Context) error) (*healEndpoint, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the command's heal request: %w", err)
	}
	path, routes := "/heal/"+rand.Text(), http.NewServeMux()
	h := &healEndpoint{
		url: "http://" + listener.Addr().String() + path, server: &http.Server{Handler: routes},
		healed: make(chan struct{}),
	}
	routes.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		h.requested.Store(true)
		select {
		case <-r.Context().Done():
			return
		case <-h.healed:
		}
		if err := awaitReady(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "healed")
	})
	go h.server.Serve(listener)
	return h, nil
}

// HealRequested reports whether the command has requested the end of the faults.
func (h *healEndpoint) HealRequested() bool { return h.requested.Load() }

// Healed records that no fault is active, and that none will follow.
func (h *healEndpoint) Healed() { h.once.Do(func() { close(h.healed) }) }

// awaitServices waits until the services that faults can hit are ready.
func (c *cluster) awaitServices(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(c.system.file.Settings.StartWithin, healReadyWithin))
	defer cancel()
	var err error
	for _, service := range c.system.about.Services {
		err = errors.Join(err, c.Ready(ctx, nodes.ID(service)))
	}
	return err
}
