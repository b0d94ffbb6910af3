package nemesis

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"faultlab/internal/flagtext"
	"faultlab/internal/yamlfile"
	"faultlab/nodes"
)

// This file reads and writes plans in YAML. A plan has the same fields as in JSON, but a time is a duration ("at: 2.5s" for
// "at_ns"), and a link is written a1>b1.
//
//	format: 1
//	faults:
//	  - kind: slow
//	    at: 5s
//	    for: 3s
//	    links: [a1>b1, b1>a1]
//	    quality: {delay: 200ms}

// A field is one key of a mapping, with functions that read and write its value. write returns nil to omit the key.
type field[T any] struct {
	name  string
	read  func(to *T, n *yaml.Node) error
	write func(of *T) any
}

var faultFields = []field[Fault]{
	text("kind", func(f *Fault) *string { return &f.Kind }),
	text("form", func(f *Fault) *string { return &f.Form }),
	{"at", func(f *Fault, n *yaml.Node) error { return readDuration(&f.At, n) }, func(f *Fault) any { return f.At.String() }},
	duration("for", func(f *Fault) *time.Duration { return &f.For }),
	{"nodes", func(f *Fault, n *yaml.Node) error {
		return each(n, func(n *yaml.Node) error {
			f.Nodes = append(f.Nodes, nodes.ID(n.Value))
			return scalar(n, "expected the name of a node")
		})
	}, func(f *Fault) any { return orNil(f.Nodes) }},
	text("role", func(f *Fault) *string { return &f.Role }),
	duration("wait", func(f *Fault) *time.Duration { return &f.Wait }),
	text("aim", func(f *Fault) *string { return &f.Aim }),
	text("group", func(f *Fault) *string { return &f.Group }),
	{"links", func(f *Fault, n *yaml.Node) error {
		return each(n, func(n *yaml.Node) error {
			from, to, ok := strings.Cut(n.Value, ">")
			from, to = strings.TrimSpace(from), strings.TrimSpace(to)
			if !ok || from == "" || to == "" {
				return errorAt(n, "expected a link, such as a1>b1")
			}
			f.Links = append(f.Links, nodes.Link{From: nodes.ID(from), To: nodes.ID(to)})
			return nil
		})
	}, func(f *Fault) any {
		var links []string
		for _, l := range f.Links {
			links = append(links, string(l.From)+">"+string(l.To))
		}
		return orNil(links)
	}},
	{"quality", func(f *Fault, n *yaml.Node) error {
		f.Quality = &nodes.Quality{}
		return readFields(f.Quality, n, "a quality", qualityFields)
	}, func(f *Fault) any { return writeFields(f.Quality, qualityFields) }},
	{"types", func(f *Fault, n *yaml.Node) error {
		isNull := func(n *yaml.Node) bool { return n.Tag == "!!null" }
		if isNull(n) || slices.ContainsFunc(n.Content, isNull) || n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
			return errorAt(n, emptyTypes)
		}
		return eachText(&f.Types, n, "expected a message type, such as vote")
	}, func(f *Fault) any { return orNil(f.Types) }},
	duration("every", func(f *Fault) *time.Duration { return &f.Every }),
	duration("offset", func(f *Fault) *time.Duration { return &f.Offset }),
	integer("drift_ppm", func(f *Fault) *int { return &f.DriftPPM }),
	{"damage", func(f *Fault, n *yaml.Node) error {
		f.Damage = &nodes.Damage{}
		return readFields(f.Damage, n, "a damage", damageFields)
	}, func(f *Fault) any { return writeFields(f.Damage, damageFields) }},
	text("bin", func(f *Fault) *string { return &f.Bin }),
	text("image", func(f *Fault) *string { return &f.Image }),
	{"set", func(f *Fault, n *yaml.Node) error {
		if !flagtext.Flat(n) {
			return errorAt(n, "expected knobs and their values, such as {raft-election-timeout: 1s}")
		}
		f.Set = slices.DeleteFunc(flagtext.Split(flagtext.Of(n)), func(s string) bool { return strings.TrimSpace(s) == "" })
		return nil
	}, func(f *Fault) any { return orNil(f.Set) }},
	{"starvation", func(f *Fault, n *yaml.Node) error {
		return readFields(f.starvation(), n, "a starvation", starvationFields)
	}, func(f *Fault) any { return writeFields(f.Starvation, starvationFields) }},
	flag("graceful", func(f *Fault) *bool { return &f.Graceful }),
	flag("until_exit", func(f *Fault) *bool { return &f.UntilExit }),
	duration("until_served", func(f *Fault) *time.Duration { return &f.UntilServed }),
	flag("seeks_traffic", func(f *Fault) *bool { return &f.SeeksTraffic }),
	flag("drop_all", func(f *Fault) *bool { return &f.DropAll }),
	text("request", func(f *Fault) *string { return &f.Request }),
	integer("message", func(f *Fault) *int { return &f.Message }),
	{"step", func(f *Fault, n *yaml.Node) error {
		f.Step = &Step{}
		if n.Kind == yaml.ScalarNode { // its name alone
			return stepFields[0].read(f.Step, n)
		}
		return readFields(f.Step, n, "a step", stepFields)
	}, func(f *Fault) any { return writeFields(f.Step, stepFields) }},
	cues("when", func(f *Fault) *[]string { return &f.When }),
	cues("until", func(f *Fault) *[]string { return &f.Until }),
	text("assume", func(f *Fault) *string { return &f.Assume }),
	flag("spare", func(f *Fault) *bool { return &f.Spare }),
	text("operator", func(f *Fault) *string { return &f.Operator }),
	flag("permanent", func(f *Fault) *bool { return &f.Permanent }),
	flag("thin", func(f *Fault) *bool { return &f.Thin }),
	flag("anytime", func(f *Fault) *bool { return &f.Anytime }),
	integer("status", func(f *Fault) *int { return &f.Status }),
	integer("per_mille", func(f *Fault) *int { return &f.PerMille }),
	flag("outlast", func(f *Fault) *bool { return &f.Outlast }),
}

