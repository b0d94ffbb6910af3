package controlplane

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// What always holds, of the state of a region, of a controller and of a machine. A breach is a mistake of ours and never of the
// world, so it panics, and says what should hold and what was seen. With a known mistake nothing is checked: that is for the lab
// to find by what clients see.

// Holds panics if the state is none that the log can lead to.
func (s *state) Holds() {
	used := map[nodes.ID]int{} // of the room of each machine
	gold := map[nodes.ID]int{} // by gold services
	for i := range s.Services {
		x := &s.Services[i]
		if i > 0 && x.Want.Service <= s.Services[i-1].Want.Service {
			panic("services are in the order of their names: " + x.Want.Service + " is not")
		}
		s.checkWant(x.Want)
		s.checkPlans(x)
		for _, id := range x.plan().Replicas {
			if used[id] += x.Want.Size; used[id] > Room {
				panic(fmt.Sprintf("%s has more replicas than it has room for", id))
			}
			if x.Want.Class == "gold" {
				gold[id] += x.Want.Size
			}
		}
	}
	for i := range s.Services {
		s.checkRoom(&s.Services[i], used, gold)
	}
	if len(s.Repairs) > 1 {
		panic(fmt.Sprintf("one machine is under repair at a time, and now %v", s.Repairs))
	}
	s.checkRepairs()
	for i, x := range s.Incidents {
		if x.Number > s.Opened || slices.ContainsFunc(s.Incidents[:i], func(o Incident) bool { return o.Cause == x.Cause || o.Number >= x.Number }) {
			panic(fmt.Sprintf("each cause is an incident of its own, and these are %v", s.Incidents))
		}
	}
}

// was is the state before a request: what is in its lists is never changed, but for services and machines.
func (s *state) was() state {
	o := *s
	o.Services, o.Machines = slices.Clone(s.Services), slices.Clone(s.Machines)
	return o
}

// did panics if a request did not do to the state what it asks for, or did anything else.
func (s *state) did(o state, request, answer any) {
	if s.bug != "" {
		return
	}
	_, done := answer.(replicated.Done)
	_, refused := answer.(replicated.Refused)
	ok := true
	switch b := request.(type) {
	case Want:
		ok = refused || answer == Wanted{s.service(b.Service).Since}
	case Drain:
		m := s.machine(b.Machine)
		ok = refused == (m == nil) && (refused || !done || (m.Out == asked) != b.Off && (b.Off || !slices.ContainsFunc(s.Repairs, func(r Repair) bool { return r.Machine == m.ID })))
	case Drill:
		ok = refused == (b.ID == "" || o.service(b.Service) == nil) && (refused || done == (s.service(b.Service).Drilled == b.ID))
	case Lost:
		if ok = refused == (s.machine(b.Machine) == nil); !refused {
			s.checkLost(b.Machine, answer.(Plans).Plans)
		}
	case Begin:
		m := o.machine(b.Machine)
		failed := b.Symptom != asked && len(m.Failed) == 3 && max(m.Failed[2]-m.Failed[0], s.Clock-m.Failed[2]) <= breakerMs
		ok = refused == (o.Frozen || len(o.Repairs) > 0 || failed || b.Symptom == asked && !m.Wished || b.Symptom != asked && !o.blamed(m.ID))
		if !refused {
			s.checkRemedy(s.Repairs[0])
		}
	case Grant:
		x := o.service(b.Service)
		ok = refused == (x == nil || x.Grant.Number != b.After || b.Others < x.Want.Min || b.Drill != "" && b.Drill != x.Drill)
	}
	if !ok {
		panic(fmt.Sprintf("what is answered is so: %T %+v was answered with %+v", request, request, answer))
	}
	next, cause, remedy := o.was(), "", ""
	if b, begins := request.(Begin); begins { // time moves on even if it is refused
		next.Clock = max(next.Clock, b.Clock)
	}
	if !refused {
		cause, remedy = next.follow(request)
	}
	if _, learns := request.(Learn); learns {
		next.Weights = s.Weights // see checkLearned
	}
	if is, should := s.bare(), next.bare(); !pack.Same(is, should) {
		panic(fmt.Sprintf("%T %+v makes of a region %+v, and it is %+v", request, request, should, is))
	}
	s.checkMade(&o, request, cause, remedy)
}

