// Package workload defines the operations that lab sends to a user's client, and the guarantees that judge the
// replies.
package workload

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/txn"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
)

// A Workload is a set of operations with their guarantees.
type Workload struct {
	Name      string   // "lin-kv"
	Aliases   []string // other names that Named accepts
	About     string   // one sentence
	Functions []Function
	Bodies    []any    // one zero value of each type of request and reply; see nodes.System.Bodies
	Models    []string // the values of --consistency, the default first

	// Validate returns an error if the options are invalid, or if the defined functions do not suffice for a verdict.
	Validate func(Config) error
	// New returns the generator of one run. It generates only the functions in Config.Defined.
	New func(Config, *rand.Rand) labs.Workload
	// Request returns the function and the arguments of a request body. The arguments are a JSON object with the fields
	// in the order of Function.Params.
	Request func(body any) (function string, args json.RawMessage)
	// Reply returns the reply body for the value that the function returned. The error says what is wrong with the
	// value; [Corruption] decides whether the client or the system is to blame.
	Reply func(body any, value json.RawMessage) (any, error)
	// Probe returns a request that tests whether the system is ready, and changes nothing that a checker sees. ok is
	// false if the workload has no such request.
	Probe func(Config) (body any, ok bool)
	// Scratch has a write and then a read of a key that the workload never uses. They test whether the system is ready if
	// Probe fails only because it finds no value. It is nil if the workload has no such key.
	Scratch []any
	// StartsAbsent is true if Probe reads the workload's only value, which may not exist before the first write.
	StartsAbsent bool
	// Complete sets the fields of a lab that judge a history: Outcome, Demanded, Models, Impact, Untested and AsCall. It
	// also raises Defaults.Calm to the time that the recovery phase may need.
	Complete func(*labs.Lab, Config)

	definition *definition
}

// A Function is one operation that a client may define.
type Function struct {
	Name     string  // "cas"
	Params   []Param // after the node
	About    string  // what it must do and return, in one sentence
	Writing  bool    // it may change the system's state
	Optional bool    // a verdict is possible without it
	// Added marks an optional function that is newer than its workload. A run's handshake names it only if the client
	// defines it, because a longer handshake changes the timing of a simulated client, and thus the history of each seed.
	Added bool
}

// A Param is a parameter of a [Function].
type Param struct {
	Name string
	Type Type
}

// A Type describes the values that lab sends for a parameter.
type Type int

const (
	Any     Type = iota // the client or a Starlark model chooses the values
	Integer             // with the client's consent, a stored value may also be a string of digits
	Text
	Steps // of a transaction
	Ops   // the operations that a check receives
)

// A Config describes the system under test to a workload. It is saved with each run.
type Config struct {
	Nodes         []nodes.ID                 `json:"nodes"`   // the services that receive operations
	Defined       []string                   `json:"defined"` // the functions that the client defines
	Timeout       time.Duration              `json:"timeout_ns"`
	RecoverWithin time.Duration              `json:"recover_within_ns"`
	Consistency   string                     `json:"consistency,omitempty"` // applies unless --consistency is given
	Options       map[string]json.RawMessage `json:"options,omitempty"`

	Consent  client.Consent       `json:"consent,omitzero"`
	Declared []client.Declaration `json:"declared,omitempty"`
	// Knobs has the values of [Workload.Knobs] in one run, as nodes.Topology does. Only Workload.New reads it.
	Knobs map[string]int64 `json:"-"`

	// EveryNode selects [Workload.OnEveryNode]. Destructive then names the user's faults that wipe or damage a disk.
	EveryNode   bool     `json:"every_node,omitempty"`
	Destructive []string `json:"destructive,omitempty"`

	// Converges adds the guarantee A1 without EveryNode, if the workload reads its data back.
	Converges bool `json:"-"`
	Backends  int  `json:"-"` // the services that are not in Nodes; a node may be a proxy for them

	Simulated       bool     `json:"-"` // time is virtual, so a long wait is cheap
	Rejoins         bool     `json:"-"` // a wiped node must rejoin, so a wipe exempts it from no guarantee
	ClockFaults     []string `json:"-"` // the user-defined faults that skew a clock
	PermanentFaults []string `json:"-"` // the user-defined faults with a step that is never healed
}

// All returns the built-in workloads.
func All() []Workload {
	var all []Workload
	for _, d := range definitions() {
		all = append(all, d.workload())
	}
	return all
}

func definitions() []definition {
	return []definition{
		linKV(), set(), counter(), bank(), listAppend(), rwRegister(), queue(), appendLog(), lock(), uniqueIDs(),
		changeFeed(),
		ttl(),
	}
}

// Named returns the built-in workload with that name or alias. It ignores case, and reads "_" and " " as "-".
func Named(name string) (Workload, bool) {
	name = txn.Plain(name)
	for _, w := range append(All(), custom().workload()) {
		if w.Name == name || slices.Contains(w.Aliases, name) {
			return w, true
		}
	}
	return Workload{}, false
}
