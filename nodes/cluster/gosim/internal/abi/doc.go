// Package abi defines the memory that a simulated program shares with lab.
//
// The program and lab take turns. In its turn the program appends records to Shared.Records, each with the time of its
// own clock. It continues after most of them, and the last one ends its turn. lab executes each record when virtual time
// reaches it, and starts the next turn when the last record has a result.
//
// The file shared.go is also compiled into the program's runtime. It may not import anything.
package abi

import _ "embed"

// Source is the text of shared.go.
//
//go:embed shared.go
var Source string