// bare is all of a state but its plans, which checkMade looks at.
func (s *state) bare() state {
	o := s.was()
	o.layout, o.Generation = nil, 0
	for i := range o.Services {
		o.Services[i].Plans, o.Services[i].Staying = nil, nil
	}
	return o
}

// follow does to a state what a request says that was taken, but makes no plans. It returns what new plans are to name as their cause
// and remedy.
func (s *state) follow(request any) (cause, remedy string) {
	wanted := func(w Want) *Service {
		if s.service(w.Service) == nil {
			s.Services = append(s.Services, Service{Target: w.Max, Want: w})
			slices.SortFunc(s.Services, func(a, b Service) int { return strings.Compare(a.Want.Service, b.Want.Service) })
		}
		x := s.service(w.Service)
		x.Want = w
		return x
	}
	switch b := request.(type) {
	case Want:
		x := wanted(b)
		x.Since, x.Renewed, x.Target = s.Generation+1, 0, max(b.Min, min(b.Max, x.Target))
		return "want", "start"
	case Lend:
		x := wanted(b.Want)
		x.Renewed, x.Target = x.Renewed+1, b.Want.Max
		return "want", "lend"
	case Expire:
		if x := s.service(b.Service); x.Renewed == b.Renewed {
			x.Want.Max, x.Target = 0, 0
		}
		return "want", "expire"
	case Scale:
		x := s.service(b.Service)
		x.Decision, x.Target = b.Decision, max(x.Want.Min, min(x.Want.Max, b.Replicas))
		return "load", "scale"
	case Help:
		s.service(b.Service).Elsewhere = b.Region
		return "room", "help"
	case Drill:
		if x := s.service(b.Service); x.Drilled != b.ID {
			x.Drill = b.ID
		}
		return "drill", "spare"
	case Grant:
		x := s.service(b.Service)
		if x.Grant = b; b.Drill != "" {
			x.Drill, x.Drilled = "", b.Drill
		}
		return "drill", "over"
	case Drain:
		m := s.machine(b.Machine)
		if m.Wished = !b.Off; b.Off && m.Out == asked {
			m.Out = ""
		}
		return string(b.Machine), "back"
	case Begin:
		s.Repaired++
		s.Repairs = []Repair{{s.Repaired, b.Machine, b.Symptom, b.Remedy}}
		if b.Remedy == move {
			s.machine(b.Machine).Out = b.Symptom
		}
		return string(b.Machine), move
	case End:
		s.Clock = max(s.Clock, b.Clock)
		if len(s.Repairs) > 0 && s.Repairs[0].Number == b.Number {
			s.followEnd(s.Repairs[0], b.OK)
		}
	case Blame:
		without := slices.DeleteFunc(slices.Clone(s.Incidents), func(x Incident) bool { return x.Cause == b.Cause })
		if known := len(without) < len(s.Incidents); !b.Over && !known {
			s.Opened++
			s.Incidents = append(without, Incident{s.Opened, b.Cause, b.Symptom})
		} else if m := s.machine(nodes.ID(b.Cause)); b.Over {
			if s.Incidents = without; known && m != nil && m.Out != asked {
				m.Out = ""
			}
		}
		return b.Cause, "back"
	case Switch:
		s.Switches++
		*map[string]*bool{"mute": &s.Muted, "freeze": &s.Frozen, "shadow": &s.Shadow}[b.What] = b.On
	case Settle:
		return "copied", "copy"
	case Lost:
		return string(b.Machine), "copy"
	}
	return "", ""
}

