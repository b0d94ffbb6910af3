// Package workload defines the operations that lab sends to a user's client, and the guarantees that judge the replies.
package workload

import (
	"encoding/json"
	"math/rand/v2"
	"time"

	"faultlab/labs"
	"faultlab/nodes"
)

// A Workload is a set of operations with their guarantees.
type Workload struct {
	Name      string // "lin-kv"
	About     string // one sentence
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
	// value; it is the client's error, never the system's.
	Reply func(body any, value json.RawMessage) (any, error)
	// Complete sets the fields of a lab that judge a history: Outcome, Refusal, Guarantees, Demanded and Models.
	Complete func(*labs.Lab, Config)
}

// A Function is one operation that a client may define.
type Function struct {
	Name    string   // "cas"
	Params  []string // after the node: "key", "old", "new"
	About   string   // what it must do and return, in one sentence
	Writing bool     // it may change the system's state
}

// A Config is what a workload knows of the system under test. It is saved with each run.
type Config struct {
	Nodes         []nodes.ID                 `json:"nodes"`   // the services that receive operations
	Defined       []string                   `json:"defined"` // the functions that the client defines
	Timeout       time.Duration              `json:"timeout_ns"`
	RecoverWithin time.Duration              `json:"recover_within_ns"`
	Consistency   string                     `json:"consistency,omitempty"` // applies unless --consistency is given
	Options       map[string]json.RawMessage `json:"options,omitempty"`
}
