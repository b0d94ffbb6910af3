package cdn

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// A state is the origin's replicated state. Each change has a sequence number, called its position. A change is a
// purge, the start of a publish, or the finish of a publish. The map Objects omits objects that have never changed;
// [Founded] returns their headers.
type state struct {
	bug      string
	Position uint64 // the position of the last change
	Objects  map[string]object
	Begun    []string        // IDs of the publishes in progress
	Works    map[string]work // all publishes and purges ever applied, by ID
}

type object struct {
	Header
	Changed uint64 // the position of the last change that invalidated cached copies
	Next    string // the ID of the publish in progress, or ""
}

// A work is a publish or a purge.
type work struct {
	Name     string // the published object; "" for a purge
	Header          // the header of the new version
	Position uint64 // the position at which cached copies were invalidated

	Digest intake.Digest `cbor:",omitempty"` // set only for a purge; detects a reused ID
}

// workOf converts a [Publish] or [Purge] request to a work record. It leaves the record's version and position unset.
func workOf(request any) work {
	if b, purges := request.(Purge); purges {
		return work{Digest: intake.DigestOf(b.Name, b.Tag, strconv.FormatBool(b.All))}
	}
	b := request.(Publish)
	h := Header{Size: b.Size, Varies: slices.Contains(b.Vary, "lang"), Private: b.Private, Tags: b.Tags}
	return work{Name: b.Name, Header: h}
}

func newState(bug string) *state {
	return &state{bug: bug, Objects: map[string]object{}, Works: map[string]work{}}
}

func (s *state) object(name string) object {
	if o, changed := s.Objects[name]; changed {
		return o
	}
	return object{Header: Founded(name)}
}

// Do applies a log entry, which starts a publish, finishes a publish, or purges objects.
func (s *state) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Publish:
		if _, known := s.Works[b.ID]; known {
			return replicated.Done{}
		}
		o := s.object(b.Name) // the leader proposes a publish only if no other publish of the object is in progress
		s.Position++
		o.Changed, o.Next = s.Position, b.ID
		s.Objects[b.Name] = o
		h := workOf(b).Header
		h.Version = o.Version + 1
		s.Works[b.ID] = work{Name: b.Name, Header: h, Position: s.Position}
		s.Begun = append(s.Begun, b.ID)
		env.Emit(Changed{What: "begun", ID: b.ID, Position: s.Position, Name: b.Name, Header: h})
	case Finish:
		w := s.Works[b.ID]
		if s.object(w.Name).Next != b.ID {
			return replicated.Done{}
		}
		s.Position++
		// Changed stays the same, because all parts served since the publish started were uncacheable.
		s.Objects[w.Name] = object{Header: w.Header, Changed: s.object(w.Name).Changed}
		s.Begun = slices.DeleteFunc(s.Begun, func(id string) bool { return id == b.ID })
		env.Emit(Changed{What: "current", ID: b.ID, Position: s.Position, Name: w.Name, Header: w.Header})
	case Purge:
		s.purge(env, b, 0)
	case purgeEntry:
		s.purge(env, Purge(b), workOf(Purge(b)).Digest)
	}
	return replicated.Done{}
}

func (s *state) purge(env nodes.Env, b Purge, digest intake.Digest) {
	if _, known := s.Works[b.ID]; known {
		return
	}
	s.Position++
	var names []string
	for _, name := range s.names() {
		if o := s.object(name); b.has(name, o.Header) {
			o.Changed = s.Position
			s.Objects[name] = o
			names = append(names, name)
		}
	}
	s.Works[b.ID] = work{Position: s.Position, Digest: digest}
	env.Emit(Changed{What: "purged", ID: b.ID, Position: s.Position, Names: names})
}

// names returns the sorted names of all objects.
func (s *state) names() []string {
	all := slices.Collect(maps.Keys(s.Objects))
	for n := range Founding {
		all = append(all, Name(n+1))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Read reports that the state serves no request by itself. [Follow] and [Read] go to leader.Asked instead, because the
// leader must track the leases.
func (s *state) Read(any) (answer any, reads bool) { return nil, false }

// changes returns the objects that changed after the position since, each once, sorted by position. An object with a
// publish in progress has the header of its new version.
func (s *state) changes(since uint64) Changes {
	c := Changes{Since: since, Position: s.Position}
	if since == s.Position {
		return c
	}
	for name, o := range s.Objects {
		if o.Changed > since {
			if o.Next != "" {
				o.Header = s.Works[o.Next].Header
			}
			c.Objects = append(c.Objects, Change{name, o.Changed, o.Header})
		}
	}
	slices.SortFunc(c.Objects, func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.Position, b.Position), cmp.Compare(a.Name, b.Name))
	})
	return c
}

// part returns a part of an object's current version. The part is uncacheable if a publish is in progress, or if the
// object does not exist.
func (s *state) part(w Want) Part {
	o := s.object(w.Name)
	p := Part{Want: w, Header: o.Header, Position: s.Position, Once: o.Next != "" || o.Version == 0, From: "core"}
	p.Lang, p.User = o.For(w.Lang, w.User)
	if o.Version > 0 {
		p.Body = Body(w.Name, o.Version, p.Lang, p.User, w.Number*PartSize, min(o.Size, (w.Number+1)*PartSize))
	}
	return p
}
