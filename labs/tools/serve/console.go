package serve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/warning"
	"faultlab/labs"
	"faultlab/labs/internal/groups"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// ConsoleOptions describe the cluster of a [Console].
type ConsoleOptions struct {
	Lab   labs.Lab
	Run   labs.Options // the console sets Steer, Pause and Tick; in the simulator, Time defaults to 10 minutes
	Start Start        // for a run in the simulator
	Token string       // see Options.Token
	Allow []string     // see Options.Allow

	// Addresses holds the address at which each node of a design serves HTTP. It is nil for other clusters.
	Addresses map[nodes.ID]netip.AddrPort
	// IdleWorkload is the design's workload if Lab.Workload has been removed. It sends no requests, and only names the
	// ranges or shards for the command "status". It may be nil.
	IdleWorkload func(nodes.Topology, *rand.Rand) labs.Workload

	// Ready is called once, when the cluster accepts faults.
	Ready func()
	// Say is called with a line for each event that the user should see, such as the exit of a server.
	Say func(line string)
	// Abort ends the context of the run. It is called if the cluster is told to end before it is ready.
	Abort func()
}

// A Console keeps one cluster running and injects faults on request. It serves the page of that cluster, and takes
// the commands of [Console.Command] as POST /command with the form field "line".
type Console struct {
	o      ConsoleOptions
	server *Server
	hand   *hand

	ready    chan struct{} // closed at the first beat
	finished chan struct{} // closed by Finish
	ending   atomic.Bool
	result   Ending // valid once finished is closed

	// These fields are accessed only from the cluster's event loop.
	containers containers // nil if the cluster has none
	events     int        // how many events of the history have been considered for Say
	retained   int        // how many events remained when old ones were last dropped
	crashed    []nodes.ID // the nodes of a design that have failed by themselves, until "heal" restarts them
	processes  nemesis.Processes
	broken     int          // how many failures of nodes have been reported
	failed     map[int]bool // the numbers of the faults whose failed step has been reported
	tracker    *groups.Tracker
}

// An Ending is the result of a console's run.
type Ending struct {
	Status  int             // the exit status of the process
	Verdict history.Verdict // NotJudged if there was no workload
	Text    string
	Report  string // the HTML of the run's report, or ""
}

// StatusHeader is the header of a reply to POST /command that holds the exit status for the caller, if that is not 0.
const StatusHeader = "Lab-Status"

// containers is a cluster whose nodes have addresses and may exit by themselves.
type containers interface {
	Hosts() map[string]netip.Addr
	Published(nodes.ID) map[string]netip.AddrPort
	Running(nodes.ID) bool
	Exited() []nodes.ID
	BootAll(context.Context, []nodes.ID) error
}

// A serviceState is a row of the table of services.
type serviceState struct {
	Name, State, Address string
	Ports                []string // "127.0.0.1:8080->80/tcp"
}

// simulator is the name of the runtime on which a console is a playground.
const simulator = "sim"

// NewConsole returns a console whose cluster has not started. The caller must call Do, and then Finish.
func NewConsole(o ConsoleOptions) *Console {
	c := &Console{o: o, ready: make(chan struct{}), finished: make(chan struct{}), failed: map[int]bool{}}
	c.hand = &hand{
		Number: 1, Lab: o.Lab.Name, Seed: o.Run.Seed, Place: Place{Name: o.Run.On, Real: o.Run.On != simulator},
		Up: true, Judged: o.Lab.Workload != nil, Examples: o.Lab.Faults, console: c,
		orders: make(chan order), gone: make(chan struct{}), state: handState{Phase: "begins"},
	}
	if !c.hand.Place.Real {
		c.hand.start = o.Start
		c.hand.offer(o.Lab)
	}
	s := &Server{o: Options{Token: o.Token, Allow: o.Allow}, hands: []*hand{c.hand}, ctx: context.Background()}
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", http.RedirectHandler("/hand/1", http.StatusSeeOther))
	mux.HandleFunc("GET /hand/{number}", s.handPage)
	mux.HandleFunc("POST /hand/{number}", s.order)
	mux.HandleFunc("POST /command", c.serveCommand)
	s.complete(mux)
	c.server = s
	return c
}

// ServeHTTP serves a request, with the same access checks as a [Server].
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.server.ServeHTTP(w, r) }

// Do starts the cluster, runs it until End is called or its time is over, and returns the run. That is Start.Saved
// itself if End is called before the person has changed the saved run.
func (c *Console) Do(ctx context.Context) (*labs.Run, error) {
	o := c.o.Run
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		cluster, err := c.o.Run.StartCluster(ctx, spec)
		if c.hand.Place.Real {
			c.containers, _ = cluster.(containers)
			c.processes, _ = cluster.(nemesis.Processes)
		}
		return cluster, err
	}
	return c.hand.do(ctx, c.o.Lab, o)
}

// End heals all faults and ends the run. It returns at once, and may be called from any goroutine.
func (c *Console) End() {
	c.ending.Store(true)
	select {
	case <-c.ready:
	default:
		c.o.Abort()
	}
}

// Ending reports whether End has been called.
func (c *Console) Ending() bool { return c.ending.Load() }

