package nemesis

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"faultlab/internal/yamlfile"
	"faultlab/nodes"
)

// String returns a readable form of the fault: "3.2s partition region C for 8s".
func (f Fault) String() string {
	if f.UntilServed > 0 {
		return f.Onset() + " until the others serve"
	}
	return f.Onset() + " for " + rounded(f.For)
}

// Onset is like [Fault.String], without the duration.
func (f Fault) Onset() string {
	// Empty words are dropped at the end.
	words := []string{rounded(f.At), f.Kind, f.Form}
	if f.Kind == Custom {
		// The form is the name that the user gave the fault, so the kind adds nothing.
		words[1] = ""
	} else if f.Form == strings.ReplaceAll(join(f.Nodes), " ", "+") {
		// A spec such as partition:a1+b1 may store its target as the form. The nodes are named below.
		words[2] = ""
	}
	// A fault may describe its target in several ways. Use the first of these that it has.
	switch {
	case f.Role != "":
		// The role makes a form such as "leader" redundant. The nodes that had the role follow, if they are known.
		if f.Form == "leader" || f.Form == "role" || f.Form == f.Role {
			words[2] = ""
		}
		words = append(words, f.Role)
		if len(f.Nodes) > 0 {
			words = append(words, "("+join(f.Nodes)+")")
		}
	case f.Group != "" && len(f.Nodes) == 0:
		// This case and the next are admin operations on a group.
		words = append(words, f.Group)
	case f.Group != "":
		words = append(words, join(f.Nodes), "of", f.Group)
	case f.Aim != "":
		// A label such as "C" for a region is shorter than the list of its nodes.
		words = append(words, f.Aim)
	case len(f.Nodes) > 0:
		words = append(words, join(f.Nodes))
	case len(f.Links) == 1:
		words = append(words, fmt.Sprintf("from %s to %s", f.Links[0].From, f.Links[0].To))
	case len(f.Links) > 1:
		words = append(words, fmt.Sprintf("%d links", len(f.Links)))
	}
	// Each of the remaining fields belongs to a few kinds, and appears only if it is set.
	if d := f.Damage; d != nil && d.Delay > 0 {
		words = append(words, "by "+rounded(d.Delay))
	}
	if s := f.Starvation; s != nil {
		words = append(words, fmt.Sprintf("by up to %s every %d steps", s.Delay, s.Steps))
		if s.Kill {
			words = append(words, "and kill")
		}
	}
	if f.Request != "" {
		words = append(words, "("+f.Request+")")
	}
	if f.Status != 0 {
		words = append(words, fmt.Sprint("with ", f.Status))
	}
	// Both 0 and 1000 mean all requests.
	if f.PerMille%1000 != 0 {
		words = append(words, fmt.Sprintf("hitting %d‰", f.PerMille))
	}
	if f.Graceful {
		words = append(words, "gracefully")
	}
	if f.Permanent {
		words = append(words, "permanently")
	}
	if f.Operator != "" {
		words = append(words, "(the operator "+f.Operator+")")
	}
	if f.Outlast {
		words = append(words, "leaving connections silent")
	}
	if build := cmp.Or(f.Bin, f.Image); build != "" {
		words = append(words, "as "+build)
	}
	if len(f.Set) > shownKnobs {
		words = append(words, fmt.Sprintf("with %d other knobs", len(f.Set)))
	} else if len(f.Set) > 0 {
		words = append(words, "with "+strings.Join(f.Set, ", "))
	}
	if q := f.Quality; q != nil {
		for _, harm := range []struct {
			does     string
			perMille int
		}{{"losing", q.LossPerMille}, {"duplicating", q.DuplicatePerMille}, {"reordering", q.ReorderPerMille}, {"corrupting", q.CorruptPerMille}} {
			if harm.perMille > 0 {
				words = append(words, fmt.Sprintf("%s %d‰", harm.does, harm.perMille))
			}
		}
		if q.LatePerMille > 0 {
			words = append(words, fmt.Sprintf("repeating %d‰ within %s", q.LatePerMille, rounded(cmp.Or(q.LateWithin, nodes.LateUsual))))
		}
		if q.Delay > 0 || q.Jitter > 0 {
			by := "by " + rounded(q.Delay) + " to " + rounded(q.Delay+q.Jitter)
			// With a distribution, Delay is the mean and not the minimum.
			if q.Spread != nodes.Constant {
				by = "by about " + rounded(q.Delay) + ", " + string(q.Spread)
			}
			words = append(words, by)
		}
	}
	if len(f.Types) > 0 {
		words = append(words, "(types "+strings.Join(f.Types, ", ")+")")
	}
	switch {
	case f.Offset > 0:
		words = append(words, "by +"+rounded(f.Offset))
	case f.Offset < 0:
		words = append(words, "by -"+rounded(-f.Offset))
	}
	if f.DriftPPM != 0 {
		words = append(words, fmt.Sprintf("by %+d ppm", f.DriftPPM))
	}
	if f.Every > 0 {
		words = append(words, "every "+rounded(f.Every))
	}
	if f.Step != nil {
		words = append(words, f.Step.String())
	}
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}

