package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/internal/groups"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A hand is an interactive run: faults are injected from a page while clients use the nodes.
type hand struct {
	Number int
	Lab    string
	Seed   uint64
	Place  Place
	Kinds  []nemesis.Kind // the faults that its cluster supports

	// These fields are set only for the cluster of a Console.
	Up       bool
	Judged   bool     // it has a workload, and so it gets a verdict
	Examples []string // faults that the page suggests
	console  *Console

	// These fields are set only for a simulation.
	Requests []string // examples of the requests that a person can type
	start    Start

	orders chan order
	gone   chan struct{} // closed when orders are no longer received
	stop   context.CancelFunc

	// These fields are accessed only from the cluster's event loop.
	playground *playground // nil on real time
	speed      int         // in percent of real time, for the simulator only; 0 means paused
	over       bool        // the fault phase has ended

	mu    sync.Mutex
	state handState
}

// A Start says how an interactive simulation starts.
type Start struct {
	Idle bool   // the background load is off
	Key  string // whose replicas the page shows
	// Saved, if not nil, is the run that the options replay. The page then opens it at the time At.
	Saved *labs.Run
	At    time.Duration
}

// An order is a user's command, to be run on the cluster's event loop. The channel answer receives the command's error,
// or nil.
type order struct {
	do     func(h *labs.Helm) error
	acts   bool // it injects or heals faults
	answer chan error
}

// A handState is a snapshot of a cluster, for its page.
type handState struct {
	Now, Limit time.Duration
	Until      time.Duration  // in cluster time: the latest end of the fault phase, or of what a playground can show
	Topology   nodes.Topology // the targets of faults
	Bugs       []string       // the known bugs that a playground can switch on
	LastBug    string         // the latest one that was on
	Speed      int
	Phase      string // "begins", "running", "ending", "ended"
	Percent    int    // progress of the run, while it is ending
	Ended      bool
	Why        string // the error, if it ended without a run
	Folder     string // LAB/FOLDER of the run, once it is saved
	Run        *run
	Ending     *Ending // of a Console

	Services []serviceState // of a Console
	Groups   []groups.Row   // of a Console
	Nodes    []nodeState
	Faults   []faultState // the latest first
	Active   int
	Regions  []regionState
	Broken   []string
	Asked    int

	Inside *inside // nil on real time
}

// A nodeState is the state of a node and its links.
type nodeState struct {
	ID, Region string
	State      string // "up", "down", "paused", "cut off"
	By         int    // number of the fault that caused State
	Leads      int    // the number of roles that it has now
	Roles      string
	Links      []linkState
}

// apart returns the number of the fault that cuts all outgoing links of a node, or 0 if no single fault does.
func (n nodeState) apart() (by int) {
	for _, l := range n.Links {
		switch {
		case l.Self:
		case l.State != "cut" || by > 0 && l.By != by:
			return 0
		default:
			by = l.By
		}
	}
	return by
}

// A linkState is the state of one direction of a link.
type linkState struct {
	From, To string
	Self     bool
	State    string // "", "cut", "hurt"
	By       int    // number of the last fault that caused State
}

// A faultState is a fault that was injected.
type faultState struct {
	Number int // from 1
	Text   string
	Active bool
	Later  bool          // it starts after the moment that is shown
	Before time.Duration // the moment just before it started
}

// A regionState holds the recent success rate of a region's clients.
type regionState struct {
	Name    string
	Percent string
	Rate    int
	OK      string // SVG path of a chart of the last chartSeconds
	Lost    string
}

const (
	chartSeconds = 60
	handsMax     = 3
	handLimit    = 10 * time.Minute
	faultsShown  = 200 // healed faults are listed only if they are among the last 200
	noShare      = "–" // the share of successful operations, if there were no operations
)

func (h *hand) State() handState {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.state
}

// steer controls an interactive run on real time. It is called once per [labs.Beat].
func (h *hand) steer(helm *labs.Helm) {
	h.updateState(helm)
	if h.console != nil {
		h.console.beat(helm)
	}
	for !h.over {
		select {
		case o := <-h.orders:
			h.execute(helm, o)
		default:
			return
		}
	}
}

// execute runs a user's command. It updates the state before it answers, so that the caller's next request sees the
// effect.
func (h *hand) execute(helm *labs.Helm, o order) {
	err := o.do(helm)
	h.updateState(helm)
	o.answer <- err
}

// end ends the fault phase.
func (h *hand) end(helm *labs.Helm) error {
	if h.playground != nil {
		if err := h.playground.finish(); err != nil {
			return err
		}
	}
	h.over = true
	if h.console != nil && h.Judged {
		h.console.o.Say("healing all faults; the system recovers, and then the run is judged")
	}
	if h.playground != nil {
		return nil
	}
	return helm.End()
}

// inject injects the faults in one line of user input. It injects nothing if any of the faults is invalid.
func (h *hand) inject(helm *labs.Helm, line string, allowed allowList) error {
	specs := splitFaults(line)
	if len(specs) == 0 {
		return errors.New("name a fault, as in pause:for=5s")
	}
	var faults []nemesis.Fault
	for _, spec := range specs {
		f, err := helm.Draw(spec)
		if err == nil {
			err = allowed.fault(f)
		}
		if err != nil {
			return err
		}
		faults = append(faults, f)
	}
	for _, f := range faults {
		if err := helm.Strike(f); err != nil {
			return err
		}
	}
	return nil
}

