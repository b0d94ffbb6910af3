package explain

import (
	"strings"

	"faultlab/labs"
	"faultlab/labs/tools/explain/internal/places"
	"faultlab/nodes"
)

// A Bug is a known bug and its place in the source code.
type Bug struct {
	nodes.Bug
	Places []Place // the most relevant place comes first
}

// A Place is a piece of code that a known bug switches on.
type Place struct {
	File     string // "nodes/designs/multimaster/leader.go"
	Function string // "leader.commit"
	Line     int    // of the first line of Code; 0 if it is not known
	Comment  string // a comment from the source that explains the mistake, or ""
	Code     string // a few lines
}

// knownBug returns the lab's known bug of that name with its source locations, or nil if the lab has no such bug.
func knownBug(lab labs.Lab, name string) *Bug {
	bug, ok := lab.System.Bug(name)
	if !ok {
		return nil
	}
	known := &Bug{Bug: bug}
	for _, p := range places.Of(lab.System.Name, name) {
		code := strings.Join(p.Code, "\n")
		known.Places = append(known.Places, Place{File: p.File, Function: p.Function, Comment: p.Comment, Code: code})
	}
	return known
}
