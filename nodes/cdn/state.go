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

// A state is what the core replicates. An object that has never changed is as it was founded.
type state struct {
	bug      string
	Position uint64 // of the last change
	Objects  map[string]object
	Begun    []string        // publishes under way, by ID
	Works    map[string]work // all that was ever asked for, by ID
}

type object struct {
	Header
	Changed uint64 // where caches had to drop their copies last
	Next    string // the publish under way; "": none is
}

// A work is a publish or a purge.
type work struct {
	Name     string // "" for a purge
	Header          // of the version to be
	Position uint64 // at which caches had to drop their copies

	Digest intake.Digest `cbor:",omitempty"` // of a purge
}

// workOf returns the work for a publish or a purge, without a version and a position.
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

// Do begins a publish, finishes one, or purges.
func (s *state) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Publish:
		if _, known := s.Works[b.ID]; known {
			return replicated.Done{}
		}
		o := s.object(b.Name) // no publish of it is under way: the leader waits for that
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
		s.Objects[w.Name] = object{Header: w.Header, Changed: s.object(w.Name).Changed} // no cache has stored anything since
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

// names are those of all objects, in order.
func (s *state) names() []string {
	all := slices.Collect(maps.Keys(s.Objects))
	for n := range Founding {
		all = append(all, Name(n+1))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Read answers nothing: caches ask the leader, which has to know who may be serving what.
func (s *state) Read(any) (answer any, reads bool) { return nil, false }

// changes are the objects that have changed since a position, each once, with what is known of the version to come.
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

// part returns a part of what is current now.
func (s *state) part(w Want) Part {
	o := s.object(w.Name)
	p := Part{Want: w, Header: o.Header, Position: s.Position, Once: o.Next != "" || o.Version == 0, From: "core"}
	p.Lang, p.User = o.For(w.Lang, w.User)
	if o.Version > 0 {
		p.Body = Body(w.Name, o.Version, p.Lang, p.User, w.Number*PartSize, min(o.Size, (w.Number+1)*PartSize))
	}
	return p
}