// followEnd notes what came of the repair that was under way.
func (s *state) followEnd(r Repair, ok bool) {
	s.Repairs, s.Records = nil, slices.Clone(s.Records)
	if s.record(r.Symptom, r.Remedy).Tries == 0 {
		s.Records = append(s.Records, Record{Symptom: r.Symptom, Remedy: r.Remedy})
	}
	for i := range s.Records {
		if x := &s.Records[i]; x.Symptom == r.Symptom && x.Remedy == r.Remedy {
			if x.Tries++; ok {
				x.Helped++
			}
		}
	}
	if m := s.machine(r.Machine); !ok {
		all := append(slices.Clone(m.Failed), s.Clock)
		m.Failed = all[max(3, len(all))-3:]
	}
}

// checkMade panics if a request made plans that do not follow from those before, or do not say why they were made.
func (s *state) checkMade(o *state, request any, cause, remedy string) {
	generation := o.Generation
	if _, wants := request.(Want); wants && remedy != "" {
		generation++
	}
	for i := range s.Services {
		x, before := &s.Services[i], o.service(s.Services[i].Want.Service)
		if before == nil {
			before = &Service{}
		}
		kept := before.Plans
		if b, deletes := request.(Delete); deletes && b.Service == x.Want.Service {
			kept = slices.DeleteFunc(slices.Clone(kept), func(p Plan) bool { return p.Generation < b.Before })
		}
		p, last, made := x.plan(), before.plan(), len(x.Plans)-len(kept)
		if made < 0 || made > 1 || !slices.EqualFunc(kept, x.Plans[:len(kept)], func(a, b Plan) bool { return a.Generation == b.Generation }) {
			panic(fmt.Sprintf("%T %+v leaves plans %v of %s, and they are %v", request, request, kept, x.Want.Service, x.Plans))
		}
		staying := slices.DeleteFunc(append(slices.Clone(last.Replicas), before.Staying...), func(id nodes.ID) bool {
			b, lets := request.(Grant)
			return slices.Contains(p.Replicas, id) || lets && remedy != "" && b.Drill == "" && b.Service == x.Want.Service && b.Machine == id
		})
		slices.Sort(staying)
		if is := slices.Sorted(slices.Values(x.Staying)); !slices.Equal(is, slices.Compact(staying)) {
			panic(fmt.Sprintf("%v are to stop their replicas of %s after %T %+v, and these do: %v", staying, x.Want.Service, request, request, is))
		}
		if made == 0 {
			continue
		}
		generation++
		decision := x.Decision
		if remedy == "copy" {
			decision = last.Decision
		}
		if p.Service != x.Want.Service || p.Cause != cause || p.Remedy != remedy || p.Decision != decision || !slices.Equal(p.Leaving, x.Staying) {
			panic(fmt.Sprintf("a plan says why it was made, by %T %+v: %+v", request, request, p))
		}
		s.checkStays(x, last, p)
		for _, v := range last.Volumes {
			s.checkMoved(x, v, request, remedy)
		}
	}
	if s.Generation != generation {
		panic(fmt.Sprintf("each plan and want is a generation: after %T %+v it is %d, and not %d", request, request, s.Generation, generation))
	}
}

// checkWant panics if nobody could want that.
func (s *state) checkWant(w Want) {
	gold := w.Class == "gold"
	if !gold && (w.Class != "bronze" || w.Min > 0) || w.Min < 0 || w.Max < w.Min || w.Max > len(s.Machines) || w.Size < 1 || w.Size > Room || len(w.Volumes) > volumesMost || len(s.Services) > servicesMost {
		panic(fmt.Sprintf("nobody can want %+v, and it is wanted", w))
	}
	for i := range s.Services {
		for _, v := range s.Services[i].Want.Volumes {
			if s.Services[i].Want.Service != w.Service && slices.Contains(w.Volumes, v) || v == "" {
				panic(fmt.Sprintf("a volume is one service's: %q is wanted for %s and %s", v, w.Service, s.Services[i].Want.Service))
			}
		}
	}
}
