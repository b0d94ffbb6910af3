package rollout

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	draftsMost = 8 // maximum number of published versions that wait to be started
	pastMost   = 4 // maximum number of earlier stable versions that are kept for rollbacks
)

// A state is the replicated state of the controllers' Raft group. Its [Picture] shares memory with the copies that
// servers receive. Data that a Picture refers to must therefore never be modified in place.
type state struct {
	bug     string
	regions []string

	Picture
	Published int            // the highest version number so far
	Drafts    []Version      // versions that are published but not started
	Past      []Version      // earlier stable versions, the most recent last
	Wishes    map[string]int // pending Flip requests: by region, the pool to switch to once it is ready
	Good      int            // the value of At.Score
}

// Founding returns the versions that a cluster starts with. The last is the stable version, and the others are its
// predecessors.
func Founding() (all []Version) {
	for n := range 3 {
		all = append(all, Version{Number: n + 1, Program: fmt.Sprintf(`def answer(input, variant, flags):
    n = int(input[1:])
    sum = %d
    for i in range(5):
        sum += n * i
    if n %% 10 == 5:
        sum += flags.get("mode", 0)
    if n %% 10 == 6:
        sum += flags.get("fast", 0)
    if n %% 10 == 7:
        sum += flags.get("beta", 0)
    return sum
`, n)})
	}
	return all
}

func newState(bug string, regions []string) *state {
	first := Founding()
	last := len(first) - 1
	s := &state{bug: bug, regions: regions, Published: len(first), Past: first[:last], Wishes: map[string]int{}, Good: 100}
	s.Picture = Picture{Entry: 1, Proven: first[last], Pools: map[string]int{}}
	for _, r := range regions {
		s.Pools[r] = 0
	}
	return s
}

// Do applies a request and returns the reply. It emits a Changed event if the request incremented [Picture.Entry], the
// number of changes to the rollout state.
func (s *state) Do(env nodes.Env, request any) any {
	before := s.Entry
	c := Changed{What: strings.TrimPrefix(fmt.Sprintf("%T", request), "rollout.")}
	answer := s.do(request, &c)
	if s.Entry > before {
		c.Entry, c.Proven, c.Back, c.Frozen, c.Pools, c.Good = s.Entry, s.Proven.Number, s.Back, s.Frozen, s.Pools, s.Good
		if t := s.Trial; t != nil {
			c.Trial, c.Step, c.Since = t.Number, t.Step, t.Since
		}
		env.Emit(c)
	}
	return answer
}

func (s *state) do(request any, c *Changed) any {
	refused := func(format string, args ...any) any { return replicated.Refused{Why: fmt.Sprintf(format, args...)} }
	// A freeze must never block the removal of a bad version, nor its own end.
	if _, back := request.(Rollback); s.Frozen && !back && !s.thaws(request) {
		return refused("all is frozen")
	}
	switch b := request.(type) {
	case Publish:
		c.ID = b.ID
		if _, err := load(b.Program, execLogged); err != nil {
			return refused("it does not load: %v", err)
		}
		// The idle pools are loading the previous version, and the rollback is about to switch all regions to them.
		if b.Start && s.Back {
			return refused("a rollback is under way")
		}
		s.Published++
		v := Version{s.Published, b.Program, b.Config}
		c.Made = &v
		s.Entry++
		if b.Start {
			s.end()
			s.begin(v)
		} else {
			s.Drafts = append(s.Drafts, v)
			s.Drafts = s.Drafts[max(0, len(s.Drafts)-draftsMost):]
		}
		return Published{v.Number, s.Entry}
	case Start:
		c.ID = b.ID
		i := slices.IndexFunc(s.Drafts, func(v Version) bool { return v.Number == b.Version })
		switch {
		case b.If != 0 && b.If != s.Entry:
			return refused("it is at %d, not at %d", s.Entry, b.If)
		case i < 0:
			return refused("version %d is not waiting to be started", b.Version)
		case s.Trial != nil:
			return refused("version %d is under way", s.Trial.Number)
		case s.Back:
			return refused("a rollback is under way")
		}
		s.Entry++
		s.begin(s.Drafts[i])
		s.Drafts = slices.Delete(s.Drafts, i, i+1)
		return Started{s.Entry}
	case Rollback:
		c.ID = b.ID
		return s.rollback(b, refused)
	case Freeze:
		c.ID = b.ID
		if b.If != 0 && b.If != s.Entry {
			return refused("it is at %d, not at %d", s.Entry, b.If)
		}
		s.Entry++
		s.Frozen = b.On
		return Frozen{s.Entry}
	case Flip:
		return s.flip(b, refused)
	case Advance:
		// The leader decided on an earlier state. An operator may have cancelled the rollout since, or the same
		// decision may have been applied already.
		if s.Trial == nil || s.Trial.Since != b.Since {
			return refused("that step is over")
		}
		c.Score = &b.Score
		s.Good = b.Score.good()
		s.Entry++
		if b.Stop {
			s.end()
		} else {
			s.advance()
		}
	case Turn:
		if s.Pools[b.Region] == b.Pool {
			return refused("its traffic is there")
		}
		s.Entry++
		s.turn(b.Region)
	case Return:
		// The leader found the idle pools ready at b.Entry. A later entry, such as a Turn, may have changed which pools
		// those are.
		if !s.Back || b.Entry != s.Entry {
			return refused("that is over")
		}
		s.Entry++
		s.Proven, s.Before, s.Back = *s.Before, nil, false
		s.Past = s.Past[:len(s.Past)-1]
		for _, r := range s.regions {
			s.turn(r)
		}
	default:
		return refused("nobody can do that")
	}
	return Entered{s.Entry}
}

