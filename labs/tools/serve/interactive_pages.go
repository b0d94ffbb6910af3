package serve

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A handsBody is the data of the form that starts an interactive run.
type handsBody struct {
	Labs   []labChoice
	Places []Place
	Hands  []handLine
	Why    string
	Limit  time.Duration
}

// A handLine is a row in the list of interactive runs.
type handLine struct {
	*hand
	State handState
}

func (s *Server) handsPage(w http.ResponseWriter, r *http.Request) { s.showHands(w, http.StatusOK, "") }

func (s *Server) showHands(w http.ResponseWriter, status int, why string) {
	b := handsBody{Labs: s.choices(), Places: s.o.Places, Why: why, Limit: handLimit}
	s.mu.Lock()
	for _, h := range slices.Backward(s.hands) {
		b.Hands = append(b.Hands, handLine{h, h.State()})
	}
	s.mu.Unlock()
	s.showAs(w, status, "hands", page{Title: "Playground", Here: "hand", Body: b})
}

func (s *Server) beginByHand(w http.ResponseWriter, r *http.Request) {
	h, err := s.start(r.PostFormValue("lab"), r.PostFormValue("on"), r.PostFormValue("seed"), r.PostFormValue("bug"), r.PostFormValue("beyond") != "")
	if err != nil {
		s.showHands(w, http.StatusBadRequest, sentence(err.Error()))
		return
	}
	http.Redirect(w, r, fmt.Sprintf("/hand/%d", h.Number), http.StatusSeeOther)
}

