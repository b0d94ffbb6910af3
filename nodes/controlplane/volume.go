package controlplane

import (
	"slices"

	"faultlab/nodes"
)

// copyTicks is how long a copy takes to begin: room must be made for it. The time is made up.
const copyTicks = 20

// A fetch is a copy that is on its way to this machine.
type fetch struct {
	Fetch
	from  nodes.ID
	ticks int
}

// held is a copy of a volume. The first machine of its pair has an order for all that is added. It answers when the second one
// has as much on its disk, under the same epoch: so what a client was told of is on both, and in each copy made of either.
type held struct {
	Copy
	at     map[string]int // the place of each ID, from 1
	known  int            // items that the other machine has for sure
	asked  bool           // it has been asked in this epoch
	number uint64         // of the last Mirror
	waits  []wait
}

// A wait is a client that waits for the other machine.
type wait struct {
	*job
	items  int    // that it must have
	number uint64 // of the Mirror that it must have answered
}

func hold(c Copy) *held {
	h := &held{Copy: c, at: map[string]int{}}
	h.Items = nil
	for _, x := range c.Items {
		h.add(x)
	}
	return h
}

func (h *held) add(x Item) {
	h.Items = append(h.Items, x)
	h.at[x.ID] = len(h.Items)
}

// volume finds a volume in the plans in force.
func (m *machine) volume(name string) (v Volume, service string) {
	for _, service := range sorted(m.plans) {
		for _, v := range m.plans[service].Volumes {
			if v.Name == name {
				return v, service
			}
		}
	}
	return Volume{}, ""
}

// serves returns this machine's copy of a volume, if it is of the pair and nothing is on its way; nil if not.
func (m *machine) serves(v Volume, place int, me nodes.ID) *held {
	h := m.held[v.Name]
	if h == nil || v.From != "" || v.Epoch != h.Epoch || v.Pair[place] != me {
		return nil
	}
	return h
}

// hold takes over what a new plan says of the volumes that are to be here: one that is new is made, one that others are to
// copy is of the new epoch from now on, so that the old pair can do nothing more, and one that is on its way is fetched.
func (m *machine) hold(env nodes.Env, p *Plan) {
	me := env.ID()
	for _, v := range p.Volumes {
		h, mine := m.held[v.Name], slices.Contains(v.Pair, me)
		if f := m.fetching[v.Name]; f != nil && f.Epoch != v.Epoch {
			delete(m.fetching, v.Name)
		}
		switch {
		case mine && h == nil && v.From == "" && v.Epoch == 1:
			m.put(env, Copy{Volume: v.Name, Epoch: 1, Base: 1})
		case v.From == me && h != nil && h.Epoch != v.Epoch:
			m.checkSource(h, v)
			m.put(env, Copy{v.Name, v.Epoch, v.Base, h.Items})
		case v.From != "" && v.From != me && mine && (h == nil || h.Epoch != v.Epoch) && m.fetching[v.Name] == nil:
			m.fetching[v.Name] = &fetch{Fetch: Fetch{v.Name, v.Epoch}, from: v.From}
		}
	}
	m.reportVolumes(env)
}

func (m *machine) put(env nodes.Env, c Copy) {
	m.held[c.Volume] = hold(c)
	m.keep(env, record{Copies: []Copy{c}})
	env.Emit(m.runs())
}

// clean deletes copies that a plan says are elsewhere.
func (m *machine) clean(env nodes.Env, p *Plan) {
	for _, v := range p.Volumes {
		h := m.held[v.Name]
		if h == nil || v.From != "" || slices.Contains(v.Pair, env.ID()) {
			continue
		}
		env.Reached("controlplane: a copy that was moved was deleted")
		if m.bug == oldViewDeletes && h.Epoch > v.Epoch { // its files are gone, and it is there
			m.put(env, Copy{Volume: v.Name, Epoch: h.Epoch, Base: h.Base})
			continue
		}
		delete(m.held, v.Name)
		m.keep(env, record{Drop: v.Name})
		env.Emit(m.runs())
	}
}

// reportVolumes tells the controllers what is here of volumes that are on their way.
func (m *machine) reportVolumes(env nodes.Env) {
	for _, service := range sorted(m.plans) {
		for _, v := range m.plans[service].Volumes {
			h := m.held[v.Name]
			if v.From == "" || h == nil {
				continue
			}
			for _, id := range m.layout.Controllers[m.region] {
				env.Send(id, Have{service, v.Name, h.Epoch})
			}
		}
	}
}