var stepFields = []field[Step]{
	text("name", func(s *Step) *string { return &s.Name }),
	integer("nth", func(s *Step) *int { return &s.Nth }),
	text("on", func(s *Step) *string { return (*string)(&s.On) }),
	duration("after", func(s *Step) *time.Duration { return &s.After }),
	text("disk", func(s *Step) *string { return (*string)(&s.Disk) }),
	duration("within", func(s *Step) *time.Duration { return &s.Within }),
	integer("pick", func(s *Step) *int { return &s.Pick }),
}

var qualityFields = []field[nodes.Quality]{
	flag("cut", func(q *nodes.Quality) *bool { return &q.Cut }),
	flag("hold", func(q *nodes.Quality) *bool { return &q.Hold }),
	integer("loss_per_mille", func(q *nodes.Quality) *int { return &q.LossPerMille }),
	integer("duplicate_per_mille", func(q *nodes.Quality) *int { return &q.DuplicatePerMille }),
	integer("reorder_per_mille", func(q *nodes.Quality) *int { return &q.ReorderPerMille }),
	integer("corrupt_per_mille", func(q *nodes.Quality) *int { return &q.CorruptPerMille }),
	integer("late_per_mille", func(q *nodes.Quality) *int { return &q.LatePerMille }),
	duration("late_within", func(q *nodes.Quality) *time.Duration { return &q.LateWithin }),
	duration("delay", func(q *nodes.Quality) *time.Duration { return &q.Delay }),
	duration("jitter", func(q *nodes.Quality) *time.Duration { return &q.Jitter }),
	text("spread", func(q *nodes.Quality) *string { return (*string)(&q.Spread) }),
}

var damageFields = []field[nodes.Damage]{
	text("form", func(d *nodes.Damage) *string { return (*string)(&d.Form) }),
	{"seed", func(d *nodes.Damage, n *yaml.Node) (err error) {
		if d.Seed, err = strconv.ParseUint(n.Value, 10, 64); err != nil {
			return errorAt(n, "seed must be an integer, 0 or more")
		}
		return nil
	}, func(d *nodes.Damage) any {
		if d.Seed == 0 {
			return nil
		}
		return d.Seed
	}},
	duration("delay", func(d *nodes.Damage) *time.Duration { return &d.Delay }),
	flag("by_class", func(d *nodes.Damage) *bool { return &d.ByClass }),
	flag("by_file", func(d *nodes.Damage) *bool { return &d.ByFile }),
}

var starvationFields = []field[nodes.Starvation]{
	integer("steps", func(s *nodes.Starvation) *int { return &s.Steps }),
	duration("delay", func(s *nodes.Starvation) *time.Duration { return &s.Delay }),
	flag("kill", func(s *nodes.Starvation) *bool { return &s.Kill }),
}

