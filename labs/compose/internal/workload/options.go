package workload

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/txn"
	"faultlab/nodes"
)

// An option is a field of x-lab.options. Every value is stored as an integer.
type option struct {
	name           string
	unit           unit
	value          int64 // the default
	least, highest int64
}

type unit int

const (
	number unit = iota
	wholeSeconds
	boolean // 0 or 1
)

// settleOption returns the "settle" option: how many seconds lab waits for a late write or duplicate.
func settleOption() option { return option{"settle", wholeSeconds, 15, 1, 600} }

// keysOption returns the "keys" option: how many keys are in use at one time.
func keysOption() option { return option{"keys", number, 5, 1, 1000} }

// settings are a Config with all defaults applied.
type settings struct {
	Config
	values    map[string]int64 // by option
	extraWait time.Duration    // how long the final reads wait beyond the option "settle"
	readFor   time.Duration    // how long the final reads look for duplicates, even if no write is missing
	removed   []nodes.ID       // by a permanent fault, as far as a driver knows

	profile *profile // nil outside a driver
}

func (s settings) settle() time.Duration { return time.Duration(s.values["settle"]) * time.Second }

// wait returns how long the final reads wait for a missing write.
func (s settings) wait() time.Duration { return s.settle() + s.extraWait }

// keys returns the number of keys that are in use now.
func (s settings) keys() int64 { return s.profile.knob(keysKnob, s.values["keys"]) }

func (s settings) isRemoved(node string) bool { return slices.Contains(s.removed, nodes.ID(node)) }

func (s settings) defines(function string) bool { return slices.Contains(s.Defined, function) }

// settings applies the defaults to c. An invalid option, which validate reports, keeps its default.
func (d definition) settings(c Config) settings {
	c.Timeout = cmp.Or(c.Timeout, 2*time.Second)
	c.RecoverWithin = cmp.Or(c.RecoverWithin, 30*time.Second)
	if c.Consistency = txn.Plain(c.Consistency); c.Consistency == "" && len(d.models) > 0 {
		c.Consistency = d.models[0]
	}
	values, _ := d.parseOptions(c.Options)
	return d.withModel(settings{Config: c, values: values}, c.Consistency)
}

// parseOptions returns the value of every option of the workload, even if it returns an error.
func (d definition) parseOptions(given map[string]json.RawMessage) (map[string]int64, error) {
	values := map[string]int64{}
	var names []string
	for _, o := range d.options {
		values[o.name] = o.value
		names = append(names, o.name)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := slices.Index(names, name)
		if i < 0 {
			return values, fmt.Errorf("workload %s has no option %q; its options: %s",
				d.name, name, cmp.Or(strings.Join(names, ", "), "none"))
		}
		value, err := d.options[i].parse(decode(given[name]))
		if err != nil {
			return values, fmt.Errorf("option %s of workload %s is %s, but %w",
				name, d.name, abbreviate(string(given[name])), err)
		}
		values[name] = value
	}
	return values, nil
}

func (o option) parse(v any) (int64, error) {
	if o.unit == boolean {
		yes, ok := truth(v)
		if !ok {
			return 0, fmt.Errorf("it must be true or false")
		}
		if yes {
			return 1, nil
		}
		return 0, nil
	}
	n, ok := integer(v)
	if text, isText := v.(string); isText && !ok && o.unit == wholeSeconds {
		d, err := time.ParseDuration(text)
		n, ok = int64(d/time.Second), err == nil && d%time.Second == 0
	}
	switch {
	case ok && o.least <= n && n <= o.highest:
		return n, nil
	case o.unit == wholeSeconds:
		return 0, fmt.Errorf("it must be whole seconds from %ds to %ds", o.least, o.highest)
	}
	return 0, fmt.Errorf("it must be an integer from %d to %d", o.least, o.highest)
}