// start starts an interactive run, which is controlled from a page.
func (s *Server) start(lab, on, seed, bug string, beyond bool) (*hand, error) {
	i := slices.IndexFunc(s.o.Labs, func(l labs.Lab) bool { return l.Name == lab && l.System.New != nil })
	if i < 0 {
		return nil, fmt.Errorf("there is no lab %q whose nodes could be started", lab)
	}
	l := s.o.Labs[i]
	p := slices.IndexFunc(s.o.Places, func(p Place) bool { return p.Name == on })
	if p < 0 {
		return nil, fmt.Errorf("there is no runtime %q", on)
	}
	if _, known := l.System.Bug(bug); bug != "" && !known {
		return nil, fmt.Errorf("lab %s has no bug %q", lab, bug)
	}
	number, err := strconv.ParseUint(strings.TrimSpace(seed), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("the seed %q is not a whole number", seed)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	busy := 0
	for _, h := range s.hands {
		if state := h.State(); !state.Ended {
			busy++
			if h.Place.Real && s.o.Places[p].Real {
				return nil, errors.New("only one real-time cluster can run at a time: stop the running cluster first")
			}
		}
	}
	if s.ctx.Err() != nil {
		return nil, errors.New("the server is shutting down")
	}
	if busy >= handsMax {
		return nil, fmt.Errorf("%d clusters are already running: stop one first", busy)
	}
	ctx, stop := context.WithCancel(s.ctx)
	h := &hand{Number: len(s.hands) + 1, Lab: lab, Seed: number, Place: s.o.Places[p], orders: make(chan order), gone: make(chan struct{}), stop: stop, speed: 100}
	h.offer(l)
	h.state = handState{Phase: "begins", Limit: handLimit}
	s.hands = append(s.hands, h)
	s.work.Go(func() {
		defer stop()
		run, err := h.do(ctx, l, labs.Options{
			Seed: number, Time: handLimit, Bug: bug, Beyond: beyond, On: h.Place.Name, Real: h.Place.Real, Start: h.Place.Start,
		})
		folder := ""
		if err == nil {
			folder, err = s.o.Save(run, l)
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		h.state.Phase, h.state.Ended = "ended", true
		if err != nil {
			h.state.Why = sentence(err.Error())
			return
		}
		h.state.Folder = lab + "/" + lastPart(folder)
	})
	return h, nil
}

// Mode returns the name of the kind of interactive run. Only the simulator has the controls of the playground.
func (h *hand) Mode() string {
	if h.Place.Real {
		return "faults by hand"
	}
	return "playground"
}

// offer sets the faults and the requests that the page suggests.
func (h *hand) offer(lab labs.Lab) {
	for _, k := range nemesis.Kinds {
		if h.Place.Kind != nil && k.Works(h.Place.Kind) {
			h.Kinds = append(h.Kinds, k)
		}
	}
	h.Requests = exampleRequests(lab)
}

func lastPart(dir string) string {
	return dir[strings.LastIndexAny(dir, `/\`)+1:]
}

// do performs the run. After the fault phase, the simulator runs at full speed.
func (h *hand) do(ctx context.Context, lab labs.Lab, o labs.Options) (run *labs.Run, err error) {
	defer close(h.gone)
	defer labs.Recover(&err)
	o.Hooks.Tick = func(now, end time.Duration, ops int) {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.over || h.Place.Real && h.state.Phase == "running" && now >= h.state.Until {
			h.state.Phase, h.state.Percent, h.state.Asked = "ending", int(now*100/end), ops
		}
	}
	if !h.Place.Real {
		return h.play(ctx, lab, o)
	}
	o.Hooks.Steer = h.steer
	return labs.Do(ctx, lab, o)
}

// command runs the given function on the cluster's event loop, waits for the function, and returns its error.
// The function may inject and heal faults.
func (h *hand) command(ctx context.Context, do func(*labs.Helm) error) error {
	return h.send(ctx, order{do: do, acts: true})
}

// send is like command for any order.
func (h *hand) send(ctx context.Context, o order) error {
	if phase := h.State().Phase; phase != "running" {
		return errors.New("the cluster is not running, so it cannot accept commands")
	}
	o.answer = make(chan error, 1)
	wait := 5 * time.Second
	if h.Up {
		wait = consoleWait
	}
	limit := time.NewTimer(wait)
	defer limit.Stop()
	select {
	case h.orders <- o:
		select {
		case err := <-o.answer:
			return err
		case <-h.gone: // a bug in a node may end the cluster during an order
		}
		select {
		case err := <-o.answer:
			return err
		default:
			return errors.New("the cluster ended before the command completed")
		}
	case <-ctx.Done():
		return ctx.Err()
	case <-h.gone:
		return errors.New("the cluster ended before the command completed")
	case <-limit.C:
		return fmt.Errorf("the cluster did not accept the command within %.0f s", wait.Seconds())
	}
}

func (s *Server) handNamed(r *http.Request) *hand {
	n, _ := strconv.Atoi(r.PathValue("number"))
	s.mu.Lock()
	defer s.mu.Unlock()
	if n < 1 || n > len(s.hands) {
		return nil
	}
	return s.hands[n-1]
}

func (s *Server) handPage(w http.ResponseWriter, r *http.Request) {
	h := s.handNamed(r)
	if h == nil {
		s.refuse(w, http.StatusNotFound, "This server has no such cluster. Clusters end when the server restarts.")
		return
	}
	p := page{Title: fmt.Sprintf("%s, seed %d, %s", h.Lab, h.Seed, h.Mode()), Here: "hand"}
	var shown handState
	s.live(w, r, "hand", p, 50*time.Millisecond, handParts, func() (any, bool) {
		state := h.State()
		if reflect.DeepEqual(state, shown) {
			return nil, true
		}
		shown = state
		if state.Folder != "" {
			v, _ := s.index.now()
			state.Run = v.at[state.Folder]
		}
		return handBody{h, state}, !state.Ended
	})
}

// order executes the command of a button: "kill a1", "pause a1", "power-loss a1", "cut a1 b1", "isolate a1", "heal 3", "heal
// all", "partition link a1 b1", "partition region A", "kill zone aws", "end", "fault", which takes its spec from the form
// field of that name, or one of [hand.parseForPlayground].
func (s *Server) order(w http.ResponseWriter, r *http.Request) {
	h := s.handNamed(r)
	if h == nil {
		s.refuse(w, http.StatusNotFound, "This server has no such cluster. Clusters end when the server restarts.")
		return
	}
	words := strings.Fields(r.PostFormValue("do"))
	o, err := h.parseOrder(words, r.PostForm, s.o.Allow)
	if err == nil {
		err = h.send(r.Context(), o)
	}
	if r.Header.Get("Accept") == "text/plain" { // the page's script shows the reply itself
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if err != nil {
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, sentence(err.Error()))
		}
		return
	}
	if err != nil {
		s.refuse(w, http.StatusConflict, sentence(err.Error()))
		return
	}
	http.Redirect(w, r, r.URL.Path, http.StatusSeeOther)
}

// parseOrder returns the order of a button. form has the text fields of the page.
func (h *hand) parseOrder(words []string, form url.Values, allowed allowList) (o order, err error) {
	if slices.Equal(words, []string{"request"}) {
		words = append(words, form.Get("via"))
	}
	if !h.Place.Real && len(words) > 0 {
		o, err = h.parseForPlayground(words[0], words[1:], form)
	}
	if o.do == nil && err == nil {
		o.acts = true
		o.do, err = h.parse(words, strings.TrimSpace(form.Get("fault")), allowed)
	}
	return o, err
}

// parse returns the action of a command that [Server.order] lists. spec is the text of the form field "fault".
func (h *hand) parse(words []string, spec string, allowed allowList) (func(*labs.Helm) error, error) {
	if len(words) == 0 {
		return nil, errors.New("the request has no command")
	}
	name, args := words[0], words[1:]
	strike := func(f nemesis.Fault) func(*labs.Helm) error {
		return func(helm *labs.Helm) error { return helm.Strike(f) }
	}
	switch {
	case slices.Contains([]string{"kill", "pause", "power-loss"}, name) && len(args) == 1:
		return strike(nemesis.Fault{Kind: name, Form: "one", Nodes: []nodes.ID{nodes.ID(args[0])}}), nil
	case name == "isolate" && len(args) == 1:
		return strike(nemesis.Fault{Kind: "partition", Form: "one-node", Nodes: []nodes.ID{nodes.ID(args[0])}}), nil
	case name == "cut" && len(args) == 2:
		// Only the direction from the first node to the second is cut.
		return strike(nemesis.Fault{Kind: "partition", Form: "one-way", Links: []nodes.Link{{From: nodes.ID(args[0]), To: nodes.ID(args[1])}}}), nil
	case name == "partition" && len(args) == 3 && args[0] == "link":
		// Both directions are cut. This case must precede the next one, which would take "link" for a kind of location.
		return strike(nemesis.Fault{Kind: name, Form: "link", Nodes: []nodes.ID{nodes.ID(args[1]), nodes.ID(args[2])}}), nil
	case (name == "partition" || name == "kill") && len(args) > 1:
		// The fault hits all nodes of a region or a zone, whose name may have several words.
		f := nemesis.Fault{Kind: name, Form: args[0], Aim: strings.Join(args[1:], " ")}
		for _, m := range h.State().Topology.Members {
			if f.Form == "region" && m.Region == f.Aim || f.Form == "zone" && m.Zone == f.Aim {
				f.Nodes = append(f.Nodes, m.ID)
			}
		}
		if f.Nodes == nil {
			return nil, fmt.Errorf("there is no %s %q", f.Form, f.Aim)
		}
		return strike(f), nil
	case name == "heal" && len(args) == 1:
		// The page numbers the faults from 1. For "all", n is 0 and matches no fault.
		n, err := strconv.Atoi(args[0])
		if err != nil && args[0] != "all" {
			return nil, fmt.Errorf("there is no fault %q", args[0])
		}
		return func(helm *labs.Helm) error {
			var errs []error
			all, _ := helm.Faults()
			for i, f := range all {
				// An idle period is stored as a fault, but healing all faults must not start the load.
				if args[0] == "all" && !f.Is(nemesis.ManualIdle) || i == n-1 {
					errs = append(errs, helm.Heal(i))
				}
			}
			// A service that has exited by itself has no fault to heal, so it needs a restart.
			if args[0] == "all" {
				_, err := h.console.restartExited()
				errs = append(errs, err)
			}
			return errors.Join(errs...)
		}, nil
	case name == "fault" && spec != "":
		// A typed spec may name a program or an image, which the allow list must permit.
		return func(helm *labs.Helm) error { return h.inject(helm, spec, allowed) }, nil
	case name == "fault":
		return nil, errors.New("name a fault, as in slow:region:delay=200ms")
	case name == "speed":
		// In the simulator, parseForPlayground has already handled this command.
		return nil, errors.New("only the simulator can change its speed")
	case name == "end":
		return h.end, nil
	}
	return nil, fmt.Errorf("unknown command %q", strings.Join(words, " "))
}