func text[T any](name string, part func(*T) *string) field[T] {
	return field[T]{name, func(to *T, n *yaml.Node) error {
		if n.Tag != "!!null" {
			*part(to) = n.Value
		}
		return scalar(n, name+" must be a string")
	}, func(of *T) any {
		if *part(of) == "" {
			return nil
		}
		return *part(of)
	}}
}

// cues returns a field that holds one cue or a list of cues.
func cues(name string, part func(*Fault) *[]string) field[Fault] {
	return field[Fault]{name, func(f *Fault, n *yaml.Node) error {
		return eachText(part(f), n, "expected a cue, such as 3 acks or 2s")
	}, func(f *Fault) any { return orNil(*part(f)) }}
}

func duration[T any](name string, part func(*T) *time.Duration) field[T] {
	return field[T]{name, func(to *T, n *yaml.Node) error { return readDuration(part(to), n) }, func(of *T) any {
		if *part(of) == 0 {
			return nil
		}
		return part(of).String()
	}}
}

func integer[T any](name string, part func(*T) *int) field[T] {
	return field[T]{name, func(to *T, n *yaml.Node) (err error) {
		if *part(to), err = strconv.Atoi(n.Value); err != nil {
			return errorAt(n, name+" must be an integer")
		}
		return nil
	}, func(of *T) any {
		if *part(of) == 0 {
			return nil
		}
		return *part(of)
	}}
}

func flag[T any](name string, part func(*T) *bool) field[T] {
	return field[T]{name, func(to *T, n *yaml.Node) error {
		if n.Tag != "!!bool" || n.Decode(part(to)) != nil {
			return errorAt(n, name+" must be true or false, without quotes")
		}
		return nil
	}, func(of *T) any {
		if !*part(of) {
			return nil
		}
		return true
	}}
}

func readDuration(to *time.Duration, n *yaml.Node) (err error) {
	if *to, err = time.ParseDuration(n.Value); err != nil {
		return errorAt(n, "expected a duration, such as 200ms or 2.5s")
	}
	return nil
}

// orNil returns nil for an empty list, so that its key is omitted.
func orNil[T any](list []T) any {
	if len(list) == 0 {
		return nil
	}
	return list
}

func errorAt(n *yaml.Node, text string) error {
	if n.Kind == yaml.AliasNode {
		text = "a plan cannot use YAML aliases: write the value out"
	}
	if n.Kind == yaml.ScalarNode && n.Value != "" {
		text = fmt.Sprintf("%q: %s", brief(n.Value), text)
	}
	return yamlfile.ErrorAt(n, "%s", text)
}

func scalar(n *yaml.Node, what string) error {
	if n.Kind != yaml.ScalarNode {
		return errorAt(n, what)
	}
	return nil
}

func each(n *yaml.Node, do func(*yaml.Node) error) error {
	if n.Kind != yaml.SequenceNode {
		return errorAt(n, "expected a list")
	}
	for _, item := range n.Content {
		if err := do(item); err != nil {
			return err
		}
	}
	return nil
}

// eachText appends one string, or a list of strings, to a list. Any other value is an error with the text expected.
func eachText(list *[]string, n *yaml.Node, expected string) error {
	add := func(n *yaml.Node) error {
		*list = append(*list, n.Value)
		return scalar(n, expected)
	}
	if n.Kind == yaml.SequenceNode {
		return each(n, add)
	}
	return add(n)
}

// brief truncates text, which may be a whole file, for an error message.
func brief(text string) string {
	if len(text) <= briefMax {
		return text
	}
	return strings.ToValidUTF8(text[:briefMax], "") + "..."
}

const briefMax = 60 // bytes

// readFields reads a mapping. An unknown or repeated key is an error.
func readFields[T any](to *T, n *yaml.Node, what string, fields []field[T]) error {
	if n.Kind != yaml.MappingNode {
		return errorAt(n, what+" must be a mapping")
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		at := slices.IndexFunc(fields, func(f field[T]) bool { return f.name == key.Value })
		if at < 0 {
			var known []string
			for _, f := range fields {
				known = append(known, f.name)
			}
			return errorAt(key, what+" has no such field: use one of "+strings.Join(known, ", "))
		}
		if seen[key.Value] {
			return errorAt(key, "this field appears twice")
		}
		seen[key.Value] = true
		if err := fields[at].read(to, value); err != nil {
			return err
		}
	}
	return nil
}

