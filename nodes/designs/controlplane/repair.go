package controlplane

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The symptoms of a machine, and the remedies for them.
const (
	silent = "silent" // the machine's reports do not arrive
	stuck  = "stuck"  // a replica hangs during its start
	worn   = "worn"   // the machine is predicted to fail soon
	asked  = "asked"  // an administrator has requested a drain

	restart = "restart" // restart the machine's stuck replicas
	move    = "move"    // move its replicas and volumes to other machines
)

// remedies lists the possible remedies for each symptom. A worn or drained machine can only be emptied.
var remedies = map[string][]string{silent: {restart, move}, stuck: {restart, move}, worn: {move}, asked: {move}}

// remedy returns the remedy with the best success rate for a symptom. It considers only the remedies that the callback
// accepts. It returns "" if the callback accepts none.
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

// begin starts the repair of a machine. It refuses the request if automation is frozen, if another repair is in
// progress, or if the machine no longer needs a repair. It also refuses an automatic repair while the machine's circuit
// breaker is open. The breaker does not block an administrator's drain.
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

// needs reports whether a machine still needs a repair. The drain or the incident may have ended after the leader
// proposed the repair.
func (s *state) needs(m *Condition, symptom string) bool {
	if symptom == asked {
		return m.Wished
	}
	return s.blamed(m.ID)
}

// blamed reports whether a machine is the cause of an open incident.
func (s *state) blamed(id nodes.ID) bool {
	return slices.ContainsFunc(s.Incidents, func(x Incident) bool { return x.Cause == string(id) })
}

// mends reports whether a machine is under repair.
func (s *state) mends(id nodes.ID) bool {
	return slices.ContainsFunc(s.Repairs, func(r Repair) bool { return r.Machine == id })
}

// tripped reports whether a machine's circuit breaker is open: three repairs have failed within breakerMs, and the last
// one failed at most breakerMs before now.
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

// end ends a repair, and records its outcome for the choice of remedies and for the circuit breaker.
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
	}
	if !b.OK && !b.Cancelled {
		m := s.machine(r.Machine)
		m.Failed = newest(append(slices.Clone(m.Failed), s.Clock), 3)
	}
	env.Emit(Repaired{s.region, r, b.OK, b.Cancelled})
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

// blame opens or closes an incident. When a machine's incident closes, the machine is used again unless an administrator
// has drained it.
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

// drain records whether an administrator wants a machine drained. The leader starts the move later, in mend.
func (s *state) drain(env nodes.Env, b Drain) any {
	m := s.machine(b.Machine)
	if m == nil {
		return refused("there is no machine %.80s", b.Machine)
	}
	switch {
	case b.Seen == 0: // the entry may be from an earlier release, whose generations must not change
	case b.Off:
		s.Generation++
		m.Undrained = s.Generation
	case b.Seen < m.Undrained:
		return replicated.NotYet{Why: "a drain of the machine has ended since the request was made"}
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
	case s.bug == emptyMeansAll: // the list of work to move is empty, and the bug reads that as all machines
		for i := range s.Machines {
			if other := &s.Machines[i]; other.Out == "" {
				s.start(env, other, Begin{Machine: other.ID, Symptom: asked, Remedy: move})
			}
		}
		s.replan(env, string(m.ID), move)
	}
	return replicated.Done{}
}

// drill applies a request for a drill, which is a test restart of one replica of a service. The service gets one extra
// replica until the controllers permit the restart.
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

// grant permits a machine to stop its replica, if enough other replicas are ready. The field b.After must equal the
// number of the service's latest grant. A match shows that the leader has waited for that grant to expire.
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