// shownKnobs is the most knobs that the text of a fault names.
const shownKnobs = 3

func rounded(d time.Duration) string {
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

// leastEvery is the shortest period of a repeating fault. A shorter one would only add millions of events.
const leastEvery = 10 * time.Millisecond

// A Plan is the content of a plan file.
type Plan struct {
	Faults Schedule
	// Actions selects the kinds of admin actions that the lab's workload performs, or is "all" or "none". Empty means all.
	Actions []string
}

// A plan is a Plan with the version of its format.
type plan struct {
	Format  int      `json:"format"`
	Faults  Schedule `json:"faults"`
	Actions []string `json:"actions,omitempty"`
}

// A namedReader is a reader that knows its file name, such as *os.File.
type namedReader interface{ Name() string }

// planName returns the name by which errors refer to the plan in r.
func planName(r io.Reader) string {
	if named, ok := r.(namedReader); ok {
		return named.Name()
	}
	return "plan"
}

// ReadPlan is like [ReadWholePlan], but returns only the faults. It refuses a plan that selects admin actions.
func ReadPlan(r io.Reader) (Schedule, error) {
	p, err := ReadWholePlan(r)
	if len(p.Actions) > 0 {
		return nil, fmt.Errorf(`%s: admin actions cannot be selected here: remove "actions"`, planName(r))
	}
	return p.Faults, err
}

// ReadWholePlan reads a plan file: JSON if it starts with a brace, and otherwise YAML. An error gives the position,
// and the file name if r has a Name method like *os.File. Validate checks the faults themselves.
func ReadWholePlan(r io.Reader) (Plan, error) {
	name := planName(r)
	p, err := decodePlan(name, r)
	if err != nil {
		return Plan{}, err
	}
	if p.Format == 0 {
		return Plan{}, fmt.Errorf(`%s: a plan needs the field "format" with the value 1`, name)
	}
	if p.Format != 1 {
		return Plan{}, fmt.Errorf(`%s: "format" is %d, but this version reads only format 1`, name, p.Format)
	}
	if p.Actions != nil && len(p.Actions) == 0 {
		p.Actions = []string{"none"}
	}
	return Plan{Faults: p.Faults, Actions: p.Actions}, nil
}

// decodePlan decodes the file with that name from JSON or YAML.
func decodePlan(name string, r io.Reader) (*plan, error) {
	data, err := yamlfile.Read(name, r)
	if err != nil {
		return nil, err
	}
	if !bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
		return readYAML(name, data)
	}
	var p plan
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	err = d.Decode(&p)
	at := d.InputOffset()
	if err == nil {
		if _, more := d.Token(); more != io.EOF {
			err = errors.New("unexpected text after the plan: a file may hold only one plan")
		}
	}
	if err != nil {
		if wrong, ok := errors.AsType[*json.SyntaxError](err); ok {
			at = wrong.Offset
			start := bytes.LastIndexByte(data[:max(at-1, 0)], '\n') + 1
			line, _, _ := bytes.Cut(data[start:], []byte("\n"))
			err = errors.New(cmp.Or(yamlfile.Pasted(string(line)), err.Error()))
		}
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			at, err = wrong.Offset, fmt.Errorf("the field %s has a JSON %s, but needs the type %s",
				wrong.Field, wrong.Value, wrong.Type)
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			at, err = int64(len(data)), errors.New("the file ends in the middle of the plan")
		}
		before := data[:min(at, int64(len(data)))]
		line, column := 1+bytes.Count(before, []byte("\n")), max(1, len(before)-bytes.LastIndexByte(before, '\n')-1)
		return nil, fmt.Errorf("%s:%d:%d: %s", name, line, column, strings.TrimPrefix(err.Error(), "json: "))
	}
	return &p, nil
}

// Linked returns a copy of s in which each fault that names no links gets the links implied by its form and its nodes
// or role. Step names are normalized to their spelling in g. Targets and user-defined faults are expanded.
func (s Schedule) Linked(g Ground) Schedule {
	s = slices.Clone(s)
	for i, f := range s {
		f = g.expanded(f)
		if f.Is(ManualRequest) || f.Is(ManualDrop) { // they have no duration, so a plan may omit it
			f.For = cmp.Or(f.For, time.Millisecond)
		}
		if untargeted := len(f.Nodes)+len(f.Links) == 0 && f.Role == "" && f.Step == nil; untargeted && len(f.Types) > 0 {
			f.Nodes = g.Topology.IDs()
		}
		s[i] = f
		if !g.awaitsEvent(f) {
			s[i].Step = f.Step.known(g)
		}
		if len(f.Links) == 0 {
			s[i].Links = f.impliedLinks(g)
		}
	}
	return s
}

