package cmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/nemesis"
)

// A regression describes a run that once violated a guarantee, in a few lines that people can read and edit:
//
//	format: 1
//	lab: queue
//	promise: Q1 durable-ack
//	broke: 2026-12-22, lab 1.0.0, commit 5b312a78ecec
//	run: {seed: 7, seeds: 3, time: 3s, clients: 6, rate: 60}
//	faults:
//	  - {kind: power-loss, form: all, at: 600ms, for: 1.4s, nodes: [a1, a2, a3]}
type regression struct {
	Format  int    `yaml:"format"`
	Lab     string `yaml:"lab"`
	Promise string `yaml:"promise,omitempty"` // the guarantee's id, then any text; empty if a node broke
	Broke   string `yaml:"broke,omitempty"`   // when it failed; free text
	Holds   string `yaml:"holds,omitempty"`   // since when it passes; free text
	Open    string `yaml:"open,omitempty"`    // why it is known to fail still; a failure is then expected

	Compose []string `yaml:"compose,omitempty,flow"` // the compose files, relative to the regression's file

	Test map[string]any `yaml:"test,omitempty,flow"` // the lab's variant, if lab test made the run

	Run    yaml.Node         `yaml:"run,omitempty"`       // flags of lab run, by name
	Args   []string          `yaml:"args,omitempty,flow"` // of the program that run names as bin, or the command of a compose file
	Faults *nemesis.Schedule `yaml:"faults,omitempty"`    // if nil, the flag nemesis in Run generates the faults

	system *composeSystem // of Compose, once it is loaded
}

// regressionFlags are the flags of lab run that a regression may have, in the order in which they are written.
var regressionFlags = []string{"seed", "seeds", "time", "calm", "rate", "clients", "nodes", "on", "bin", "image", "set", "knobs", "bug", "nemesis", "vary", "beyond", "consistency", "availability", "disk-model", "check", "workload", "timeout", "profile"}

// regressionMembers describes the fields of a regression file, for the documentation.
var regressionMembers = []nemesis.Member{
	{Name: "lab", About: "the name of the lab"},
	{Name: "promise", About: "the id and name of the violated guarantee; if it is absent, any guarantee counts"},
	{Name: "broke", About: "when the run failed, as free text"},
	{Name: "holds", About: "when the regression started to pass, as free text; `lab regress --note` writes it"},
	{Name: "open", About: "why the regression is still expected to fail; its failure then does not affect the exit status"},
	{Name: "compose", About: "the compose file and its overrides; these paths and that of a `workload` file are relative to the regression file"},
	{Name: "test", About: "the settings of `lab test`, if that command made the run"},
	{Name: "run", About: "flags of `lab run`, by name; paths are relative to the working directory of `lab regress`"},
	{Name: "args", About: "arguments for the program that `bin` names; with `compose`, the command after `--`, which needs `--allow-host-access`"},
	{Name: "faults", About: "the faults to inject, written as in a plan; if it is absent, the `nemesis` flag generates them"},
}

// id returns the id of the guarantee, or "" if the file names none.
func (r *regression) id() string {
	id, _, _ := strings.Cut(strings.TrimSpace(r.Promise), " ")
	return id
}

var (
	unknownMember = regexp.MustCompile(`field (\S+) not found in type \S+`)
	misfit        = regexp.MustCompile("cannot unmarshal !!\\w+(?: `(.*)`)? into \\S+")
)

// parseRegression parses the text of a regression file. An error gives the file name and, if known, the line.
func parseRegression(name string, text []byte) (*regression, error) {
	return decodeRegression(name, bytes.NewReader(text))
}

// readRegression reads the regression file at path.
func readRegression(path string) (*regression, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, badly("cannot read %s: %w", path, cause(err))
	}
	defer file.Close()
	return decodeRegression(path, file)
}

func decodeRegression(name string, from io.Reader) (*regression, error) {
	text, err := nemesis.CleanYAML(name, from)
	if err != nil {
		return nil, badly("%w", err)
	}
	r := &regression{}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	err = d.Decode(r)
	switch {
	case err == io.EOF:
		return nil, badly("%s: the file is empty; a regression starts with format: 1", name)
	case err != nil:
		what := err.Error()
		if wrong := (*yaml.TypeError)(nil); errors.As(err, &wrong) {
			what = wrong.Errors[0]
		}
		what = unknownMember.ReplaceAllString(strings.TrimPrefix(what, "yaml: "), "$1 is not a field of a regression")
		what = misfit.ReplaceAllString(what, "the value $1 has the wrong type")
		return nil, badly("%s: %s", name, what)
	case d.Decode(&yaml.Node{}) != io.EOF:
		return nil, badly("%s: the file has a second YAML document; use one file per regression", name)
	case r.Format != labs.Format:
		return nil, badly("%s: format is %d, but this version reads format %d", name, r.Format, labs.Format)
	case r.Lab == "":
		return nil, badly("%s: the field lab is missing", name)
	case r.Run.Kind != 0 && r.Run.Kind != yaml.MappingNode:
		return nil, badly("%s: line %d: run must be a mapping of flags, such as {seed: 7, time: 10s}", name, r.Run.Line)
	}
	return r, nil
}

