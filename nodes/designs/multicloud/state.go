package multicloud

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A state is the state machine that the control nodes replicate.
type state struct {
	bug   string
	index uint64 // the index of the last applied entry

	Last      uint64     // the number of the last resource created
	Told      uint64     // the number of Logged events so far
	Seconds   int        // the seconds that leaders have counted; never more than have really passed
	Resources []Resource // sorted by number; a deleted resource stays until its last generation is gone
	Clouds    [3]Cloud
}

// A Resource is a machine, bucket or address that a client has requested.
type Resource struct {
	Number     uint64
	Kind       string
	Size       int
	Where      string
	Single     bool
	Generation uint64 // the newest generation
	Fence      uint64 // for a singleton, the oldest generation that may get work
	Deleted    bool
	Short      bool   // it needs a new generation, which the spending limit or the quotas prevent
	Need       string // why its newest generation was given up: "unmade" (no quota), "dead", or ""
	Made       []Made
}

// A Made is one generation of a resource. Its instance may be alive, so it counts against the spending limit.
type Made struct {
	Generation uint64
	Cloud      string
	Size       int
	Tries      int    // the number of create calls in the log
	Asked      int    // state.Seconds at the first create call
	AskedAt    int64  // Try.Clock of the first create call
	Tried      int    // state.Seconds at the last create call
	Name       string // the provider's name for the instance, or "" if it is not known yet
	Ready      bool
	Leaving    bool // the instance is marked for deletion
	Left       bool // it was replaced while its cloud was lost; set only by the bug old-copy-runs-on
}

// A Cloud is the status of one cloud, as the log records it.
type Cloud struct {
	Heard  uint64 // the number of Work requests from the cloud
	Bad    bool   // the provider's API does not reply
	Lost   bool   // in addition, the cloud's machines do not request work
	FullTo int    // its quota counts as full until state.Seconds reaches this value
	Closed bool   // the cloud is being evacuated
}

func newState(bug string) *state { return &state{bug: bug} }

// At records the index of the entry that is about to be applied.
func (s *state) At(index uint64) { s.index = index }

func cloudNumber(name string) int { return slices.Index(Clouds, name) }

func (s *state) cloud(name string) *Cloud { return &s.Clouds[cloudNumber(name)] }

func (s *state) resource(number uint64) *Resource {
	i, found := slices.BinarySearchFunc(s.Resources, number, func(r Resource, n uint64) int { return cmp.Compare(r.Number, n) })
	if !found {
		return nil
	}
	return &s.Resources[i]
}

// find returns the resource with the given name, or nil if it is deleted or unknown. known reports whether the resource
// was ever created.
func (s *state) find(id string) (r *Resource, known bool) {
	n := resourceNumber(id)
	if r = s.resource(n); r != nil && r.Deleted {
		r = nil
	}
	return r, n > 0 && n <= s.Last
}

func (s *state) made(k Key) *Made {
	if r := s.resource(k.Resource); r != nil {
		return r.made(k.Generation)
	}
	return nil
}

func (r *Resource) made(generation uint64) *Made {
	for i := range r.Made {
		if r.Made[i].Generation == generation {
			return &r.Made[i]
		}
	}
	return nil
}

const (
	idMost = 64
	whyID  = "an id has from 1 to 64 bytes"
)

// Reasons for which a valid request may be rejected. Clients get them in replicated.Refused.
const (
	WhyChanged = "it has changed since"
	WhyDeleted = "it was deleted"
	WhyLimit   = "it would go over the limit"
	WhyQuota   = "no cloud has a quota left for it"
)

func refused(why string) any { return replicated.Refused{Why: why} }

func (s *state) tell(env nodes.Env, l Logged) {
	s.Told++
	l.Number = s.Told
	env.Emit(l)
}

// Do applies a request from the log, and returns the reply.
func (s *state) Do(env nodes.Env, request any) any {
	answer := s.do(env, request)
	s.clear()
	return answer
}

