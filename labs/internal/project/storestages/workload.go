package storestages

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

// A mix says which keys the transactions of a stage use. Shares are percentages of the new transactions.
type mix struct {
	across  int // use shared keys of both ranges
	shared  int // use shared keys of one range
	movable int // use the movable range; if this is not 0, clients also move it
	remote  int // of the transactions on one fixed range: those that a client sends to the other group's range

	sharedKeys int // the number of shared keys in each range at a time
	// insist keeps a shared key in use while its latest request was not served. Otherwise clients would soon move on to
	// other keys, and a lock that outlives its coordinator would go unnoticed.
	insist bool
}

// Each range has a window of keys in use, which advances so that lists stay short. A key enters the window as a private
// key, which only single-range transactions use, and then becomes a shared key. So a node cannot tell the two by name.
const (
	privateKeys = 3
	retiredKeys = 12
	txnsPerKey  = 12 // transactions on a range before its window advances by one key
)

const (
	txnsPerSession = 8  // on average
	resendPercent  = 15 // of the requests

	moveEvery = 3 * time.Second
	moveRetry = 500 * time.Millisecond
	// moveQuiet is how long all requests must have been served before a range is moved. A move that starts during a
	// partition cannot finish, and would leave the range without an owner whose availability could be judged.
	moveQuiet = 1500 * time.Millisecond
)

// A submission is a transaction with an append step. Any client may send it again.
type submission struct {
	txn      Txn
	answered bool // a reply was txn_ok or txn_aborted
	refused  bool // a reply was a definite error, so it is seldom sent again
}

// A clientState is the state of one client.
type clientState struct {
	session int           // the number of sessions that it has finished
	number  int           // of the latest transaction in its current session; 0 before the first
	check   finalCheck    // in the final phase: the check that is not served yet, or nil
	giveUp  time.Duration // when it stops trying that check
}

type workload struct {
	cluster project.Cluster
	mix     mix
	clients map[nodes.ID]*clientState

	values  int64           // the number of values that were generated
	visible map[int64]bool  // by value: its append was acknowledged, or a read returned it
	used    map[string]int  // transactions, by range
	lengths map[string]int  // visible values, by key; it has every key that was used
	stalled map[string]bool // by key: its latest request was not served
	keys    []string        // in the order of first use
	unused  int64           // the number of keys that unusedKey has returned
	checks  []finalCheck    // those that no client has started; nil before the final phase

	submissions []*submission
	byID        map[txnID]*submission
	latest      map[string]int // by session: the number of its latest submission
	aborted     []Txn          // the submissions that were aborted, until resendAborted drops them

	now, troubled time.Duration // when the last request ended, and when the last one ended that was not served
	epoch         int           // of the last acknowledged move
	moving        bool          // the next move was sent, and is not acknowledged
	moveDue       time.Duration // when the next move is sent, or sent again
}

func newWorkload(cluster project.Cluster, m mix) *workload {
	return &workload{
		cluster: cluster, mix: m, clients: map[nodes.ID]*clientState{}, used: map[string]int{}, lengths: map[string]int{},
		visible: map[int64]bool{}, stalled: map[string]bool{}, byID: map[txnID]*submission{},
		latest: map[string]int{}, epoch: 1, moveDue: moveEvery,
	}
}

// Roles returns the number of regions. Any client can send any request, but local transactions need a client in the region.
func (w *workload) Roles() int {
	regions := map[string]bool{}
	for _, g := range w.cluster {
		regions[g.Region] = true
	}
	return len(regions)
}

// Next returns a request for the client's own node. A client never resends by itself: a resend is an operation of its own.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if w.clients[c.ID] == nil {
		w.clients[c.ID] = &clientState{}
	}
	var body any
	switch {
	case phase == history.Final:
		body = w.finalRequest(c)
	case w.moveIsDue(phase):
		w.moving, w.moveDue = true, w.now+moveRetry
		body = moveTo(w.epoch + 1)
	case c.Rand.IntN(100) < resendPercent:
		if body = w.resend(c.Rand); body != nil {
			break
		}
		fallthrough
	default:
		body = w.submit(c, w.steps(c))
	}
	return labs.Request{Body: body, To: []nodes.ID{project.Home(c)}}, body != nil
}

// Done records the reply to a request.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.now = op.Return
	if !served(op) {
		w.troubled = op.Return
	}
	if op.Phase == history.Final && served(op) {
		w.clients[c.ID].check = nil
	}
	switch in := op.In.(type) {
	case MoveRange:
		if op.Outcome == history.OK && in.Epoch > w.epoch {
			w.epoch, w.moving, w.moveDue = in.Epoch, false, op.Return+moveEvery
		}
	case Txn:
		for _, step := range in.Ops {
			w.stalled[step.Key] = !served(op)
		}
		if reply, ok := op.Out.(TxnOK); ok && len(reply.Results) == len(in.Ops) {
			w.learnLengths(in.Ops, reply.Results)
		}
		s := w.byID[in.id()]
		if s == nil || s.answered {
			return
		}
		s.answered = isAnswer(op)
		if s.answered && op.Outcome != history.OK {
			w.aborted = append(w.aborted, in)
		}
		s.refused = s.refused || !s.answered && op.Outcome == history.Failed
	}
}

// learnLengths counts the values that a committed transaction appended or read. Reads show the appends whose replies
// were lost.
func (w *workload) learnLengths(steps []Op, results []Result) {
	for i, step := range steps {
		values := results[i].List
		if step.F == stepAppend {
			values = []int64{step.Value}
		}
		for _, value := range values {
			if !w.visible[value] {
				w.visible[value] = true
				w.lengths[step.Key]++
			}
		}
	}
}

