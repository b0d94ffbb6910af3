// Package nemesis generates faults and injects them into a cluster.
//
// A [Fault] says which failure hits which nodes, when, and for how long. A [Schedule] is the list of a run's faults.
// A [Kind], such as "partition", defines how its faults are generated and injected, and [Kinds] lists the kinds.
// A [Ground] describes the possible targets: the nodes, their consensus groups and their roles.
//
// A run uses the package in three steps. Package labs does them for its callers.
//  1. [Draw] generates a schedule from a random source and specs such as "kill:one:for=3s". Alternatively, [ReadPlan]
//     reads a schedule from a file, and [Schedule.Validate] checks it.
//  2. [Play] injects and heals the faults on a [Target], which is a running cluster. It reports the actual times and
//     the effect of each fault as a [Window].
//  3. [Player.HealAll] ends the schedule.
//
// Random choices are made when a schedule is generated. From then on a fault is plain data that can be printed, saved,
// replayed and shrunk.
//
// The package depends on no system and no runtime. A cluster is any value with the capabilities that a Kind requires,
// such as [Links] or [Processes]. To add a kind of fault, follow docs/develop/extending.md.
package nemesis

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"faultlab/internal/policy"
	"faultlab/internal/sites"
	"faultlab/nodes"
)

// A Fault describes one fault of a schedule, including when it is injected and when it is healed.
type Fault struct {
	Kind string        `json:"kind"`           // the name of one of Kinds
	Form string        `json:"form,omitempty"` // its variant, one of the Kind's Forms
	At   time.Duration `json:"at_ns"`          // since the start of the safety phase
	For  time.Duration `json:"for_ns"`

	Nodes []nodes.ID    `json:"nodes,omitempty"`   // the nodes that it targets
	Role  string        `json:"role,omitempty"`    // if Nodes is empty: a role ("leader of A1"), resolved at injection
	Wait  time.Duration `json:"wait_ns,omitempty"` // how long it waits for a node to have the role; set only by plans
	Aim   string        `json:"aim,omitempty"`     // its target in words ("C" for region C), for display only

	Links    []nodes.Link   `json:"links,omitempty"`     // the links it degrades; Schedule.Linked fills them in for a plan
	Quality  *nodes.Quality `json:"quality,omitempty"`   // how it degrades them
	Every    time.Duration  `json:"every_ns,omitempty"`  // flapping and strobe: the period; on for the first half
	Offset   time.Duration  `json:"offset_ns,omitempty"` // clock: how far ahead
	DriftPPM int            `json:"drift_ppm,omitempty"` // clock: how much too fast
	Damage   *nodes.Damage  `json:"damage,omitempty"`    // disk: the damage
	Group    string         `json:"group,omitempty"`     // ops and membership: the consensus group that it concerns
	Bin      string         `json:"bin,omitempty"`       // upgrade: the path of the other build; "" for the same again
	Image    string         `json:"image,omitempty"`     // upgrade of Services: the other image; "" for Services.Upgrades

	// Types limits a loss or a delay to these types of message. "relay" includes its subtypes, such as "relay.adopt".
	// "25%/7" is the seventh random sample of 25% of the types between nodes, and "services.25%/7" of the replies of
	// [Ground.Helpers].
	// "triggering" is the type of the message that triggers Step.
	Types []string `json:"types,omitempty"`

	// Set has the knob values with which killed nodes restart, such as "raft-election-timeout=1s". They keep them until a
	// later Set replaces all of them. The knobs that it omits have the values with which the run started.
	Set []string `json:"set,omitempty"`

	Starvation *nodes.Starvation `json:"starvation,omitempty"` // starve: its intensity
	Graceful   bool              `json:"graceful,omitempty"`   // kill: the service gets its stop signal first
	DropAll    bool              `json:"drop_all,omitempty"`   // power-loss: no unsynced data survives
	Outlast    bool              `json:"outlast,omitempty"`    // half-open: one connection of each caller stays silent afterwards
	Spare      bool              `json:"spare,omitempty"`      // Assume does not move it to an exempt service

	Status   int `json:"status,omitempty"`    // http: the status of the error; 0 means 503
	PerMille int `json:"per_mille,omitempty"` // http: the share of the requests that it hits; 0 means all

	Request string `json:"request,omitempty"` // manual:request: the request in words, such as "read A1/l1"
	Message int    `json:"message,omitempty"` // manual:drop and manual:hold: which message in flight on the link, from 1

	Step *Step `json:"step,omitempty"` // it waits for this step from At on; For counts from the injection

	// When and Until list cues, such as "3 acks or 2s", that start and end the fault. The cues are awaited in turn, from
	// the previous start or end of any fault on. They replace the planned time since then, and all later times move by
	// the difference.
	When  []string `json:"when,omitempty"`
	Until []string `json:"until,omitempty"`
	// Assume is "leader=n1" if the fault was written for the case that n1 leads. If another node leads, the two nodes
	// change places in the fault. "actor=n1" stands for the node of the last cue, and "same" repeats the last exchange.
	// "sender=n1" is like "actor=n1", but also exchanges nodes of different quorums.
	Assume string `json:"assume,omitempty"`

	// UntilExit extends a graceful stop beyond For until the process has exited, or its grace period has ended. A rolling
	// restart also waits until each target is ready, for at most 10 s after its boot. The later faults and the end of the
	// fault phase wait meanwhile. A generated stop has it, unless its spec has a duration.
	UntilExit bool `json:"until_exit,omitempty"`

	// UntilServed extends an outage beyond For until the other nodes have served requests, but to at most this length. The
	// later faults wait meanwhile, and for one more second in which the targets rejoin.
	UntilServed time.Duration `json:"until_served_ns,omitempty"`

	// SeeksTraffic moves a fault on links to other links if its own carry no traffic. It turns an http fault into a
	// silent connection if its targets get only other protocols. The run records the fault that was injected.
	SeeksTraffic bool `json:"seeks_traffic,omitempty"`

	// Operator is the habit of the operator who requests an admin operation: [Abandons], [Repeats] or [Hurries]. Without
	// one, the operator retries until shortly after For, and then undoes the operation.
	Operator string `json:"operator,omitempty"`
	// Permanent means that killed nodes never return, and that wiped nodes count as lost even after they have booted. The
	// recovery phase and the final reads then use the other nodes.
	Permanent bool `json:"permanent,omitempty"`

	// Thin reduces the load while the fault is active, except around the start and the end of any fault.
	Thin bool `json:"thin,omitempty"`
	// Anytime lets the fault start outside the fault phase. At is negative in the warm-up.
	Anytime bool `json:"anytime,omitempty"`

	// Tag lets a caller recognize the fault in a schedule that was derived from this one. It has no effect and is not saved.
	Tag int `json:"-"`

	from *source // the spec that it came from; nil once its schedule has been drawn
}

