package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/nodes"
)

// This file aims faults at the nodes and roles that a spec or a plan names.

// Leader is the role of the member that reports itself as the leader.
const Leader = "leader"

// Names of the fault forms (variants of a kind) that other code refers to.
const (
	formOne      = "one"
	formOneNode  = "one-node"
	formMinority = "minority"
	formAll      = "all"
	formOneWay   = "one-way"
)

// check returns an error if f names a node, role, trigger or user-defined fault that cannot be used.
func (g Ground) check(f Fault) error {
	if err := cmp.Or(g.checkTypes(f), g.checkSet(f), f.checkOperator(), g.checkPermanent(f)); err != nil {
		return err
	}
	ids := slices.Clone(f.Nodes)
	for _, l := range f.Links {
		for _, id := range []nodes.ID{l.From, l.To} {
			if id != nodes.Clients {
				ids = append(ids, id)
			}
		}
	}
	if f.Kind == Custom { // its commands may run in spared services
		if err := g.checkCustom(f); err != nil {
			return err
		}
		if ids = nil; len(f.Nodes) > 0 && (f.Role == Follower || g.names(f.Form, Any)) {
			if _, member := g.Topology.Member(f.Nodes[0]); !member {
				return fmt.Errorf("%s cannot be picked: use one of %s", f.Nodes[0], join(g.pickable()))
			}
		}
	}
	if f.Role != "" && (f.Kind != Custom || f.Role != Follower) {
		if _, err := g.target(f.Role); err != nil {
			return err
		}
	}
	for _, id := range ids {
		if _, member := g.Topology.Member(id); !member {
			_, err := g.target(string(id))
			return cmp.Or(err, fmt.Errorf(`%s is not a node: name it in "role"`, id))
		}
	}
	switch {
	case !g.policy().Images && f.Image != "":
		return errors.New(`"image" is only for the services of a compose file: use "bin"`)
	case g.policy().Images && f.Kind == upgrade.Name && f.Image == "":
		lacksImage := func(id nodes.ID) bool { return g.Services.Upgrades[id] == "" }
		if len(g.Services.Upgrades) == 0 || slices.ContainsFunc(f.Nodes, lacksImage) {
			return errors.New(noImage)
		}
	}
	if f.Step != nil {
		return f.validateStep(g)
	}
	return nil
}

// A target is the nodes that a spec or a plan names.
type target struct {
	word     string // as written: "leader+sentinel1"
	ids      []nodes.ID
	role     string // it includes the nodes that have this role at the injection
	minority bool   // it includes as many other nodes as a minority has room for
}

var errUnknownName = errors.New("there is no")

// isRole reports whether word is a role whose nodes are known only at the injection.
func (g Ground) isRole(word string) bool {
	return (slices.Contains(g.Roles, word) || slices.Contains(g.Moments, word)) && !g.isName(word)
}

// isName reports whether a compose file defines word. Such a name takes precedence over a form and over "leader".
func (g Ground) isName(word string) bool {
	if !g.policy().NamesFirst {
		return false
	}
	_, member := g.Topology.Member(nodes.ID(word))
	return member || g.Services.Roles[word] != nil || slices.Contains(g.Services.Spared, nodes.ID(word))
}

// target parses the target part of a spec. A role stands for its services, except for those that are excluded from
// faults.
func (g Ground) target(word string) (target, error) {
	if g.isRole(word) {
		return target{word: word, role: word}, nil
	}
	t := target{word: word}
	for name := range strings.SplitSeq(word, "+") {
		named := g.services().Roles[name]
		if named == nil {
			named = []nodes.ID{nodes.ID(name)}
		}
		named = only(g.Topology.IDs(), func(id nodes.ID) bool { return slices.Contains(named, id) })
		switch {
		case len(named) > 0:
			t.ids = g.union(t.ids, named)
		case g.isName(name):
			return t, fmt.Errorf("%s is spared: no fault targets a one-shot service, the client's service, "+
				"or a service in x-lab.spare", name)
		case name == Leader && g.isRole(name):
			t.role = name
		case g.isRole(name):
			return t, fmt.Errorf("the role %s cannot be joined with other targets", name)
		case name == Leader && g.policy().NamesFirst:
			return t, errors.New("the target leader needs a client that defines leader(node), " +
				"which returns whether that node is the leader; or name a service")
		case name == formMinority && strings.Trim(strings.ReplaceAll(word, name, ""), "+") != "":
			t.minority = true
		default:
			noun, roles := "node", slices.Concat(g.Roles, g.Moments)
			roles = slices.Compact(slices.Sorted(slices.Values(roles))) // a role repeats to be drawn more often
			if g.policy().NamesFirst {
				noun, roles = "service", slices.Sorted(maps.Keys(g.Services.Roles))
			}
			known := strings.Join(append(strings.Fields(join(g.Topology.IDs())), roles...), ", ")
			return t, fmt.Errorf("%w %s or role %q: use one of %s", errUnknownName, noun, name, known)
		}
	}
	return t, nil
}