// moveIsDue reports whether a move is to be sent now. The first move and those of the recovery phase do not wait for
// moveQuiet, so a node that fails a few requests cannot avoid moves.
func (w *workload) moveIsDue(phase history.Phase) bool {
	quiet := w.now >= w.troubled+moveQuiet
	return w.mix.movable > 0 && w.now >= w.moveDue && (quiet || w.moving || w.epoch == 1 || phase == history.Recovery)
}

// moveTo returns the move that starts an epoch.
func moveTo(epoch int) MoveRange { return MoveRange{Range: movable, To: ownerIn(epoch), Epoch: epoch} }

// ownerIn returns the group that owns the movable range in an epoch.
func ownerIn(epoch int) string { return []string{"B", "A"}[epoch%2] }

// resend returns an earlier request, or nil if there is none to send.
func (w *workload) resend(r *rand.Rand) any {
	if w.epoch > 1 && r.IntN(10) == 0 {
		return moveTo(2 + r.IntN(w.epoch-1))
	}
	if t, found := w.resendAborted(); found {
		return t
	}
	if len(w.submissions) == 0 {
		return nil
	}
	s := w.submissions[r.IntN(len(w.submissions))] // its session has probably moved on
	if r.IntN(4) == 0 {
		return s.txn
	}
	fits := []func(*submission) bool{
		func(other *submission) bool { return other.txn.Session == s.txn.Session },
		func(other *submission) bool { return !other.answered },
		func(*submission) bool { return true },
	}[r.IntN(3)]
	for _, latest := range slices.Backward(w.submissions) {
		if !latest.refused && fits(latest) {
			return latest.txn
		}
	}
	return nil
}

// resendAborted returns, once, an aborted transaction whose expect steps would now hold. A node that has forgotten the
// abort commits it. The transaction must be the latest of its session, or the node could reply with error 22.
func (w *workload) resendAborted() (_ Txn, found bool) {
	w.aborted = slices.DeleteFunc(w.aborted, func(t Txn) bool { return t.Number < w.latest[t.Session] })
	for i, t := range w.aborted {
		if w.wouldCommit(t.Ops) {
			w.aborted = slices.Delete(w.aborted, i, i+1)
			return t, true
		}
	}
	return Txn{}, false
}

// submit returns the client's next transaction.
func (w *workload) submit(c *labs.Client, steps []Op) Txn {
	state := w.clients[c.ID]
	state.advance(c.Rand)
	t := Txn{Session: sessionName(c.ID, state.session), Number: state.number, Ops: steps}
	if t.appends() {
		s := &submission{txn: t}
		w.submissions, w.byID[t.id()] = append(w.submissions, s), s
		w.latest[t.Session] = t.Number
	}
	return t
}

// advance picks the session and the number of the next transaction. Some numbers are skipped, which a node cannot
// distinguish from lost requests.
func (s *clientState) advance(r *rand.Rand) {
	switch {
	case s.number == 0:
	case r.IntN(txnsPerSession) == 0:
		s.session++
		s.number = 0
	case r.IntN(8) == 0:
		s.number += r.IntN([]int{10, 10, 100, 1000}[r.IntN(4)])
	}
	s.number++
}

// sessionName returns the name of a client's session n: c1-2, c1-21, c1-4, c1-41 and so on. Transaction 13 of c1-2 and
// transaction 3 of c1-21 thus collide in a node that joins name and number without a separator.
func sessionName(client nodes.ID, n int) string {
	return fmt.Sprintf("%s-%d%s", client, n/2*2+2, []string{"", "1"}[n%2])
}

// windows picks the ranges of a transaction, and returns the keys that it may use in each.
func (w *workload) windows(c *labs.Client) [][]string {
	own := w.cluster.GroupOf(project.Home(c)).Name
	first, second := own, map[string]string{"A": "B", "B": "A"}[own]
	if c.Rand.IntN(100) < w.mix.remote {
		first, second = second, first
	}
	switch n := c.Rand.IntN(100); {
	case n < w.mix.across:
		return [][]string{w.window(first, true), w.window(second, true)}
	case n < w.mix.across+w.mix.shared:
		return [][]string{w.window(first, true)}
	case n < w.mix.across+w.mix.shared+w.mix.movable && (own == ownerIn(w.epoch) || c.Rand.IntN(3) == 0):
		return [][]string{w.window(movable, false)} // mostly used where it lives
	}
	return [][]string{w.window(first, false)}
}

// window returns the shared or the private keys of a range, for one transaction.
func (w *workload) window(name string, shared bool) []string {
	first, count := w.used[name]/txnsPerKey, w.mix.sharedKeys
	if !w.mix.insist || !w.stalled[keyName(name, first)] {
		w.used[name]++
	}
	if !shared {
		first, count = first+count, privateKeys
	}
	var keys []string
	for i := range count {
		keys = append(keys, keyName(name, first+i))
	}
	return keys
}

// retired returns keys that have left the window of a range, or the first key if none has. Clients know their lengths,
// because few transactions use them. The oldest of them advances in steps of retiredKeys.
func (w *workload) retired(name string) (keys []string) {
	end := max(1, w.used[name]/txnsPerKey)
	for n := max(0, end/retiredKeys-1) * retiredKeys; n < end; n++ {
		keys = append(keys, keyName(name, n))
	}
	return keys
}

func keyName(rangeName string, n int) string { return fmt.Sprintf("%s/%d", rangeName, n) }