// A Schedule is a list of faults, sorted by At.
type Schedule []Fault

// Ground describes the targets that faults can be aimed at.
type Ground struct {
	Topology nodes.Topology
	Groups   [][]nodes.ID // the consensus groups, by members
	Roles    []string     // roles that the lab can resolve: "leader of A1", "coordinator"

	ClientForms []string // the forms of [Client] that the workload supports

	Moments []string // short-lived roles: a plan may name them, but generated faults never do

	// First maps a kind of fault to the form (variant) of its first generated fault, if the spec names no form. In a
	// short run, that is the only fault of the kind. First does not apply if another spec of the run names that form.
	First map[string]string
	// FirstLasts is the minimum duration of a run's first fault. It applies only if the run has a single spec,
	// [Ground.First] chose the fault's form, and the fault phase is long enough. If such a run has four or more
	// partitions, one of them also cuts off a single node.
	FirstLasts time.Duration

	Operations []Operation // the admin operations of the lab's system
	Steps      []string    // the names that a Step may wait for; empty if the system declares none
	Stdio      bool        // the nodes are programs that exchange messages through standard input and output
	Beyond     bool        // faults may take more from a group than it tolerates
	Scale      Scale       // zero unless the run may have long outages or large clock jumps

	// FollowsTraffic means that generated faults go where the nodes send messages, and that a network fault takes effect
	// only if it meets a packet. It is set for a user's system, whose links lab does not know in advance.
	FollowsTraffic bool

	MessageTypes []string   // the names for Fault.Types; empty if any name may occur
	Helpers      []nodes.ID // services such as lin-kv, whose messages Fault.Types can select

	Knobs []nodes.Knob // those that Fault.Set may change

	Services *Services // nil unless the members are the services of a compose file

	mayRush bool // generated faults may cut a rebuild short, as the user's own do; see [Schedule.RushesRebuild]
}

