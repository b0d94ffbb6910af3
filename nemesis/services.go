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

// Services describes a system whose members are the services of a compose file. A Ground that has Services differs from
// other grounds in these ways:
//
//   - A spec may name a target, an event to wait for, or a user-defined fault; see [Ground.Parse].
//   - Only Ground.Groups are quorums. Without groups, no majority is protected.
//   - Faults are drawn one after another, and last long enough for real failure detectors.
type Services struct {
	Roles    map[string][]nodes.ID // named lists of services
	Spared   []nodes.ID            // services that no fault targets; Ground.Topology omits them
	Exempt   map[string][]nodes.ID // by kind, the services that a fault without a target does not hit
	Faults   map[string][]Action   // user-defined faults, by name
	Events   map[string]Event      // by name
	Upgrades map[nodes.ID]string   // by service, the image that the upgrade fault switches to

	Receivers []nodes.ID // the services that receive operations; empty: all
	Functions []string   // that the client defines

	// Simulated says that the services are Go programs in the simulator. Faults are then short and close together, and
	// those that only degrade a link or a disk run beside the others.
	Simulated bool
}

// Simulated reports whether the members are the services of a compose file, and run in the simulator.
func (g Ground) Simulated() bool { return g.Services != nil && g.Services.Simulated }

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

// Parse is like the function [Parse], and returns the same results if g.Services is nil. Otherwise a spec is
// KIND[:FORM][:TARGET][:OPTION=VALUE...], and KIND may be a user-defined fault. A target is a service, a role or
// "leader", or several of them joined by "+". Parse also returns an error if the fault has no valid target among the
// services.
func (g Ground) Parse(spec string) (Kind, string, error) {
	k, form, err := g.parse(spec)
	if err != nil || g.Services == nil {
		return k, form, err
	}
	f := k.Draw(seed{}.stream(spec), g, form)
	if f.Kind == "" {
		return Kind{}, "", fmt.Errorf("%s: %s", spec, g.whyNoTarget(k, form))
	}
	if err := g.check(f); err != nil {
		return Kind{}, "", fmt.Errorf("%s: %w", spec, err)
	}
	return k, form, nil
}

// parse is like [Ground.Parse], but does not check that the fault has a valid target.
func (g Ground) parse(spec string) (Kind, string, error) {
	if g.Services == nil {
		return Parse(spec)
	}
	words := splitSpec(spec)
	if words[0] == Custom && len(words) > 1 && g.Services.Faults[Custom] == nil {
		words = words[1:]
	}
	name, rest := words[0], words[1:]
	k, known := Find(name)
	form := ""
	if _, own := g.Services.Faults[name]; own {
		k, form = custom(), name
	} else if !known || name == Custom {
		all := slices.Concat(slices.Sorted(maps.Keys(g.Services.Faults)), names())
		return Kind{}, "", fmt.Errorf("%q is not a fault: use one of %s", name, strings.Join(all, ", "))
	} else if k.Open || name == membership.Name {
		return Kind{}, "", fmt.Errorf("%s is only for built-in designs: define the operation in x-lab.faults", name)
	}
	var aim target
	for ; len(rest) > 0 && !strings.Contains(rest[0], "="); rest = rest[1:] {
		word := rest[0]
		isForm := slices.Contains(k.Forms, word) && word != Leader && !g.isName(word)
		switch {
		case k.Name == Custom:
			return Kind{}, "", fmt.Errorf("%s: %s takes no target: its steps in x-lab.faults name the services", spec, name)
		case isForm && form == "":
			form = word
		case isForm:
			return Kind{}, "", fmt.Errorf("%s: %s and %s are both forms: use one of them", spec, form, word)
		case aim.word != "":
			return Kind{}, "", fmt.Errorf("%s: join two targets with a plus sign, as in %s+%s", spec, aim.word, word)
		default:
			var err error
			if aim, err = g.target(word); errors.Is(err, errNoService) {
				forms := only(k.Forms, func(form string) bool { return !slices.Contains(designForms, form) })
				err = fmt.Errorf("%w; the forms of %s are %s", err, name, strings.Join(forms, ", "))
			}
			if err != nil {
				return Kind{}, "", fmt.Errorf("%s: %w", spec, err)
			}
		}
	}
	k.Options = slices.Concat(k.Options, eventOptions)
	if k.Name == upgrade.Name {
		k.Options = slices.Concat([]Option{optionImage}, eventOptions)
	}
	if k.Name == kill.Name {
		k.Options = append(k.Options, optionGraceful)
	}
	k, err := k.withOptions(spec, form, rest)
	if err != nil {
		return Kind{}, "", err
	}
	k, err = k.aimedAt(aim, form)
	if err != nil {
		return Kind{}, "", fmt.Errorf("%s: %w", spec, err)
	}
	return k, form, nil
}