// flags returns the flags of lab run that the file gives. some are further flags, which override those of the file.
func (r *regression) flags(a *app, some map[string]string) (*cobra.Command, *runFlags, error) {
	c, f := &cobra.Command{}, &runFlags{args: r.Args}
	f.flags(a, c)
	set := func(flag, value string) error {
		if flag == hostAccessFlag {
			return badly("run: a file cannot grant host access; give --%s to lab regress", hostAccessFlag)
		}
		if !slices.Contains(regressionFlags, flag) {
			return badly("run: %s", unknown("flag", flag, regressionFlags))
		}
		if err := c.Flags().Set(flag, value); err != nil {
			return badly("run: %s: expected %s, not %q", flag, wantedOf(c.Flags().Lookup(flag).Value.Type()), value)
		}
		return nil
	}
	for i := 0; i+1 < len(r.Run.Content); i += 2 {
		flag, value := r.Run.Content[i].Value, r.Run.Content[i+1]
		words := []string{value.Value}
		if value.Kind == yaml.SequenceNode {
			words = nil
			for _, n := range value.Content {
				words = append(words, n.Value)
			}
		}
		if _, overruled := some[flag]; overruled && flag != "set" { // a value of --set replaces only its own name
			continue
		}
		if err := set(flag, strings.Join(words, ",")); err != nil {
			return nil, nil, err
		}
	}
	for flag, value := range some {
		if err := set(flag, value); err != nil {
			return nil, nil, err
		}
	}
	return c, f, nil
}

// options returns the lab and options that lab run would derive from the file, overridden by the flags in some. A compose file
// must have been loaded.
func (r *regression) options(a *app, name string, some map[string]string) (lab labs.Lab, o labs.Options, f runFlags, err error) {
	fail := func(err error) (labs.Lab, labs.Options, runFlags, error) {
		return lab, o, f, &failure{classOf(err), fmt.Errorf("%s: %w", name, err)}
	}
	if r.system != nil {
		lab = r.system.Lab()
	} else if lab, err = a.lab(r.Lab); err != nil {
		return fail(err)
	}
	if r.Test != nil {
		if lab, err = testVariant(lab, r.Test); err != nil {
			return fail(err)
		}
	}
	c, flags, err := r.flags(a, some)
	if err != nil {
		return fail(err)
	}
	f = *flags
	if f.compose.system = r.system; r.system != nil {
		f.on = r.system.place().name
		if !c.Flags().Changed("time") {
			f.time = defaultTime(lab)
		}
	}
	f.settle(c)
	if o, err = f.options(c, lab); err != nil {
		return fail(err)
	}
	if o.Check == nil && r.system == nil { // as in the versions without tiers, whose files keep their verdicts
		o.Check = []string{labs.CheckAll}
	}
	if !c.Flags().Changed("knobs") { // a file names all of its knobs, and files from before there were knobs have none
		o.Knobs = labs.KnobsDefault
	}
	if r.Faults != nil {
		if c.Flags().Changed("nemesis") || c.Flags().Changed("vary") {
			return fail(badly("faults cannot be combined with the flags nemesis and vary, which generate faults"))
		}
		o.Nemesis, o.Plan = []string{"plan"}, *r.Faults
	}
	return lab, o, f, nil
}

