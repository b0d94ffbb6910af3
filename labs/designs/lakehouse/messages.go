package lakehouse

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
)

const protocolIntro = "## Overview\n\n" +
	"A value in a row is a number, a string or `null`."

// protocol returns the requests that an external implementation of a node must serve.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Appends rows to one or more tables atomically.",
			l.Append{ID: "c3/7", Rows: map[string][][]l.Value{"sales": {{"9", "7", l.Text("ulm"), "12.5"}}, "stock": {{"9", "7", "-1"}}}}, l.Committed{Snapshot: 18}),
		standard.Endpoint("Deletes the rows that match a predicate now.",
			l.Delete{ID: "c3/8", From: "sales", Where: "day<3"}, l.Committed{Snapshot: 19}),
		standard.Endpoint("Runs a query on one snapshot.",
			l.SQL{Text: "select city,sum(price) from sales group by city", At: 18},
			l.Rows{At: 18, Rows: [][]l.Value{{l.Text("ulm"), "12.5"}}, Read: 1190, Skipped: 2, Price: 2}),
		standard.Endpoint("Fits a linear model to the rows of a table.",
			l.Train{Table: "sales", Target: "price", By: []string{"day"}, At: 18}, l.Model{At: 18, Weights: []float64{3, 0.5}, Error: 1.2, Rows: 40}),
		standard.Endpoint("Returns the objects of the store that gets the request.",
			l.List{}, l.Listed{Store: "s1", Objects: []l.Item{{Name: "9f2c", Commit: "c3/7", Size: 1190}}}),
		standard.Endpoint("Rewrites a table into few files, without its deleted rows (`--nemesis ops:compact`). "+
			"After `not_yet`, repeat the request without `first` until the reply is `done`.",
			l.Compact{Table: "sales", First: true}, replicated.NotYet{Why: "it is being compacted"}, replicated.Done{}),
		standard.Operation("Expires all snapshots but the newest (`--nemesis ops:expire`).",
			l.Expire{}),
		standard.Operation("Starts a garbage collection of unused objects (`--nemesis ops:sweep`).",
			l.Sweep{}),
		standard.Operation("Reduces the number of replicas of a table's objects by one (`--nemesis ops:cool`).",
			l.Cool{Table: "sales"}),
	}, standard.GroupOperations()...)
}
