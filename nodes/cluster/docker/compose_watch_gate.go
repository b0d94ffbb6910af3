package docker

import (
	"encoding/json"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/nodes/cluster/docker/internal/holder"
	"faultlab/nodes/cluster/docker/internal/powerfs"
)

// This file runs in the sidecar. It reports a service's fsyncs and renames to lab, and blocks them until lab has
// decided whether to inject a fault.

const (
	// heldCallID is the id of the answers with which a sidecar reports a heldCall. No request has this id.
	heldCallID = -1
	// holdLimit is the longest time that a blocked fsync or rename waits for lab. It matters only if lab has died or
	// hangs.
	holdLimit = 30 * time.Second
	// killDelay is how long a blocked fsync or rename waits for its process to be killed, if the sidecar cannot detect
	// the kill signal.
	killDelay = 2 * time.Second
)

// A gateMode says what happens to the fsyncs and renames of a service.
type gateMode string

const (
	gateHolds  gateMode = ""       // matching calls wait for lab
	gatePasses gateMode = "passes" // all calls proceed, because the service is being paused
	gateFails  gateMode = "fails"  // no fsync takes effect, because the service is being killed
)

// A callRule selects the fsync or rename calls to block and report.
type callRule struct {
	Op   powerfs.Op `json:"op"`
	Glob string     `json:"glob"`
}

// matches reports whether the rule selects a call. The glob must match the whole absolute path, or its last elements.
func (r callRule) matches(op powerfs.Op, file string) bool {
	for more := op == r.Op; more; _, file, more = strings.Cut(file, "/") {
		if matched, _ := path.Match(r.Glob, file); matched {
			return true
		}
	}
	return false
}

// A gateState is the complete configuration that lab sends to a [gate].
type gateState struct {
	Mode     gateMode          `json:"mode,omitempty"`
	Rules    []callRule        `json:"rules,omitempty"`
	Mounts   map[string]string `json:"mounts,omitempty"`   // the path in the container, by storage
	Released int               `json:"released,omitempty"` // the calls up to this number may proceed
}

// A heldCall describes an fsync or rename that is blocked until lab releases it.
type heldCall struct {
	Number int        `json:"number"`
	Op     powerfs.Op `json:"op"`
	Path   string     `json:"path"` // in the container
}

// A gate blocks one matching fsync or rename at a time. All other such calls queue behind it, so that no data becomes
// durable between the matching call and the fault that it triggers.
type gate struct {
	out io.Writer // to lab

	mu       sync.Mutex
	state    gateState
	reported int           // the number of the last call that was reported
	changed  chan struct{} // closed and replaced when state changes
}

func newGate(out io.Writer) *gate { return &gate{out: out, changed: make(chan struct{})} }

// set replaces the state.
func (g *gate) set(state gateState) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if state.Released = max(state.Released, g.state.Released); state.Mode != gateHolds {
		state.Released = g.reported
	}
	g.state = state
	close(g.changed)
	g.changed = make(chan struct{})
}

// intercept is the powerfs.Hook of the gate.
func (g *gate) intercept(interrupted <-chan struct{}, op powerfs.Op, name string) (proceed bool) {
	limit := time.NewTimer(holdLimit)
	defer limit.Stop()
	for number := 0; ; {
		g.mu.Lock()
		state, changed, open := g.state, g.changed, g.state.Released >= g.reported
		if state.Mode == gateHolds && open && number == 0 {
			number = g.report(op, name)
			open = number == 0
		}
		g.mu.Unlock()
		switch {
		case state.Mode == gateFails:
			awaitKill(interrupted)
			return false
		case open || number > 0 && state.Released >= number:
			return true
		}
		select {
		case <-changed:
		case <-limit.C:
			return true
		}
	}
}

// report sends an fsync or rename to lab if a rule matches the call, and returns the call's number; otherwise it
// returns 0. The caller holds g.mu.
func (g *gate) report(op powerfs.Op, name string) int {
	storage, rest, _ := strings.Cut(name, "/")
	file := path.Join(g.state.Mounts[storage], rest)
	if !slices.ContainsFunc(g.state.Rules, func(r callRule) bool { return r.matches(op, file) }) {
		return 0
	}
	g.reported++
	call, _ := json.Marshal(heldCall{g.reported, op, file})
	json.NewEncoder(g.out).Encode(holder.Answer{ID: heldCallID, Extra: call}) // if lab is gone, the sidecar ends
	return g.reported
}

// awaitKill returns when the process that made a blocked call has probably received SIGKILL. The kernel reports only
// the first signal that interrupts a call, and not which signal it is.
func awaitKill(interrupted <-chan struct{}) {
	if isClosed(interrupted) {
		interrupted = nil
	}
	select {
	case <-interrupted:
		time.Sleep(killDelay / 20)
	case <-time.After(killDelay):
	}
}
