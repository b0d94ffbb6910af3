package controlplane

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// breakerMs is BreakerFor in milliseconds, with a margin for the drift of the leaders' timers.
const breakerMs = int64(BreakerFor/time.Millisecond) * 17 / 15

// A state is the replicated state of a region's controllers. It never modifies a slice that it has shared in a reply or
// an event.
type state struct {
	bug    string
	region string
	layout *Layout

	Generation uint64 // the generation of the last plan, Want or end of a drain
	// Clock is the time in milliseconds, as counted by the timers of successive leaders. The time between two leaders is
	// not counted, so Clock never runs ahead of real time, except by the drift of those timers.
	Clock     int64
	Services  []Service // sorted by name
	Machines  []Condition
	Repairs   []Repair // the repairs in progress; at most one, except with a known bug
	Repaired  uint64   // the number of the last repair
	Incidents []Incident
	Opened    uint64 // the number of the last incident
	Records   []Record
	Weights   Weights
	Switches  uint64 // the number of Switch requests that were applied
	Muted     bool
	Frozen    bool
	Shadow    bool
}

// A Service holds the desired state of a service, its plans, and its pending stops and drills.
type Service struct {
	Want      Want
	Since     uint64 // the generation of the last accepted Want
	Target    int    // the desired number of replicas
	Decision  string // the scaling decision that set Target
	Renewed   uint64 // the number of Lend requests for another region's service; 0 for a local service
	Elsewhere string
	Plans     []Plan     // the plans that are not deleted yet, the current one last
	Staying   []nodes.ID // machines that must stop a replica and have no permission yet
	Grant     Grant      // the latest grant
	Drill     string     // the ID of the pending drill
	Drilled   string     // the ID of the last completed drill
}

// A Condition is the replicated status of a machine.
type Condition struct {
	ID     nodes.ID
	Disk   uint64  `json:",omitempty"` // the disk with which the machine was last admitted, or 0
	Out    string  // the symptom for which the machine is out of use, or ""
	Wished bool    // an administrator has requested a drain
	Failed []int64 // the values of Clock at the last three failed repairs

	Undrained uint64 `json:",omitempty"` // the generation of the last request to end a drain
}

// A Repair is the application of a remedy to one machine.
type Repair struct {
	Number  uint64   `json:"number"`
	Machine nodes.ID `json:"machine"`
	Symptom string   `json:"symptom"`
	Remedy  string   `json:"remedy"`
}

// An Incident groups all alarms that one cause explains.
type Incident struct {
	Number  uint64 `json:"number"`
	Cause   string `json:"cause"`
	Symptom string `json:"symptom"`
}

// A Record counts how often a remedy was tried for a symptom, and how often it succeeded.
type Record struct {
	Symptom, Remedy string
	Tries, Helped   int
}

// founding lists the services with which each region starts.
var founding = []Want{
	{Service: "/s1", Class: "gold", Min: 2, Max: 4, Size: 3, Volumes: []string{"v1"}},
	{Service: "/s2", Class: "gold", Min: 2, Max: 4, Size: 2, Volumes: []string{"v2"}},
	{Service: "/s3", Class: "bronze", Max: 3, Size: 6},
}

func newState(bug string, region string, l *Layout) *state {
	s := &state{bug: bug, region: region, layout: l, Weights: fitted}
	for _, id := range l.Machines[region] {
		s.Machines = append(s.Machines, Condition{ID: id})
	}
	for _, w := range founding {
		// Volumes is cloned because a snapshot is decoded into the existing slices.
		w.Service, w.Volumes = region+w.Service, slices.Clone(w.Volumes)
		s.entry(w)
	}
	s.replan(nil, "want", "start")
	return s
}

func (s *state) service(name string) *Service {
	for i := range s.Services {
		if s.Services[i].Want.Service == name {
			return &s.Services[i]
		}
	}
	return nil
}

// plan returns the service's current plan, or the zero Plan if it has none.
func (x *Service) plan() (p Plan) {
	if len(x.Plans) > 0 {
		p = x.Plans[len(x.Plans)-1]
	}
	return p
}

// number returns how many replicas a service should have now: its target, plus one while a test restart (drill) is
// pending.
func (x *Service) number() int {
	if x.Drill != "" {
		return x.Target + 1
	}
	return x.Target
}

func (s *state) machine(id nodes.ID) *Condition {
	for i := range s.Machines {
		if s.Machines[i].ID == id {
			return &s.Machines[i]
		}
	}
	return nil
}

func refused(format string, args ...any) any {
	return replicated.Refused{Why: fmt.Sprintf(format, args...)}
}