func (s *state) do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Create:
		return s.create(env, b)
	case Update:
		return s.update(env, b)
	case Delete:
		return s.delete(env, b)
	case Evacuate:
		return s.evacuate(env, b)
	case Work:
		s.work(env, b)
		return Entered{}
	case Try:
		x := s.made(b.Key)
		if x == nil || x.Leaving || x.Tries != b.Tries {
			return refused("it is not to be made, or another call has been")
		}
		if x.Tries == 0 {
			x.Asked, x.AskedAt = s.Seconds, b.Clock
		}
		x.Tries++
		x.Tried = s.Seconds
		return Entered{}
	case Second:
		if b.After == s.Seconds { // a duplicate entry must not count the same second again
			s.Seconds++
		}
	case Refuse:
		// A deposed leader can deliver the refusal of its call after the next leader's call has succeeded.
		if x := s.made(b.Key); x != nil && !x.Leaving && !x.Ready {
			s.cloud(x.Cloud).FullTo = s.Seconds + fullFor
			if s.bug == tokenForAnother {
				x.Size = x.Size%2 + 1
				return Entered{}
			}
			x.Leaving = true
			s.resource(b.Key.Resource).Need = "unmade"
		}
	case Learn:
		s.learn(env, b)
	case Report:
		c := s.cloud(b.Cloud)
		c.Bad = b.Bad
		c.Lost = b.Lost && b.Heard == c.Heard
	}
	s.arrange(env)
	return Entered{}
}

func (s *state) create(env nodes.Env, b Create) any {
	switch {
	case b.ID == "" || len(b.ID) > idMost:
		return refused(whyID)
	case !slices.Contains([]string{"machine", "bucket", "address"}, b.Kind):
		return refused("a resource is a machine, a bucket or an address")
	case b.Size < 1 || b.Size > 4:
		return refused("a size is from 1 to 4")
	case b.Where != "any" && cloudNumber(b.Where) < 0:
		return refused("where is any, or one of " + fmt.Sprint(Clouds))
	}
	r := Resource{Number: s.Last + 1, Kind: b.Kind, Size: b.Size, Where: b.Where, Single: b.Single}
	if why := s.place(env, &r, "create", Limit-Reserve); why != "" {
		return refused(why)
	}
	s.Last++
	s.tell(env, Logged{What: LogCreated, Key: Key{Resource: r.Number}, ID: b.ID})
	s.Resources = append(s.Resources, r)
	return Accepted{fmt.Sprint("r", r.Number)}
}

func (s *state) update(env nodes.Env, b Update) any {
	r, known := s.find(b.Resource)
	switch {
	case b.Size < 1 || b.Size > 4:
		return refused("a size is from 1 to 4")
	case !known:
		return refused("there is no such resource")
	case r == nil:
		return refused(WhyDeleted)
	case b.If != 0 && b.If != r.Generation:
		return refused(WhyChanged)
	}
	size := r.Size
	r.Size = b.Size
	if why := s.place(env, r, "update", Limit-Reserve); why != "" {
		r.Size = size
		return refused(why)
	}
	return Updated{r.Generation}
}

func (s *state) delete(env nodes.Env, b Delete) any {
	r, known := s.find(b.Resource)
	if !known {
		return refused("there is no such resource")
	}
	if r != nil {
		r.Deleted = true
		for i := range r.Made {
			r.Made[i].Leaving = true
		}
		s.tell(env, Logged{What: LogDeleted, Key: Key{Resource: r.Number}})
	}
	return Deleting{}
}

func (s *state) evacuate(env nodes.Env, b Evacuate) any {
	if cloudNumber(b.Cloud) < 0 {
		return refused(fmt.Sprintf("there is no cloud %.80s", b.Cloud))
	}
	if c := s.cloud(b.Cloud); c.Closed == b.Off {
		c.Closed = !b.Off
		what := LogEvacuated
		if b.Off {
			what = LogOpened
		}
		s.tell(env, Logged{What: what, Cloud: b.Cloud})
		s.arrange(env)
	}
	return replicated.Done{}
}

// Read answers the read-only requests Get, Bill and Wanted. reads is false for any other request.
func (s *state) Read(request any) (answer any, reads bool) {
	switch b := request.(type) {
	case Get:
		return s.get(b), true
	case Bill:
		o := Owes{Limit: Limit}
		for i, n := range []*int{&o.AWS, &o.Azure, &o.GCP} {
			*n = s.spent(Clouds[i])
		}
		return o, true
	case Wanted:
		if x := s.made(b.Key); x != nil && !x.Leaving && (x.Name == "" || x.Name == b.Name) {
			return Entered{}, true
		}
		return Unwanted{}, true
	}
	return nil, false
}

func (s *state) get(b Get) any {
	r, known := s.find(b.Resource)
	if !known {
		return refused("there is no such resource")
	}
	if r == nil {
		return Is{State: "deleted"}
	}
	is := Is{State: "making", Size: r.Size, Generation: r.Generation}
	for _, x := range r.Made {
		if !x.Leaving && (x.Ready || is.State != "ready") {
			is.Cloud = x.Cloud
			if x.Ready {
				is.State = "ready"
			}
		}
	}
	return is
}
