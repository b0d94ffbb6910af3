package file

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"

	"faultlab/nodes"
)

// This file reads x-lab.knobs, which declares the variables whose values differ between runs.

const (
	maxKnobValues = 100
	maxKnobBound  = 1 << 60
)

// A Knob is an entry of x-lab.knobs: a list of values, or a range of whole numbers with an optional unit.
type Knob struct {
	Name   string   `json:"name"`
	Values []string `json:"values,omitempty"`
	Min    int64    `json:"min,omitempty"`
	Max    int64    `json:"max,omitempty"`
	Unit   string   `json:"unit,omitempty"`
	// Default is the number or the index of the value in x-lab.set. It is -1 if the knob does not allow that value.
	Default int64 `json:"default"`
}

// Tunable returns the knob in the form of a design's knob.
func (k Knob) Tunable() nodes.Knob {
	tunable := nodes.Knob{Name: k.Name, Min: k.Min, Max: k.Max, Unit: k.Unit}
	if len(k.Values) > 0 {
		tunable = nodes.ChoiceKnob(k.Name, k.Values, "")
	}
	tunable.Default = k.Default
	return tunable
}

// With reads the files again, with these values in place of Options.Set. It uses the text that [Load] found, except
// for included and extended files. It is safe for concurrent use.
func (f *File) With(ctx context.Context, set map[string]string) (*File, error) {
	options := f.options
	options.Set = set
	l := newLoading(options)
	l.texts, l.repeated = maps.Clone(f.texts), true
	changed, err := l.load(ctx, f.Paths)
	return changed, l.withoutSecrets(err)
}

// readKnobs returns the knobs that Options.Set does not name, sorted by name, and the names of all knobs. An entry
// without a value is not a knob, so that an override file can remove one.
func (r *settingsReader) readKnobs(client Client) (knobs []Knob, names []string) {
	entries := slices.DeleteFunc(r.root.get("knobs").entries(), func(e value) bool { return e.isNull() })
	if len(entries) == 0 {
		return nil, nil
	}
	used, source := slices.Concat(r.inEnv, r.variableNames()), clientSource(client)
	for _, e := range entries {
		k, before := Knob{Name: e.key, Default: -1}, len(r.problems)
		switch {
		case !slices.Contains(r.declared, e.key):
			e.rejectf("x-lab.set has no default for this variable%s", didYouMean(e.key, r.declared))
		case e.kind == yaml.SequenceNode:
			k.Values = e.knobValues()
		case e.kind == yaml.MappingNode:
			k.Min, k.Max, k.Unit = e.knobRange()
		default:
			e.rejectf("the value must be a list such as [a, b], or a range such as {min: 1, max: 100}")
		}
		if len(r.problems) > before {
			continue
		}
		hidden := source == "" && client.Command != nil // a client without source may read any name
		if !slices.Contains(used, e.key) && !hidden && !hasWord(source, e.key) {
			e.rejectf("neither the compose file nor the client's source uses this variable: "+
				"write ${%s} in a service", e.key)
		}
		names = append(names, e.key)
		if _, pinned := r.options.Set[e.key]; pinned {
			continue
		}
		r.checkKnobUses(e)
		if v, err := k.Tunable().Parse(r.set[e.key]); err == nil {
			k.Default = v
		}
		knobs = append(knobs, k)
	}
	slices.SortFunc(knobs, func(a, b Knob) int { return strings.Compare(a.Name, b.Name) })
	return knobs, names
}

// knobValues reads a list of values. Each must stay the same in --set, with which a regression repeats it.
func (v value) knobValues() (values []string) {
	if len(v.children) == 0 || len(v.children) > maxKnobValues {
		v.rejectf("the list must have from 1 to %d values; a range is written {min: 1, max: 1000}", maxKnobValues)
		return nil
	}
	for _, item := range v.list() {
		text := item.string()
		padded := text != strings.TrimSpace(text)
		if padded || strings.Contains(text, ",") || strings.ContainsFunc(text, unicode.IsControl) {
			item.rejectf("%q: a value cannot have a comma, a control character, or a space at its start or end", text)
		} else if slices.Contains(values, text) && item.kind == yaml.ScalarNode {
			item.rejectf("the list has %q twice", text)
		}
		values = append(values, text)
	}
	return values
}

// knobBound matches a whole number and its unit.
var knobBound = regexp.MustCompile(`^(\d+)([A-Za-z]*)$`)

// knobRange reads the bounds of a range, and the unit that both have.
func (v value) knobRange() (least, most int64, unit string) {
	before := len(v.reader.problems)
	valid := func() bool { return len(v.reader.problems) == before }
	bound := func(key string) (int64, string) {
		text := strings.TrimSpace(v.get(key).string())
		if m := knobBound.FindStringSubmatch(text); m != nil {
			if n, err := strconv.ParseInt(m[1], 10, 64); err == nil && n <= maxKnobBound {
				return n, m[2]
			}
		}
		if valid() && v.get(key).isNull() {
			v.rejectf(`a range needs "min" and "max"`)
		} else if valid() {
			v.get(key).rejectf("%q must be a whole number from 0 to 2^60, with an optional unit as in 50ms or 4KiB; "+
				"list other values, as in [-1, 0.5]", text)
		}
		return 0, ""
	}
	v.only("min", "max")
	least, unit = bound("min")
	most, other := bound("max")
	switch {
	case !valid():
	case unit != other:
		v.rejectf("min and max must have the same unit, as in {min: 50ms, max: 2000ms}")
	case least > most:
		v.rejectf("min %d%s is above max %d%s", least, unit, most, unit)
	}
	return least, most, unit
}

// variableFields are the fields that a knob may change. A * stands for any key. Other fields decide what lab builds,
// inspects and judges, which is the same for all runs.
var variableFields = [][]string{
	{"services", "*", "command"}, {"services", "*", "entrypoint"}, {"services", "*", "environment"},
	{"services", "*", programKey, "args"}, {"configs", "*", "content"},
}

// mayVary reports whether a knob may be used in the field with this path. Extensions other than x-lab only hold
// anchors, whose values are checked where they are used.
func mayVary(path []string) bool {
	if len(path) == 1 && strings.HasPrefix(path[0], "x-") && path[0] != extension {
		return true
	}
	return slices.ContainsFunc(variableFields, func(field []string) bool {
		return slices.EqualFunc(field, path, func(a, b string) bool { return a == "*" || a == b })
	})
}

// checkKnobUses records a problem for the first use of a knob in a field that cannot vary.
func (r *settingsReader) checkKnobUses(knob value) {
	const allowed = "a knob can change only command, entrypoint, environment and x-lab-go.args of a service, " +
		"the content of a config, and the client's settings"
	if slices.Contains(r.inProjectEnv, knob.key) {
		knob.rejectf("the project's env file uses this variable, but %s", allowed)
	}
	var check func(n *node, path []string) bool
	check = func(n *node, path []string) (found bool) {
		if mayVary(path) {
			return false
		}
		passed := slices.Contains(path, "args") && (n.text == knob.key || n.key == knob.key && n.isNull()) // to a build
		if passed || slices.Contains(references(n), knob.key) {
			value{n, strings.Join(path, "."), r}.rejectf("the field uses the knob %s, but %s", knob.key, allowed)
			return true
		}
		return slices.ContainsFunc(n.children, func(c *node) bool {
			if c.key == "" {
				return check(c, path)
			}
			return check(c, append(slices.Clip(path), c.key))
		})
	}
	for _, d := range r.documents {
		check(d.root, nil)
	}
}
