package labs

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/nodes"
)

// crashID takes the place of a guarantee's id in the signature of a node that broke.
const crashID = "crash"

// Signatures identifies the failures of a run, in a form that does not depend on the seed or on line numbers.
//
// A violation has the signature "ID/ANOMALY", or "ID" if its checker names no kind of anomaly. A node that broke has
// "crash/CAUSE"; see nodes.Broken. The violations come first, in the order of [Run.Violations].
func (run *Run) Signatures() (all []string) {
	isNode := func(word string) bool {
		id := nodes.ID(strings.TrimSuffix(word, ":"))
		return slices.ContainsFunc(run.Topology.Members, func(m nodes.Member) bool { return m.ID == id })
	}
	add := func(signature, detail string) {
		if words := slices.DeleteFunc(strings.Fields(detail), isNode); len(words) > 0 {
			signature += "/" + strings.Join(words, " ")
		}
		if !slices.Contains(all, signature) {
			all = append(all, signature)
		}
	}
	for _, j := range run.Violations() {
		for name := range strings.SplitSeq(j.Anomaly, ",") {
			add(j.ID, name)
		}
	}
	for _, b := range run.Broken {
		if !b.Excused() {
			add(crashID, cmp.Or(b.Cause, "other"))
		}
	}
	return all
}

// signatureID returns the id of a signature's guarantee, or crashID.
func signatureID(signature string) string {
	id, _, _ := strings.Cut(signature, "/")
	return id
}

// mainSignature returns the first signature of the violation with that id, or of the crashes if id is "". It returns
// "" if the run has no such failure.
func (run *Run) mainSignature(id string) string {
	for _, signature := range run.Signatures() {
		if signatureID(signature) == cmp.Or(id, crashID) {
			return signature
		}
	}
	return ""
}

// Known lists the failures that are expected, because their bugs are not fixed yet.
type Known []KnownFailure

// A KnownFailure is an expected signature; see [Run.Signatures].
type KnownFailure struct {
	Signature string `json:"signature"` // "ID/*" covers all violations of a guarantee, and "crash/*" all crashes
	Source    string `json:"source"`    // the regression file that says so
}

// New returns the signatures that are not known.
func (known Known) New(signatures []string) []string {
	return slices.DeleteFunc(slices.Clone(signatures), func(s string) bool { return known.index(s) >= 0 })
}

// Covers reports whether there are signatures, and all of them are known.
func (known Known) Covers(signatures []string) bool {
	return len(signatures) > 0 && len(known.New(signatures)) == 0
}

func (known Known) index(signature string) int {
	all := signatureID(signature) + "/*"
	return slices.IndexFunc(known, func(f KnownFailure) bool { return f.Signature == signature || f.Signature == all })
}
