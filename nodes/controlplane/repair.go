package controlplane

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What can be wrong with a machine, and what is done about it.
const (
	silent = "silent" // nobody hears it
	stuck  = "stuck"  // a replica should be ready, and is not
	worn   = "worn"   // it is about to die
	asked  = "asked"  // an administrator wants it empty

	restart = "restart" // its replicas are started again
	move    = "move"    // all that it has is given to others
)

// remedies are those that there are for a symptom. An empty machine is all that helps against the last two.
var remedies = map[string][]string{silent: {restart, move}, stuck: {restart, move}, worn: {move}, asked: {move}}

// remedy is the one that has helped most often against a symptom, of those that are left.
func (s *state) remedy(symptom string, left func(remedy string) bool) (best string) {
	most := -1
	for _, remedy := range remedies[symptom] {
		r := s.record(symptom, remedy)
		if helped := 100 * (r.Helped + 1) / (r.Tries + 2); left(remedy) && helped > most {
			best, most = remedy, helped
		}
	}
	return best
}

func (s *state) record(symptom, remedy string) Record {
	i := slices.IndexFunc(s.Records, func(r Record) bool { return r.Symptom == symptom && r.Remedy == remedy })
	if i < 0 {
		return Record{Symptom: symptom, Remedy: remedy}
	}
	return s.Records[i]
}

// begin starts a repair, if the guardrails allow it. The circuit breaker stops only automatic repairs: an administrator can
// drain a machine that they did not help.
func (s *state) begin(env nodes.Env, b Begin) any {
	s.Clock = max(s.Clock, b.Clock)
	m := s.machine(b.Machine)
	switch {
	case s.Frozen:
		return refused("all is frozen")
	case len(s.Repairs) > 0 && s.bug != silenceIsDeath:
		return refused("%s is under repair", s.Repairs[0].Machine)
	case !s.needs(m, b.Symptom) && s.bug != silenceIsDeath:
		return refused("%s needs no repair any more", b.Machine)
	case b.Symptom != asked && m.tripped(s.Clock) && s.bug != noBreaker:
		env.Reached("controlplane: a circuit breaker kept a machine from being repaired")
		return refused("three repairs of %s have failed", b.Machine)
	}
	s.start(env, m, b)
	if s.bug == drainEverywhere && b.Symptom == asked {
		for i := range s.Machines {
			if other := &s.Machines[i]; other.ID != m.ID && s.layout.Racks[other.ID] == s.layout.Racks[m.ID] {
				s.start(env, other, b)
			}
		}
	}
	if b.Remedy == move {
		s.replan(env, string(b.Machine), b.Remedy)
	}
	return Entered{s.Generation}
}

// needs says whether a machine still is to be repaired: the leader may have asked for that before it heard otherwise.
func (s *state) needs(m *Condition, symptom string) bool {
	if symptom == asked {
		return m.Wished
	}
	return s.blamed(m.ID)
}

// blamed says whether a machine is the cause of an incident.
func (s *state) blamed(id nodes.ID) bool {
	return slices.ContainsFunc(s.Incidents, func(x Incident) bool { return x.Cause == string(id) })
}

// mends says whether a machine is under repair.
func (s *state) mends(id nodes.ID) bool {
	return slices.ContainsFunc(s.Repairs, func(r Repair) bool { return r.Machine == id })
}

// tripped says whether three repairs of a machine have failed, so that it is to be left alone.
func (m *Condition) tripped(now int64) bool {
	return len(m.Failed) == 3 && m.Failed[2]-m.Failed[0] <= breakerMs && now-m.Failed[2] <= breakerMs
}

func (s *state) start(env nodes.Env, m *Condition, b Begin) {
	s.Repaired++
	r := Repair{s.Repaired, m.ID, b.Symptom, b.Remedy}
	s.Repairs = append(slices.Clone(s.Repairs), r)
	if b.Remedy == move {
		m.Out = b.Symptom
	}
	env.Emit(Repairs{s.region, r})
}

