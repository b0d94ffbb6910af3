// Package labs runs a distributed system under faults, and judges the history that its clients record.
//
// # Describe a test
//
// A [Lab] names the system's nodes and their topology, and has two parts that you write:
//   - A [Workload] returns the next [Request] of each [Client].
//   - A [Guarantee] states a property, and has the checker that judges it.
//
// The file testdata/register/register.go is a complete lab, and [faultlab/labs/designs] lists the built-in labs. For a
// system on [faultlab/nodes/replicated], functions such as [Grouped], [Told] and [Recovers] supply parts of the Lab; see
// docs/develop/adding-a-design.md.
//
// # Run it
//
// [Do] performs one run. [Options] has its arguments, such as the seed and the faults. The package imports no runtime:
// Options.Start returns any [Cluster], such as the simulator in [faultlab/nodes/cluster/sim].
//
//	run, err := labs.Do(ctx, lab, labs.Options{
//		Seed:    1,
//		Nemesis: []string{"partition"},
//		Start:   func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
//	})
//
// The [Run] has the history, and a [Judged] for each guarantee. A violation is not an error, so read Run.Verdict.
// [Run.Save] writes a run folder, [Load] reads one and judges it again, and [Run.Again] returns the options of a replay.
//
// # Search for a failure
//
// [DoSet] runs consecutive seeds, and returns a [Set] with their overall verdict. [Shrink] reduces a failed run to the
// faults and the load that its failure needs.
//
// Most other names are parts of these types, or serve lab's own commands and designs.
package labs

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/retune"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A Lab describes one distributed-system design under test: its nodes, topology, workload, faults and guarantees.
type Lab struct {
	Name  string // as on the command line: "multi-master"
	About string // one sentence
	Guide string // the lab's README: the design and its guarantees, in Markdown

	System   nodes.System
	Topology func(nodes int) (nodes.Topology, error) // 0 selects the default size; an unsupported size is an error
	Defaults Defaults

	// Workload returns the generator of client requests for one run. If the field is nil, runs have no clients.
	Workload func(nodes.Topology, *rand.Rand) Workload
	// Outcome classifies a reply. It is not called after a timeout, whose outcome is always Unknown.
	Outcome func(in, out any) history.Outcome
	// Refusal classifies an error reply; Outcome is not called for errors. For example, "no such key" is a valid result of a
	// read, so it is OK and is checked like any other value. If Refusal is nil, a definite error code means Failed and any other
	// code means Unknown.
	Refusal func(in any, e wire.Error) history.Outcome
	// FailureIsFinal means that each request has a unique id, and the system applies an id at most once. Failed then holds for
	// all attempts of an operation, not only for the attempt that got the reply.
	FailureIsFinal bool

	Guarantees func(nodes.Topology) []Guarantee
	Audits     []Audit // checks of the nodes' saved disks

	Faults []string                            // of --nemesis all: kinds, or kinds with a form such as "power-loss:all"
	Ground func(nodes.Topology) nemesis.Ground // groups and roles, for the nemesis
	// Resolve returns the nodes that have a role now, according to the events so far, or nil if they are unknown.
	Resolve func(h *history.History, role string) []nodes.ID
	// Operations are the admin operations that the nemesis can request, as faults of the kinds ops and membership.
	Operations []Operation
	// Writes reports whether an operation requests a write, for the cues of faults. If it is nil, each operation counts
	// both as a read and as a write, and --nemesis all gives the lab's built-in nodes long faults only if Scale is set.
	Writes func(*history.Op) bool
	// ClientForms lists the forms of the fault nemesis.Client under which the workload and the checkers are sound. Checks
	// of latency and availability must then skip the operations that have a history.Op.ClientFault.
	ClientForms []string
	// Scale limits the faults of [Options.Long] to those that the system tolerates. The defaults are 20 minutes and 10 days.
	// If it is set, the other simulated runs of an external program may get clock jumps of up to an hour.
	Scale nemesis.Scale
	// RandomKnobs lets a third of the seeds pick random values for the tunable parameters in System.Knobs, if --nemesis
	// is "all" or "swarm". Set it once the lab's checks derive their bounds from those parameters.
	RandomKnobs bool

	// Protocol declares every request that clients send to external nodes, with its replies and errors. A reply that
	// violates the protocol counts as a failure of the node, and is not recorded in the history.
	Protocol []Endpoint
	// Edition is the version of the workload. It is incremented when runs start to record evidence that a guarantee needs.
	// Each run records its edition, which only [Guarantee.Since] uses.
	Edition int

	// Most labs leave the remaining fields empty.

	Replies ReplyRules // exceptions to Outcome, FailureIsFinal and Protocol
	Actions Actions    // admin requests that the workload sends by itself
	Gaps    Gaps       // behavior that a run left untested
	Help    Help       // examples and text for people who write nodes or requests
	Display Display    // the form of operations in reports
	Scaling *Scaling   // the load of lab scale; needs Display.KindOf

	// Retuning names the knobs that a fault may change during a run; see nemesis.Fault.Set. Workload, Guarantees and Audits
	// then get a topology with the weakest of each knob's values. It also has the design's rules for the random values of
	// knobs. Only the built-in designs can set it.
	Retuning retune.Rules
	// Internal is for lab's own subjects: compose files, Maelstrom's workloads, databases and course projects.
	Internal internals
}

