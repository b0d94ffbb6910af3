package raftstages

import (
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

func toHome(c *labs.Client, body any) labs.Request {
	return labs.Request{Body: body, To: []nodes.ID{project.Home(c)}}
}

// leaderQueries is the workload of stage 1.
type leaderQueries struct{}

func (leaderQueries) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	return toHome(c, FindLeader{}), phase != history.Final
}

func (leaderQueries) Done(*labs.Client, *history.Op) {}

// listRequests is a workload of 75% appends and 25% reads. Each client ends with one read.
type listRequests struct {
	padding  string
	values   int
	finished map[nodes.ID]bool // by client
}

func newListRequests(padding int) *listRequests {
	return &listRequests{padding: strings.Repeat("x", padding), finished: map[nodes.ID]bool{}}
}

func (w *listRequests) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final || c.Rand.IntN(4) == 0 {
		return toHome(c, ListRead{}), !w.finished[c.ID]
	}
	w.values++
	return toHome(c, ListAppend{w.values, w.padding}), true
}

func (w *listRequests) Done(c *labs.Client, op *history.Op) {
	w.finished[c.ID] = op.Phase == history.Final
}
