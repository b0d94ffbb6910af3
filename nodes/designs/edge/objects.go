package edge

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A region is the replicated state of a region's PoPs. It holds the objects that live in the region.
type region struct {
	Objects map[string]Object // by "tenant/name"

	name string
	home func(object string) string
	bug  string
	lead *keeper // set only while this node is the leader
}

type (
	// An Object is the state of one object, including the records that deduplicate calls. Its maps are replaced and
	// never modified, so a copy of an Object is a stable snapshot.
	Object struct {
		Values  map[string][]byte `json:"values,omitempty"`
		Changes uint64            `json:"changes"` // number of successful calls
		Epoch   uint64            `json:"epoch"`   // number of times that the object has moved
		Callers map[string]Caller `json:"callers,omitempty"`
		To      string            `json:"to,omitempty"`   // the destination of a move; "" if the object lives here
		Left    bool              `json:"left,omitempty"` // the region To has adopted the object
		Known   bool              `json:"known,omitempty"`
	}
	// A Caller is an object's deduplication record for one caller. It holds the number of the caller's last request,
	// and the results of that request's calls to the object.
	Caller struct {
		Number uint64          `json:"number"`
		Calls  map[string]Said `json:"calls"`
	}
	// Said records a call's method and argument, and its result.
	Said struct {
		Asked  string `json:"asked"`
		Result int64  `json:"result"`
		Why    string `json:"why,omitempty"`
		// Puts are the call's writes to the key-value store. They are committed in core before the caller gets the
		// result.
		Puts []KVPut `json:"puts,omitempty"`
		// Scope is appended to the session under which the control nodes deduplicate Puts. Objects may apply a caller's
		// requests in different orders, so each object needs its own session. Scope is empty in old records.
		Scope string `json:"scope,omitempty"`
	}
)

// A name is the parsed ID of a call. For example, c3:9/1 identifies the first nested call of request 9 of the caller
// c3.
type name struct {
	caller string
	number uint64
	which  string
}

func nameOf(id string) (n name, ok bool) {
	caller, rest, _ := strings.Cut(id, ":")
	number, which, _ := strings.Cut(rest, "/")
	x, err := strconv.ParseUint(number, 10, 64)
	return name{caller, x, which}, err == nil && caller != ""
}

// written returns the [Write] for the puts of an invocation or a call. Its session and number are derived from id, so
// that core applies the puts once.
func written(id string, puts []KVPut) Write {
	n, _ := nameOf(id)
	return Write{Once: replicated.Once{Session: n.caller + "/" + n.which, Number: n.number}, Puts: puts}
}

func (c Call) asked() string { return fmt.Sprint(c.Method, " ", c.Arg) }

// said returns the reply to a call that must not be executed. A retry gets the recorded result. A call with an outdated
// or reused ID gets a refusal. For a new call, said returns nil.
func (o *Object) said(id, asked string) any {
	n, _ := nameOf(id)
	last := o.Callers[n.caller]
	was, known := last.Calls[n.which]
	switch {
	case n.number < last.Number:
		return replicated.Refused{Why: "its caller has gone past this number"}
	case n.number > last.Number || !known:
		return nil
	case was.Asked != asked:
		return replicated.Refused{Why: "another call had this id"}
	case was.Why != "":
		return replicated.Refused{Why: was.Why}
	}
	return Answered{was.Result}
}

// record returns the record of a call that the object has applied.
func (o *Object) record(id string) Said {
	n, _ := nameOf(id)
	return o.Callers[n.caller].Calls[n.which]
}

// lives returns a [Lives] redirect for an object that is being moved or lives in another region. It returns nil if this
// region serves the object.
func (s *region) lives(object string) (elsewhere any) {
	o, known := s.Objects[object]
	switch {
	case !known && s.home(object) != s.name:
		return Lives{s.home(object)}
	case o.Left:
		return Lives{o.To}
	case o.To != "":
		return Lives{}
	}
	return nil
}

// Do applies a request from the region's log, and returns the reply.
func (s *region) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Act:
		return s.act(env, b)
	case Seal:
		if s.lead != nil {
			delete(s.lead.sealing, b.Object)
		}
		if s.lives(b.Object) == nil {
			o := s.Objects[b.Object]
			o.To = b.To
			s.Objects[b.Object] = o
			env.Emit(Moving{b.Object, o.Epoch})
		}
	case Adopt:
		if o, known := s.Objects[b.Object]; !known || o.Epoch < b.State.Epoch {
			s.Objects[b.Object] = b.State
			env.Reached("edge: an object came from another region")
		}
	case Leave:
		if o := s.Objects[b.Object]; o.Epoch == b.Epoch {
			s.Objects[b.Object] = Object{Epoch: o.Epoch, To: o.To, Left: true, Known: b.Known}
		}
	}
	return Entered{}
}

// act applies the effects of a call, records its result, and returns the reply. It returns [Void] if the object changed
// or started to move after the method read the object's state.
func (s *region) act(env nodes.Env, b Act) any {
	o := s.Objects[b.Object]
	if s.lives(b.Object) != nil {
		return Void{}
	}
	if o.Changes != b.Seen || o.Epoch != b.Epoch {
		env.Reached("edge: an object had changed while a guest worked on it")
		return Void{}
	}
	n, _ := nameOf(b.ID)
	o.Callers = clone(o.Callers)
	last := o.Callers[n.caller]
	if last.Number != n.number {
		last = Caller{Number: n.number}
	}
	last.Calls = clone(last.Calls)
	last.Calls[n.which] = Said{b.Asked, b.Result, b.Why, b.Puts, b.Scope}
	o.Callers[n.caller] = last
	if b.Why == "" {
		o.Changes++
		o.Values = clone(o.Values)
		maps.Copy(o.Values, b.Sets)
		env.Emit(Acted{b.Object, o.Changes, b.ID})
	}
	s.checkActed(s.Objects[b.Object], o, b)
	s.Objects[b.Object] = o
	return o.said(b.ID, b.Asked)
}

func clone[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

// Read reports that no request is read-only. Any method may change its object, whatever its name is.
func (s *region) Read(any) (answer any, reads bool) { return nil, false }
