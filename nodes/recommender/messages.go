package recommender

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What users ask, of any node of their region, and are answered.
type (
	// Recommend asks what to show a user.
	Recommend struct {
		User string `json:"user" doc:"The user, as REGION/NAME."`
	}
	// Recommended answers it.
	Recommended struct{ Shown }
	// Shown is what a user sees, and where it comes from: the best items by a model, the first one first, and one at random.
	Shown struct {
		Items   []int  `json:"items" doc:"The four best items by the model, the best first, and one random item."`
		AsOf    int    `json:"as_of" doc:"The position of the region's log from which the items were computed."`
		Model   string `json:"model" doc:"The hash of the model, or popular for the most popular items."`
		Variant string `json:"variant,omitempty" doc:"The user's variant, as EXPERIMENT/NAME."`
		Table   int    `json:"table" doc:"The version of the popularity table."`
	}
	// Seen reports that a user was shown something. As each event it counts once for each session and number.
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
	// Taken answers both: the event stands in the log.
	Taken struct {
		Position int `json:"position" doc:"The position of the event in the region's log."`
	}
)

// What analysts and administrators ask.
type (
	// Log asks for the events of a region after a position, the first ones.
	Log struct {
		Region string `json:"region" doc:"The region."`
		After  int    `json:"after" doc:"The reply starts after this position."`
	}
	// Entries answers it.
	Entries struct {
		Entries []Entry `json:"entries" doc:"The events, in order."`
		Last    int     `json:"last" doc:"The last position of the log."`
	}
	// An Entry is an event in a log: the one or the other.
	Entry struct {
		Position int    `json:"position" doc:"The position of the event."`
		Seen     *Seen  `json:"seen,omitempty" doc:"The event, if it is an exposure."`
		Click    *Click `json:"click,omitempty" doc:"The event, if it is a click."`
	}
	// Report asks how an experiment goes.
	Report struct {
		Experiment string `json:"experiment" doc:"The experiment."`
	}
	// Reported answers it, with a number for each variant.
	Reported struct {
		AsOf      []int  `json:"as_of" doc:"The position in each region's log up to which events are counted."`
		Users     []int  `json:"users" doc:"The number of users, for each variant."`
		Exposures []int  `json:"exposures" doc:"The number of exposures, for each variant."`
		Clicks    []int  `json:"clicks" doc:"The number of clicks, for each variant."`
		Verdict   string `json:"verdict" doc:"The better variant, draw, or unsound if the users are not split as configured."`
	}
	// Train asks for a job now.
	Train struct {
		replicated.Once
	}
	// Offer gives a model that was made elsewhere, which is tested like any other.
	Offer struct {
		replicated.Once
		Model Model `json:"model" doc:"1808 numbers: 8 factors for each of 200 items, the items' biases, and a weight for each of 8 popularity levels."`
	}
	// Offered answers it.
	Offered struct {
		Model string `json:"model" doc:"The hash of the model."`
	}
	// Promote has a model serve all who are in no experiment.
	Promote struct {
		replicated.Once
		Model string `json:"model" doc:"The hash of the model."`
	}
	// Rollback takes the model that serves out of service for ever, and gives its place to the one before.
	Rollback struct {
		replicated.Once
	}
	// RolledBack answers it.
	RolledBack struct {
		Model string `json:"model" doc:"The model that was withdrawn. It is empty if no model served."`
	}
	// Experiment begins an experiment, or ends it.
	Experiment struct {
		replicated.Once
		Name     string    `json:"name" doc:"The name of the experiment."`
		Variants []Variant `json:"variants,omitempty" doc:"The two variants."`
		End      bool      `json:"end,omitempty" doc:"Ends the experiment."`
	}
	// A Variant is what some users get.
	Variant struct {
		Name    string `json:"name" doc:"The name of the variant."`
		Model   string `json:"model,omitempty" doc:"The hash of a model, or popular. Empty means the model that serves all other users."`
		Buckets int    `json:"buckets" doc:"The variant's share of the 1000 buckets of users."`
	}
)

// What nodes ask groups, and each other.
type (
	// Tally asks a region what an experiment comes to there.
	Tally struct {
		Experiment string   `json:"experiment"`
		Variants   []string `json:"variants"`
	}
	// Tallied answers it.
	Tallied struct {
		Position int    `json:"position"`
		Sides    []Side `json:"sides"`
	}
	// Follow asks the registry what has changed since a position.
	Follow struct {
		Since int      `json:"since"`
		Has   []string `json:"has"` // models
	}
	// News answers it.
	News struct {
		Position int              `json:"position"`
		Current  string           `json:"current"` // the model that serves
		Serve    []string         `json:"serve"`   // all that may
		Models   map[string]Model `json:"models"`  // those of them that whoever asks lacks
		Table    Table            `json:"table"`
		Version  int              `json:"version"` // of the table
		Running  []Running        `json:"running"`
		Past     []Running        `json:"past,omitempty"`
	}
	// Begin is the entry that begins a job.
	Begin struct{ Job }
	// PassOn gives a job to another trainer.
	PassOn struct {
		Number  int      `json:"number"`
		Epoch   int      `json:"epoch"`
		Trainer nodes.ID `json:"trainer"`
	}
	// Finish ends a job.
	Finish struct {
		Number int   `json:"number"`
		Epoch  int   `json:"epoch"`
		Model  Model `json:"model"`
		Proof
	}
	// Proof is what the rows of all regions say of a model.
	Proof struct {
		Rows   int     `json:"rows"` // on which it was tested, and had not seen
		Misses float64 `json:"misses"`
		Before float64 `json:"before"` // the misses of the one that serves
		Sums   []Sum   `json:"sums"`   // over the rows of each region
		Table  Table   `json:"clicks"`
	}
	// Assign gives a job to its trainer.
	Assign struct {
		Job
		Model  Model   `json:"model"` // that was offered; nil: one is to be trained
		Old    Model   `json:"old"`   // that serves; nil: none does
		Tables []Table `json:"tables"`
	}
	// Busy tells the leader of the registry that a trainer is at work.
	Busy struct {
		Number int `json:"number"`
		Epoch  int `json:"epoch"`
	}
	// A Turn is a round of a job, as one of its trainers has it.
	Turn struct {
		Number int `json:"number"`
		Epoch  int `json:"epoch"`
		Round  int `json:"round"`
	}
	// Work asks a node to have a model learn from the rows of its region; after the last round, to test it.
	Work struct {
		Turn
		Region int     `json:"region"`
		Last   int     `json:"last"` // position of the log
		Tables []Table `json:"tables"`
		Model  Model   `json:"model"`
		Old    Model   `json:"old,omitempty"`
	}
	// Worked answers it.
	Worked struct {
		Turn
		Region int   `json:"region"`
		Model  Model `json:"model,omitempty"`
		Proof
	}
)

// Recorded is the event that tells of an entry of the registry.
type Recorded struct {
	Position int      `json:"position"`
	What     string   `json:"what"`            // "begun", "passed-on", "model", "failed", "promoted", "withdrawn", "experiment", "ended"
	Job      *Job     `json:"job,omitempty"`   // that is begun, passed on, or ended with a model
	Model    string   `json:"model,omitempty"` // by its hash
	Proof    *Proof   `json:"proof,omitempty"`
	Running  *Running `json:"running,omitempty"`
	Serves   string   `json:"serves,omitempty"` // the model that serves from then on
}
