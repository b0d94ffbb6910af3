package nemesis

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file has the grammar of --nemesis.

// Presets returns the words of --nemesis that select a generator of schedules instead of a fault.
func Presets() []string {
	return []string{
		"all", "swarm", "steps", "scenarios", "adversary", "sweep", "outages", "noise", "message-types", "conflicts",
		"timed", "none",
	}
}

// SplitPreset splits the entries of --nemesis into a preset, which may be "", and the specs of faults. The presets
// "swarm", "timed" and "none" may not be followed by specs.
func SplitPreset(entries []string) (preset string, specs []string, err error) {
	if len(entries) == 0 {
		return "", nil, errors.New("the list is empty; to run without faults, use none")
	}
	for i, entry := range entries {
		switch name, _, hasOptions := strings.Cut(entry, ":"); {
		case !slices.Contains(Presets(), name):
			specs = append(specs, entry)
		case hasOptions:
			return "", nil, fmt.Errorf("%s takes no options; name the faults, as in kill:for=8s", name)
		case len(entries) > 1 && slices.Contains([]string{"swarm", "timed", "none"}, name):
			return "", nil, fmt.Errorf("%s cannot be combined with other faults", name)
		case i > 0:
			return "", nil, fmt.Errorf("%s must come first, as in %[1]s,kill,pause", name)
		default:
			preset = name
		}
	}
	return preset, specs, nil
}

// Parse is like [Ground.Parse] for an unknown system. It accepts no target, and any name of a trigger.
func Parse(spec string) (Kind, string, error) { return Ground{}.parse(spec) }

