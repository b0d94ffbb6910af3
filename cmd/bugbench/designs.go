package main

import (
	"bytes"
	"crypto/sha256"
	"path/filepath"
	"slices"
	"strings"
)

// designBugs reads the mistakes of the designs. Those in a known.yaml motivated a change of the search, so they are a
// separate group. Of the others, the third with the lowest hashes of their names is set aside.
func designBugs(root string) (bugs []bug, err error) {
	paths, err := filepath.Glob(filepath.Join(root, "cmd/bugbench/testdata/designs/*/*.yaml"))
	if err != nil {
		return nil, err
	}
	var known []bug
	for _, path := range paths {
		var list []struct {
			Name, About, Plan, Flags string
			Edits                    []edit
		}
		if err := readYAML(path, &list); err != nil {
			return nil, err
		}
		dir := filepath.Dir(path)
		design := filepath.Base(dir)
		for _, listed := range list {
			b := bug{
				name: design + "/" + listed.Name, group: mistakes, about: listed.About,
				dir: dir, args: []string{design}, control: []string{design},
				plan: listed.Plan, planFlags: strings.Fields(listed.Flags), mistake: listed.Name, edits: listed.Edits,
			}
			if filepath.Base(path) == "known.yaml" {
				b.group = knownMisses
				known = append(known, b)
			} else {
				bugs = append(bugs, b)
			}
		}
	}
	slices.SortFunc(bugs, func(a, b bug) int {
		x, y := sha256.Sum256([]byte(a.name)), sha256.Sum256([]byte(b.name))
		return bytes.Compare(x[:], y[:])
	})
	for i := range len(bugs) / 3 {
		bugs[i].group = setAside
	}
	slices.SortFunc(bugs, func(a, b bug) int { return strings.Compare(a.name, b.name) })
	return append(bugs, known...), nil
}