// Do applies a request from the log, and returns the reply.
func (s *state) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Want:
		return s.want(env, b)
	case Drain:
		return s.drain(env, b)
	case Drill:
		return s.drill(env, b)
	case Switch:
		return s.turn(env, b)
	case Lost:
		return s.admit(env, b)
	case Scale:
		x := s.service(b.Service)
		x.Target, x.Decision = min(max(b.Replicas, x.Want.Min), x.Want.Max), b.Decision
		s.replan(env, "load", "scale")
	case Begin:
		return s.begin(env, b)
	case End:
		s.end(env, b)
	case Blame:
		s.blame(env, b)
	case Settle:
		s.settle(env, b)
	case Grant:
		return s.grant(env, b)
	case Delete:
		x := s.service(b.Service)
		x.Plans = slices.DeleteFunc(slices.Clone(x.Plans), func(p Plan) bool {
			old := p.Generation < b.Before
			if old {
				env.Emit(Deleted{b.Service, p.Generation})
			}
			return old
		})
	case Learn:
		s.Weights = s.Weights.Learned(b.Errors, b.Died)
		env.Emit(Learned{s.region, b.Machine, b.Died})
	case Help:
		s.service(b.Service).Elsewhere = b.Region
		s.replan(env, "room", "help")
	case Lend:
		s.lend(env, b)
	case Expire:
		if x := s.service(b.Service); x.Renewed == b.Renewed {
			x.Want.Max, x.Target = 0, 0
			s.replan(env, "want", "expire")
		}
	}
	return Entered{s.Generation}
}

// want validates a Want, and makes it the desired state of its service.
func (s *state) want(env nodes.Env, w Want) any {
	x := s.service(w.Service)
	switch {
	case w.Class != "gold" && w.Class != "bronze":
		return refused("a class is gold or bronze")
	case w.Min < 0 || w.Max < max(w.Min, 1) || w.Max > len(s.Machines):
		return refused("%d to %d replicas cannot be had on %d machines", w.Min, w.Max, len(s.Machines))
	case w.Class == "bronze" && w.Min > 0:
		return refused("no replica of a bronze service is sure to run: its min is 0")
	case w.Size < 1 || w.Size > Room:
		return refused("a replica takes from 1 to %d of a machine", Room)
	case x == nil && len(s.Services) >= servicesMost:
		return refused("there are %d services", servicesMost)
	case w.If != 0 && (x == nil || x.Since != w.If):
		return refused("something else has been wanted since")
	}
	if len(w.Volumes) > volumesMost {
		return refused("a service has %d volumes at most", volumesMost)
	}
	for _, v := range w.Volumes {
		if other := s.owner(v); v == "" || other != "" && other != w.Service {
			return refused("volume %q is not to be had", v)
		}
	}
	x = s.entry(w)
	s.Generation++
	since := s.Generation
	x.Since, x.Renewed = since, 0
	x.Target = min(max(x.Target, w.Min), w.Max)
	s.replan(env, "want", "start")
	return Wanted{since}
}

// entry stores w as the desired state of its service, and returns the service. A new service starts with its maximum
// number of replicas, because its load is not known yet.
func (s *state) entry(w Want) *Service {
	if x := s.service(w.Service); x != nil {
		x.Want = w
		return x
	}
	i, _ := slices.BinarySearchFunc(s.Services, w.Service, func(x Service, name string) int { return cmp.Compare(x.Want.Service, name) })
	s.Services = slices.Insert(s.Services, i, Service{Want: w, Target: w.Max})
	return &s.Services[i]
}

// The limits on the services of a region, and on the volumes of a service.
const (
	servicesMost = 16
	volumesMost  = 8
)

// owner returns the name of the service that owns a volume according to the current plans, or "" if no plan lists the
// volume.
func (s *state) owner(volume string) string {
	for i := range s.Services {
		if slices.ContainsFunc(s.Services[i].plan().Volumes, func(v Volume) bool { return v.Name == volume }) {
			return s.Services[i].Want.Service
		}
	}
	return ""
}

// lend applies a Lend request: this region starts or continues to run replicas of another region's service.
func (s *state) lend(env nodes.Env, b Lend) {
	x := s.entry(b.Want)
	x.Target = b.Want.Max
	x.Renewed++
	s.replan(env, "want", "lend")
}

func (s *state) turn(env nodes.Env, b Switch) any {
	switch b.What {
	case "mute":
		s.Muted = b.On
	case "freeze":
		s.Frozen = b.On
	case "shadow":
		s.Shadow = b.On
	default:
		return refused("there is no %.80q to turn on or off", b.What)
	}
	s.Switches++
	env.Emit(Switched{s.Switches, b})
	return replicated.Done{}
}

// Read answers the read-only requests findGeneration, findVolume and Why.
func (s *state) Read(request any) (answer any, reads bool) {
	if _, finds := request.(findGeneration); finds {
		return Entered{s.Generation}, true
	}
	if b, finds := request.(findVolume); finds {
		wants := func(x Service) bool { return slices.Contains(x.Want.Volumes, b.Volume) }
		if s.owner(b.Volume) == "" && !slices.ContainsFunc(s.Services, wants) {
			return refused("there is no volume %.80q in region %s", b.Volume, s.region), true
		}
		return Entered{s.Generation}, true
	}
	b, reads := request.(Why)
	if !reads {
		return nil, false
	}
	x := s.service(b.Service)
	if x == nil {
		return refused("nobody wants %.80s", b.Service), true
	}
	return Because{x.plan().Cause, x.plan().Remedy}, true
}
