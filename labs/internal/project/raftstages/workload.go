package raftstages

import (
	"cmp"
	"math/rand/v2"
	"strconv"
	"time"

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

// paddingMark ends the filler in the padding of an append. The value follows it, so that the meter recognizes the
// append in any message.
const paddingMark = "-value-"

// finalTimeout is how long a client repeats an unserved final read. It exceeds the recovery time of guarantee R1, so a
// client gives up only after R1 has been violated.
const finalTimeout = 10 * time.Second

// listRequests is a workload of 75% appends and 25% reads. Each client ends with a read, and repeats it if it is unserved.
type listRequests struct {
	rand     *rand.Rand
	padded   bool
	used     map[int]bool               // by value
	finished map[nodes.ID]bool          // by client
	giveUp   map[nodes.ID]time.Duration // by client, when it stops repeating its final read
}

func newListRequests(r *rand.Rand, padded bool) *listRequests {
	return &listRequests{
		rand: r, padded: padded,
		used: map[int]bool{}, finished: map[nodes.ID]bool{}, giveUp: map[nodes.ID]time.Duration{},
	}
}

// newValue returns an unused value. It is random, so that a node can neither report a value that it never received,
// nor derive a position from the value.
func (w *listRequests) newValue() int {
	for {
		if value := 100_000 + w.rand.IntN(max(900_000, 2*len(w.used))); !w.used[value] {
			w.used[value] = true
			return value
		}
	}
}

func (w *listRequests) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final || c.Rand.IntN(4) == 0 {
		return toHome(c, ListRead{}), !w.finished[c.ID]
	}
	request := ListAppend{Value: w.newValue()}
	if w.padded {
		request.Padding = w.padding(request.Value)
	}
	return toHome(c, request), true
}

// padding returns the padding of an append. Its filler is random, so that a node can neither compress nor derive it.
func (w *listRequests) padding(value int) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	marked := paddingMark + strconv.Itoa(value)
	filler := make([]byte, paddingBytes-len(marked))
	for i := range filler {
		filler[i] = alphabet[w.rand.IntN(len(alphabet))]
	}
	return string(filler) + marked
}

// ReadsAfter returns the read that exposes a stale node; see run_cut_off.go in package labs. It follows an ordinary
// append. Extra appends just after each election would cover up the entries of earlier terms, on which many bugs depend.
func (w *listRequests) ReadsAfter(*history.Op) []any { return []any{ListRead{}} }

func (w *listRequests) Done(c *labs.Client, op *history.Op) {
	if op.Phase == history.Final {
		w.giveUp[c.ID] = cmp.Or(w.giveUp[c.ID], op.Call+finalTimeout)
		w.finished[c.ID] = op.Outcome == history.OK || op.Return >= w.giveUp[c.ID]
	}
}
