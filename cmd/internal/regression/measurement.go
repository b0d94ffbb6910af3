package regression

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/plural"
	"faultlab/internal/yamlfile"
	"faultlab/labs"
)

// A Measurement is the hit rate of a regression on a build with the bug.
type Measurement struct {
	hitrate.Rate `yaml:",inline"`
	Plan         string `yaml:"plan"` // see File.planHash
}

func (m *Measurement) valid() bool {
	return 0 <= m.Hits && max(m.Hits, 1) <= m.Runs && m.Runs <= hitrate.MaxRuns
}

// planHash identifies the faults, the load and the runtime, so that an edit of them voids the measurement. It leaves
// out the flags with which a user selects a fixed program.
func (r *File) planHash() string {
	text, _ := yaml.Marshal(r.Faults) // a schedule has only plain data
	flags := maps.Collect(r.Flags())
	for _, name := range []string{"time", "calm", "rate", "clients", "nodes", "nemesis", "on", "disk-model"} {
		text = strconv.AppendQuote(text, flags[name])
	}
	text = append(text, flags["actions"]...) // unquoted, so that a file without the flag keeps its hash
	return fmt.Sprintf("%.4x", sha256.Sum256(text))
}

// SetRate records a hit rate, and the number of seeds to run.
func (r *File) SetRate(rate hitrate.Rate, seeds int) {
	r.Measured = &Measurement{rate, r.planHash()}
	r.SetFlag("seeds", strconv.Itoa(seeds))
}

// Power returns the probability that this many runs catch the bug, or nil if that is unknown. The text says the same.
func (r *File) Power(runs int) (power *float64, text string) {
	switch m := r.Measured; {
	case m == nil:
		return nil, "power unknown: the hit rate was not measured"
	case m.Plan != r.planHash():
		return nil, "power unknown: the file has changed since its hit rate was measured"
	default:
		perMille := min(math.Floor(1000*m.Power(runs)), 999)
		return new(perMille / 1000), fmt.Sprintf("power %g%% with %s (%d of %d fresh seeds hit the bug)",
			perMille/10, plural.Count(runs, "run"), m.Hits, m.Runs)
	}
}

// NoteRate writes the fields that SetRate changed into the regression's file. Comments and other fields stay.
func (r *File) NoteRate(name string) error {
	var documents []*yaml.Node
	var measured yaml.Node
	text, err := labs.ReadFile(name)
	if err == nil {
		documents, err = yamlfile.Load(name, bytes.NewReader(text))
	}
	if err == nil {
		err = measured.Dump(r.Measured, yaml.WithV3Defaults())
	}
	if err != nil {
		return usage.Errorf("cannot read %s: %w", name, usage.Cause(err))
	}
	if len(documents) == 0 || documents[0].Content[0].Kind != yaml.MappingNode {
		return usage.Errorf("%s was replaced during the measurement", name)
	}
	measured.Style = yaml.FlowStyle
	setField(documents[0].Content[0], "run", &r.Run)
	setField(documents[0].Content[0], "measured", &measured)
	if text, err = yamlfile.Marshal(documents[0]); err == nil {
		err = atomicfile.Replace(name, text)
	}
	if err != nil {
		return usage.Errorf("cannot write %s: %w", name, usage.Cause(err))
	}
	return nil
}

// setField replaces a field of a mapping, or appends it.
func setField(mapping *yaml.Node, key string, value *yaml.Node) {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if pair[0].Value == key {
			pair[1] = value
			return
		}
	}
	mapping.Content = append(mapping.Content, scalar(key), value)
}
