package rollout

import "faultlab/nodes/replicated"

// What clients ask of servers, and the answers. Any of them may be answered with replicated.NotNow.
type (
	// Ask has the version that a user gets answer an input. Seen is the highest entry that the user was ever answered at.
	Ask struct {
		User  uint64 `json:"user" doc:"The user."`
		Input string `json:"input" doc:"The input."`
		Seen  uint64 `json:"seen,omitempty" doc:"The highest log entry in any earlier reply to this user."`
	}
	// Answer answers it.
	Answer struct {
		Output  string `json:"output" doc:"The program's output."`
		Version int    `json:"version" doc:"The version that ran."`
		Variant string `json:"variant" doc:"The user's variant: a or b."`
		Entry   uint64 `json:"entry" doc:"The last entry of the controllers' log that the server knew."`
	}
)

// What operators ask. ID names a request, so that it is done once; If, where it is given, is the entry that the operator has
// seen last: at any other the request is refused.
type (
	// Publish makes a version known. With Start its rollout begins at once, and one that is under way ends.
	Publish struct {
		ID      string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Program string `json:"program" doc:"The source of the program."`
		Config  Config `json:"config" doc:"The configuration."`
		Start   bool   `json:"start,omitempty" doc:"Starts the rollout at once, and ends a rollout that is under way."`
	}
	// Published answers it.
	Published struct {
		Version int    `json:"version" doc:"The number of the version."`
		Entry   uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Start begins the rollout of a version.
	Start struct {
		ID      string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Version int    `json:"version" doc:"The version."`
		If      uint64 `json:"if,omitempty" doc:"If not 0, the request is refused if anything has changed since this entry."`
	}
	// Started answers it.
	Started struct {
		Entry uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Rollback takes a version back: the one that is under way, or the last proven one, for the one before it. 0 is
	// whichever of the two it would be.
	Rollback struct {
		ID      string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Version int    `json:"version,omitempty" doc:"The version to roll back. 0 means the version being rolled out, or else the stable version."`
	}
	// RolledBack answers it.
	RolledBack struct {
		Entry uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Freeze has everything but rollbacks refused, until it is taken off.
	Freeze struct {
		ID string `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		On bool   `json:"on" doc:"Whether the freeze is to be active."`
		If uint64 `json:"if,omitempty" doc:"If not 0, the request is refused if anything has changed since this entry."`
	}
	// Frozen answers it.
	Frozen struct {
		Entry uint64 `json:"entry" doc:"The position of the change in the controllers' log."`
	}
	// Flip asks that a region's traffic go to a pool, "blue" or "green". It is answered with replicated.Done once it does,
	// and with replicated.NotYet before.
	Flip struct {
		Region string `json:"region" doc:"The region."`
		To     string `json:"to" doc:"The pool: blue or green."`
	}
	// State asks how far things are.
	State struct{}
	// At answers it: the last entry, the step that is under way, how many of a hundred answers of the version under way
	// were good when it last passed a step, and whether all is frozen.
	At struct {
		Entry  uint64 `json:"entry" doc:"The last entry of the controllers' log."`
		Step   string `json:"step,omitempty" doc:"The current step of the rollout."`
		Score  int    `json:"score" doc:"The percentage of good answers when the new version last passed a step."`
		Frozen bool   `json:"frozen" doc:"A freeze is active."`
	}
	// Compare asks a controller what a version gave otherwise than the proven one, when it was given copies of requests.
	Compare struct {
		Version int `json:"version" doc:"The version."`
	}
	// Compared answers it: the input, and the answers of the proven version and of the new one.
	Compared struct {
		Answers int         `json:"answers" doc:"The number of answers that were compared."`
		Differ  [][3]string `json:"differ" doc:"Each difference: the input, the stable version's output and the new version's output."`
	}
)

// Name returns the name under which it is done once.
func (b Publish) Name() replicated.Once { return named(b.ID) }

// Name returns the name under which it is done once.
func (b Start) Name() replicated.Once { return named(b.ID) }

// Name returns the name under which it is done once.
func (b Rollback) Name() replicated.Once { return named(b.ID) }

// Name returns the name under which it is done once.
func (b Freeze) Name() replicated.Once { return named(b.ID) }

func named(id string) replicated.Once { return replicated.Once{Session: id} }

// A Version is a program and how it is set up.
type Version struct {
	Number  int    `json:"number"`
	Program string `json:"program"`
	Config  Config `json:"config"`
}

// A Config sets a version up: the flags that are on, and how many of a hundred users get variant b of it, the others a.
type Config struct {
	Flags map[string]int `json:"flags,omitempty" doc:"The flags that are on."`
	B     int            `json:"b,omitempty" doc:"The percentage of users who get the variant b."`
}

// A Picture is all that a server needs to know, as of an entry.
type Picture struct {
	Entry  uint64         `json:"entry"`
	Proven Version        `json:"proven"`           // what everybody gets who gets no other
	Before *Version       `json:"before,omitempty"` // the one proven before it
	Trial  *Trial         `json:"trial,omitempty"`  // the one whose rollout is under way
	Back   bool           `json:"back,omitempty"`   // Before is to take the place of Proven, once it is loaded
	Pools  map[string]int `json:"pools"`            // by region, the pool that takes its traffic: 0 is blue, 1 green
	Frozen bool           `json:"frozen,omitempty"`
}

// A Trial is a version that has yet to pass some steps.
type Trial struct {
	Version
	Step  int    `json:"step"`
	Since uint64 `json:"since"` // the entry with which the step began
}

// What servers ask of group K.
type (
	// Follow asks for the picture, if it is newer than After. With Wait it waits for one.
	Follow struct {
		After uint64 `json:"after"`
		Wait  bool   `json:"wait,omitempty"`
	}
	// Current answers it: there is nothing newer.
	Current struct {
		Entry uint64 `json:"entry"`
	}
)

// What the leader of group K enters in its log by itself.
type (
	// Advance has a version pass the step that began at Since, or stops it there, on what its answers were.
	Advance struct {
		Since uint64 `json:"since"`
		Stop  bool   `json:"stop,omitempty"`
		Score Score  `json:"score"`
	}
	// Turn sends a region's traffic to a pool.
	Turn struct {
		Region string `json:"region"`
		Pool   int    `json:"pool"`
	}
	// Return ends a rollback of the proven version: the one before it is loaded.
	Return struct {
		Entry uint64 `json:"entry"` // at which that was so
	}
	// Entered answers all of them.
	Entered struct {
		Entry uint64 `json:"entry"`
	}
)

// What servers tell each other.
type (
	// Pass has another server answer.
	Pass struct {
		Number uint64 `json:"number"` // the asking server's own number for it
		Hops   int    `json:"hops"`   // how often it has been passed on
		Ask
	}
	// Passed answers it; Why is not empty if it could not.
	Passed struct {
		Number uint64 `json:"number"`
		Why    string `json:"why,omitempty"`
		Final  bool   `json:"final,omitempty"` // the program failed, so a retry would fail too
		Answer
	}
	// Copy gives the version under way a request that the proven one has answered.
	Copy struct {
		User    uint64 `json:"user"`
		Input   string `json:"input"`
		Version int    `json:"version"`
		Since   uint64 `json:"since"` // the step that it is for
		Output  string `json:"output"`
		Steps   int    `json:"steps"`
	}
	// Catch asks a neighbour for its picture, if that is newer than After.
	Catch struct {
		After uint64 `json:"after"`
	}
)

// A Report is what a server tells the controllers twice a second.
type Report struct {
	Region string      `json:"region"`
	Entry  uint64      `json:"entry"`
	Loaded []int       `json:"loaded"` // versions
	Tried  Tried       `json:"tried"`
	Differ [][3]string `json:"differ,omitempty"` // found since the last report
	Of     int         `json:"of,omitempty"`     // the version that they are of
	Copies int         `json:"copies,omitempty"` // that it was given since the last report
}

// Tried is the event of what a server has tried the version under way on, in the step that began at Since. Each request
// was put to the proven version too.
type Tried struct {
	Since  uint64 `json:"since"`
	New    Tally  `json:"new"`
	Proven Tally  `json:"proven"`
}

// A Tally counts answers.
type Tally struct {
	Answers int      `json:"answers"`
	Errors  int      `json:"errors"`          // beside the answers
	Steps   [][2]int `json:"steps,omitempty"` // how many steps, and how many answers took so many, the fewest steps first
}

// A Score is on what a version passed a step, or was stopped: what each server had tried by then.
type Score struct {
	Servers []string `json:"servers,omitempty"`
	Tried   []Tried  `json:"tried,omitempty"`
}

// Changed is the event of an entry that changed something, as each controller applies it.
type Changed struct {
	Entry  uint64         `json:"entry"`
	What   string         `json:"what"`           // the type of the request
	ID     string         `json:"id,omitempty"`   // its name
	Made   *Version       `json:"made,omitempty"` // the version that was published
	Proven int            `json:"proven"`         // from here on
	Trial  int            `json:"trial,omitempty"`
	Step   int            `json:"step,omitempty"`
	Since  uint64         `json:"since,omitempty"`
	Back   bool           `json:"back,omitempty"`
	Frozen bool           `json:"frozen,omitempty"`
	Pools  map[string]int `json:"pools"`
	Score  *Score         `json:"score,omitempty"`
	Good   int            `json:"good"` // what At calls the score
}

// Follows is the event of a server that has taken over a picture.
type Follows struct {
	Entry uint64 `json:"entry"`
}