// Parse parses a spec as written on the command line, KIND[:FORM][:TARGET][:OPTION=VALUE...], such as "kill:a1" or
// "slow:region:delay=200ms". KIND may be a user-defined fault. A target is a node or a role, or several of them joined
// by "+". The form is "" if the spec names none. The Draw of the returned kind applies the target and the options. The
// error is one sentence that names the accepted values.
func (g Ground) Parse(spec string) (Kind, string, error) {
	k, form, err := g.parse(spec)
	if k.Name == Manual {
		return Kind{}, "", fmt.Errorf("%s is only for plans, and for the playground of lab up", spec)
	}
	hasNames := k.targeted || k.waits() || k.set.has(nameTypes)
	if err != nil || !g.policy().OwnFaults && !hasNames { // Draw skips the faults without a target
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

// parse is like [Ground.Parse], but does not check that the fault has a valid target and trigger.
func (g Ground) parse(spec string) (Kind, string, error) {
	words, own := splitSpec(spec), g.services().Faults
	// A saved run names a user-defined fault "custom:NAME". Drop that prefix, unless the user has a fault called
	// "custom".
	if words[0] == Custom && len(words) > 1 && own[Custom] == nil {
		words = words[1:]
	}
	name, rest := words[0], words[1:]
	k, known := Find(name)
	form := ""
	if _, defined := own[name]; defined {
		// The user's own fault takes precedence over a built-in one, which may be younger than the compose file.
		k, form = custom(), name
	} else if !known || name == Custom {
		all := slices.Concat(slices.Sorted(maps.Keys(own)), names())
		return Kind{}, "", fmt.Errorf("%q is not a fault: use one of %s", name, strings.Join(all, ", "))
	} else if k.operates() && g.policy().OwnFaults {
		// The forms of ops and membership are a design's admin operations, which a compose file does not have.
		return Kind{}, "", fmt.Errorf("%s is only for built-in designs: define the operation in x-lab.faults", name)
	}
	// The words before the first option are at most one form and one target, in either order.
	var aim target
	for ; len(rest) > 0 && !strings.Contains(rest[0], "="); rest = rest[1:] {
		word := rest[0]
		var err error
		switch isForm := g.isForm(k, word); {
		case k.Name == Custom:
			err = fmt.Errorf("%s takes no target: its actions in x-lab.faults name the services", name)
		case isForm && form == "":
			form = word
		case form != "" && (k.operates() || len(g.Topology.Members) == 0):
			// An admin operation takes no target. Without a topology, no word can be recognized as one.
			err = errors.New("only options such as for=4s may follow the form")
		case isForm && (word != Leader || !g.isRole(word)):
			// A second form is an error. The exception is "leader" if it is also a role, and so can be the target.
			err = fmt.Errorf("%s and %s are both forms: use one of them", form, word)
		case k.operates() || len(g.Topology.Members) == 0 && !g.isName(word):
			// The word cannot be a target, so report it as a misspelled form.
			return Kind{}, "", fmt.Errorf("%s has no form %q: use one of %s", name, word, g.forms(k))
		case aim.word != "":
			err = fmt.Errorf("join two targets with a plus sign, as in %s+%s", aim.word, word)
		default:
			// The word must be a target. If it is unknown, the user may have meant a form, so the error lists those too.
			if aim, err = g.target(word); errors.Is(err, errUnknownName) {
				err = fmt.Errorf("%w; the forms of %s are %s", err, name, g.forms(k))
			}
		}
		if err != nil {
			return Kind{}, "", fmt.Errorf("%s: %w", spec, err)
		}
	}
	// Services upgrade to another image, and not to another program.
	if k.Name == upgrade.Name && g.policy().Images {
		k.Options = []Option{optionImage}
	}
	set, err := k.settings(rest)
	if err != nil {
		return Kind{}, "", err
	}
	// Some options belong to one form. For example, delay= selects disk:slow, and contradicts disk:full.
	if k.implies != nil && form != "" {
		if implied, only := k.implies(set); only && form != implied {
			return Kind{}, "", fmt.Errorf("%s: these options apply only to %s:%s", spec, k.Name, implied)
		}
	}
	if k, err = k.optioned(set).aimedAt(aim, form); err != nil {
		return Kind{}, "", fmt.Errorf("%s: %w", spec, err)
	}
	return k.untilExit(), form, nil
}

// isForm reports whether word selects a form of k. In a compose file, "leader" is a target.
func (g Ground) isForm(k Kind, word string) bool {
	if g.isName(word) || g.policy().NamesFirst && word == Leader {
		return false
	}
	return slices.Contains(k.Forms, word) || k.Open && word != ""
}

// forms lists the forms of k, for an error message.
func (g Ground) forms(k Kind) string {
	if k.Open {
		return "the lab's operations"
	}
	return strings.Join(only(k.Forms, func(form string) bool { return !g.lacksForm(form) }), ", ")
}

// lacksForm reports whether a form needs the regions, zones or roles of a built-in lab, and g is a compose file.
func (g Ground) lacksForm(form string) bool {
	return !g.policy().Regions && (form == "region" || form == "zone" || form == "role")
}

// operates reports whether the forms of k are admin operations of a lab.
func (k Kind) operates() bool { return k.Name == ops.Name || k.Name == membership.Name }

// waits reports whether the spec of k has a trigger.
func (k Kind) waits() bool { return len(k.set) > 0 && k.set.apply(Fault{}).Step != nil }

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

// whyNoTarget explains why g offers no target for a fault of this kind and form.
func (g Ground) whyNoTarget(k Kind, form string) string {
	switch n := len(g.Topology.Members); {
	case k.Lacks != nil && k.Lacks(g) != "":
		return k.Lacks(g)
	case k.Open:
		return fmt.Sprintf("there is no such operation: use one of [%s]", strings.Join(g.operations(k.Name), ", "))
	case !g.policy().OwnFaults:
		return "this topology has no suitable target for the fault"
	case n == 0:
		return "x-lab.spare lists every service, so no fault has a target"
	case len(g.Services.Exempt[k.Name]) > 0 && !g.lacksForm(form):
		return "too few targets are left, because " + join(g.Services.Exempt[k.Name]) + " is spared from it; name a target"
	case g.lacksForm(form):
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