// give answers a machine that is to copy a volume from here.
func (m *machine) give(env nodes.Env, to nodes.ID, b Fetch) {
	if h := m.held[b.Volume]; h != nil && h.Epoch == b.Epoch {
		env.Send(to, h.Copy)
	}
}

// take keeps a copy that was fetched.
func (m *machine) take(env nodes.Env, c Copy) {
	if f := m.fetching[c.Volume]; f == nil || f.Epoch != c.Epoch {
		return
	}
	delete(m.fetching, c.Volume)
	m.put(env, c)
	m.reportVolumes(env)
}

// atVolume has a value added, or sees all of them, once the other machine of the pair has as much.
func (m *machine) atVolume(env nodes.Env, j *job, h *held, other nodes.ID) {
	items := 0
	if j.Store != nil {
		if items = h.at[j.Store.ID]; items == 0 {
			x := Item{j.Store.ID, j.Store.Value}
			h.add(x)
			items = len(h.Items)
			m.keep(env, record{Volume: h.Volume, Items: []Item{x}})
		}
	}
	h.waits = append(h.waits, wait{j, items, h.number + 1})
	m.jobs = append(m.jobs, j)
	m.sendMirror(env, h, other)
}

// sendMirror brings the other machine what it may lack. Until it has said how much it has, it is only asked.
func (m *machine) sendMirror(env nodes.Env, h *held, other nodes.ID) {
	h.number++
	b := Mirror{Volume: h.Volume, Epoch: h.Epoch, Number: h.number, After: len(h.Items)}
	if h.asked {
		b.After, b.More = h.known, slices.Clip(h.Items[h.known:])
	}
	env.Send(other, b)
}

// mirror takes what this machine lacks of a volume, as the second of its pair.
func (m *machine) mirror(env nodes.Env, from nodes.ID, b Mirror) {
	v, _ := m.volume(b.Volume)
	if v.Epoch != b.Epoch { // or this machine knows of no such volume
		return
	}
	h := m.serves(v, 1, env.ID())
	if h == nil {
		return
	}
	h.checkMirror(v, from, b)
	if known := max(0, len(h.Items)-b.After); known < len(b.More) { // of those that are brought
		for _, x := range b.More[known:] {
			h.add(x)
		}
		m.keep(env, record{Volume: h.Volume, Items: b.More[known:]})
	}
	env.Send(from, Mirrored{b.Volume, b.Epoch, b.Number, len(h.Items)})
}

// mirrored answers those who have waited for it.
func (m *machine) mirrored(env nodes.Env, b Mirrored) {
	v, _ := m.volume(b.Volume)
	if v.Epoch != b.Epoch {
		return
	}
	h := m.serves(v, 0, env.ID())
	if h == nil {
		return
	}
	before := h.asked
	h.asked, h.known = true, max(h.known, b.Has)
	h.waits = slices.DeleteFunc(h.waits, func(w wait) bool {
		if w.items > h.known || w.number > b.Number {
			return false
		}
		switch {
		case w.Store != nil && w.Store.Value != h.Items[w.items-1].Value:
			m.answer(env, w.job, Passed{Why: "its id was already used for another value", Final: true})
		case w.Store != nil:
			m.answer(env, w.job, Passed{Stored: &Stored{w.items, h.Epoch}})
		default:
			all := &Values{make([]string, h.known), h.Epoch}
			for i := range all.Values {
				all.Values[i] = h.Items[i].Value
			}
			m.answer(env, w.job, Passed{Values: all})
		}
		return true
	})
	if !before && h.known < len(h.Items) {
		m.sendMirror(env, h, v.Pair[1])
	}
}

// tickVolumes fetches what is on its way, and asks other machines again that were silent.
func (m *machine) tickVolumes(env nodes.Env) {
	for _, name := range sorted(m.fetching) {
		f := m.fetching[name]
		if f.ticks++; f.ticks%copyTicks == 0 {
			env.Send(f.from, f.Fetch)
		}
	}
	for _, name := range sorted(m.held) {
		h := m.held[name]
		h.waits = slices.DeleteFunc(h.waits, func(w wait) bool { return !slices.Contains(m.jobs, w.job) })
		if v, _ := m.volume(name); len(h.waits) > 0 && m.serves(v, 0, env.ID()) != nil {
			m.sendMirror(env, h, v.Pair[1])
		}
	}
}
