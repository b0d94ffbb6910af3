// This file replicates a log within a group through lab's consensus service. guide.md describes the API and the service,
// and you do not need to change the file.

package main

import (
	"errors"
	"log"
	"slices"
	"sync"
	"time"
)

// A Replica is this node's copy of its group's state machine, with commands of type C and results of type R.
type Replica[C, R any] struct {
	c       *Cluster
	applier *kitApplier[C, R]

	mu    sync.Mutex // guards the fields below
	beats int        // heartbeats that this node has sent
	heard map[string]kitHeartbeat
}

// A kitHeartbeat records the latest heartbeat of another member.
type kitHeartbeat struct {
	at        int  // the value of beats when it arrived
	connected bool // its sender heard from a majority
}

// Replicate joins the log of c.Group. Call it once, in start. Every member calls apply for each committed command, in log
// order and one call at a time. After a restart, apply is called again from the beginning of the log.
func Replicate[C, R any](c *Cluster, apply func(command C) R) *Replica[C, R] {
	r := &Replica[C, R]{c: c, applier: kitNewApplier(c, apply), heard: map[string]kitHeartbeat{}}
	c.Handle("consensus_heartbeat", func(m Message) (Body, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.heard[m.Src] = kitHeartbeat{r.beats, m.Body["connected"] == true}
		return nil, nil
	})
	go r.readLog()
	go r.sendHeartbeats()
	return r
}

// Submit appends a command to the log, and returns the result of this node's apply. It works at any member, and the
// command is applied at most once. The only error is Timeout, after which the command may still be applied.
func (r *Replica[C, R]) Submit(command C, wait time.Duration) (R, error) {
	return r.applier.submit(command, wait, func(c kitCommand) {
		go r.call(Body{"type": "consensus_append", "id": c.ID, "command": c.Text})
	})
}

// View runs f while no apply runs. The state that f sees may be stale.
func (r *Replica[C, R]) View(f func()) { r.applier.view(f) }

// Leading is a hint for background work. It is normally true on exactly one live member, but may be true on none or on
// several after a start or during a fault.
//
// The leader is the first member that hears from a majority. The service cannot choose it: the service also reaches a
// member that is cut off from all other nodes.
func (r *Replica[C, R]) Leading() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	members := r.c.Groups[r.c.Group]
	earlier := members[:slices.Index(members, r.c.ID)]
	return r.connected() && !slices.ContainsFunc(earlier, func(id string) bool { return r.heard[id].connected })
}

// call sends a request to the service until the service replies. Both of its requests are idempotent.
func (r *Replica[C, R]) call(request Body) Body {
	for {
		reply, err := r.c.Call("consensus", request, 2*time.Second)
		var e *Error
		if !errors.As(err, &e) {
			return reply
		}
		if e.Code != Timeout {
			log.Fatalf("the consensus service refused %s: %v", request["type"], e)
		}
	}
}

func (r *Replica[C, R]) readLog() {
	for next := 1; ; {
		for _, v := range r.call(Body{"type": "consensus_read", "from": next})["entries"].([]any) {
			entry := v.(Body)
			r.applier.committed(kitCommand{entry["id"].(string), entry["command"].(string)})
			next++
		}
	}
}

func (r *Replica[C, R]) connected() bool { return 2*(len(r.heard)+1) > len(r.c.Groups[r.c.Group]) }

func (r *Replica[C, R]) sendHeartbeats() {
	for {
		r.mu.Lock()
		r.beats++
		for id, h := range r.heard {
			if r.beats-h.at > 3 {
				delete(r.heard, id)
			}
		}
		heartbeat := Body{"type": "consensus_heartbeat", "connected": r.connected()}
		r.mu.Unlock()
		for _, id := range r.c.Groups[r.c.Group] {
			if id != r.c.ID {
				r.c.Send(id, heartbeat)
			}
		}
		time.Sleep(250 * time.Millisecond)
	}
}
