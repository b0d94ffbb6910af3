// Package labstest has the shared tests of runtimes and labs.
//
// The test of a runtime calls [Faults], [Misuse] and [Meet] with the function that starts its clusters. They check what a client
// sees before, during and after each fault. The first two iterate over nemesis.Kinds, so no kind or form of fault can be missed.
// They assert nothing about speed and judge no system: their nodes, called witnesses, only report what happened to them.
//
// The test of a lab uses a [Trial], which performs the lab's runs. It asserts that known bugs are caught, that the guarantees
// hold, that the checks read the replies, that runs are deterministic, and that the guide is up to date.
package labstest

import (
	"time"

	"faultlab/nodes"
)

// The requests and replies of a witness, a test node that only reports what happened to it.
type (
	ask  struct{ Via nodes.ID } // answered with yes, via another node if one is named
	yes  struct{}
	note struct{ Sync bool } // written to the disk, and then answered with yes
	mark struct {            // sends Marks messages to another node, one per markEvery; answered with yes at once
		To    nodes.ID
		Batch uint64
		Marks int
	}
	seat struct{ Name string } // an admin operation: the name is stored; answered with yes
	tick struct{}              // counted, and answered with yes
	die  struct{}              // makes the node panic
	read struct{}              // answered with told
	told struct {
		Notes   int
		Damaged bool   // the log was damaged at boot
		Boot    string // how it booted
		Born    int64  // when it booted, by its own clock
		Clock   int64
		Life    int // messages received since boot
		Batch   uint64
		Marks   int // distinct marks received of the last batch
		Twice   int // duplicate marks
		Swapped int // marks that arrived out of order
		Seat    string
		Ticks   int
		Edition string
	}

	relay  struct{ For nodes.ID }
	back   struct{ For nodes.ID }
	passed struct {
		Batch uint64
		N     int
	}
)

// markEvery is the interval between the numbered messages that test a link. It is longer than the normal jitter between
// two nodes, and much shorter than the delay that a reorder fault adds between regions.
const markEvery = 10 * time.Millisecond

// edition names the build of this program. A test can link a build with another name by using -ldflags "-X
// faultlab/labs/labstest.edition=NAME".
var edition = "first"

// System returns the system of witnesses, whose nodes report what happened to them.
func System() nodes.System {
	return nodes.System{
		Name:   "witness",
		New:    func(string) nodes.Node { return &witness{marks: map[int]bool{}} },
		Bodies: []any{ask{}, yes{}, note{}, mark{}, seat{}, tick{}, die{}, read{}, told{}, relay{}, back{}, passed{}},
	}
}

type witness struct {
	now   told
	marks map[int]bool
	last  int // the highest mark received
	out   mark
	sent  int // marks of out that have been sent
}

func (n *witness) Start(env nodes.Env) {
	_, _, records, err := env.Disk().Log("notes").Read()
	n.now = told{Notes: len(records), Damaged: err != nil, Boot: env.Boot().String(), Born: env.Now().UnixNano(), Edition: edition}
}

func (n *witness) Receive(env nodes.Env, m nodes.Message) {
	n.now.Life++
	switch b := m.Body.(type) {
	case ask:
		if b.Via == "" {
			env.Send(m.From, yes{})
		} else {
			env.Send(b.Via, relay{m.From})
		}
	case relay:
		env.Send(m.From, back(b))
	case back:
		env.Send(b.For, yes{})
	case note:
		env.Disk().Log("notes").Append(make([]byte, 500))
		if n.now.Notes++; b.Sync {
			env.Disk().Sync()
		}
		env.Send(m.From, yes{})
	case mark:
		n.out, n.sent = b, 0
		n.Wake(env, "mark")
		env.Send(m.From, yes{})
	case passed:
		n.pass(b)
	case seat:
		n.now.Seat = b.Name
		env.Send(m.From, yes{})
	case tick:
		n.now.Ticks++
		env.Send(m.From, yes{})
	case die:
		panic("as it was told")
	case read:
		now := n.now
		now.Clock = env.Now().UnixNano()
		env.Send(m.From, now)
	}
}

// pass records the arrival of one of the numbered messages that test a link.
func (n *witness) pass(b passed) {
	if b.Batch < n.now.Batch {
		return
	}
	if b.Batch > n.now.Batch {
		n.last, n.marks = 0, map[int]bool{}
		n.now.Batch, n.now.Marks, n.now.Twice, n.now.Swapped = b.Batch, 0, 0, 0
	}
	switch {
	case n.marks[b.N]:
		n.now.Twice++
		return
	case b.N < n.last:
		n.now.Swapped++
	}
	n.marks[b.N] = true
	n.last = max(n.last, b.N)
	n.now.Marks++
}

// Wake sends the next of the numbered messages that test a link.
func (n *witness) Wake(env nodes.Env, _ string) {
	if n.sent < n.out.Marks {
		n.sent++
		env.Send(n.out.To, passed{n.out.Batch, n.sent})
		env.After(markEvery, "mark")
	}
}

// topology returns five nodes in three regions, each node in its own zone. That is the smallest topology in which every form of
// every fault is possible.
func topology() nodes.Topology {
	return nodes.Topology{Members: []nodes.Member{
		{ID: "a1", Region: "A", Zone: "A1"}, {ID: "a2", Region: "A", Zone: "A2"},
		{ID: "b1", Region: "B", Zone: "B1"}, {ID: "b2", Region: "B", Zone: "B2"},
		{ID: "d1", Region: "D", Zone: "D1"},
	}}
}

type deaf struct{}

func (deaf) Event(time.Duration, nodes.ID, any)  {}
func (deaf) Reached(nodes.ID, string)            {}
func (deaf) Log(time.Duration, nodes.ID, string) {}