// writeFields returns a YAML mapping of the fields that have a value, in order. It returns nil if the parameter "of" is
// nil.
func writeFields[T any](of *T, fields []field[T]) any {
	if of == nil {
		return nil
	}
	n := &yaml.Node{Kind: yaml.MappingNode}
	for _, f := range fields {
		value := f.write(of)
		if value == nil {
			continue
		}
		item := toNode(value)
		if item.Kind != yaml.ScalarNode {
			item.Style = yaml.FlowStyle
		}
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: f.name}, item)
	}
	return n
}

// toNode converts the value of a field to YAML.
func toNode(value any) *yaml.Node {
	if n, ok := value.(*yaml.Node); ok {
		return n
	}
	n := &yaml.Node{}
	if err := n.Dump(value, yaml.WithV3Defaults(), yaml.WithLineWidth(-1)); err != nil {
		panic(fmt.Sprintf("nemesis: encode a plan as YAML: %v", err)) // these are numbers, texts and lists
	}
	return n
}

// planFields are the top-level fields of a plan. They are only read; [Plan.WriteYAML] writes them.
var planFields = []field[plan]{
	integer("format", func(p *plan) *int { return &p.Format }),
	{"faults", func(p *plan, n *yaml.Node) error {
		return each(n, func(n *yaml.Node) error {
			var f Fault
			if err := readFields(&f, n, "a fault", faultFields); err != nil {
				return err
			}
			p.Faults = append(p.Faults, f)
			return nil
		})
	}, nil},
	{"actions", func(p *plan, n *yaml.Node) error {
		p.Actions = []string{}
		return eachText(&p.Actions, n, "expected a kind of admin action, such as transfer")
	}, nil},
}

// WriteYAML writes s as a plan in YAML, which ReadPlan reads.
func WriteYAML(w io.Writer, s Schedule) error { return Plan{Faults: s}.WriteYAML(w) }

// WriteYAML writes the plan in YAML, which [ReadWholePlan] reads.
func (p Plan) WriteYAML(w io.Writer) error {
	out := bufio.NewWriter(w) // Flush returns the first error
	out.WriteString("format: 1\nfaults:")
	if len(p.Faults) == 0 {
		out.WriteString(" []")
	}
	out.WriteString("\n")
	var err error
	for i := range p.Faults {
		err = cmp.Or(err, writeItem(out, writeFields(&p.Faults[i], faultFields)))
	}
	if len(p.Actions) > 0 {
		out.WriteString("actions:\n")
	}
	for _, action := range p.Actions {
		err = cmp.Or(err, writeItem(out, action))
	}
	if err := cmp.Or(err, out.Flush()); err != nil {
		return fmt.Errorf("write the plan as YAML: %w", err)
	}
	return nil
}

// writeItem writes one item of a top-level list. Each item has its own encoder, because an encoder retains hundreds
// of bytes for every value that it has written.
func writeItem(out *bufio.Writer, item any) error {
	text, err := yamlfile.Marshal([]any{item})
	for line := range bytes.Lines(text) {
		out.WriteString("  ")
		out.Write(line)
	}
	return err
}

func readYAML(name string, data []byte) (*plan, error) {
	documents, err := yamlfile.Parse(name, data)
	if err != nil {
		return nil, err
	}
	if len(documents) == 0 {
		return nil, fmt.Errorf("%s:1:1: the file is empty: a plan starts with format: 1", name)
	}
	var p plan
	err = readFields(&p, documents[0].Content[0], "a plan", planFields)
	if err == nil && len(documents) > 1 {
		err = errorAt(documents[1], "unexpected text after the plan: a file may hold only one plan")
	}
	if err != nil {
		cause := yamlfile.Cause(err)
		return nil, fmt.Errorf("%s:%d:%d: %s", name, cause.Mark.Line, cause.Mark.Column, cause.Message)
	}
	return &p, nil
}

// MarshalYAML encodes a schedule for embedding in another file: the faults of a plan, one per line.
func (s Schedule) MarshalYAML() (any, error) {
	list := []*yaml.Node{}
	for i := range s {
		fault := writeFields(&s[i], faultFields).(*yaml.Node)
		fault.Style = yaml.FlowStyle
		list = append(list, fault)
	}
	return list, nil
}

// UnmarshalYAML decodes the output of MarshalYAML. An error includes the line number.
func (s *Schedule) UnmarshalYAML(n *yaml.Node) error {
	p := plan{Faults: Schedule{}}
	err := planFields[1].read(&p, n)
	*s = p.Faults
	return err
}
