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
	txnsPerKey  = 12 // transactions on a range before its window advances by one key
)

const (
	txnsPerSession = 8
	resendPercent  = 15 // of the requests
	expectPercent  = 20 // of the transactions that append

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
	refused  bool // a reply was a definite error, so it is not sent again
}

// A clientState is the state of one client.
type clientState struct {
	sent   int           // new transactions, over all its sessions
	check  finalCheck    // in the final phase: the check that is not served yet, or nil
	giveUp time.Duration // when it stops trying that check
}

type workload struct {
	cluster project.Cluster
	mix     mix
	clients map[nodes.ID]*clientState

	value   int64           // the last value that was generated
	used    map[string]int  // transactions, by range
	lengths map[string]int  // acknowledged appends, by key; it has every key that was used
	stalled map[string]bool // by key: its latest request was not served
	keys    []string        // in the order of first use
	checks  []finalCheck    // those that no client has started; nil before the final phase

	submissions []*submission
	byID        map[txnID]*submission

	now, troubled time.Duration // when the last request ended, and when the last one ended that was not served
	epoch         int           // of the last acknowledged move
	moving        bool          // the next move was sent, and is not acknowledged
	moveDue       time.Duration // when the next move is sent, or sent again
}

func newWorkload(cluster project.Cluster, m mix) *workload {
	return &workload{
		cluster: cluster, mix: m, clients: map[nodes.ID]*clientState{}, used: map[string]int{}, lengths: map[string]int{},
		stalled: map[string]bool{}, byID: map[txnID]*submission{}, epoch: 1, moveDue: moveEvery,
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
		body = w.submit(c, w.steps(c.Contender()))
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
		s := w.byID[in.id()]
		if s == nil || s.answered {
			return
		}
		s.answered = isAnswer(op)
		s.refused = s.refused || !s.answered && op.Outcome == history.Failed
		for _, step := range in.Ops {
			if step.F == stepAppend && op.Outcome == history.OK {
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
	if len(w.submissions) == 0 {
		return nil
	}
	s := w.submissions[r.IntN(len(w.submissions))] // its session has probably moved on
	fits := []func(*submission) bool{
		func(other *submission) bool { return other == s },
		func(other *submission) bool { return other.txn.Session == s.txn.Session },
		func(other *submission) bool { return !other.answered },
		func(*submission) bool { return true },
	}[r.IntN(4)]
	for _, latest := range slices.Backward(w.submissions) {
		if !latest.refused && fits(latest) {
			return latest.txn
		}
	}
	return nil
}

// submit returns the client's next transaction.
func (w *workload) submit(c *labs.Client, steps []Op) Txn {
	state := w.clients[c.ID]
	t := Txn{Session: fmt.Sprintf("%s-%d", c.ID, state.sent/txnsPerSession+1), Number: state.sent%txnsPerSession + 1, Ops: steps}
	state.sent++
	if t.appends() {
		s := &submission{txn: t}
		w.submissions, w.byID[t.id()] = append(w.submissions, s), s
	}
	return t
}

// steps generates a transaction.
func (w *workload) steps(c *labs.Client) []Op {
	r := c.Rand
	windows := w.windows(c)
	readOnly := r.IntN(4) == 0
	var steps []Op
	for i := range len(windows) + r.IntN(3) {
		keys := windows[i%len(windows)]
		key := keys[r.IntN(len(keys))]
		if _, known := w.lengths[key]; !known {
			w.lengths[key], w.keys = 0, append(w.keys, key)
		}
		if readOnly || r.IntN(4) == 0 {
			steps = append(steps, Op{F: stepRead, Key: key})
		} else {
			steps = append(steps, w.appendTo(key))
		}
	}
	if (Txn{Ops: steps}).appends() && r.IntN(100) < expectPercent {
		key, at := steps[r.IntN(len(steps))].Key, r.IntN(len(steps)+1)
		length := w.lengths[key] + appendsTo(key, steps[:at]) + r.IntN(3)/2 // one third are wrong on purpose
		// The read shows the checker which list the expect step saw.
		steps = slices.Insert(steps, at, Op{F: stepRead, Key: key}, Op{F: stepExpect, Key: key, Length: max(1, length)})
	}
	return steps
}

func (w *workload) appendTo(key string) Op {
	w.value++
	return Op{F: stepAppend, Key: key, Value: w.value}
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

func keyName(rangeName string, n int) string { return fmt.Sprintf("%s/%d", rangeName, n) }

// appendsTo counts the steps that append to a key.
func appendsTo(key string, steps []Op) (n int) {
	for _, step := range steps {
		if step.F == stepAppend && step.Key == key {
			n++
		}
	}
	return n
}