// designForms are the forms that need the regions, zones or roles of a built-in design.
var designForms = []string{"region", "zone", "role"}

// splitSpec splits a spec at its colons, except for colons in an image name or in a pattern.
func splitSpec(spec string) (words []string) {
	open := false // the last word may contain colons
	for word := range strings.SplitSeq(spec, ":") {
		name, _, isOption := strings.Cut(word, "=")
		if open && !isOption {
			words[len(words)-1] += ":" + word
			continue
		}
		open = isOption && (name == optionImage.Name || slices.Contains(eventTypes, name))
		words = append(words, strings.TrimSpace(word))
	}
	return words
}

// whyNoTarget explains why the services in g offer no target for a fault of this kind and form.
func (g Ground) whyNoTarget(k Kind, form string) string {
	switch n := len(g.Topology.Members); {
	case n == 0:
		return "x-lab.spare lists every service, so no fault has a target"
	case len(g.Services.Exempt[k.Name]) > 0 && !slices.Contains(designForms, form):
		return "too few targets are left, because " + join(g.Services.Exempt[k.Name]) + " is spared from it; name a target"
	case slices.Contains(designForms, form):
		return "this form is only for built-in designs: name a service or a role"
	case k.Name == upgrade.Name:
		return noImage
	case n == 1 && k.Links != nil:
		return "the fault needs two services that are not spared, and there is only " + join(g.Topology.IDs())
	case form == formMinority:
		return "a minority needs a group of three or more services"
	}
	return "there are too few services for this form"
}

const noImage = "no image to upgrade to: set x-lab.upgrade, or write upgrade:SERVICE:image=IMAGE"

// check returns an error if f names a service, role, event or user-defined fault that cannot be used.
func (g Ground) check(f Fault) error {
	ids := slices.Clone(f.Nodes)
	for _, l := range f.Links {
		ids = append(ids, only([]nodes.ID{l.From, l.To}, func(id nodes.ID) bool { return id != nodes.Clients })...)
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
		ids = append(ids, nodes.ID(f.Role))
	}
	for _, id := range ids {
		if _, err := g.target(string(id)); err != nil {
			return err
		}
	}
	if f.Kind == upgrade.Name && f.Image == "" {
		lacksImage := func(id nodes.ID) bool { return g.Services.Upgrades[id] == "" }
		if len(g.Services.Upgrades) == 0 || slices.ContainsFunc(f.Nodes, lacksImage) {
			return errors.New(noImage)
		}
	}
	if f.Step != nil {
		_, err := g.awaited(f)
		return err
	}
	return nil
}

// A target is the services that a spec or a plan names.
type target struct {
	word     string // as written: "leader+sentinel1"
	ids      []nodes.ID
	leader   bool // it includes the leader
	minority bool // it includes as many other services as a minority has room for
}

var errNoService = errors.New("there is no service or role")

// isName reports whether word is a service or a role. Such a name takes precedence over a form and over "leader".
func (g Ground) isName(word string) bool {
	_, member := g.Topology.Member(nodes.ID(word))
	return member || g.Services.Roles[word] != nil || slices.Contains(g.Services.Spared, nodes.ID(word))
}

