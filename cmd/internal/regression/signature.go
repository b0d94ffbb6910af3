package regression

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/labs"
	"faultlab/nemesis"
)

// This file tells the bug of a regression from other failures.

// Signatures identify the failures of one bug; see [labs.Run.Signatures]. In a file they are a list or one string.
type Signatures []string

// UnmarshalYAML implements [yaml.Unmarshaler].
func (s *Signatures) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*s = Signatures{n.Value}
		return nil
	}
	return n.Decode((*[]string)(s))
}

// Add appends the signatures that s lacks.
func (s *Signatures) Add(more []string) {
	for _, signature := range more {
		if !slices.Contains(*s, signature) {
			*s = append(*s, signature)
		}
	}
}

// SetFailure makes the run's violation with that id, or its crash if id is "", the bug of the file.
func (r *File) SetFailure(run *labs.Run, id string) {
	r.Guarantee, r.Signature = "", nil
	for _, j := range run.Violations() {
		if j.ID == id {
			r.Guarantee = j.ID + " " + j.Name
		}
	}
	r.Signature = slices.DeleteFunc(run.Signatures(), func(s string) bool { return !covers(r.mainSignature(), s) })
	r.Signature.Add(r.Companions(run))
}

// Companions returns the signatures of a run that may be attributed to the file's bug. It returns none unless that bug
// is the run's gravest failure, so that a file about availability never lists the data loss of another bug.
// Likewise, a file about an unnamed anomaly, such as a stale read, gets no named anomaly of its guarantee.
func (r *File) Companions(run *labs.Run) []string {
	if !r.Hit(run) || !run.Gravest(r.ID()) {
		return nil
	}
	named := r.mainSignature() + "/"
	return slices.DeleteFunc(run.Signatures(), func(s string) bool { return strings.HasPrefix(s, named) })
}

// mainSignature returns the file's first signature, or else one that covers its whole guarantee.
func (r *File) mainSignature() string {
	if len(r.Signature) == 0 {
		return cmp.Or(r.ID(), "crash") + "/*"
	}
	return r.Signature[0]
}

// covers reports whether a signature of a file, which may end in "/*", covers the signature of a failure.
func covers(listed, signature string) bool {
	return labs.Known{{Signature: listed}}.Covers([]string{signature})
}

// These signatures have neither a message nor a function, so unrelated failures share them.
var (
	vagueCrash  = regexp.MustCompile(`^crash/(other|exit|` + nemesis.StartCrash + `( exit)?)$`)
	vagueGoTest = regexp.MustCompile(`^\S+/(error|crash|hang|limit|output|exit -?\d+)$`)
)

func (r *File) isVague(signature string) bool {
	if r.Lab == GoTestLab {
		return vagueGoTest.MatchString(signature)
	}
	return vagueCrash.MatchString(signature)
}

// Known returns the failures that the file expects: its signatures that identify a failure, if it is open. name is the
// file's path.
func (r *File) Known(name string) (all labs.Known) {
	for _, signature := range r.Signature {
		if r.Open != "" && !r.isVague(signature) {
			all = append(all, labs.KnownFailure{Signature: signature, Source: name})
		}
	}
	return all
}

// Describes reports whether the file lists a signature.
func (r *File) Describes(signature string) bool {
	return slices.ContainsFunc(r.Signature, func(listed string) bool { return covers(listed, signature) })
}

// Hit reports whether a run has the main signature of the file's bug.
func (r *File) Hit(run *labs.Run) bool {
	return slices.ContainsFunc(run.Signatures(), func(s string) bool { return covers(r.mainSignature(), s) })
}

// A FailureKind says how a failure relates to a file. Of several failed runs, the one of the lowest kind is reported.
type FailureKind int

// The kinds of failure.
const (
	Own      FailureKind = iota - 1 // of the file's guarantee, and not expected
	Other                           // of another guarantee, or a crash
	Doubted                         // not expected, but a gap in the simulator could have caused it
	Expected                        // the file is open for it
)

// A Failure describes a failed run of a regression.
type Failure struct {
	Kind       FailureKind
	Seed       uint64
	Guarantee  string // its id and name; "" for a crash
	Reason     string // "" if the run's own summary serves
	Note       string // further clauses; see NotOpenFor and Caveat
	Operations []string
	Stalled    bool // see labs.Run.BlamesStalls
}

// Before reports whether f is reported rather than other, which may be nil.
func (f Failure) Before(other *Failure) bool {
	return other == nil || cmp.Or(cmp.Compare(f.Kind, other.Kind), cmp.Compare(f.Seed, other.Seed)) < 0
}

// NotOpenFor returns the clause that says why an open file does not excuse a failure.
func (r *File) NotOpenFor(signatures []string) string {
	clause := "; the file is not open for the signature " + strings.Join(signatures, ", ")
	if i := slices.IndexFunc(signatures, r.isVague); i >= 0 {
		return fmt.Sprintf("%s; %s identifies no failure, so give that failure a message, or list %s/* to excuse all of its kind",
			clause, signatures[i], guaranteeOf(signatures[i]))
	}
	return clause + "; if the cause is the file's bug, list that under signature"
}

// Caveat returns a clause with the unsupported calls of a failed run, or "" if it has none.
func Caveat(calls []string) string {
	if len(calls) == 0 {
		return ""
	}
	return "; caveat: the run used " + strings.Join(calls, "; ") + ", which the simulator does not support"
}

// Failure describes the failure of a run that matters most: one that an open file does not excuse, or else that of the
// file's guarantee, or else the most basic one. A doubted violation never hides a certain violation or a crash.
func (r *File) Failure(run *labs.Run, lab labs.Lab) (f Failure) {
	f.Seed = run.Options.Seed
	id, all := r.ID(), run.Violations()
	unexpected := r.Known("").New(run.Signatures())
	doubted := func(id string) bool {
		return slices.ContainsFunc(all, func(j labs.Judged) bool { return j.ID == id && j.Doubt })
	}
	hides := func(id string) bool { return doubted(id) && !run.Doubted() }
	switch {
	case r.Known("").Covers(run.Signatures()):
		f.Kind = Expected
		if !run.Has(id) && len(all) > 0 {
			id = all[0].ID
		}
	case r.Open != "" && len(unexpected) > 0:
		certain := slices.IndexFunc(unexpected, func(signature string) bool { return !doubted(guaranteeOf(signature)) })
		id = guaranteeOf(unexpected[max(certain, 0)])
		f.Reason = run.Reason
		f.Note = r.NotOpenFor(unexpected)
	case run.Broke(id) && !hides(id):
		f.Kind = Own
	case len(all) > 0 && !hides(all[0].ID):
		id = all[0].ID
	default: // a crash
		id = ""
	}
	for _, j := range all {
		if j.ID == id {
			f.Guarantee, f.Operations = j.ID+" "+j.Name, run.Cited(lab.System, j.Result, 5)
			if id == r.ID() || f.Note != "" {
				f.Reason = j.Reason
			}
		}
	}
	if !run.Doubted() {
		f.Note += Caveat(run.Unsupported())
	} else if f.Kind != Expected {
		f.Kind, f.Stalled = Doubted, run.BlamesStalls()
	}
	return f
}

// guaranteeOf returns the id of a signature's guarantee, or "crash".
func guaranteeOf(signature string) string {
	id, _, _ := strings.Cut(signature, "/")
	return id
}
