package maelstrom

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"faultlab/checker/txn"
	"faultlab/nodes"
)

// TestSettings holds the options of the "lab test" command that [labs.Options] lacks. Passing their JSON to
// labs.Lab.Internal.WithVariant makes any lab of this package run and judge as `maelstrom test` does. Fields are named after
// the flags.
type TestSettings struct {
	Nodes       []string `json:"nodes"`
	Latency     int      `json:"latency"` // mean, in milliseconds
	LatencyDist string   `json:"latency-dist"`
	Topology    string   `json:"topology"`
	// Skip is the fraction of requests to leave out, relative to labs.Options.Rate. It allows request rates that are
	// not integers.
	Skip float64 `json:"skip,omitempty"`

	ConsistencyModels []string `json:"consistency-models"`
	KeyCount          int      `json:"key-count"`
	MaxTxnLength      int      `json:"max-txn-length"`
	MaxWritesPerKey   int      `json:"max-writes-per-key"`
}

// spreads maps each valid value of --latency-dist to its latency distribution.
func spreads() map[string]nodes.Spread {
	return map[string]nodes.Spread{"constant": nodes.Constant, "uniform": nodes.Uniform, "exponential": nodes.Exponential}
}

// validate returns an error that names the first flag with an invalid value.
func (s TestSettings) validate() error {
	for _, model := range s.ConsistencyModels {
		if !txn.KnownModel(model) {
			return fmt.Errorf("--consistency-models %s: the models are %s", model, strings.Join(txn.Models(), ", "))
		}
	}
	if len(s.ConsistencyModels) == 0 {
		return errors.New("--consistency-models is empty: name a model, such as read-committed")
	}
	return cmp.Or(
		checkNames(s.Nodes),
		inRange("latency", s.Latency, 0, 60_000),
		oneOf("latency-dist", s.LatencyDist, spreads()),
		oneOf("topology", s.Topology, layouts()),
		inRange("key-count", s.KeyCount, 1, 1000),
		inRange("max-txn-length", s.MaxTxnLength, 1, 1000),
		inRange("max-writes-per-key", s.MaxWritesPerKey, 1, 1_000_000_000),
	)
}

func inRange(flag string, value, least, most int) error {
	if value < least || value > most {
		return fmt.Errorf("--%s %d: it must be between %d and %d", flag, value, least, most)
	}
	return nil
}

func oneOf[V any](flag, value string, known map[string]V) error {
	if _, ok := known[value]; !ok {
		return fmt.Errorf("--%s %s: use one of %s", flag, value, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
	}
	return nil
}

var (
	nodeName   = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`) // it is also the name of a folder
	clientName = regexp.MustCompile(`^c[0-9]+$`)
)

// checkNames returns an error unless the names can be those of the nodes of one cluster.
func checkNames(names []string) error {
	if len(names) < 1 || len(names) > maxNodes {
		return fmt.Errorf("%d nodes: the number of nodes must be 1 to %d", len(names), maxNodes)
	}
	for i, name := range names {
		switch {
		case !nodeName.MatchString(name):
			return fmt.Errorf("node %q: use at most 63 letters, digits, dots, hyphens and underscores", name)
		case clientName.MatchString(name) || services()[name] != nil:
			return fmt.Errorf("node %q: a client or a service has that name", name)
		case slices.ContainsFunc(names[:i], func(other string) bool { return strings.EqualFold(name, other) }):
			return fmt.Errorf("node %q is named twice", name)
		}
	}
	return nil
}

// topology returns the nodes that the settings name. n is their number, or 0.
func (s TestSettings) topology(n int) (t nodes.Topology, err error) {
	if n != 0 && n != len(s.Nodes) {
		return t, fmt.Errorf("the settings of lab test fix the number of nodes at %d", len(s.Nodes))
	}
	for _, name := range s.Nodes {
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID(name), Region: "here", Zone: name})
	}
	return t, nil
}
