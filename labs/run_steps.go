package labs

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file tracks the steps that can trigger faults: each message, event, probe and disk write. A message that wraps one of
// several others, each in its own field, has one step type per field, such as "ask.adopt". A message that implements
// nodes.Sorted names its own subtype.

// stepNames returns the sorted names of the steps (messages, events, probes and disk writes) that can trigger a fault.
// It returns nil if the lab has no built-in nodes.
func (lab Lab) stepNames() (names []string) {
	if lab.System.New == nil {
		return nil
	}
	s := steps{codec: lab.codec()}
	for _, body := range lab.System.Bodies {
		shape := s.shape(reflect.TypeOf(body))
		for _, m := range shape.parts {
			names = append(names, m.name)
		}
		if b, ok := body.(nodes.Sorted); ok {
			for _, sort := range b.Sorts() {
				names = append(names, shape.whole.name+"."+sort)
			}
		} else {
			names = append(names, shape.whole.name)
		}
	}
	for _, w := range nodes.Writes {
		names = append(names, string(w))
	}
	names = append(names, lab.System.Probes...)
	slices.Sort(names)
	return slices.Compact(names)
}

func (lab Lab) codec() *wire.Codec {
	codec, err := historyCodec(lab.System)
	if err != nil {
		panic(err) // saving a run would fail too
	}
	return codec
}

// steps reports each message, event, probe and disk write to the nemesis, so that they can trigger faults.
type steps struct {
	codec     *wire.Codec
	shapes    map[reflect.Type]*shape
	last      *shape // caches the last lookup, which was for the type lastOf
	lastOf    reflect.Type
	marks     map[string]*mark // by name, for disk writes and probes
	seen      []*mark          // those that have occurred
	listeners []func(nemesis.Taken) bool
}

// A mark records how often and when one type of step (a message, event, probe or disk write) has occurred.
type mark struct {
	name  string
	count int
	last  time.Duration

	neverRare bool // wildcards such as rare-event skip the messages of services
}

// A shape describes how to derive the step name, which fault triggers match, from a message body of one Go type.
type shape struct {
	whole *mark
	parts []*mark // one for each field that is a pointer to a struct
	at    []int
	sorts map[string]*mark // by subtype, for a nodes.Sorted
}

// A programLine is a message between the programs of a user, whose types the lab does not know.
type programLine interface{ Type() string }

// watch starts to report steps to the nemesis, if the schedule has step-triggered faults.
func (e *engine) watch(t *nemesis.Target) {
	c, able := e.cluster.(nemesis.Watched)
	if !able || !e.run.Schedule.StepTriggered() || e.ground.Simulated() && !exploring(e.run.Schedule) {
		return
	}
	s := &steps{codec: e.lab.codec(), marks: map[string]*mark{}}
	e.steps = s
	c.Watch(func(from, to nodes.ID, what any) {
		link := nodes.Link{From: from, To: to}
		if service, node := e.serviceOn(link); service != "" { // a step of the node alone, because no fault targets a service
			if e.lab.Internal.ExposesServices {
				m := s.named("message=" + e.programType(link, what))
				m.neverRare = true
				s.take(e.cluster.Now(), m, node, node)
			}
			return
		}
		name := ""
		if line, ok := what.(programLine); ok {
			name = line.Type()
		}
		if name == "" || !e.cued { // a cue must count each message once
			s.take(e.cluster.Now(), s.markOf(what), from, to)
		}
		if name != "" {
			s.take(e.cluster.Now(), s.named("message="+name), from, to)
		}
	})
	t.Steps = func(f func(nemesis.Taken) bool) { s.listeners = append(s.listeners, f) }
}

// unwatch stops reporting steps, so that no fault is triggered after the last heal.
func (e *engine) unwatch() {
	if e.steps != nil {
		e.cluster.(nemesis.Watched).Watch(nil)
		e.injector.steps = e.steps.seen
		e.steps = nil
	}
}

// reportStep reports an event or a probe to the nemesis, where it may trigger a fault.
func (e *engine) reportStep(what any, node nodes.ID) {
	if e.steps != nil {
		e.steps.take(e.cluster.Now(), e.steps.markOf(what), node, node)
	}
}

func (s *steps) take(at time.Duration, m *mark, from, to nodes.ID) {
	rare := m.count == 0 || at-m.last >= nemesis.Rarely
	t := nemesis.Taken{Name: m.name, From: from, To: to, Rare: rare && !m.neverRare}
	if m.count == 0 {
		s.seen = append(s.seen, m)
	}
	m.count++
	m.last = at
	for i := 0; i < len(s.listeners); i++ { // a listener may add others
		if s.listeners[i](t) {
			s.listeners = slices.Delete(s.listeners, i, i+1)
			i--
		}
	}
}

func (s *steps) markOf(what any) *mark {
	switch w := what.(type) {
	case nodes.Write:
		return s.named(string(w))
	case string:
		return s.named(w)
	}
	shape := s.shape(reflect.TypeOf(what))
	if b, ok := what.(nodes.Sorted); ok {
		sort := b.Sort()
		m := shape.sorts[sort]
		if m == nil {
			m = &mark{name: shape.whole.name + "." + sort}
			shape.sorts[sort] = m
		}
		return m
	}
	if len(shape.at) > 0 {
		v := reflect.ValueOf(what)
		for i, at := range shape.at {
			if !v.Field(at).IsNil() {
				return shape.parts[i]
			}
		}
	}
	return shape.whole
}

func (s *steps) named(name string) *mark {
	m := s.marks[name]
	if m == nil {
		m = &mark{name: name}
		s.marks[name] = m
	}
	return m
}

func (s *steps) shape(t reflect.Type) *shape {
	if t == s.lastOf && s.last != nil { // the same type often repeats
		return s.last
	}
	if known := s.shapes[t]; known != nil {
		s.last, s.lastOf = known, t
		return known
	}
	x := &shape{whole: &mark{name: "?"}, sorts: map[string]*mark{}} // a type that the codec does not know has no name
	if t != nil && t.Kind() == reflect.Struct {
		zero := reflect.Zero(t).Interface()
		x.whole.name, _ = s.codec.Name(zero)
		_, sorted := zero.(nodes.Sorted)
		for i := 0; i < t.NumField() && !sorted; i++ {
			if f := t.Field(i); f.IsExported() && f.Type.Kind() == reflect.Pointer && f.Type.Elem().Kind() == reflect.Struct {
				part, _, _ := strings.Cut(f.Tag.Get("json"), ",")
				x.parts, x.at = append(x.parts, &mark{name: x.whole.name + "." + cmp.Or(part, f.Name)}), append(x.at, i)
			}
		}
	}
	if s.shapes == nil {
		s.shapes = map[reflect.Type]*shape{}
	}
	s.shapes[t] = x
	return x
}