// union returns the members that are in either list, in the order of the topology.
func (g Ground) union(a, b []nodes.ID) []nodes.ID {
	return only(g.Topology.IDs(), func(id nodes.ID) bool { return slices.Contains(a, id) || slices.Contains(b, id) })
}

// resolve returns the services of t, given the current leaders. It returns nil if t needs a leader and there is none.
func (t target) resolve(r *rand.Rand, g Ground, leaders []nodes.ID) []nodes.ID {
	ids := t.ids
	if t.role != "" {
		if leaders = g.union(leaders, nil); len(leaders) == 0 {
			return nil
		}
		ids = g.union(ids, leaders)
	}
	if !t.minority {
		return ids
	}
	all := g.Topology.IDs()
	for _, i := range r.Perm(len(all)) {
		more := g.union(ids, all[i:i+1])
		tooMany := func(group []nodes.ID) bool {
			inside := only(group, func(id nodes.ID) bool { return slices.Contains(more, id) })
			return slices.Contains(group, all[i]) && len(inside) > tolerated(len(group))
		}
		if !tooMany(all) && !slices.ContainsFunc(g.Groups, tooMany) {
			ids = more
		}
	}
	return ids
}

// generator returns the generator for the choices that are made when f is injected. They depend only on f, so that a
// replay makes the same choices.
func (f Fault) generator() *rand.Rand { return seed{uint64(f.At)}.stream(f.Kind + f.Form) }

// among returns a copy of g that has only the given nodes, and no groups or roles.
func (g Ground) among(ids []nodes.ID) Ground {
	g.Topology.Members = only(g.Topology.Members, func(m nodes.Member) bool { return slices.Contains(ids, m.ID) })
	g.Groups, g.Roles = nil, nil
	return g
}

// These lists hold the fault forms that pick a subset of the targeted services, and the forms that affect only the
// links among the targeted services.
var (
	pickingForms = []string{formOne, formOneNode, "near-one", formMinority}
	innerForms   = []string{"halves", "majorities-ring", "bridge", "link"}
)

// plainForm returns the form of k that hits exactly the nodes that a fault names. It returns "" if the forms of k do
// not describe which nodes are hit.
func (k Kind) plainForm() string {
	for _, form := range []string{formOne, formOneNode, "near-one", "at-once"} {
		if slices.Contains(k.Forms, form) {
			return form
		}
	}
	return ""
}

// aimedAt returns a copy of k whose Draw function generates faults that target t. If t is the zero target, Draw picks
// the services.
func (k Kind) aimedAt(t target, form string) (Kind, error) {
	picks := slices.Contains(pickingForms, form) || slices.Contains(innerForms, form)
	switch {
	case k.Name == Custom:
		return k, nil
	case (t.role != "" || t.minority) && picks, t.role != "" && form == formOneWay:
		return k, fmt.Errorf("the form %s needs fixed nodes as its target, not %s", form, t.word)
	case t.role != "" && (k.Name == clientCrash.Name || k.Name == duplicateSubmit.Name):
		return k, errors.New("this fault hits clients, so its target cannot be the " + t.role)
	}
	plain := k
	k.targeted = t.word != ""
	k.Draw = func(r *rand.Rand, g Ground, form string) Fault {
		if t.word == "" {
			return plain.drawAny(r, g.exposed(k.Name), form)
		}
		return plain.drawAt(r, g, form, t)
	}
	return k, nil
}

// drawAny generates a fault for a spec that names no target.
func (k Kind) drawAny(r *rand.Rand, g Ground, form string) Fault {
	atEvent := k.waits() && k.Name != restartAll.Name && k.Name != upgrade.Name && !k.operates()
	switch ids := g.Topology.IDs(); {
	case len(ids) == 1 && k.reachesHelpers(g) && slices.Contains([]string{"", formOne, formAll}, form):
		return k.drawAt(r, g, form, target{word: string(ids[0]), ids: ids})
	case !g.policy().Servers:
	case len(ids) == 0 || g.lacksForm(form), len(ids) == 1 && k.Name == partition.Name:
		return Fault{}
	case k.Name == upgrade.Name && !k.set.has(optionImage.Name):
		upgraded := g.among(slices.Collect(maps.Keys(g.Services.Upgrades)))
		return k.Draw(r, upgraded, cmp.Or(form, "rolling"))
	case k.Name == upgrade.Name:
		return k.Draw(r, g, cmp.Or(form, "rolling"))
	case len(ids) == 1 && k.Links != nil && (form == "" || form == formOne):
		return k.drawAt(r, g, form, target{word: string(ids[0]), ids: ids})
	}
	if atEvent && (form == "" || form == k.plainForm() || k.plainForm() == "") {
		f := k.Draw(r, g, cmp.Or(form, k.plainForm()))
		f.Nodes, f.Links, f.Aim = nil, nil, "" // it hits the node at which the event happens
		return f
	}
	f := k.Draw(r, g, form)
	if g.lacksForm(f.Form) {
		f.Form = Leader
	}
	return f
}

