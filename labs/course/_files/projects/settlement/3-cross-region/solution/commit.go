package main

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Payments runs two-phase commit. The home group coordinates, and its first final entry for a key is the decision. Any
// number of nodes may therefore drive the same payment at the same time.
type Payments struct {
	cluster  *Cluster
	machine  *Machine
	replica  *Replica[Command, Status]
	resuming sync.Map // the keys that resume is driving on this node
}

// handlePayments registers the handlers of pay and of the messages between groups.
func handlePayments(c *Cluster, machine *Machine, replica *Replica[Command, Status]) {
	s := &Payments{cluster: c, machine: machine, replica: replica}
	Handle(c, "pay", s.pay)
	Handle(c, "step", func(_ string, r struct{ Command Command }) (Body, error) {
		status, err := replica.Submit(r.Command, wait)
		return Body{"type": "step_ok", "state": status.Entry.State}, err
	})
	go s.resume()
}

func (s *Payments) pay(_ string, p Payment) (Body, error) {
	if err := validate(p); err != nil {
		return nil, err
	}
	status, err := s.replica.Submit(Command{Step: "admit", Payment: p}, wait)
	e := status.Entry
	if err == nil && status.Open && slices.Equal(p.Legs, e.Legs) {
		e, err = s.drive(e)
	}
	if err != nil {
		return nil, &Error{Timeout, err.Error()}
	}
	return answer(p, e), nil
}

// drive continues an open payment from its latest entry. It returns the final entry when both groups have the final state.
func (s *Payments) drive(e Entry) (Entry, error) {
	p := e.Payment
	if e.State == "reserved" {
		state, err := s.askOther(Command{Step: "admit", Payment: p})
		if err != nil {
			state = "expired"
		} else if state == "reserved" {
			state = "posted"
		}
		decided, err := s.replica.Submit(Command{Step: "resolve", Payment: p, State: state}, wait)
		if err != nil {
			return e, err
		}
		e = decided.Entry // another node may have decided first
	}
	if _, err := s.askOther(Command{Step: "resolve", Payment: p, State: e.State}); err != nil {
		return e, err
	}
	go s.replica.Submit(Command{Step: "forget", Payment: Payment{Key: p.Key}}, wait) // if it is lost, resume repeats the step
	return e, nil
}

// askOther has the payment's other group apply a command, and returns the state of the payment in that group.
func (s *Payments) askOther(c Command) (string, error) {
	group := otherGroup(c.Payment, s.cluster.Group)
	reply, err := Ask[struct{ State string }](s.cluster, group, Body{"type": "step", "command": c}, wait)
	return reply.State, err
}

// resume drives the payments that stay open for a whole interval, because their handler crashed or gave up.
func (s *Payments) resume() {
	var before map[string]Payment
	for range time.Tick(500 * time.Millisecond) {
		var stuck []Entry
		s.replica.View(func() {
			for _, key := range slices.Sorted(maps.Keys(before)) {
				if _, open := s.machine.open[key]; open {
					stuck = append(stuck, s.machine.latest[key])
				}
			}
			before = maps.Clone(s.machine.open)
		})
		if !s.replica.Leading() {
			continue
		}
		for _, e := range stuck {
			if _, busy := s.resuming.LoadOrStore(e.Key, true); !busy {
				go func() {
					defer s.resuming.Delete(e.Key)
					s.drive(e) // after an error the payment stays open
				}()
			}
		}
	}
}