// newRegression returns the regression that reproduces a failed run.
func newRegression(run *labs.Run, lab labs.Lab) (*regression, error) {
	o := run.Again()
	o.Plan = run.Named()
	faults, _, err := dryPlan(lab, o)
	if err != nil {
		return nil, err
	}
	r := &regression{Format: labs.Format, Lab: run.Lab, Broke: today(), Faults: &faults}
	if run.Variant != nil {
		if err := yaml.Unmarshal(run.Variant, &r.Test); err != nil {
			return nil, err
		}
	}
	if all := run.Violations(); len(all) > 0 {
		r.Promise = all[0].ID + " " + all[0].Name
	}
	add := func(flag, value string, given bool) {
		if given {
			r.add(flag, value)
		}
	}
	add("seed", strconv.FormatUint(o.Seed, 10), true)
	add("time", short(o.Time), true)
	add("calm", short(o.Calm), o.Calm > 0)
	add("rate", strconv.Itoa(o.Rate), lab.Job == nil)
	add("clients", strconv.Itoa(o.Clients), !runsCommand(lab))
	add("nodes", strconv.Itoa(o.Nodes), lab.Description == nil)
	add("on", o.On, o.On != places[0].name && len(o.Program) == 0 && lab.Description == nil)
	add("on", o.On, lab.Description != nil && !placeOfCompose(lab).real)
	if len(o.Program) > 0 {
		add("bin", near(o.Program[0]), true)
		for _, arg := range o.Program[1:] {
			r.Args = append(r.Args, near(arg))
		}
	}
	add("image", o.Image, o.Image != "")
	if server := lab.System.Of(o.Program).Server; server != nil {
		set := server.Words(o.Settings.Map())
		add("set", strings.Join(set, ","), len(set) > 0)
	}
	add("set", strings.Join(run.Knobs(), ","), len(run.Knobs()) > 0)
	add("disk-model", o.DiskModel, o.DiskModel != "")
	add("bug", o.Bug, o.Bug != "")
	add("beyond", "true", o.Beyond)
	add("consistency", o.Consistency, o.Consistency != "")
	add("availability", strconv.FormatFloat(o.Availability, 'g', -1, 64), o.Availability > 0)
	if len(o.Check) == 0 && (len(o.Program) > 0 || o.Image != "") { // a file without check counts every check
		o.Check = []string{labs.CheckGuarantees}
	}
	add("check", strings.Join(o.Check, ","), len(o.Check) > 0 && (lab.Description != nil || !slices.Equal(o.Check, []string{labs.CheckAll})))
	return r, nil
}

// add appends a flag to r.Run.
func (r *regression) add(flag, value string) {
	if r.Run.Kind == 0 {
		r.Run = yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	}
	r.Run.Content = append(r.Run.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: flag}, &yaml.Node{Kind: yaml.ScalarNode, Value: value})
}

// set sets a flag in r.Run, and adds it if it is missing.
func (r *regression) set(flag, value string) {
	for i := 0; i+1 < len(r.Run.Content); i += 2 {
		if r.Run.Content[i].Value == flag {
			r.Run.Content[i+1].Value = value
			return
		}
	}
	r.Run.Content = slices.Insert(r.Run.Content, min(2, len(r.Run.Content)), &yaml.Node{Kind: yaml.ScalarNode, Value: flag}, &yaml.Node{Kind: yaml.ScalarNode, Value: value})
}

// regressionComment returns the comment of a run's regression file: the violation of the guarantee id, or the first
// violation if id is "", with its operations and the faults on one clock.
func regressionComment(run *labs.Run, lab labs.Lab, id string) []string {
	lines := whyBroke(run, lab, id)
	for _, fault := range run.CitedFaults(5) {
		lines = append(lines, escape.Text(fault))
	}
	if note := lab.PlanNote(run.Schedule); note != "" {
		lines = append(lines, note)
	}
	return lines
}

// text returns the content of the file, with the lines of why as a leading comment.
func (r *regression) text(why []string) ([]byte, error) {
	var b bytes.Buffer
	for _, line := range why {
		fmt.Fprintf(&b, "# %s\n", strings.Join(strings.Fields(line), " "))
	}
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := errors.Join(e.Encode(r), e.Close()); err != nil {
		return nil, fmt.Errorf("encode the regression as YAML: %w", err)
	}
	return b.Bytes(), nil
}

// today returns the date and the version of this build, as free text.
func today() string {
	what, _, _ := strings.Cut(versionText(), ", go")
	return time.Now().UTC().Format(time.DateOnly) + ", " + what
}

// near makes a path below the working directory relative, so that it also works in another checkout. It returns other paths
// unchanged.
func near(path string) string {
	if !filepath.IsAbs(path) {
		return path
	}
	here, err := os.Getwd()
	if err != nil {
		return path
	}
	rel, err := filepath.Rel(here, path)
	if err != nil || !filepath.IsLocal(rel) {
		return path
	}
	return "." + string(filepath.Separator) + rel
}

// regressionFiles returns the files that paths name. A folder stands for all .yaml and .yml files below it, except compose
// files.
func regressionFiles(paths []string) (files []string, err error) {
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, badly("cannot read the regression %s: %w", path, cause(err))
		}
		if !info.IsDir() {
			files = append(files, path)
			continue
		}
		before := len(files)
		err = filepath.WalkDir(path, func(name string, d fs.DirEntry, err error) error {
			isYAML := slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(name)))
			if err == nil && !d.IsDir() && isYAML && !isComposeFile(name) {
				files = append(files, name)
			}
			return err
		})
		if err != nil {
			return nil, badly("cannot read %s: %w", path, cause(err))
		}
		if len(files) == before {
			return nil, badly("%s has no regression files (*.yaml); create one with lab shrink --save %s", path, filepath.Join(path, "NAME"))
		}
	}
	return files, nil
}

// classOf returns the exit status of an error.
func classOf(err error) int {
	if f := (*failure)(nil); errors.As(err, &f) {
		return f.status
	}
	return Internal
}
