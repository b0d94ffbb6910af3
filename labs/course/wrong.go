package course

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// A mistake describes an edit that turns a reference solution into a typical wrong solution.
type mistake struct {
	About string
	Kind  string                            // skips-topic, safety or liveness; it decides the expected range of points
	Edits []struct{ File, From, To string } // From occurs exactly once in File
	Loses []string                          // guarantees, of which it misses at least one
}

// wrongSolutions returns one folder for each mistake of the stage. The wrong solutions always use the Raft library,
// because their expected scores were measured with that library.
func (s stage) wrongSolutions(l language) folder {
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
		files["README.md"] = m.describe(s)
		all.add(fmt.Sprintf("%d-%s", s.number, strings.TrimSuffix(path.Base(name), ".yaml")), files)
	}
	return all
}

// describe returns the README of a wrong solution.
func (m mistake) describe(s stage) []byte {
	points, known := map[string]string{"skips-topic": "0 to 35", "safety": "40 to 85", "liveness": "40 to 95"}[m.Kind]
	if !known {
		panic(fmt.Errorf("%s: unknown kind of mistake %q", s.dir(), m.Kind))
	}
	var changed []string
	for _, e := range m.Edits {
		if !slices.Contains(changed, e.File) {
			changed = append(changed, e.File)
		}
	}
	return fmt.Appendf(nil, "# A wrong solution of %s/%s\n\n%s\n\nIt differs from the reference solution in %s.\n"+
		"With secret seeds, it should earn %s points, and miss %s.\n", s.design, s.name, strings.TrimSpace(m.About),
		strings.Join(changed, ", "), points, strings.Join(m.Loses, " or "))
}
