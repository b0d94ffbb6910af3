package course

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"faultlab/labs/grade"
)

// A mistake describes an edit that turns a reference solution into a typical wrong solution.
type mistake struct {
	About string
	Edits []struct{ File, From, To string } // From occurs exactly once in File
	Loses []string                          // "TASK: GUARANTEE", on the public seeds
}

// wrongSolutions returns one folder for each mistake of the stage. The wrong solutions always use the Raft library,
// because their expected scores were measured with that library.
func (s stage) wrongSolutions(l language, a *grade.Assignment) folder {
	all := folder{}
	for _, name := range glob(s.dir() + "/wrong/*.yaml") {
		var m mistake
		if err := yaml.Unmarshal(text(name), &m); err != nil {
			panic(fmt.Errorf("%s: %w", name, err))
		}
		files := s.solution(l, ConsensusLibrary)
		for _, e := range m.Edits {
			if n := bytes.Count(files[e.File], []byte(e.From)); n != 1 {
				panic(fmt.Errorf("%s: %q occurs %d times in %s", name, e.From, n, e.File))
			}
			files[e.File] = bytes.Replace(files[e.File], []byte(e.From), []byte(e.To), 1)
		}
		files["README.md"] = m.describe(s, a)
		all.add(fmt.Sprintf("%d-%s", s.number, strings.TrimSuffix(path.Base(name), ".yaml")), files)
	}
	return all
}

// describe returns the README of a wrong solution.
func (m mistake) describe(s stage, a *grade.Assignment) []byte {
	earns := a.Most()
	for _, t := range a.Tasks {
		for _, p := range t.Points {
			if slices.Contains(m.Loses, t.Name+": "+p.Name) {
				earns -= p.Most
			}
		}
	}
	var changed []string
	for _, e := range m.Edits {
		if !slices.Contains(changed, e.File) {
			changed = append(changed, e.File)
		}
	}
	return fmt.Appendf(nil, "# A wrong solution of %s/%s\n\n%s\n\nIt differs from the reference solution in %s. On the public seeds it earns %d points, and loses:\n\n- %s\n",
		s.design, s.name, strings.TrimSpace(m.About), strings.Join(changed, ", "), earns, strings.Join(m.Loses, "\n- "))
}