// target parses the target part of a spec. A role stands for its services, except for those that are excluded from
// faults.
func (g Ground) target(word string) (target, error) {
	t := target{word: word}
	for name := range strings.SplitSeq(word, "+") {
		named := g.Services.Roles[name]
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
		case name == Leader && !slices.Contains(g.Roles, Leader):
			return t, errors.New("the target leader needs a client that defines leader(node), " +
				"which returns whether that node is the leader; or name a service")
		case name == Leader:
			t.leader = true
		case name == formMinority && strings.Trim(strings.ReplaceAll(word, name, ""), "+") != "":
			t.minority = true
		default:
			known := slices.Concat(strings.Fields(join(g.Topology.IDs())), slices.Sorted(maps.Keys(g.Services.Roles)))
			return t, fmt.Errorf("%w %q: use one of %s", errNoService, name, strings.Join(known, ", "))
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
	if t.leader {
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
	case (t.leader || t.minority) && picks, t.leader && form == formOneWay:
		return k, fmt.Errorf("the form %s needs services or a role as its target, not %s", form, t.word)
	case t.leader && (k.Name == clientCrash.Name || k.Name == duplicateSubmit.Name):
		return k, errors.New("this fault hits clients, so its target cannot be the leader")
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
	ids := g.Topology.IDs()
	atEvent := k.set.apply(Fault{}).Step != nil && k.Name != restartAll.Name && k.Name != upgrade.Name
	switch {
	case len(ids) == 0 || slices.Contains(designForms, form), len(ids) == 1 && k.Name == partition.Name:
		return Fault{}
	case k.Name == upgrade.Name && !k.set.has(optionImage.Name):
		upgraded := g.among(slices.Collect(maps.Keys(g.Services.Upgrades)))
		return k.Draw(r, upgraded, cmp.Or(form, "rolling"))
	case k.Name == upgrade.Name:
		return k.Draw(r, g, cmp.Or(form, "rolling"))
	case len(ids) == 1 && k.Links != nil && (form == "" || form == formOne):
		return k.drawAt(r, g, form, target{word: string(ids[0]), ids: ids})
	case atEvent && (form == "" || form == k.plainForm() || k.plainForm() == ""):
		f := k.Draw(r, g, cmp.Or(form, k.plainForm()))
		f.Nodes, f.Links, f.Aim = nil, nil, "" // it hits the service at which the event happens
		return f
	}
	f := k.Draw(r, g, form)
	if f.Form == "role" {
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
	f := k.Draw(r, anyThree, base) // for its parameters only
	if f.Kind == "" {
		return f
	}
	f.Nodes, f.Links, f.Aim = nil, nil, ""
	if form != "" {
		f.Form = form
	} else if base != "" {
		f.Form = t.word
	}
	switch {
	case t.leader:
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
	if len(f.Nodes) == 0 && f.Role == "" || k.Links != nil && len(f.Links) == 0 {
		return Fault{}
	}
	return f
}

// serviceLinks returns the links that the fault f, of kind k, affects in a system defined by a compose file.
func (g Ground) serviceLinks(k Kind, f Fault) []nodes.Link {
	ids := g.Topology.IDs()
	if f.Role != "" {
		f.Nodes = ids // the links of the role's holders are selected when the fault is injected
	}
	switch links := k.Links(g, f); {
	case len(links) > 0 || len(f.Nodes) < len(ids) || k.Name == partition.Name:
		return links
	case len(ids) == 1: // a single service has links only to the clients
		return both(ids, []nodes.ID{nodes.Clients})
	}
	return mesh(g)
}

// expanded returns a fault of a plan with roles replaced by their services, and with a user-defined kind replaced by
// Custom. It leaves unknown names for Validate to report.
func (g Ground) expanded(f Fault) Fault {
	if _, own := g.Services.Faults[f.Kind]; own {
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
		f.For = cmp.Or(f.For, usualLength(g.Services.Faults[f.Form], detection))
		return f
	}
	word := strings.ReplaceAll(join(f.Nodes), " ", "+")
	if word != "" && f.Role != "" || len(g.union(f.Nodes, nil)) == len(f.Nodes) && word != "" {
		return f
	}
	if word == "" && f.Role == "" && len(f.Links) > 0 {
		return f
	}
	k, _ := Find(f.Kind)
	if word = cmp.Or(word, f.Role); word == "" && (f.Form == Leader || !slices.Contains(k.Forms, f.Form)) {
		word = f.Form
	}
	switch t, err := g.target(word); {
	case word == "" && f.Form == formAll:
		f.Nodes = g.Topology.IDs()
	case word == "" || err != nil:
	case t.leader:
		f.Nodes, f.Role = nil, word
	default:
		f.Nodes, f.Role = t.resolve(f.generator(), g, nil), ""
	}
	return f
}