// Services describes a system whose members are the services of a compose file. A spec may then name the roles, events and
// faults that the file defines. Only Ground.Groups are quorums, and faults are drawn one after another.
type Services struct {
	Roles    map[string][]nodes.ID // named lists of services
	Spared   []nodes.ID            // services that no fault targets; Ground.Topology omits them
	Exempt   map[string][]nodes.ID // by kind, the services that a fault without a target does not hit
	Faults   map[string][]Action   // user-defined faults, by name
	Events   map[string]Event      // by name
	Upgrades map[nodes.ID]string   // by service, the image that the upgrade fault switches to

	Receivers []nodes.ID // the services that receive operations; empty: all
	Functions []string   // that the client defines

	Dependencies []nodes.ID // the services that an http fault without a target hits; empty: all
	// AssumedHTTP lists the specs of the http faults that lab has added for dependencies whose protocol it does not know.
	AssumedHTTP []string

	// FailoverWait is the longest time for which [Schedule.WithFailovers] keeps a member down; 0 if no check needs that.
	FailoverWait time.Duration

	// Simulated says that the services run in the simulator. Faults are then short and close together, and those that only
	// degrade a link or a disk run beside the others.
	Simulated bool
	// Images says that some simulated services run images. Timed faults then last as long as on containers.
	Images bool
}

// Simulated reports whether the members are the services of a compose file, and run in the simulator.
func (g Ground) Simulated() bool { return g.Services != nil && g.Services.Simulated }

// policy returns the rules for the faults of g. Other code reads these instead of testing g.Services.
func (g Ground) policy() policy.Rules {
	return policy.Of(policy.Traits{Services: g.Services != nil, Kernel: g.Simulated()})
}

// services returns g.Services, or the zero value if that is nil.
func (g Ground) services() Services { return *cmp.Or(g.Services, &Services{}) }

// An Operation is an admin operation of a system. Faults of the kinds "ops" and "membership" request such operations.
type Operation struct {
	Kind string // "ops" or "membership"
	Name string // the Form of a fault that requests it
	Aims []Aim  // its possible targets; a generated fault picks one

	// Takes is how long the system may need for the operation. A generated fault lasts that long if there is room.
	Takes time.Duration
}

// An Aim is the target of an Operation.
type Aim struct {
	Group string
	Nodes []nodes.ID
}

// A Target is a running cluster and the callbacks that faults need.
type Target struct {
	Cluster any                             // a runtime's cluster; may implement Links, Processes, Pauses, ...
	Resolve func(role string) []nodes.ID    // returns the nodes that have the role now, if any
	After   func(d time.Duration, f func()) // runs f on the cluster's event loop, d from now
	Now     func() time.Duration            // since the start of the cluster; Play needs it, one Inject does not

	// Operate requests the operation that f names, or its undoing, and retries until it completes or retrying is pointless. It
	// calls done once, with "" or the reason why the operation did not complete.
	Operate func(f Fault, undo bool, done func(why string))
	Clients Clients // of the workload; nil if the run has no clients that faults can target

	// Request makes a client send one request, given in words, to a node. It returns why that is impossible, or "".
	// Idle stops all other requests until resume is called. Both are nil if the run has no clients.
	Request func(to nodes.ID, words string) (why string)
	Idle    func() (resume func())

	// Call calls a function of the user's client for a service, and later passes the result to the callback done on the
	// event loop. Call may be nil.
	Call func(function string, id nodes.ID, timeout time.Duration, done func(CallResult))

	// Steps calls f for each future step (message, event or probe) before the step takes effect, until f returns true.
	// Steps is nil if steps cannot be observed. A fault that is triggered by a step finds its targets in the field
	// Ground.
	Steps  func(f func(Taken) (enough bool))
	Ground Ground

	// TypeOf returns the type of a message that the cluster carries. It is nil if the types are unknown.
	TypeOf func(l nodes.Link, body any) MessageType

	// Served reports whether the nodes other than the given ones have served requests that were sent since a time. It may
	// be nil; see [Fault.UntilServed].
	Served func(since time.Duration, except []nodes.ID) bool

	// Omits reports whether to skip the fault at the given index of the schedule, which is about to start. Omits may be
	// nil.
	Omits func(place int) bool

	Phase time.Duration // the length of the fault phase, after which a schedule with cues makes no progress; 0: a day

	// Sweep selects the events of the cue "site". If it is nil, the selection knows no other run and no seed.
	Sweep *sites.Sweep

	held *holds // state shared by overlapping faults; set by Play
	end  func() // heals the fault that is being injected, before its time; set by Play
}

