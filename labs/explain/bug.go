package explain

import "faultlab/nodes"

// A Bug is a known bug and its place in the source code.
type Bug struct {
	nodes.Bug
	Places []Place
}

// A Place is a piece of code that a known bug switches on.
type Place struct {
	File     string // "nodes/multimaster/leader.go"
	Function string
	Line     int    // of the first line of Code; 0 if it is not known
	Code     string // a few lines
}
