package rollout

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/nodes"
)

// trials holds a server's results for the version being rolled out.
type trials struct {
	tried  Tried
	said   Tried // the results that were last emitted as an event
	differ map[[3]string]bool
	news   [][3]string // differences found since the last report
	copies int         // shadow requests run since the last report
	early  []Copy      // shadow requests that wait for newer state or for their version to load
}

const earlyMost = 1000

// begin resets the server's results when a new rollout step has started.
func (s *server) begin() {
	t := s.p.Trial
	switch {
	case t == nil || t.Since == s.tried.Since:
		return
	case t.Step == shadow, s.differ == nil: // after a restart, shadow requests of an earlier step may still arrive
		s.differ = map[[3]string]bool{}
	}
	s.tried = Tried{Since: t.Since}
}

// run executes a request on this server. It always runs the stable version. If the trial argument is true, it also runs
// the new version. The new version's answer is returned unless that version fails or is not loaded. run returns an
// error if neither version answers. During a shadow test, run also sends a shadow request if the user is in the first
// region.
func (s *server) run(env nodes.Env, j *job, trial bool) (*Answer, error) {
	v := &s.p.Proven
	output, steps, err := s.ask(v, j.Ask)
	if trial {
		if t := s.loaded[s.p.Trial.Number]; t != nil {
			s.tried.Proven.add(steps, err)
			if a := s.try(t, j.Ask); a != nil {
				return a, nil
			}
			env.Reached("rollout: a version under way failed, and the proven one answered")
		}
	}
	if err != nil {
		return nil, err
	}
	if t := s.p.Trial; t != nil && t.Step == shadow && home(j.User, len(s.layout.Regions)) == 0 {
		s.copy(env, Copy{User: j.User, Input: j.Input, Version: t.Number, Since: t.Since, Output: output, Steps: steps})
	}
	return &Answer{Output: output, Version: v.Number, Variant: v.variant(j.User, s.bug), Entry: s.p.Entry}, nil
}

// ask runs a user's request on the stable version v. It returns an error if v is not loaded.
func (s *server) ask(v *Version, a Ask) (output string, steps int, err error) {
	l := s.loaded[v.Number]
	if old := slices.Sorted(maps.Keys(s.loaded)); l == nil && len(old) > 0 && s.bug == eighthServer {
		l = &loaded{Program: s.loaded[old[0]].Program, flags: FlagsOf(v.Config.Flags), err: s.loaded[old[0]].err}
	}
	switch {
	case l == nil:
		return "", 0, fmt.Errorf("version %d is not in memory here", v.Number)
	case l.err != nil:
		return "", 0, l.err
	}
	return l.Answer(a.Input, v.variant(a.User, s.bug), l.flags)
}

// try runs a request on the version being rolled out, and counts the result. It returns nil if the version fails.
func (s *server) try(l *loaded, a Ask) *Answer {
	variant, output, steps, err := l.version.variant(a.User, s.bug), "", 0, l.err
	if err == nil {
		output, steps, err = l.Answer(a.Input, variant, l.flags)
	}
	if err != nil {
		if s.bug == hidesFailures {
			s.tried.New.add(steps, nil)
			return nil
		}
		s.tried.New.add(steps, err)
		return nil
	}
	s.tried.New.add(steps, nil)
	return &Answer{Output: output, Version: l.version.Number, Variant: variant, Entry: s.p.Entry}
}

// copy sends a shadow request to a server of the region's pool that has no regular traffic.
func (s *server) copy(env nodes.Env, c Copy) {
	idle := s.layout.Pools[s.region][1-s.p.Pools[s.region]]
	s.turn++
	if id := idle[s.turn%len(idle)]; id == env.ID() {
		s.copied(c)
	} else {
		env.Send(id, c)
	}
}

// copied runs a shadow request on the version being rolled out, with its flags off. Only the controllers get the
// result. The request is queued if the server does not know of the rollout yet, or has not loaded the version.
func (s *server) copied(c Copy) {
	t := s.p.Trial
	if c.Since > s.p.Entry || t != nil && t.Number == c.Version && s.loaded[c.Version] == nil {
		s.early = append(s.early[max(0, len(s.early)-earlyMost):], c)
		return
	}
	if t == nil || t.Number != c.Version {
		return // that rollout has ended
	}
	l := s.loaded[c.Version]
	output, steps, err := "", 0, l.err
	if err == nil {
		output, steps, err = l.Answer(c.Input, l.version.variant(c.User, s.bug), l.off)
	}
	if s.copies++; t.Since == c.Since {
		s.tried.Proven.add(c.Steps, nil)
		s.tried.New.add(steps, err)
	}
	if d := [3]string{c.Input, c.Output, output}; err == nil && output != c.Output && !s.differ[d] {
		s.differ[d] = true
		s.news = append(s.news, d)
	}
}

// tryEarly retries the queued shadow requests.
func (s *server) tryEarly() {
	early := s.early
	s.early = nil
	for _, c := range early {
		s.copied(c)
	}
}

func (t *Tally) add(steps int, err error) {
	if err != nil {
		t.Errors++
		return
	}
	t.Answers++
	t.count(steps, 1)
}

// report sends a [Report] to all controllers: the latest log entry that the server has adopted, the versions that it
// has loaded, and its results in the current rollout step.
func (s *server) report(env nodes.Env) {
	if s.p.Entry == 0 || s.stopped() {
		return
	}
	r := Report{Entry: s.p.Entry, Tried: s.tried, Differ: s.news, Copies: s.copies}
	for n := range s.loaded {
		r.Loaded = append(r.Loaded, n)
	}
	slices.Sort(r.Loaded)
	if s.p.Trial != nil {
		r.Of = s.p.Trial.Number
	}
	r.Tried.New.Steps, r.Tried.Proven.Steps = slices.Clone(s.tried.New.Steps), slices.Clone(s.tried.Proven.Steps)
	if asked := r.Tried.New.Answers + r.Tried.New.Errors; asked > 0 && (r.Tried.Since != s.said.Since || asked > s.said.New.Answers+s.said.New.Errors) {
		env.Emit(r.Tried)
		s.said = r.Tried
	}
	s.news, s.copies = nil, 0
	for _, id := range s.layout.Controllers {
		env.Send(id, r)
	}
}