// A Kind is a type of fault. It defines how such a fault is generated, what it requires, and how it is injected.
type Kind struct {
	Name  string   // as on the command line
	Code  string   // as in guarantees: N4
	About string   // one sentence
	Forms []string // its variants; the first is not a default
	Open  bool     // it takes any form: the lab's operations
	// OnlyGo means that the kind works only on Go programs in the simulator. Such a kind is left out of the lists of
	// faults for other runtimes.
	OnlyGo bool
	// NeedsTraffic means that the kind has an effect only on the requests or connections that its targets happen to get.
	NeedsTraffic bool

	Works func(cluster any) bool
	// Lacks returns a sentence that says what the system lacks for this kind, or "". It is nil if the kind has no requirements.
	Lacks func(g Ground) string
	// Refuses returns why the cluster cannot inject f although it supports the kind, or "" if it can. It may be nil.
	Refuses func(cluster any, f Fault) string
	// Takes returns the [Loss] that f causes to the consensus groups of its targets. It is nil if the kind causes no
	// loss or only affects links.
	Takes func(f Fault) Loss
	// Options are the kind's command-line options, in addition to those that all kinds have.
	Options []Option
	// Draw generates one fault of a form ("" for any), and leaves Fault.At and Fault.For unset. The fault's Kind is ""
	// if g has no suitable target. That outcome is not random: for example, a topology with one region never has a
	// region to cut off.
	Draw func(r *rand.Rand, g Ground, form string) Fault
	// Links returns the links implied by a fault that names nodes or a role but no links, or none if that is ambiguous. It is
	// nil if the kind does not act on links.
	Links func(g Ground, f Fault) []nodes.Link
	// Check returns an error, worded as the end of a sentence, if a hand-written fault is incomplete or invalid.
	Check func(f Fault) error
	// Inject injects f. It returns an idempotent function that heals f, and the actual effect of f.
	Inject func(ctx context.Context, t Target, f Fault) (heal func(context.Context) error, w Strike, err error)

	// implies returns the form that these options select if the spec names no form; "" for any form. If only is true,
	// the options apply to no other form. It is nil if options never select a form.
	implies func(set settings) (form string, only bool)
	set     settings // the options of the spec that Parse read

	targeted bool // the spec that Ground.Parse read names a target
}

// A Loss says how a fault affects the members of a consensus group that it hits: not at all, by making them
// unavailable, or by destroying their synced data.
type Loss int

const (
	Nothing  Loss = iota
	Presence      // they are unavailable during the fault, and return with all their synced data
	Promises      // their synced data is lost or corrupt; they count as lost until they have been replaced
)

// A Strike is the actual effect of a fault.
type Strike struct {
	Nodes []nodes.ID   // the nodes that were hit
	Down  []nodes.ID   // the nodes that are dead or paused
	Cuts  []nodes.Link // the links that are cut
	Hurts []nodes.Link // the links that are slow or lossy
	Types []string     // the types of message that it hit, or Fault.Types if it has hit none
	Took  bool         // it had an effect, even if it only kept a node down for longer
	Why   string       // why it had no effect, or a note about it
	Idle  bool         // it met no packet by chance, and not because the user had chosen links that are never used

	Unread    []nodes.ID // see history.Window
	Missed    []nodes.ID // see history.Window
	Requested bool       // see history.Window

	Failed    bool       // a step of a user-defined fault failed; Why has the error
	Permanent []nodes.ID // the nodes that stay down or cut off after the fault
	Calls     []*Call    // of functions of the client; Took, Why and Failed lack their results until Conclude

	late       func(*Strike) // completes it when the fault has been healed; may be nil
	unfinished func() bool   // reports whether a heal would cut a graceful stop or a failover short; may be nil
}
