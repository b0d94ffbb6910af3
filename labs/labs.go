// Package labs says what a lab is, and runs one: a system, the topology it stands on, the workload that clients put on
// it, and the guarantees it gives. It puts nodes, nemesis and checkers together and imports no runtime: a cluster is
// whatever offers the few methods of Cluster.
package labs

import (
	"encoding/json"
	"math/rand/v2"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A Lab is data: everything there is to say of one design.
type Lab struct {
	Name  string // as on the command line: "multi-master"
	About string // one sentence
	Guide string // the lab's README: the design and its promises, in Markdown

	System   nodes.System
	Messages []Exchange                              // examples of requests and replies; see [Exchanges]
	Topology func(nodes int) (nodes.Topology, error) // the default for 0; an error for a number it cannot be built with
	Ground   func(nodes.Topology) nemesis.Ground     // groups and roles, for the nemesis

	// Protocol declares every request that clients send to external nodes, with its replies and errors. A reply that
	// violates it breaks the node, and does not enter the history.
	Protocol []Endpoint
	// ProtocolIntro is Markdown that opens the reference of Protocol. It has what no single request explains, such as the
	// names of the nodes. Its top headings have level 2.
	ProtocolIntro string
	// ZeroIsOptional lets a reply omit a required field whose value is zero, unless the field has the tag required:"true".
	ZeroIsOptional bool
	// JudgesReplies means that a guarantee of the lab judges the types and fields of replies. A violation of Protocol then
	// breaks a node only if the reply cannot be decoded.
	JudgesReplies bool
	// Stages are the steps of the design's course project, from one node to the whole design. Each stage is a lab for
	// external nodes. See [Lab.Stage].
	Stages []Lab

	// Workload returns the requests of one run. If it is nil, a run has no clients.
	Workload func(nodes.Topology, *rand.Rand) Workload
	// Job, if not nil, starts the external program that loads the cluster. The program reports its result to the observer.
	Job func(Cluster, nodes.Observer) (Job, error)
	// Edition is that of the workload. It rises when clients begin to ask what a new promise needs; runs keep the one that
	// they were made with, see [Guarantee.Since].
	Edition int
	// Outcome says what a reply means. Silence is not a reply, and is Unknown.
	Outcome func(in, out any) history.Outcome
	// Refusal says what an error means that is given for a reply. That there is no such key, for instance, is all that a
	// read can find of a key that is not there: it is OK, and judged as what it saw. nil: an error tells nothing but
	// whether the request was done, by its code. Outcome is not asked about errors.
	Refusal func(in any, e wire.Error) history.Outcome
	// FailureIsFinal says that a request has a name of its own, under which the system does it once at most: then Failed
	// speaks for all tries of an operation, and not for the one that was answered alone.
	FailureIsFinal bool
	// Operations are the admin actions that the nemesis may have done, as faults of the kinds ops and membership.
	Operations []Operation
	// Traffic is the event that says how many messages members have sent each other in the whole run, which is the last
	// one of a run on a cluster that counts them; nil: no promise asks for it.
	Traffic func(messages uint64) any
	// Resolve says who has a role now, by the events emitted so far; nobody if it is not known.
	Resolve func(h *history.History, role string) []nodes.ID
	// PollsLeader means that nodes reply to IsLeader, by which the engine resolves the role nemesis.Leader. System.Bodies
	// must include IsLeader, IsLeaderOK and LeaderChange.
	PollsLeader bool

	Guarantees func(nodes.Topology) []Guarantee
	// Demanded are the guarantees that depend on what the command line demands, which may be nothing; they follow the
	// others. nil: nothing can be demanded.
	Demanded func(nodes.Topology, Demands) []Guarantee
	// Models are the words that Demands.Consistency may be, the default first; none if it takes no such demand.
	Models []string

	// Impact summarizes lost writes and outages for people. nil: the lab has no such summary.
	Impact func(*history.History) Impact

	// AsCall returns an operation as a function call, for reports. args is a JSON object with the arguments in their
	// order. result is nil if the function returned no value. If AsCall is nil, reports show the bodies themselves.
	AsCall func(*history.Op) (function string, args, result json.RawMessage)

	// Readable returns a reply in the form that reports show, such as with its encoded parts decoded. It returns most replies
	// unchanged, and may be nil.
	Readable func(reply any) any

	// Audits judge what is left on disks.
	Audits []Audit

	Faults   []string // what --nemesis all draws from: kinds, or kinds with a form, "power-loss:all"
	Defaults Defaults

	// RandomKnobs lets a third of the seeds under "all" and "swarm" pick values for System.Knobs. Set it once the lab's
	// checks derive their bounds from the knobs.
	RandomKnobs bool

	// Untested, if not nil, returns why a complete run did not test what its faults were meant to test, or "". A reason
	// makes the run unknown.
	Untested func(*Run) string

	// Description is set in a lab that is built from a user's files. It is saved with each run and set, so that they can be
	// judged without those files.
	Description json.RawMessage
	// Restore rebuilds a lab from a saved Description. A lab with Restore only serves [Load] and [Find]; it cannot be run.
	Restore func(description json.RawMessage) (Lab, error)

	// WithVariant returns this lab with other settings, which are JSON in a format of the lab's own. It is nil if the lab
	// has no variants.
	WithVariant func(variant json.RawMessage) (Lab, error)
	// Variant is set in a lab that WithVariant returned. It is saved with each run, so that [Load] returns the same lab.
	Variant json.RawMessage

	// Latency and NoJitter describe the network; see [nodes.Spec].
	Latency  nodes.Quality
	NoJitter bool
	// Tap, if not nil, returns an observer for the lines of one run's programs. The result of summary is the run's last event.
	Tap func(nodes.Topology) (tap nodes.Tap, summary func() any)
	// Statistics, if not nil, computes figures that are printed and saved with the results.
	Statistics func(*history.History) Statistics
}

// Demands are what a person may ask of a system beyond what its lab promises anyway.
type Demands struct {
	Consistency  string  // one of the lab's Models; "" for the first
	Availability float64 // the share of operations that must succeed, up to 1 for all of them; 0: no demand

	Settings Settings // the settings of the lab's System.Server, or the values of its System.Knobs
}

// Promises are all guarantees of the lab: its own, and those that the demands make.
func (lab Lab) Promises(t nodes.Topology, d Demands) []Guarantee {
	var all []Guarantee
	if lab.Guarantees != nil {
		all = lab.Guarantees(t)
	}
	if lab.Demanded != nil {
		all = append(all[:len(all):len(all)], lab.Demanded(t, d)...)
	}
	return all
}

// means says what a reply means.
func (lab Lab) means(in, out any) history.Outcome {
	e, refused := out.(wire.Error)
	switch {
	case !refused:
		return lab.Outcome(in, out)
	case lab.Refusal != nil:
		return lab.Refusal(in, e)
	case e.Code.Definite():
		return history.Failed
	}
	return history.Unknown
}

// An Operation is an admin action of a system, asked for as a client asks. It is done when Outcome says so of a reply, and
// until then asked for again: so its requests say what is to be, and not what is to be changed. One that has the method
// Again(reply any) any is followed by what that returns.
type Operation struct {
	Kind  string // "ops" or "membership"
	Name  string // "transfer", as in --nemesis ops:transfer
	About string // one sentence
	Aims  func(nodes.Topology) []nemesis.Aim
	Do    func(nemesis.Aim) any                            // the request for it
	Undo  func(nemesis.Aim) any                            // nil: there is nothing to undo
	Ask   func(t nodes.Topology, a nemesis.Aim) []nodes.ID // members to ask, in turn
	Takes time.Duration                                    // how long the system may need for it, if that is longer than a fault may be
}

// Defaults are a lab's own values for what the command line leaves open.
type Defaults struct {
	Clients int           // over all regions
	Rate    int           // requests a second, over all clients
	Most    int           // the most that the design is built for, so that lab run refuses more; 0: nobody has found a limit
	WarmUp  time.Duration // before the safety phase: the cluster elects its leaders
	Calm    time.Duration // length of the recovery phase
	// Over is how long a run on real time may take beyond Options.Time, whatever its nodes do. The start of an image's
	// containers is not counted. Time that start-up, warm-up and recovery need beyond Over is taken from the phase with
	// faults; see Run.Shortened. The recovery phase ends early when a Settler has settled, and is extended by the time that
	// a busy machine lost, while time is left. 0: each phase has its full time.
	Over time.Duration

	// Staggered makes the load that of a Jepsen test. All clients share one sequence of requests, and each request goes to
	// a client that is free. The recovery phase has no requests, and starts when the last operation has returned.
	Staggered bool
}

// A Guarantee is a promise, as data. ID and Name never change once published.
type Guarantee struct {
	ID        string // "O5"; the letters A, D and R are for availability and recovery
	Name      string // "durable-ack"
	Statement string // one claim; at most 30 words in TierGuarantee
	Tier      Tier

	// Under lists the faults under which it is promised: kinds, or kinds with a form. With any other fault in the
	// schedule it is not judged.
	Under []string
	// Exercised says why this schedule could not exercise it ("" if it could); nil means that any schedule does.
	Exercised func(nemesis.Schedule) (why string)
	// Needs lists the faults that are most likely to get it judged: kinds, or kinds with a form. The first runs of a set
	// prefer them. Set it if Exercised accepts many faults that rarely suffice. It never changes the verdict of a run.
	Needs []string

	// Inside says that it is judged by what nodes say of themselves. Of nodes that somebody else made it is not judged,
	// since they say nothing.
	Inside bool
	// Since is the first edition of the workload that asks what this needs. A saved run of an earlier one is not judged by
	// it, so that it gets the verdict that it got when it was made.
	Since int
	// Timed says that it has bounds of its own on how long things take. On real time it is not judged, since there a busy
	// machine is as slow as a mistake.
	Timed bool

	Checker checker.Checker // decides; Undetermined if too little happened for a pass to mean anything
}

// A Workload is what clients ask for. One value serves one run; all calls come from the cluster's event loop, so it may
// keep state of its own (which keys are live, what was acknowledged).
type Workload interface {
	// Next returns c's next request in this phase; ok is false if it has none now: in the phases under load it is asked
	// again later, in the final phase it is done once it has none.
	Next(c *Client, phase history.Phase) (r Request, ok bool)
	// Done tells what became of it. op.Index is its place in the history.
	Done(c *Client, op *history.Op)
}

// A Settler is a Workload that knows when the calm after the last fault has lasted long enough. It is asked now and
// then; once it has settled, or a node broke, the recovery phase ends before its time.
type Settler interface {
	Settled() bool
}

// A SlowReader is a Workload whose final reads may need more than the usual 30 s. FinalTime returns their time limit.
// It has no effect on a run that Defaults.Over bounds.
type SlowReader interface {
	FinalTime() time.Duration
}

// A Guest is a Workload that asks less of nodes that somebody else made: Foreign is called before the first request if
// these are such.
type Guest interface{ Foreign() }

// A Request is one operation to be done.
type Request struct {
	Body     any
	To       []nodes.ID    // members to try, one after another, within the deadline
	Wait     time.Duration // how long to wait for one of them before the next is tried with the same body; 0: the whole deadline
	Deadline time.Duration // when the client gives up and the outcome is unknown; 0: one second
	Rest     time.Duration // after a final read that succeeded, before the next one: for a client that waits for something to change
}

// A Client is one client for the whole run, through all identities that it takes on.
type Client struct {
	nodes.Member            // ID is "c3", and never changes
	Identity     string     // "c3", after an unknown outcome "c3.1", ...
	Number       uint64     // how many operations it has invoked so far, through all identities; rises by one before each Next
	Rand         *rand.Rand // its own generator
}

// A Cluster is a running system: one event loop, on a clock that is made up or real. One on real time may also have
// Stalls() [][2]time.Duration, when the machine was too busy for the loop, or for a node: from and to, in the order of
// time. One that knows what its nodes had on their disks may have SaveDisks(dir string) error, which is called once it is
// closed.
type Cluster interface {
	Now() time.Duration // since the start
	After(d time.Duration, f func())
	// Call sends a client's request and calls done exactly once: with the first reply, or with ok false after wait.
	Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool))
	// Run handles all that happens up to and including that time. The error is a *nodes.Broken if a node under test did
	// what no node may; the cluster can be run on.
	Run(until time.Duration) error
	Close() error
}

// A Carrier is a Cluster that counts the messages that members have sent to other members.
type Carrier interface {
	Carried() uint64
}