// Demands are requirements that a user adds to the lab's own guarantees.
type Demands struct {
	Consistency  string  // one of the lab's Models; "" for the first
	Availability float64 // the fraction of operations that must succeed, up to 1; 0 means no requirement

	Settings Settings // the settings of the lab's System.Server, or the values of its System.Knobs
}

// Promises returns all guarantees of the lab: its own, followed by those that the demands add.
func (lab Lab) Promises(t nodes.Topology, d Demands) []Guarantee {
	var all []Guarantee
	if lab.Guarantees != nil {
		all = lab.Guarantees(t)
	}
	if lab.Internal.Demanded != nil {
		all = append(all[:len(all):len(all)], lab.Internal.Demanded(t, d)...)
	}
	return all
}

// classify returns the outcome of an operation, given its request (in) and its reply (out).
func (lab Lab) classify(in, out any) history.Outcome {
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

// An Operation is an admin operation, which is sent like a client request. The request is retried until Outcome classifies a
// reply as OK, so it must state the desired result and not a change. If the request has the method Again(reply any) any, the
// retry sends the result of that method.
type Operation struct {
	Kind  string // "ops" or "membership"
	Name  string // "transfer", as in --nemesis ops:transfer
	About string // one sentence
	Aims  func(nodes.Topology) []nemesis.Aim
	Do    func(nemesis.Aim) any                            // returns the request
	Undo  func(nemesis.Aim) any                            // nil if there is nothing to undo
	Ask   func(t nodes.Topology, a nemesis.Aim) []nodes.ID // returns the nodes to try, in turn
	Takes time.Duration                                    // time that the system may need, if longer than a usual fault
}

// Defaults are a lab's values for options that the command line does not set.
type Defaults struct {
	Clients   int           // total over all regions
	Rate      int           // requests per second, over all clients
	Most      int           // the highest rate that the design supports and lab run accepts; 0 if no limit is known
	MostNodes int           // the highest --nodes that is tested and accepted; 0 if the lab has no limit of its own
	WarmUp    time.Duration // time before the safety phase, in which the cluster elects its leaders
	Calm      time.Duration // length of the recovery phase
	DiskModel string        // of a simulated program, if lab run is not given one; "" means "ext4"
	// Over is how long a real-time run may take beyond Options.Time, whatever its nodes do. Starting an image's
	// containers is not counted. If start-up, warm-up and recovery need more than Over, the fault phase is shortened;
	// see Run.Shortened. The recovery phase ends early when a [Settler] says so, and is extended, within the limit, by
	// the time lost to a busy machine. If Over is 0, each phase gets its full time.
	Over time.Duration

	// Staggered makes the load that of a Jepsen test. All clients share one sequence of requests, and each request goes to
	// a client that is free. The recovery phase has no requests, and starts when the last operation has returned.
	Staggered bool
}

// A Guarantee is a property that the system must have, with its checker. ID and Name never change once published.
type Guarantee struct {
	ID        string // "O5"; the letters A, D and R are for availability and recovery
	Name      string // "durable-ack"
	Statement string // the claim, with its bounds and deadlines
	Tier      Tier
	Class     Class

	// Assumptions lists the conditions under which the statement holds. The checker counts the cases that each one
	// exempts in [history.Result.Exempt].
	Assumptions []history.Assumption

	// Under lists the faults under which the guarantee applies: kinds, or kinds with a form. It is not judged if the schedule
	// has any other fault.
	Under []string
	// Exercised returns why a schedule cannot exercise the guarantee, or "" if it can. If Exercised is nil, any schedule can.
	Exercised func(nemesis.Schedule) (why string)
	// Untested, if not nil, returns why the faults of a run could not have shown a violation, or "". A reason turns a pass
	// into unknown.
	Untested func(*Run) string
	// Needs lists the faults that are most likely to exercise the guarantee: kinds, or kinds with a form. The first
	// seeds of a multi-seed run prefer these faults. Set Needs if Exercised accepts many faults that rarely suffice. It
	// never changes the verdict of a run.
	Needs []string

	// Basic means that a violation of the guarantee usually explains those of more specialized ones. It is reported before
	// the other violations of its tier and class, even if their evidence is earlier. It changes no verdict.
	Basic bool
	// Inside means that the checker reads the nodes' internal events. The guarantee is not judged for third-party nodes, which
	// emit none.
	Inside bool
	// Since is the first edition whose runs have the evidence that the checker needs, such as a request or a field of a reply.
	// The guarantee is not judged in a saved run of an earlier edition.
	Since int
	// Timed means that the guarantee has time limits of its own. It is not judged in real-time runs, where a busy
	// machine cannot be told apart from a bug.
	Timed bool
	// Required means that a run with too few samples for the guarantee is unknown. Any other guarantee that lacks
	// samples by chance is not judged. A lab's first safety guarantee without Exercised or Inside is always required.
	Required bool
	main     bool // see Options.requireMain
	// Needed, if not nil, reports whether a pass of the run needs a verdict of the guarantee, whatever prevented one.
	Needed func(*Run) bool
	// Asserted means that the guarantee is an assertion in the code of the system under test; see [Assertions].
	Asserted bool
	// Once means that the guarantee needs to hold for only one seed of a multi-seed run. If it holds for none, the
	// overall verdict is unknown. A seed that leaves it undetermined by chance counts as not having judged it.
	Once bool
	// Recovery means that the guarantee claims only that the system serves requests again after faults. It is still
	// judged if a stuck system may be the reason why a user-defined fault could not be undone.
	Recovery bool
	// Liveness means that the guarantee is about availability or progress. Like a Timed or Recovery guarantee, it is not
	// judged on the history of a run that continued; see Options.FailFast and [Journal]. ClassLiveness implies it.
	Liveness bool
	// WholeRun means that the checker may fail a correct system whose history ends before recovery and the final reads.
	// The guarantee is not judged on such a history, whether the run continued or was interrupted.
	WholeRun bool
	// AfterLoss means that the checker judges the survivors of a permanent loss: their recovery, or their data. Any other
	// safety guarantee sees the loss as a fault that is never healed, and the remaining checks see only the fault phase.
	AfterLoss bool
	// IgnoresLateReplies exempts the guarantee from Lab.Replies.CheckLate, because it compares a client's requests with
	// the replies that the client really received.
	IgnoresLateReplies bool

	Checker checker.Checker // reports violations and counts of samples; see [Guarantee.Judge]
}

// A Workload generates the requests of the clients. One value serves one run. All calls come from the cluster's event loop, so
// it may keep state without locks, such as the live keys or the acknowledged writes.
type Workload interface {
	// Next returns c's next request in this phase, or false if there is none now. After false, Next is called again later in the
	// phases under load; in the final phase, the client is finished.
	Next(c *Client, phase history.Phase) (r Request, ok bool)
	// Done is called when an operation has ended. op.Index is its index in the history.
	Done(c *Client, op *history.Op)
}

// A Settler is a Workload that knows when the recovery phase has lasted long enough. Settled is polled during that phase, which
// ends early once Settled returns true or a node breaks.
type Settler interface {
	Settled() bool
}

// A SlowReader is a Workload whose final reads may need more than the usual 30 s. FinalTime returns their time limit.
// It has no effect on a run that Defaults.Over bounds.
type SlowReader interface {
	FinalTime() time.Duration
}

// A Guest is a Workload that relaxes its requirements for third-party nodes. For such nodes, Foreign is called before
// the first request.
type Guest interface{ Foreign() }

// A Request describes one operation for a client to perform.
type Request struct {
	Body     any
	To       []nodes.ID    // nodes to try in turn, until the deadline
	Wait     time.Duration // timeout per node, after which the same body goes to the next; 0 means the whole deadline
	Deadline time.Duration // time after which the client gives up and the outcome is unknown; 0 means 1 s
	Rest     time.Duration // delay after a successful final read, for a client that polls for a change
	Exempt   bool          // the fault nemesis.Client leaves the request unchanged
}

// A Client represents one client for the whole run, across all of its identities.
type Client struct {
	nodes.Member            // ID is "c3", and never changes
	Identity     string     // "c3", after an unknown outcome "c3.1", ...
	Number       uint64     // number of operations invoked under all identities; incremented before each Next
	Rand         *rand.Rand // the client's own generator

	Now time.Duration // the time of the call of Next, since the start of the run

	upcoming *behavior  // of the next request; may be nil
	team     *rand.Rand // see [Client.Contender]; may be nil

	run *Run // for [Client.Omits]; nil outside a run
}

// A Cluster is a running system: one event loop, on a simulated or real clock. It may have these optional methods:
//   - Stalls() [][2]time.Duration, on real time, returns the start and end of each period in which the machine was too busy for
//     the loop or a node, sorted by time.
//   - Post(at time.Duration, f func()), on real time, is a timer that also fires while a fault is injected or healed.
//   - SaveDisks(dir string) error saves the nodes' disks. It is called after Close.
//
// The file run_capabilities.go declares these and the other optional methods.
type Cluster interface {
	Now() time.Duration // since the start
	After(d time.Duration, f func())
	// Call sends a client's request and calls the function done exactly once: with the first reply, or with ok set to
	// false when the timeout wait expires.
	Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool))
	// Run processes all events up to and including the given time. It returns a *nodes.Broken if a node under test
	// misbehaved, for example by panicking; Run can then be called again.
	Run(until time.Duration) error
	Close() error
}

// Stage returns stage n of the lab's course project. Stages are numbered from 1.
func (lab Lab) Stage(n int) (Lab, error) {
	switch {
	case len(lab.Internal.Stages) == 0:
		return Lab{}, fmt.Errorf("lab %s has no stages", lab.Name)
	case n < 1 || n > len(lab.Internal.Stages):
		return Lab{}, fmt.Errorf("lab %s has stages 1 to %d", lab.Name, len(lab.Internal.Stages))
	}
	return lab.Internal.Stages[n-1], nil
}