// describe returns a description of the i-th fault. For an active fault, the text names the nodes that the targeted
// role resolved to, and omits the duration if the fault lasts until the user heals it.
func describe(helm *labs.Helm, i int, f nemesis.Fault, active bool) string {
	struck := helm.Struck(i)
	if active && f.Role != "" {
		f.Nodes = struck.Nodes
	}
	lasts := active && f.At+f.For >= helm.Limit() || f.Is(nemesis.ManualRequest) || f.Is(nemesis.ManualDrop)
	if _, simulated := helm.Cluster().(inspect.Simulator); simulated { // its page has the clock of the history
		f.At += helm.Began()
	}
	text := f.String()
	if lasts {
		text = f.Onset()
	}
	if struck.Failed {
		text += "; " + struck.Why
	}
	return text
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// updateState updates h.state from the cluster, for the pages that show it.
func (h *hand) updateState(helm *labs.Helm) {
	s := handState{Now: helm.Now(), Limit: helm.Limit(), Until: helm.Began() + helm.Limit(), Speed: h.speed, Phase: "running", Asked: len(helm.History().Ops)}
	faults, active := helm.Faults()
	down, paused, cut, hurt := map[nodes.ID]int{}, map[nodes.ID]int{}, map[nodes.Link]int{}, map[nodes.Link]int{}
	for i, f := range faults {
		later := f.At > helm.Now()
		active[i] = active[i] && !later
		if active[i] || i >= len(faults)-faultsShown {
			s.Faults = append(s.Faults, faultState{i + 1, describe(helm, i, f, active[i]), active[i], later, helm.Began() + f.At - 1})
		}
		if !active[i] || f.Is(nemesis.ManualIdle) {
			continue
		}
		s.Active++
		struck := helm.Struck(i)
		for _, id := range struck.Down {
			if f.Kind == "pause" {
				paused[id] = i + 1
			} else {
				down[id] = i + 1
			}
		}
		for _, l := range struck.Cuts {
			cut[l] = i + 1
		}
		for _, l := range struck.Hurts {
			hurt[l] = i + 1
		}
	}
	slices.Reverse(s.Faults)
	for _, b := range helm.Broken() {
		s.Broken = append(s.Broken, b.Error())
	}
	roles := map[nodes.ID][]string{}
	leads := helm.Leads()
	for _, role := range helm.Roles() {
		for _, id := range leads[role] {
			roles[id] = append(roles[id], role)
		}
	}
	members := helm.Targets().Members
	for _, m := range members {
		n := nodeState{ID: string(m.ID), Region: m.Region, State: "up", Leads: len(roles[m.ID]), Roles: strings.Join(roles[m.ID], ", ")}
		if by := paused[m.ID]; by > 0 {
			n.State, n.By = "paused", by
		}
		if by := down[m.ID]; by > 0 {
			n.State, n.By = "down", by
		}
		for _, to := range members {
			l := linkState{From: n.ID, To: string(to.ID), Self: m.ID == to.ID}
			link := nodes.Link{From: m.ID, To: to.ID}
			if by := hurt[link]; by > 0 {
				l.State, l.By = "hurt", by
			}
			if by := cut[link]; by > 0 {
				l.State, l.By = "cut", by
			}
			n.Links = append(n.Links, l)
		}
		if by := n.apart(); n.State == "up" && by > 0 {
			n.State, n.By = "cut off", by
		}
		s.Nodes = append(s.Nodes, n)
	}
	s.Topology = helm.Targets()
	if h.console != nil {
		s.Groups = h.console.groups(helm, faults, active)
	}
	if p := h.playground; p != nil {
		s.Until, s.Bugs, s.LastBug = p.end(), p.bugs(), cmp.Or(p.options.Bug, p.lastBug)
		s.Inside = p.inside()
	} else if h.console != nil {
		s.Services = h.console.services(helm.Topology(), s.Nodes)
	}
	if (!h.Up || h.Judged) && (s.Inside == nil || s.Inside.Idle == 0) {
		s.Regions = regionStats(helm.Topology().Regions(), helm.History(), helm.Began(), helm.Now())
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.state = s
}

// regionStats returns the recent statistics of each region's clients. An operation counts for the second in which it
// was called.
func regionStats(regions []string, h *history.History, began, now time.Duration) []regionState {
	type column struct{ ok, lost int }
	all := map[string]*[chartSeconds]column{}
	for _, r := range regions {
		all[r] = &[chartSeconds]column{}
	}
	most := 1
	for i := len(h.Ops) - 1; i >= 0; i-- {
		op := &h.Ops[i]
		ago := int((began+now)/time.Second - op.Call/time.Second)
		if ago > chartSeconds {
			break
		}
		columns := all[op.Region]
		if op.Return == 0 || columns == nil || ago < 1 { // skip the current, incomplete second
			continue
		}
		c := &columns[chartSeconds-ago]
		if op.Outcome == history.OK {
			c.ok++
		} else {
			c.lost++
		}
		most = max(most, c.ok+c.lost)
	}
	var out []regionState
	for _, name := range regions {
		r := regionState{Name: name, Percent: noShare}
		var ok, lost strings.Builder
		recent := column{}
		for i, c := range all[name] {
			const high, wide = 40, 10
			if c.ok > 0 {
				fmt.Fprintf(&ok, "M%d %dv%dh%dv%dz", i*wide, high, -c.ok*high/most, wide, c.ok*high/most)
			}
			if c.lost > 0 {
				fmt.Fprintf(&lost, "M%d 0v%dh%dv%dz", i*wide, max(2, c.lost*high/most), wide, -max(2, c.lost*high/most))
			}
			if i >= chartSeconds-3 {
				recent.ok, recent.lost = recent.ok+c.ok, recent.lost+c.lost
			}
		}
		if n := recent.ok + recent.lost; n > 0 {
			r.Percent, r.Rate = fmt.Sprintf("%d %%", recent.ok*100/n), n/3
		}
		r.OK, r.Lost = ok.String(), lost.String()
		out = append(out, r)
	}
	return out
}