// end ends a repair. What came of it is remembered.
func (s *state) end(env nodes.Env, b End) {
	s.Clock = max(s.Clock, b.Clock)
	i := slices.IndexFunc(s.Repairs, func(r Repair) bool { return r.Number == b.Number })
	if i < 0 {
		return
	}
	r := s.Repairs[i]
	s.Repairs = slices.Delete(slices.Clone(s.Repairs), i, i+1)
	if b.OK {
		s.learn(r, 1)
	} else {
		s.learn(r, 0)
		m := s.machine(r.Machine)
		m.Failed = newest(append(slices.Clone(m.Failed), s.Clock), 3)
	}
	env.Emit(Repaired{s.region, r, b.OK})
}

func (s *state) learn(r Repair, helped int) {
	s.Records = slices.Clone(s.Records)
	i := slices.IndexFunc(s.Records, func(x Record) bool { return x.Symptom == r.Symptom && x.Remedy == r.Remedy })
	if i < 0 {
		i = len(s.Records)
		s.Records = append(s.Records, Record{Symptom: r.Symptom, Remedy: r.Remedy})
	}
	s.Records[i].Tries++
	s.Records[i].Helped += helped
}

// blame opens an incident, or closes it. A machine whose incident is over may be used again.
func (s *state) blame(env nodes.Env, b Blame) {
	i := slices.IndexFunc(s.Incidents, func(x Incident) bool { return x.Cause == b.Cause })
	if (i >= 0) != b.Over {
		return
	}
	if !b.Over {
		s.Opened++
		x := Incident{s.Opened, b.Cause, b.Symptom}
		s.Incidents = append(slices.Clone(s.Incidents), x)
		env.Emit(Opened{s.region, x})
		return
	}
	env.Emit(Closed{s.region, s.Incidents[i]})
	s.Incidents = slices.Delete(slices.Clone(s.Incidents), i, i+1)
	if m := s.machine(nodes.ID(b.Cause)); m != nil && m.Out != "" && m.Out != asked {
		m.Out = ""
		s.replan(env, b.Cause, "back")
	}
}

// drain notes whether an administrator wants a machine emptied. The leader sees to it.
func (s *state) drain(env nodes.Env, b Drain) any {
	m := s.machine(b.Machine)
	if m == nil {
		return refused("there is no machine %.80s", b.Machine)
	}
	m.Wished = !b.Off
	switch {
	case b.Off && m.Out == asked:
		m.Out = ""
		env.Emit(Undrained{m.ID, s.Repaired})
		s.replan(env, string(m.ID), "back")
	case b.Off:
	case m.Out != asked || s.mends(m.ID):
		return replicated.NotYet{Why: "it is being emptied"}
	case s.bug == emptyMeansAll: // there is nothing left to move from it, and a list of nothing names everything
		for i := range s.Machines {
			if other := &s.Machines[i]; other.Out == "" {
				s.start(env, other, Begin{Machine: other.ID, Symptom: asked, Remedy: move})
			}
		}
		s.replan(env, string(m.ID), move)
	}
	return replicated.Done{}
}

// drill notes that a replica of a service is to be stopped and started again. Until then the service has one more.
func (s *state) drill(env nodes.Env, b Drill) any {
	x := s.service(b.Service)
	switch {
	case b.ID == "":
		return refused("a drill has an ID")
	case x == nil:
		return refused("nobody wants %.80s", b.Service)
	case x.Drilled == b.ID:
		return replicated.Done{}
	}
	x.Drill = b.ID
	s.replan(env, "drill", "spare")
	return replicated.NotYet{Why: "a replica is stopped once the others can do without it"}
}

// grant lets a machine stop its replica, if enough others are ready and the last who was let can use that no more.
func (s *state) grant(env nodes.Env, b Grant) any {
	x := s.service(b.Service)
	switch {
	case x == nil:
		return refused("nobody wants %s", b.Service)
	case x.Grant.Number != b.After:
		return refused("%s is on its way out", x.Grant.Machine)
	case b.Others < x.Want.Min:
		return refused("%d others are ready, and %d must be", b.Others, x.Want.Min)
	case b.Drill != "" && b.Drill != x.Drill:
		return refused("that drill is over")
	case b.Drill != "":
		x.Drill, x.Drilled = "", b.Drill
		s.replan(env, "drill", "over")
	default:
		x.Staying = slices.DeleteFunc(slices.Clone(x.Staying), func(id nodes.ID) bool { return id == b.Machine })
	}
	x.Grant = b
	env.Emit(Granted{b.Service, b.Machine, b.Number, b.Others})
	return Entered{s.Generation}
}