// drawAt generates a fault that hits the target t.
func (k Kind) drawAt(r *rand.Rand, g Ground, form string, t target) Fault {
	everything := len(t.ids) == len(g.Topology.Members)
	if slices.Contains(innerForms, form) || form == "" && k.Name == partition.Name && everything {
		return k.Draw(r, g.among(t.ids), form)
	}
	base := form
	switch {
	case k.Name == upgrade.Name:
		base = "rolling"
	case form == "" || slices.Contains(pickingForms, form):
		base = k.plainForm()
	}
	anyThree := Ground{Topology: nodes.Topology{Members: []nodes.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}}}
	anyThree.ClientForms = g.ClientForms
	f := k.Draw(r, anyThree, base) // for its parameters only
	if f.Kind == "" {
		return f
	}
	f.Nodes, f.Links, f.Aim = nil, nil, ""
	switch fixed := g.policy().FormsJudged && t.role == "" && !t.minority; {
	case form != "":
		f.Form = form
	case fixed && everything && slices.Contains(k.Forms, formAll):
		f.Form = formAll
	case base != "" && (!fixed || len(t.ids) > 1):
		f.Form = t.word
	}
	switch {
	case t.role != "":
		f.Role = t.word
	case form == formMinority:
		f.Nodes = minority(r, g.among(t.ids)).Nodes
	case slices.Contains(pickingForms, form):
		f.Nodes = one(r, g.among(t.ids)).Nodes
	default:
		f.Nodes = t.resolve(r, g, nil)
	}
	f.Links = f.impliedLinks(g)
	if rest := others(g, f.Nodes); form == formOneWay {
		if f.Links, f.Aim = between(f.Nodes, rest), "from "+join(f.Nodes); k.Name == partition.Name && r.IntN(2) == 0 {
			f.Links, f.Aim = between(rest, f.Nodes), "to "+join(f.Nodes)
		}
	}
	lacksLinks := k.Links != nil && len(f.Links) == 0 && !k.reachesHelpers(g)
	if len(f.Nodes) == 0 && f.Role == "" || lacksLinks {
		return Fault{}
	}
	return f
}

// impliedLinks returns the links that the form and targets of f select, or nil if its kind does not act on links.
func (f Fault) impliedLinks(g Ground) []nodes.Link {
	k, _ := Find(f.Kind)
	if k.Links == nil {
		return nil
	}
	ids := g.Topology.IDs()
	if f.Role != "" {
		f.Nodes = ids // the links of the role's holders are selected when the fault is injected
	}
	switch links := k.Links(g, f); {
	case len(links) > 0 || len(f.Nodes) < len(ids) || k.Name == partition.Name:
		return links
	case len(ids) == 1 && g.policy().Servers: // a single service has links only to the clients
		return both(ids, []nodes.ID{nodes.Clients})
	}
	return mesh(g)
}

// expanded returns a fault of a plan with roles replaced by their services, and with a user-defined kind replaced by
// Custom. It leaves unknown names for Validate to report.
func (g Ground) expanded(f Fault) Fault {
	if _, own := g.services().Faults[f.Kind]; own {
		f.Kind, f.Form = Custom, f.Kind
	}
	if f.Kind == Custom {
		whole := drawCustom(f.generator(), g, f.Form)
		switch {
		case len(f.Nodes) > 0 && g.names(f.Form, Any): // the plan has picked the service
			f.Role = ""
		case len(f.Nodes) > 0 && whole.Role == Follower:
			f.Role = Follower
		case len(f.Nodes) == 0 || f.Role == "" || whole.Role == Leader && f.Role == Follower:
			f.Nodes, f.Role = whole.Nodes, whole.Role
		}
		f.For = cmp.Or(f.For, usualLength(g.services().Faults[f.Form], detection))
		return f
	}
	k, _ := Find(f.Kind)
	word := targetOf(f.Nodes)
	foreign := func(id nodes.ID) bool { _, member := g.Topology.Member(id); return !member }
	resolved := !slices.ContainsFunc(f.Nodes, foreign)
	if g.policy().NamesFirst { // a service that is listed twice is hit once
		resolved = len(g.union(f.Nodes, nil)) == len(f.Nodes)
	}
	switch {
	case word != "" && (f.Role != "" || resolved),
		word == "" && f.Role == "" && len(f.Links) > 0,
		k.operates(),
		f.targetFromStep() && !g.awaitsEvent(f):
		return f
	}
	if word = cmp.Or(word, f.Role); word == "" && (f.Form == Leader || !slices.Contains(k.Forms, f.Form)) {
		word = f.Form
	}
	switch t, err := g.target(word); {
	case word == "" && f.Form == formAll:
		f.Nodes = g.Topology.IDs()
	case word == "" || err != nil:
	case t.role != "":
		f.Nodes, f.Role = nil, word
	default:
		f.Nodes, f.Role = t.resolve(f.generator(), g, nil), ""
	}
	return f
}