// Unlinked returns a copy of s without the links that Linked would restore, as a person would write it.
func (s Schedule) Unlinked(g Ground) Schedule {
	s = slices.Clone(s)
	for i, f := range s {
		if slices.Equal(f.Links, f.impliedLinks(g)) {
			s[i].Links = nil
		}
		if f.Kind == Custom {
			s[i].Kind, s[i].Form = f.Form, ""
		}
	}
	return s
}

// Without returns a copy of s without the faults whose indexes drop selects. A remaining fault that assumes the "same"
// as a dropped fault inherits its [Fault.Assume]. The result is nil only if s is nil.
func (s Schedule) Without(drop func(i int) bool) Schedule {
	kept, inherited := s[:0:0], assumeSame
	for i, f := range s {
		if f.Assume == assumeSame {
			f.Assume = inherited
		}
		if drop(i) {
			inherited = cmp.Or(f.Assume, inherited)
			continue
		}
		if f.Assume != "" {
			inherited = assumeSame
		}
		kept = append(kept, f)
	}
	return kept
}

// Validate returns an error if s is invalid for the targets in g, or for a fault phase whose length is the parameter
// over. The error is one sentence that names the first invalid fault and the reason.
func (s Schedule) Validate(g Ground, over time.Duration) error {
	cued := s.Cued()
	for i, f := range s {
		err := f.validate(g, over)
		if err == nil && cued {
			err = f.validateCued(g)
		}
		if err != nil {
			return fmt.Errorf("fault %d, %s: %w", i+1, f, err)
		}
		if f.DriftPPM != 0 {
			if err := s[:i].drifts(f); err != nil {
				return fmt.Errorf("fault %d, %s: %w", i+1, f, err)
			}
		}
		same := func(e Fault) bool { return e.Kind == Custom && e.Form == f.Form }
		if f.Kind == Custom && g.once(f) && slices.ContainsFunc(s[:i], same) {
			return fmt.Errorf("fault %d, %s: %w", i+1, f, errors.New(f.Form+" can happen only once in a run"))
		}
		if i > 0 && f.At < s[i-1].At {
			return fmt.Errorf("fault %d, %s: it starts before the previous fault; sort the faults by \"at\"", i+1, f)
		}
	}
	if why := s.Excess(g); why != "" && !g.Beyond {
		return errors.New(why + " (--beyond allows it)")
	}
	return nil
}

func (f Fault) validate(g Ground, over time.Duration) error {
	spec := f.Kind
	if f.Form != "" {
		spec += ":" + f.Form
	}
	k, _, err := g.parse(spec)
	if err != nil {
		return err
	}
	if f.Anytime {
		if f.Step != nil || len(f.When)+len(f.Until) > 0 || g.policy().Servers || f.At.Abs() > maxDuration {
			return errors.New(`"anytime" needs a time within the run, without a step or cue, and no compose file`)
		}
		if f.For > over+time.Hour { // the run would continue under load
			return fmt.Errorf(`a fault with "anytime" may last at most %s`, over+time.Hour)
		}
		f.At, over = 0, f.For
	}
	if f.At < 0 || f.For <= 0 || f.Every < 0 || f.Wait < 0 {
		return errors.New(`"at", "every" and "wait" may not be negative, and "for" must be more than 0`)
	}
	if f.UntilServed < 0 || f.UntilServed > maxDuration {
		return fmt.Errorf(`"until_served" must be from 0 to %s`, maxDuration)
	}
	if 0 < f.Every && f.Every < leastEvery {
		return fmt.Errorf("the period %s is too short: set \"every\" to %s or more", f.Every, leastEvery)
	}
	if f.At > over || f.For > over-f.At {
		return fmt.Errorf("the fault lasts %s from %s on, but the fault phase ends at %s: shorten it, or raise --time",
			rounded(f.For), rounded(f.At), over)
	}
	if err := f.checkLimits(); err != nil {
		return err
	}
	if err := g.check(f); err != nil {
		return err
	}
	if q := f.Quality; q != nil {
		for _, n := range []int{q.LossPerMille, q.DuplicatePerMille, q.ReorderPerMille, q.CorruptPerMille, q.LatePerMille} {
			if n < 0 || n > 1000 {
				return fmt.Errorf("%d per mille is out of range: use 0 to 1000", n)
			}
		}
		if q.Delay < 0 || q.Jitter < 0 {
			return errors.New("a delay may not be negative")
		}
		if q.LateWithin != 0 && q.LateWithin < nodes.LateLeast {
			return fmt.Errorf("late_within must be %s or more, not %s", nodes.LateLeast, q.LateWithin)
		}
		if !q.Spread.Known() {
			return fmt.Errorf("there is no spread %q: use one of %v, or none", q.Spread, nodes.Spreads)
		}
	}
	if f.targetFromStep() {
		var why string
		if f, why = f.withExampleTargets(g); why != "" {
			return errors.New(why)
		}
	}
	if len(g.operations(f.Kind)) > 0 {
		if err := g.possible(f); err != nil {
			return err
		}
	}
	return k.Check(f)
}
