// Package places says where each known bug of the built-in designs is in the source code. An installed program has no
// source tree, so the package embeds a table, which its tests generate from the source. The table has no line numbers:
// only an edit within an excerpt makes it stale.
package places

import (
	_ "embed"
	"encoding/json"
)

//go:generate go test -run TestTheTableMatchesTheSource -rewrite
//go:embed places.json
var embedded []byte

// A Place is a piece of code whose behaviour a known bug changes.
type Place struct {
	File     string   `json:"file"`     // relative to the root of the module
	Function string   `json:"function"` // "leader.commit"
	Comment  string   `json:"comment,omitempty"`
	Code     []string `json:"code"`
}

// A table holds the source locations of known bugs, by the name of the system and the name of the bug.
type table map[string]map[string][]Place

// Of returns the source locations of a bug, the most relevant first. It returns nil for a system that is not built in.
func Of(system, bug string) []Place {
	var t table
	if err := json.Unmarshal(embedded, &t); err != nil {
		panic("places.json: " + err.Error())
	}
	return t[system][bug]
}