// thaws reports whether a request is allowed during a deployment freeze. It allows three requests: the end of the
// freeze, the leader's decision to stop a rollout, and the completion of a rollback. Rollback requests are allowed too,
// but the caller checks for them.
func (s *state) thaws(request any) bool {
	f, freezes := request.(Freeze)
	a, advances := request.(Advance)
	_, returns := request.(Return)
	return freezes && !f.On || advances && a.Stop || returns
}

func (s *state) begin(v Version) {
	s.Trial = &Trial{Version: v, Step: shadow, Since: s.Entry}
}

// end cancels the rollout in progress, if there is one. Each region that had moved all of its traffic to the new
// version switches back to its previous pool.
func (s *state) end() {
	if s.Trial == nil {
		return
	}
	for i := range s.Trial.Step - whole + 1 {
		s.turn(s.regions[i])
	}
	s.Trial = nil
}

// advance moves the version being rolled out to its next step. After the last step, that version becomes the stable
// version.
func (s *state) advance() {
	t := *s.Trial
	t.Step++
	t.Since = s.Entry
	if region := t.Step - whole; region == len(s.regions) {
		s.Past = append(slices.Clone(s.Past), s.Proven)
		s.Past = s.Past[max(0, len(s.Past)-pastMost):]
		s.Proven, s.Trial = t.Version, nil
		return
	} else if region >= 0 {
		s.turn(s.regions[region])
	}
	s.Trial = &t
}

// turn switches a region's traffic to its other pool.
func (s *state) turn(region string) {
	s.Pools = maps.Clone(s.Pools)
	s.Pools[region] = 1 - s.Pools[region]
	delete(s.Wishes, region)
}

func (s *state) rollback(b Rollback, refused func(string, ...any) any) any {
	switch {
	case s.Trial != nil && (b.Version == 0 || b.Version == s.Trial.Number):
		s.Entry++
		s.end()
	case s.Trial != nil:
		return refused("version %d is under way", s.Trial.Number)
	case s.bug == emptiesStable:
		s.Entry++
		s.Proven = Version{}
	case b.Version != 0 && b.Version != s.Proven.Number:
		return refused("version %d is neither under way nor the last proven one", b.Version)
	case s.Back:
	case len(s.Past) == 0:
		return refused("nothing was proven before version %d", s.Proven.Number)
	default:
		s.Entry++
		s.Before, s.Back = &s.Past[len(s.Past)-1], true
	}
	return RolledBack{s.Entry}
}

func (s *state) flip(b Flip, refused func(string, ...any) any) any {
	to := slices.Index([]string{"blue", "green"}, b.To)
	now, known := s.Pools[b.Region]
	switch {
	case !known || to < 0:
		return refused("there is no %.80s pool of %.80s", b.To, b.Region)
	case now == to:
		return replicated.Done{}
	}
	s.Wishes[b.Region] = to
	return replicated.NotYet{Why: "it turns once the pool is ready"}
}

// Read answers read-only requests. For a State request, it returns a summary of the rollout. For a Follow request, it
// returns the [Picture] if the state is newer than Follow.After. If the state is not newer, it returns Current, or a
// nil answer if Follow.Wait is true.
func (s *state) Read(request any) (answer any, reads bool) {
	switch b := request.(type) {
	case State:
		at := At{Entry: s.Entry, Score: s.Good, Frozen: s.Frozen}
		if s.Trial != nil {
			at.Step = StepName(s.Trial.Step, s.regions)
		}
		return at, true
	case Follow:
		switch {
		case s.Entry > b.After:
			return s.Picture, true
		case b.Wait:
			return nil, true
		}
		return Current{s.Entry}, true
	}
	return nil, false
}

// Holds panics if the rollout state is inconsistent.
func (s *state) Holds() {
	switch t := s.Trial; {
	case s.Proven.Program == "":
		panic("there is no stable version")
	case s.Back != (s.Before != nil), s.Back && len(s.Past) == 0:
		panic("the rollback flag disagrees with the stored previous version")
	case t == nil:
	case t.Step < shadow || t.Step >= whole+len(s.regions):
		panic("the rollout step is out of range")
	case t.Since > s.Entry:
		panic("the rollout step started after the last log entry")
	case t.Number == s.Proven.Number:
		panic("the stable version is also being rolled out")
	}
}
