// Package regression reads and writes regression files, which lab shrink --save creates and lab regress runs. Campaigns
// use the same format to send runs to workers. A file stores flags of lab run as text; package cmd interprets them.
package regression

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"os"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/flagtext"
	"faultlab/internal/yamlfile"
	"faultlab/labs"
	"faultlab/nemesis"
)

// A File describes a run that once violated a guarantee, in a few lines that people can read and edit:
//
//	format: 1
//	lab: queue
//	promise: Q1 durable-ack
//	broke: 2026-12-22, lab 1.0.0, commit 5b312a78ecec
//	run: {seed: 7, seeds: 3, time: 3s, clients: 6, rate: 60}
//	faults:
//	  - {kind: power-loss, form: all, at: 600ms, for: 1.4s, nodes: [a1, a2, a3]}
type File struct {
	Format    int    `yaml:"format"`
	Lab       string `yaml:"lab"`
	Guarantee string `yaml:"promise,omitempty"` // the guarantee's id, then any text; empty if a node broke
	Broke     string `yaml:"broke,omitempty"`   // when it failed; free text
	Holds     string `yaml:"holds,omitempty"`   // since when it passes; free text
	Open      string `yaml:"open,omitempty"`    // why it is known to fail still; a failure is then expected

	Signature Signatures   `yaml:"signature,omitempty,flow"`
	Measured  *Measurement `yaml:"measured,omitempty,flow"`

	SeedsSuffice string `yaml:"seeds_suffice,omitempty"` // why the file may pass with a low or unknown power

	Compose []string `yaml:"compose,omitempty,flow"` // the compose files, relative to the regression's file
	Date    string   `yaml:"date,omitempty"`         // of a simulated compose file
	Machine string   `yaml:"machine,omitempty"`      // likewise
	Package string   `yaml:"package,omitempty"`      // the folder of a Go test, relative to the regression's file

	InitializedDisks bool `yaml:"initialized_disks,omitempty"` // accepted, and ignored
	Printed          bool `yaml:"printed,omitempty"`           // likewise

	Test map[string]any `yaml:"test,omitempty,flow"` // the lab's variant, if lab test made the run

	Run    yaml.Node         `yaml:"run,omitempty"`       // flags of lab run, by name
	Args   []string          `yaml:"args,omitempty,flow"` // of the program that run names as bin, or the command of a compose file
	Faults *nemesis.Schedule `yaml:"faults,omitempty"`    // if nil, the flag nemesis in Run generates the faults
}

// Fields describes the fields of a regression file, for the documentation.
func Fields() []nemesis.Member {
	return []nemesis.Member{
		{Name: "lab", About: "the name of the lab"},
		{Name: "promise", About: "the id and name of the violated guarantee; if it is absent, any guarantee counts"},
		{Name: "broke", About: "when the run failed, as free text"},
		{Name: "holds", About: "when the regression started to pass, as free text; `lab regress --note` writes it"},
		{Name: "open",
			About: "why the regression is still expected to fail; its own failure then does not affect the exit status"},
		{Name: "signature", About: "the signatures of the bug's failures, the main one first; `open` excuses only these"},
		{Name: "measured", About: "how many `runs` with fresh seeds were `hits` of the bug; " +
			"`plan` is a hash of the faults and the load that were measured"},
		{Name: "seeds_suffice", About: "why the file may pass with [a low or unknown power](#hit-rate-and-power), as free text"},
		{Name: "compose", About: "the compose file and its overrides; " +
			"these paths and that of a `workload` file are relative to the regression file"},
		{Name: "date", About: "the [simulated date](compose.md#the-date) of a compose file; if it is absent, 1 January 2026"},
		{Name: "machine", About: "the [profile](go-kernel.md#profiles) of a compose file's simulated machines"},
		{Name: "initialized_disks", About: "has no effect; every seed starts with empty volumes"},
		{Name: "printed", About: "has no effect"},
		{Name: "package", About: "with `lab: go-test`, the folder of the Go package, relative to the regression file; " +
			"`promise` is then the name of the test, and `args` has its flags"},
		{Name: "test", About: "the settings of `lab test`, if that command made the run"},
		{Name: "run", About: "flags of `lab run`, by name; paths are relative to the working directory of `lab regress`"},
		{Name: "args", About: "arguments for the program that `bin` names; with `compose`, the command after `--`, " +
			"which needs `--allow-host-access`"},
		{Name: "faults",
			About: "the faults to inject, written as in a plan; if it is absent, the `nemesis` flag generates them"},
	}
}

// ID returns the id of the guarantee, or "" if the file names none.
func (r *File) ID() string {
	id, _, _ := strings.Cut(strings.TrimSpace(r.Guarantee), " ")
	return id
}

var (
	unknownField = regexp.MustCompile(`field (\S+) not found in type \S+`)
	quotedValue  = regexp.MustCompile("!!str `([0-9]+|true|false)` into (int|bool)$")
	wrongType    = regexp.MustCompile("cannot construct !!\\w+(?: `(.*)`)? into [^\\s:]+")
)

// Parse parses the text of a regression file. An error gives the file name and, if known, the line.
func Parse(name string, text []byte) (*File, error) {
	return decode(name, bytes.NewReader(text))
}

// Read reads the regression file at path.
func Read(path string) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Errorf("cannot read %s: %w", path, usage.Cause(err))
	}
	defer file.Close()
	return decode(path, file)
}

