package course

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// builds holds the data for the templates build.yaml and hand-in.md.
type builds struct {
	language      // of the handout
	Ordinary bool // the assignment accepts Python, Java and Rust, which run as ordinary Linux programs

	Own string // the file that the student completes
	// Only means that the grader ignores all other files of a submission, because the supplied code reports to lab.
	Only bool
	kit  []string

	races bool // the simulator preempts a Go program at its data races
}

// addTo completes a handout, which must have all its other files, with its builds and the section on what to hand in.
func (b builds) addTo(handout folder) {
	for _, name := range slices.Sorted(maps.Keys(handout)) {
		needed := slices.Contains([]string{b.ext, ".mod", ".yaml"}, path.Ext(name)) // feedback names the plans
		if needed && name != b.Own && name != "assignment.yaml" {
			b.kit = append(b.kit, name)
		}
	}
	handout["assignment.yaml"] = slices.Concat(handout["assignment.yaml"], render("build.yaml", b))
	handout["README.md"] = slices.Concat(handout["README.md"], render("hand-in.md", b))
}

// When returns the fields that select the build of the language with this extension, and its files. Only the handout's
// language has a kit. The build of another language is selected by the file whole, which a complete program has.
func (b builds) When(ext, whole string) string {
	if ext != b.ext {
		return "when: " + whole
	}
	fields := "when: " + b.Own
	if b.races {
		fields += "\n    race: effects"
	}
	if b.Only {
		fields += "\n    files: [" + b.Own + "]"
	}
	return fields + "\n    kit: [" + strings.Join(b.kit, ", ") + "]"
}
