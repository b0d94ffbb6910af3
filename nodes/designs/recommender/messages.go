package recommender

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// User requests and their replies. A user sends them to any node of the user's region.
type (
	// Recommend requests the items to show to a user.
	Recommend struct {
		User string `json:"user" doc:"The user, as REGION/NAME."`
	}
	// Recommended is the reply to Recommend.
	Recommended struct{ Shown }
	// Shown holds the items of a recommendation, and the inputs from which they were computed. The items are the model's
	// top-ranked ones, best first, followed by one random item.
	Shown struct {
		Items   []int  `json:"items" doc:"The four best items by the model, the best first, and one random item."`
		AsOf    int    `json:"as_of" doc:"The position of the region's log from which the items were computed."`
		Model   string `json:"model" doc:"The hash of the model, or popular for the most popular items."`
		Variant string `json:"variant,omitempty" doc:"The user's variant, as EXPERIMENT/NAME."`
		Table   int    `json:"table" doc:"The version of the popularity table."`
	}
	// Seen reports an exposure: a user was shown some items. Like a Click, it is deduplicated by its session and
	// sequence number.
	Seen struct {
		replicated.Once
		User string `json:"user" doc:"The user, as REGION/NAME."`
		Shown
		AtMs int `json:"at_ms" doc:"The time of the event by the user's clock, in milliseconds."`
	}
	// Click reports that a user clicked an item.
	Click struct {
		replicated.Once
		User string `json:"user" doc:"The user, as REGION/NAME."`
		Item int    `json:"item" doc:"The item."`
		Seen int    `json:"seen" doc:"The position of the event that showed the item."`
		AtMs int    `json:"at_ms" doc:"The time of the event by the user's clock, in milliseconds."`
	}
	// Taken is the reply to Seen and Click. It confirms that the event is committed to the region's log.
	Taken struct {
		Position int `json:"position" doc:"The position of the event in the region's log."`
	}
)

// Requests of analysts and administrators, and their replies.
type (
	// Log requests one page of a region's events, starting after a position.
	Log struct {
		Region string `json:"region" doc:"The region."`
		After  int    `json:"after" doc:"The reply starts after this position."`
	}
	// Entries is the reply to Log.
	Entries struct {
		Entries []Entry `json:"entries" doc:"The events, in order."`
		Last    int     `json:"last" doc:"The last position of the log."`
	}
	// An Entry is one event in a region's log. Exactly one of Seen and Click is set.
	Entry struct {
		Position int    `json:"position" doc:"The position of the event."`
		Seen     *Seen  `json:"seen,omitempty" doc:"The event, if it is an exposure."`
		Click    *Click `json:"click,omitempty" doc:"The event, if it is a click."`
	}
	// Report requests the results of an experiment so far.
	Report struct {
		Experiment string `json:"experiment" doc:"The experiment."`
	}
	// Reported is the reply to Report. Users, Exposures and Clicks have one element per variant.
	Reported struct {
		AsOf      []int  `json:"as_of" doc:"The position in each region's log up to which events are counted."`
		Users     []int  `json:"users" doc:"The number of users, for each variant."`
		Exposures []int  `json:"exposures" doc:"The number of exposures, for each variant."`
		Clicks    []int  `json:"clicks" doc:"The number of clicks, for each variant."`
		Verdict   string `json:"verdict" doc:"The better variant, draw, or unsound if the users are not split as configured."`
	}
	// Train queues a training job, which starts without waiting for the usual interval.
	Train struct {
		replicated.Once
	}
	// Offer uploads a model that was trained elsewhere. The model is validated like any other.
	Offer struct {
		replicated.Once
		Model Model `json:"model" doc:"1808 numbers: 8 factors for each of 200 items, the items' biases, and a weight for each of 8 popularity levels."`
	}
	// Offered is the reply to Offer.
	Offered struct {
		Model string `json:"model" doc:"The hash of the model."`
	}
	// Promote makes a validated model the current one, which serves all users who are not in an experiment.
	Promote struct {
		replicated.Once
		Model string `json:"model" doc:"The hash of the model."`
	}
	// Rollback permanently withdraws the current model. The previous model becomes current again.
	Rollback struct {
		replicated.Once
	}
	// RolledBack is the reply to Rollback.
	RolledBack struct {
		Model string `json:"model" doc:"The model that was withdrawn. It is empty if no model served."`
	}
	// Experiment starts or ends an A/B experiment.
	Experiment struct {
		replicated.Once
		Name     string    `json:"name" doc:"The name of the experiment."`
		Variants []Variant `json:"variants,omitempty" doc:"The two variants."`
		End      bool      `json:"end,omitempty" doc:"Ends the experiment."`
	}
	// A Variant is one arm of an experiment: a model, and the share of users who get it.
	Variant struct {
		Name    string `json:"name" doc:"The name of the variant."`
		Model   string `json:"model,omitempty" doc:"The hash of a model, or popular. Empty means the model that serves all other users."`
		Buckets int    `json:"buckets" doc:"The variant's share of the 1000 buckets of users."`
	}
)