// Finish publishes the result to the web page and to the callers that are waiting in the "down" command.
func (c *Console) Finish(e Ending) {
	c.result = e
	c.hand.mu.Lock()
	defer c.hand.mu.Unlock()
	c.hand.state.Phase, c.hand.state.Ended, c.hand.state.Ending = "ended", true, &e
	close(c.finished)
}

// beat is called once per [labs.Beat] of cluster time, after the page's state has been updated.
func (c *Console) beat(helm *labs.Helm) {
	first := false
	select {
	case <-c.ready:
	default:
		first = true
		close(c.ready)
		c.o.Ready()
	}
	events := helm.History().Events
	if c.hand.playground != nil { // its page has the events, and its history may start again
		c.events = len(events)
	}
	for _, e := range events[c.events:] {
		switch event := e.Event.(type) {
		case warning.Event:
			c.o.Say(e.Node + " " + event.Warning())
		case interface{ Notice() string }:
			if !first { // the status that Ready shows has the outcome
				c.o.Say(e.Node + " " + event.Notice())
			}
		}
	}
	if c.o.Addresses != nil && !c.hand.Judged && len(events) > 2*c.retained+eventsPerKind {
		events = newestEvents(events)
		helm.History().Events, c.retained = events, len(events)
	}
	c.events = len(events)
	for ; c.o.Addresses != nil && c.broken < len(helm.Broken()); c.broken++ {
		b := helm.Broken()[c.broken]
		c.crashed = append(c.crashed, b.Node)
		c.o.Say(b.Error())
	}
	for _, f := range c.hand.State().Faults {
		if f.Active && helm.Struck(f.Number-1).Failed && !c.failed[f.Number] {
			c.failed[f.Number] = true
			c.o.Say(faultLine(f.Number, f.Text))
		}
	}
	if c.ending.Load() && !c.hand.over {
		if p := c.hand.playground; p == nil || !p.unchanged() {
			c.hand.end(helm) // the engine retries a healing that failed, and reports it
		}
		c.hand.over = true
	}
}

// eventsPerKind is how many events of each node and type are kept for real nodes, whose history is never judged.
const eventsPerKind = 256

// newestEvents returns the last events of each node and type. Faults find their targets in rare events such as elections,
// so frequent events must not displace those.
func newestEvents(events []history.Event) (kept []history.Event) {
	type kind struct {
		node  string
		event reflect.Type
	}
	seen := map[kind]int{}
	for _, e := range slices.Backward(events) {
		k := kind{e.Node, reflect.TypeOf(e.Event)}
		seen[k]++
		if seen[k] <= eventsPerKind {
			kept = append(kept, e)
		}
	}
	slices.Reverse(kept)
	return kept
}

// services returns the table of all services. The parameter targets gives the state in which faults have left each
// service.
func (c *Console) services(t nodes.Topology, targets []nodeState) (all []serviceState) {
	var hosts map[string]netip.Addr
	if c.containers != nil {
		hosts = c.containers.Hosts()
	}
	for _, id := range t.IDs() {
		s := serviceState{Name: string(id), State: "up"}
		if i := slices.IndexFunc(targets, func(n nodeState) bool { return n.ID == s.Name }); i >= 0 {
			s.State = targets[i].State
		}
		if address, ok := c.o.Addresses[id]; ok {
			s.Address, s.Ports = address.Addr().String(), []string{fmt.Sprint(address.Port())}
		}
		if slices.Contains(c.crashed, id) {
			s.State = "exited"
		}
		if c.containers != nil {
			if slices.Contains(c.containers.Exited(), id) {
				s.State = "exited"
			} else if s.State == "up" && !c.containers.Running(id) {
				s.State = "down"
			}
			if address, ok := hosts[s.Name]; ok {
				s.Address = address.String()
			}
			ports := c.containers.Published(id)
			for _, port := range slices.Sorted(maps.Keys(ports)) {
				s.Ports = append(s.Ports, ports[port].String()+"->"+port)
			}
		}
		all = append(all, s)
	}
	return all
}

// restartExited starts the services that have exited by themselves, and returns them.
func (c *Console) restartExited() ([]nodes.ID, error) {
	if c == nil {
		return nil, nil
	}
	if c.containers == nil {
		crashed := c.crashed
		for _, id := range crashed {
			if err := c.processes.Boot(context.Background(), id); err != nil {
				return nil, err
			}
		}
		c.crashed = nil
		return crashed, nil
	}
	exited := c.containers.Exited()
	if len(exited) == 0 {
		return nil, nil
	}
	return exited, c.containers.BootAll(context.Background(), exited)
}

// await waits until the cluster accepts faults, or has ended.
func (c *Console) await(ctx context.Context) error {
	select {
	case <-c.ready:
		return nil
	case <-c.hand.gone:
		return errors.New("the cluster has ended")
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *Console) serveCommand(w http.ResponseWriter, r *http.Request) {
	text, status, err := c.Command(r.Context(), r.PostFormValue("line"))
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if status != 0 {
		w.Header().Set(StatusHeader, strconv.Itoa(status))
	}
	if err != nil {
		w.WriteHeader(http.StatusConflict)
		text = err.Error()
	}
	fmt.Fprint(w, text)
}

// consoleWait is how long a user's command waits for a console's cluster, which may be busy restarting containers.
const consoleWait = 2 * time.Minute
