package labs

import (
	"encoding/json"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// This file has the optional parts of a Lab. The zero value of each part, and of each of its fields, is valid.

// ReplyRules refine how the engine validates, counts and checks the replies of a [Lab].
type ReplyRules struct {
	// Served reports whether an operation succeeded, or got a refusal that the protocol requires, such as a failed
	// comparison. If it is nil, only the outcome OK counts.
	Served func(*history.Op) bool
	// LacksID selects the requests to which Lab.FailureIsFinal does not apply.
	LacksID func(request any) bool
	// CheckLate makes the engine check the safety guarantees a second time, with each [history.LateReply] as the
	// result of its operation.
	CheckLate bool
	// ZeroIsOptional lets a reply omit a required field whose value is zero, unless the field has the tag required:"true".
	ZeroIsOptional bool
	// Judged means that a guarantee of the lab judges the types and fields of replies. A violation of Lab.Protocol
	// then counts as a node failure only if the reply cannot be decoded.
	Judged bool
}

// Actions describes the disruptive admin requests that a workload sends by itself; see [Run.Actions].
type Actions struct {
	Kinds []string // the names that Options.Actions selects from
	// Of returns the kind of action that a request is, and its description. kind is empty for other requests.
	Of func(request any) (kind, text string)
}

// Gaps finds the behavior that a completed run left untested.
type Gaps struct {
	// Untested returns the reason why the run missed the behavior that its faults were meant to test, or "". A reason
	// makes the run's verdict unknown.
	Untested func(*Run) string
	// Warnings holds functions that name what no check of a run judges. They are called after the checks, also for a saved run.
	Warnings []func(*Run) []Warning
	// MayFail selects the operations that need not succeed in a correct system, such as invalid requests. They are no
	// sign that the system caused a lack of samples.
	MayFail func(*Run, *history.Op) bool
}

// Help documents the requests of a [Lab], for people who write its nodes or use the playground.
type Help struct {
	// ProtocolIntro is the Markdown introduction of the protocol reference. It covers topics that belong to no single
	// request, such as the names of the nodes. Its top headings have level 2.
	ProtocolIntro string
	// Messages are examples of requests and replies; see [Exchanges].
	Messages []Exchange
	// ManualRequests are examples of the requests that a person can type in the playground; see [ManualWorkload].
	ManualRequests []string
}

// Display decides how reports show operations. It affects no verdict.
type Display struct {
	// KindOf returns a function that names the kind of a successful operation, for tables of latency: "payment between
	// regions". For "", reports use the type of the request.
	KindOf func(nodes.Topology) func(*history.Op) string
	// Readable returns a reply in the form that reports show, such as with its encoded parts decoded. It returns most
	// replies unchanged.
	Readable func(reply any) any
	// AsCall returns an operation as a function call. args is a JSON object with the arguments in their order. result
	// is nil if the function returned no value. If AsCall is nil, reports show the bodies themselves.
	AsCall func(*history.Op) (function string, args, result json.RawMessage)
}

// internals holds the parts of a [Lab] that only lab's own subjects use.
type internals struct {
	// Description is set in a lab that is built from a user's files. It is saved with each run and multi-seed run, so
	// that they can be judged without those files.
	Description json.RawMessage
	// Restore rebuilds a lab from a saved Description. A lab with Restore only serves [Load] and [Find]; it cannot be run.
	Restore func(description json.RawMessage) (Lab, error)
	// WithVariant returns this lab with other settings, which are JSON in a format of the lab's own.
	WithVariant func(variant json.RawMessage) (Lab, error)
	// variant is set in a lab that [Lab.Varied] returned. It is saved with each run, so that [Load] returns the same lab.
	variant json.RawMessage
	// Stages are the steps of the design's course project, from one node to the whole design. Each stage is a lab for
	// external nodes. See [Lab.Stage].
	Stages []Lab

	// Job starts the external program that loads the cluster. The program reports its result to the observer.
	Job func(Cluster, nodes.Observer) (Job, error)
	// Latency and NoJitter describe the network; see [nodes.Spec].
	Latency  nodes.Quality
	NoJitter bool
	// FaultsListed means that the user wrote Lab.Faults, so that those faults count as named; see Run.Ineffective.
	FaultsListed bool
	// ExposesServices lets cues, steps and nemesis.Fault.Types see the messages of System.Services.
	ExposesServices bool
	// PollsLeader means that the engine finds the node with the role nemesis.Leader by sending [IsLeader] requests to
	// the nodes. System.Bodies must include IsLeader, IsLeaderOK and LeaderChange.
	PollsLeader bool

	// Served implements nemesis.Target.Served with the history so far. It is nil if no check needs a failover.
	Served func(h *history.History, since time.Duration, except []string) bool

	// Traffic returns the event that reports how many messages the nodes sent each other in the whole run. The event is
	// recorded at the end of a run on a [carrier].
	Traffic func(messages uint64) any
	// Tap returns an observer for the message lines that the node programs exchange in one run. The value that the
	// function summary returns is recorded as the run's last event.
	Tap func(nodes.Topology) (tap nodes.Tap, summary func() any)
	// MeasuresDisks makes a run record the size of the files of each node program in History.Disks.
	MeasuresDisks bool

	// Assertions adds the guarantees that the system states in its own code.
	Assertions Assertions
	// Demanded returns the guarantees that depend on the user's extra requirements ([Demands]), which may be empty.
	// These guarantees are listed after the others. Demanded is nil if the lab accepts no such requirements.
	Demanded func(nodes.Topology, Demands) []Guarantee
	// Models lists the valid values of Demands.Consistency, the default first. It is empty if the lab offers no choice.
	Models []string
	// Impact summarizes lost writes and outages for display.
	Impact func(*history.History) Impact
	// Statistics computes figures that are printed and saved with the results.
	Statistics func(*history.History) Statistics
}