// Internal requests to the Raft groups, messages between nodes, and their replies.
type (
	// Tally requests a region's statistics for the variants of an experiment.
	Tally struct {
		Experiment string   `json:"experiment"`
		Variants   []string `json:"variants"`
	}
	// Tallied is the reply to Tally.
	Tallied struct {
		Position int    `json:"position"`
		Sides    []Side `json:"sides"`
	}
	// Follow requests the registry's state, unless the registry is still at the position Since.
	Follow struct {
		Since int      `json:"since"`
		Has   []string `json:"has"` // the hashes of the models that the sender has
	}
	// News is the reply to Follow. Only Position is set if the registry has not changed.
	News struct {
		Position int              `json:"position"`
		Current  string           `json:"current"` // the hash of the current model
		Serve    []string         `json:"serve"`   // the hashes of all models that may be served
		Models   map[string]Model `json:"models"`  // the models in Serve that the sender lacks
		Table    Table            `json:"table"`
		Version  int              `json:"version"` // the version of Table
		Running  []Running        `json:"running"`
		Past     []Running        `json:"past,omitempty"`
	}
	// Begin is the log entry that starts a job.
	Begin struct{ Job }
	// PassOn is the log entry that reassigns a job to another trainer, under the next epoch.
	PassOn struct {
		Number  int      `json:"number"`
		Epoch   int      `json:"epoch"`
		Trainer nodes.ID `json:"trainer"`
	}
	// Finish is the log entry that ends a job, with the model and its validation result.
	Finish struct {
		Number int   `json:"number"`
		Epoch  int   `json:"epoch"`
		Model  Model `json:"model"`
		Proof
	}
	// Proof is the result of validating a model on the held-out rows of one region, or of all regions.
	Proof struct {
		Rows   int     `json:"rows"` // the number of held-out rows
		Misses float64 `json:"misses"`
		Before float64 `json:"before"` // the squared error of the previous model; Misses is that of the new one
		Sums   []Sum   `json:"sums"`   // the checksum of each region's rows
		Table  Table   `json:"clicks"`
	}
	// Assign gives a job to its trainer.
	Assign struct {
		Job
		Model  Model   `json:"model"` // the uploaded model to validate, or nil to train a new model
		Old    Model   `json:"old"`   // the model to compare with, or nil if there is none
		Tables []Table `json:"tables"`
	}
	// Busy is a trainer's heartbeat to the leader of the registry.
	Busy struct {
		Number int `json:"number"`
		Epoch  int `json:"epoch"`
	}
	// A Turn identifies one round of a job, in the epoch of one trainer.
	Turn struct {
		Number int `json:"number"`
		Epoch  int `json:"epoch"`
		Round  int `json:"round"`
	}
	// Work requests that a node train a model on its region's rows. After the last round, it requests validation
	// instead.
	Work struct {
		Turn
		Region int     `json:"region"`
		Last   int     `json:"last"` // the last log position to read
		Tables []Table `json:"tables"`
		Model  Model   `json:"model"`
		Old    Model   `json:"old,omitempty"`
	}
	// Worked is the reply to Work. It has the updated model, or the validation result.
	Worked struct {
		Turn
		Region int   `json:"region"`
		Model  Model `json:"model,omitempty"`
		Proof
	}
)

// Recorded is the event that each member of the registry emits for a change of the registry's state.
type Recorded struct {
	Position int      `json:"position"`
	What     string   `json:"what"`            // "begun", "passed-on", "model", "failed", "promoted", "withdrawn", "experiment", "ended"
	Job      *Job     `json:"job,omitempty"`   // the job that started, was reassigned or ended
	Model    string   `json:"model,omitempty"` // the hash of the model
	Proof    *Proof   `json:"proof,omitempty"`
	Running  *Running `json:"running,omitempty"`
	Serves   string   `json:"serves,omitempty"` // the current model after this change
}