func decode(name string, from io.Reader) (*File, error) {
	documents, err := yamlfile.Load(name, from)
	if err != nil {
		return nil, usage.Errorf("%w", err)
	}
	if len(documents) == 0 {
		return nil, usage.Errorf("%s: the file is empty; a regression starts with format: 1", name)
	}
	r := &File{}
	switch err := documents[0].Load(r, yaml.WithV3Defaults(), yaml.WithKnownFields()); {
	case err != nil:
		cause := yamlfile.Cause(err)
		what := unknownField.ReplaceAllString(cause.Message, "$1 is not a field of a regression")
		what = quotedValue.ReplaceAllString(what, "$0: write it without quotes")
		what = wrongType.ReplaceAllString(what, "the value $1 has the wrong type")
		return nil, usage.Errorf("%s: line %d: %s", name, cause.Mark.Line, what)
	case len(documents) > 1:
		return nil, usage.Errorf("%s: the file has a second YAML document; use one file per regression", name)
	case r.Format != labs.Format:
		return nil, usage.Errorf("%s: format is %d, but this version reads format %d", name, r.Format, labs.Format)
	case r.Lab == "":
		return nil, usage.Errorf("%s: the field lab is missing", name)
	case r.Measured != nil && !r.Measured.valid():
		return nil, usage.Errorf("%s: measured needs 1 to %d runs, and from 0 to that many hits", name, hitrate.MaxRuns)
	case r.Run.Kind != 0 && r.Run.Kind != yaml.MappingNode:
		return nil,
			usage.Errorf("%s: line %d: run must be a mapping of flags, such as {seed: 7, time: 10s}", name, r.Run.Line)
	}
	if err := r.checkFlags(); err != nil {
		return nil, usage.Errorf("%s: %w", name, err)
	}
	for _, reason := range []*string{&r.Open, &r.SeedsSuffice} {
		if slices.Contains([]string{"false", "no", "off"}, strings.ToLower(*reason)) { // any other text is a reason
			*reason = ""
		}
	}
	return r, nil
}

// Flags yields the names and values of the flags in r.Run, in the order of the file.
func (r *File) Flags() iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for i := 0; i+1 < len(r.Run.Content); i += 2 {
			if !yield(r.Run.Content[i].Value, flagtext.Of(r.Run.Content[i+1])) {
				return
			}
		}
	}
}

// checkFlags returns an error for a value that [flagtext.Of] cannot convert.
func (r *File) checkFlags() error {
	for _, value := range r.Run.Content {
		if !flagtext.Flat(value) {
			return fmt.Errorf("line %d: a flag cannot have YAML aliases or nested values", value.Line)
		}
	}
	return nil
}

// AddFlag appends a flag to r.Run.
func (r *File) AddFlag(flag, value string) {
	if r.Run.Kind == 0 {
		r.Run = yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	}
	r.Run.Content = append(r.Run.Content, scalar(flag), scalar(value))
}

// AddFlags appends flags to r.Run.
func (r *File) AddFlags(flags iter.Seq2[string, string]) {
	for flag, value := range flags {
		r.AddFlag(flag, value)
	}
}

// SetFlag sets a flag in r.Run, and adds it if it is missing.
func (r *File) SetFlag(flag, value string) {
	for i := 0; i+1 < len(r.Run.Content); i += 2 {
		if r.Run.Content[i].Value == flag {
			r.Run.Content[i+1] = scalar(value)
			return
		}
	}
	if r.Run.Kind == 0 {
		r.AddFlag(flag, value)
		return
	}
	r.Run.Content = slices.Insert(r.Run.Content, min(2, len(r.Run.Content)), scalar(flag), scalar(value))
}

func scalar(text string) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Value: text} }

// Encode returns the content of the regression file. The given lines become a comment at the top.
func (r *File) Encode(why []string) ([]byte, error) {
	var b bytes.Buffer
	for _, line := range why {
		fmt.Fprintf(&b, "# %s\n", strings.Join(strings.Fields(line), " "))
	}
	fields, err := yamlfile.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encode the regression as YAML: %w", err)
	}
	return append(b.Bytes(), fields...), nil
}

// NoteHolds adds the line "holds: SINCE" to a regression file, and leaves the rest unchanged.
func NoteHolds(name, since string) error {
	text, err := labs.ReadFile(name)
	if err != nil {
		return usage.Errorf("cannot read %s: %w", name, usage.Cause(err))
	}
	if !bytes.Contains(text, []byte("\nlab:")) { // another encoding, or other line ends
		if text, err = yamlfile.Read(name, bytes.NewReader(text)); err != nil {
			return usage.Errorf("%w", err)
		}
	}
	lines := bytes.SplitAfter(text, []byte("\n"))
	at := slices.IndexFunc(lines, func(l []byte) bool { return bytes.HasPrefix(l, []byte("lab:")) })
	if at < 0 || !bytes.HasSuffix(lines[at], []byte("\n")) {
		return usage.Errorf("cannot add the holds field to %s: it goes below the line \"lab: NAME\", "+
			"which was not found", name)
	}
	lines = slices.Insert(lines, at+1, []byte("holds: "+since+"\n"))
	if err := atomicfile.Replace(name, bytes.Join(lines, nil)); err != nil {
		return usage.Errorf("cannot write %s: %w", name, usage.Cause(err))
	}
	return nil
}
