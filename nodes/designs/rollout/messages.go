package rollout

import "faultlab/nodes/replicated"

// Users' requests to servers, and their replies. A server may also reply with replicated.NotNow.
type (
	// Ask is a user's request. The server runs the user's current program version on the input. The field Seen is the
	// highest log entry number in any earlier reply to that user.
	Ask struct {
		User  uint64 `json:"user" doc:"The user."`
		Input string `json:"input" doc:"The input."`
		Seen  uint64 `json:"seen,omitempty" doc:"The highest log entry in any earlier reply to this user."`
	}
	// Answer is the reply to Ask.
	Answer struct {
		Output  string `json:"output" doc:"The program's output."`
		Version int    `json:"version" doc:"The version that ran."`
		Variant string `json:"variant" doc:"The user's variant: a or b."`
		Entry   uint64 `json:"entry" doc:"The last entry of the controllers' log that the server knew."`
	}
)

// Operators' requests, and their replies. A request is applied at most once per ID. If the field If is set, the request
// is refused unless If is the latest entry.
type (
	// Publish registers a new version. If Start is set, the version's rollout starts at once, and cancels any rollout
	// in progress.
	Publish struct {
		ID      string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Program string `json:"program" doc:"The source of the program."`
		Config  Config `json:"config" doc:"The configuration."`
		Start   bool   `json:"start,omitempty" doc:"Starts the rollout at once, and ends a rollout that is under way."`
	}
	// Published is the reply to Publish.
	Published struct {
		Version int    `json:"version" doc:"The number of the version."`
		Entry   uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Start starts the rollout of a published version.
	Start struct {
		ID      string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Version int    `json:"version" doc:"The version."`
		If      uint64 `json:"if,omitempty" doc:"If not 0, the request is refused if anything has changed since this entry."`
	}
	// Started is the reply to Start.
	Started struct {
		Entry uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Rollback cancels the rollout in progress. If no rollout is in progress, it replaces the stable version with the
	// previous stable version. If the field Version is not 0, the request is refused unless it names the version that
	// would be rolled back.
	Rollback struct {
		ID      string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Version int    `json:"version,omitempty" doc:"The version to roll back. 0 means the version being rolled out, or else the stable version."`
	}
	// RolledBack is the reply to Rollback.
	RolledBack struct {
		Entry uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Freeze starts or ends a deployment freeze, during which all changes except rollbacks are refused.
	Freeze struct {
		ID string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		On bool   `json:"on" doc:"Whether the freeze is to be active."`
		If uint64 `json:"if,omitempty" doc:"If not 0, the request is refused if anything has changed since this entry."`
	}
	// Frozen is the reply to Freeze.
	Frozen struct {
		Entry uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Flip switches a region's traffic to a pool, "blue" or "green". The reply is replicated.NotYet until the switch
	// has happened, and then replicated.Done.
	Flip struct {
		Region string `json:"region" doc:"The region."`
		To     string `json:"to" doc:"The pool: blue or green."`
	}
	// State requests the current state of the rollout.
	State struct{}
	// At is the reply to State. Its Score field is the new version's percentage of successful requests in the most
	// recently evaluated rollout step. Score is set whether the version passed that step or was rolled back.
	At struct {
		Entry  uint64 `json:"entry" doc:"The last entry of the controllers' log."`
		Step   string `json:"step,omitempty" doc:"The current step of the rollout."`
		Score  int    `json:"score" doc:"The percentage of good answers when the new version last passed or failed a step."`
		Frozen bool   `json:"frozen" doc:"A freeze is active."`
	}
	// Compare requests the results of a version's shadow test from a controller.
	Compare struct {
		Version int `json:"version" doc:"The version."`
	}
	// Compared is the reply to Compare. Each difference consists of the input, the stable version's output and the new
	// version's output.
	Compared struct {
		Answers int         `json:"answers" doc:"The number of answers that were compared."`
		Differ  [][3]string `json:"differ" doc:"Each difference: the input, the stable version's output and the new version's output."`
	}
)

// Name returns the name under which the request is applied at most once.
func (b Publish) Name() replicated.Once { return named(b.ID) }

// Name returns the name under which the request is applied at most once.
func (b Start) Name() replicated.Once { return named(b.ID) }

// Name returns the name under which the request is applied at most once.
func (b Rollback) Name() replicated.Once { return named(b.ID) }

// Name returns the name under which the request is applied at most once.
func (b Freeze) Name() replicated.Once { return named(b.ID) }

func named(id string) replicated.Once { return replicated.Once{Session: id} }

// A Version is a numbered program with its configuration.
type Version struct {
	Number  int    `json:"number"`
	Program string `json:"program"`
	Config  Config `json:"config"`
}

// A Config is a version's configuration: its feature flags, and the percentage of users who get variant b instead of a.
type Config struct {
	Flags map[string]int `json:"flags,omitempty" doc:"The flags that are on."`
	B     int            `json:"b,omitempty" doc:"The percentage of users who get the variant b."`
}

// A Picture is the rollout state that servers follow, as of one entry. Entry numbers count the changes to this state,
// and are not Raft indexes.
type Picture struct {
	Entry  uint64         `json:"entry"`
	Proven Version        `json:"proven"`           // the stable version
	Before *Version       `json:"before,omitempty"` // the previous stable version; set only while Back is true
	Trial  *Trial         `json:"trial,omitempty"`  // the version being rolled out, if any
	Back   bool           `json:"back,omitempty"`   // a rollback is in progress: Before replaces Proven once it is loaded
	Pools  map[string]int `json:"pools"`            // by region, the pool for regular traffic: 0 is blue, and 1 is green
	Frozen bool           `json:"frozen,omitempty"`
}

// A Trial is a version that is being rolled out, with its current step.
type Trial struct {
	Version
	Step  int    `json:"step"`
	Since uint64 `json:"since"` // the entry at which the step started
}

// Servers' requests to the controllers' group, and their replies.
type (
	// Follow requests the rollout state ([Picture]) if its entry number is greater than Follow.After. If Follow.Wait is
	// true, the reply is delayed until such a state exists.
	Follow struct {
		After uint64 `json:"after"`
		Wait  bool   `json:"wait,omitempty"`
	}
	// Current is a reply to Follow. It means that there is no newer rollout state. It is sent only if Follow.Wait is
	// false.
	Current struct {
		Entry uint64 `json:"entry"`
	}
)

// Changes that the controllers' leader proposes on its own, and their reply.
type (
	// Advance ends a rollout step. The field Since identifies the step by the log entry that started it. If Stop is
	// true, the version is rolled back; otherwise it moves to the next step. Score is the evidence for the decision.
	Advance struct {
		Since uint64 `json:"since"`
		Stop  bool   `json:"stop,omitempty"`
		Score Score  `json:"score"`
	}
	// Turn switches a region's traffic to a pool.
	Turn struct {
		Region string `json:"region"`
		Pool   int    `json:"pool"`
	}
	// Return finishes a rollback of the stable version, after the servers have loaded the previous version.
	Return struct {
		Entry uint64 `json:"entry"` // the entry at which the leader found the servers ready
	}
	// Entered is the reply to Advance, Turn and Return.
	Entered struct {
		Entry uint64 `json:"entry"`
	}
)

// Messages between servers.
type (
	// Pass forwards a user's request to another server.
	Pass struct {
		Number uint64 `json:"number"` // chosen by the sender, to match the reply
		Hops   int    `json:"hops"`   // how often the request has been forwarded
		Ask
	}
	// Passed is the reply to Pass. Why is set if the server could not answer the request.
	Passed struct {
		Number uint64 `json:"number"`
		Why    string `json:"why,omitempty"`
		Final  bool   `json:"final,omitempty"` // the program failed, so a retry would fail too
		Answer
	}
	// Copy is a shadow request. It holds a user's request, together with the stable version's output and running time.
	// The receiver runs the same request on the version that is being rolled out.
	Copy struct {
		User    uint64 `json:"user"`
		Input   string `json:"input"`
		Version int    `json:"version"`
		Since   uint64 `json:"since"` // the entry at which the shadow step started
		Output  string `json:"output"`
		Steps   int    `json:"steps"`
	}
	// Catch requests the rollout state ([Picture]) from another server of the region. That server replies only if its
	// latest entry number is at least Catch.After.
	Catch struct {
		After uint64 `json:"after"`
	}
)

// A Report is the status that a server sends to all controllers, twice per second and after it loads a version or
// adopts a new rollout state.
type Report struct {
	Region string      `json:"region"`
	Entry  uint64      `json:"entry"`
	Loaded []int       `json:"loaded"` // numbers of the loaded versions
	Tried  Tried       `json:"tried"`
	Differ [][3]string `json:"differ,omitempty"` // shadow test differences found since the last report
	Of     int         `json:"of,omitempty"`     // the version that Differ and Copies refer to
	Copies int         `json:"copies,omitempty"` // shadow requests run since the last report
}

// Tried holds one server's results for one rollout step. The field Since is the log entry that started the step. The
// fields New and Proven hold the results of the new version and the stable version. They count the same requests,
// because both versions run each request. Servers also emit Tried as an event.
type Tried struct {
	Since  uint64 `json:"since"`
	New    Tally  `json:"new"`
	Proven Tally  `json:"proven"`
}

// A Tally counts the results of one version.
type Tally struct {
	Answers int      `json:"answers"`
	Errors  int      `json:"errors"`          // failed requests, which Answers does not include
	Steps   [][2]int `json:"steps,omitempty"` // histogram of running times: sorted pairs of Starlark steps and count
}

// A Score is the evidence on which a version passes a step or is stopped. Tried[i] holds the results of Servers[i].
type Score struct {
	Servers []string `json:"servers,omitempty"`
	Tried   []Tried  `json:"tried,omitempty"`
}

// Changed is the event that each controller emits when it applies a change to the rollout state. It describes the state
// after the change.
type Changed struct {
	Entry  uint64         `json:"entry"`
	What   string         `json:"what"`           // the type of the request
	ID     string         `json:"id,omitempty"`   // the request's ID
	Made   *Version       `json:"made,omitempty"` // the version that was published
	Proven int            `json:"proven"`         // the stable version
	Trial  int            `json:"trial,omitempty"`
	Step   int            `json:"step,omitempty"`
	Since  uint64         `json:"since,omitempty"`
	Back   bool           `json:"back,omitempty"`
	Frozen bool           `json:"frozen,omitempty"`
	Pools  map[string]int `json:"pools"`
	Score  *Score         `json:"score,omitempty"`
	Good   int            `json:"good"` // the value of At.Score
}

// Follows is the event that a server emits when it has persisted a newer rollout state.
type Follows struct {
	Entry uint64 `json:"entry"`
}
