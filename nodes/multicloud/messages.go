package multicloud

import (
	"fmt"
	"strconv"
	"strings"

	"faultlab/nodes/replicated"
)

// What clients ask of any control node.
type (
	// Create asks for a machine, a bucket or an address, once for each ID.
	Create struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Kind   string `json:"kind" doc:"machine, bucket or address."`
		Size   int    `json:"size" doc:"The size."`
		Where  string `json:"where" doc:"A cloud, or any."`
		Single bool   `json:"single" doc:"Makes the resource a singleton: once a new instance has been given work, older instances get none."`
	}
	// Accepted answers it.
	Accepted struct {
		Resource string `json:"resource" doc:"The name of the resource."`
	}
	// Get asks how a resource is.
	Get struct {
		Resource string `json:"resource" doc:"The resource."`
	}
	// Is answers it. With an age it is what a control node knew so long ago, since it has heard of no leader.
	Is struct {
		State      string `json:"state" doc:"making, ready or deleted."`
		Cloud      string `json:"cloud,omitempty" doc:"The cloud that has the resource."`
		Size       int    `json:"size,omitempty" doc:"The size."`
		Generation uint64 `json:"generation,omitempty" doc:"Rises with each change of the resource."`
		AgeMs      int    `json:"age_ms,omitempty" doc:"If the node knows no leader: the age of this information in milliseconds."`
	}
	// Update asks for another size, once for each ID; with If only while nothing has changed since that generation.
	Update struct {
		ID       string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Resource string `json:"resource" doc:"The resource."`
		Size     int    `json:"size" doc:"The new size."`
		If       uint64 `json:"if,omitempty" doc:"If not 0, the request is refused unless this is the resource's current generation."`
	}
	// Updated answers it.
	Updated struct {
		Generation uint64 `json:"generation" doc:"The resource's new generation."`
	}
	// Delete asks for the end of a resource.
	Delete struct {
		Resource string `json:"resource" doc:"The resource."`
	}
	// Deleting answers it.
	Deleting struct{}
	// Bill asks what all that may be alive costs.
	Bill struct{}
	// Owes answers it.
	Owes struct {
		Limit int `json:"limit" doc:"The spending limit."`
		AWS   int `json:"aws" doc:"The cost at aws."`
		Azure int `json:"azure" doc:"The cost at azure."`
		GCP   int `json:"gcp" doc:"The cost at gcp."`
	}
)

// Name returns the name under which it is done once.
func (b Create) Name() replicated.Once { return replicated.Once{Session: b.ID} }

// Name returns the name under which it is done once.
func (b Update) Name() replicated.Once { return replicated.Once{Session: b.ID} }

// What an administrator may ask. Each says what is to be, and is answered with replicated.Done.
type (
	// Evacuate has what can move leave a cloud, and nothing come there, or takes that back.
	Evacuate struct {
		Cloud string `json:"cloud" doc:"The cloud."`
		Off   bool   `json:"off,omitempty" doc:"Ends the evacuation."`
	}
	// Trouble is something wrong at a provider: its interface is silent ("outage") or throttles most calls ("throttle"), or its
	// quota is half of what it was ("quota").
	Trouble struct {
		What string `json:"what" doc:"outage (the API does not reply), throttle (most calls are throttled) or quota (the quota is halved)."`
		On   bool   `json:"on" doc:"Whether the problem is to be active."`
	}
	// Stray deletes an instance at a provider by hand, once for each ID.
	Stray struct {
		ID string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	}
)

// A Key is one generation of a resource. Its instance at a provider has it as a tag: r12.3.
type Key struct {
	Resource   uint64 `json:"resource"`
	Generation uint64 `json:"generation"`
}

func (k Key) String() string { return fmt.Sprintf("r%d.%d", k.Resource, k.Generation) }

// KeyOf reads a tag; the zero Key if it is none.
func KeyOf(tag string) (k Key) {
	resource, generation, _ := strings.Cut(tag, ".")
	g, _ := strconv.Atoi(generation)
	return Key{resourceNumber(resource), uint64(g)}
}

// resourceNumber is 12 for r12, and 0 for what is none.
func resourceNumber(id string) uint64 {
	digits, is := strings.CutPrefix(id, "r")
	n, err := strconv.Atoi(digits)
	if !is || err != nil {
		return 0
	}
	return uint64(n)
}

// What control nodes and machines enter in the log.
type (
	// Work is what the machines of a cloud ask for, twice a second.
	Work struct {
		Cloud    string `json:"cloud"`
		Machines []Key  `json:"machines"`
	}
	// Try comes before each call that creates an instance.
	Try struct {
		Key   Key   `json:"key"`
		Tries int   `json:"tries"`           // before this one
		Clock int64 `json:"clock,omitempty"` // the leader's, in Unix seconds
	}
	// Second says that a leader has counted another second.
	Second struct {
		After int `json:"after"` // how many were counted before it
	}
	// Refuse says that a provider has no quota for an instance.
	Refuse struct {
		Key Key `json:"key"`
	}
	// Learn is what a list of a provider, or its reply, shows.
	Learn struct {
		Cloud string  `json:"cloud"`
		Named []Named `json:"named,omitempty"` // the provider has made them, and calls them so
		Ready []Key   `json:"ready,omitempty"`
		Dead  []Key   `json:"dead,omitempty"` // they were there, and are not
		Gone  []Key   `json:"gone,omitempty"` // they were to be deleted, and will surely never be there again
	}
	// Named is an instance with its provider's name for it.
	Named struct {
		Key  Key    `json:"key"`
		Name string `json:"name"`
	}
	// Report is how a cloud seems to be.
	Report struct {
		Cloud string `json:"cloud"`
		Heard uint64 `json:"heard"` // how often its machines had asked for work
		Bad   bool   `json:"bad"`   // its interface is silent
		Lost  bool   `json:"lost"`  // its machines are too
	}
	// Entered answers all of these.
	Entered struct{}
	// Wanted asks whether an instance of that name is wanted. It is answered with Entered if so, and else with Unwanted.
	Wanted struct {
		Key  Key    `json:"key"`
		Name string `json:"name"`
	}
	// Unwanted answers it, and holds for ever.
	Unwanted struct{}
)

// Logged is something that the log says, as each control node tells of it.
type Logged struct {
	Number     uint64 `json:"number"` // rises by one
	What       string `json:"what"`
	Key        Key    `json:"key,omitzero"`
	Cloud      string `json:"cloud,omitempty"`
	Size       int    `json:"size,omitempty"`
	Kind       string `json:"kind,omitempty"`
	Where      string `json:"where,omitempty"`
	Single     bool   `json:"single,omitempty"`
	ID         string `json:"id,omitempty"`         // of a Create
	Cause      string `json:"cause,omitempty"`      // of a new generation
	Name       string `json:"name,omitempty"`       // the provider's
	Singles    []Key  `json:"singles,omitempty"`    // that were given work
	Generation uint64 `json:"generation,omitempty"` // of the resource
}

// What Logged.What may be.
const (
	LogCreated   = "created"
	LogPlaced    = "placed" // a generation, in a cloud
	LogReady     = "ready"
	LogGone      = "gone" // a generation, which is not paid for any more
	LogDeleted   = "deleted"
	LogGiven     = "given"     // work, to machines of a cloud
	LogEvacuated = "evacuated" // a cloud
	LogOpened    = "opened"    // a cloud that was evacuated
	LogShort     = "short"     // the limit or the quotas leave no place for a resource
)

// What a provider tells.
type (
	// Alive is an instance that is paid for from now on.
	Alive struct {
		Cloud    string   `json:"cloud"`
		Instance Instance `json:"instance"`
	}
	// Died is one that was deleted: because somebody asked the interface for it, by hand ("stray"), or since its term was over.
	Died struct {
		Cloud string `json:"cloud"`
		Name  string `json:"name"`
		Why   string `json:"why"`
	}
	// Has is all that a provider has, as it boots, and what was ever deleted there by hand.
	Has struct {
		Cloud     string     `json:"cloud"`
		Instances []Instance `json:"instances"`
		Strays    []Strayed  `json:"strays,omitempty"`
	}
	// Strayed is an instance that was deleted by hand, and the ID of the Stray.
	Strayed struct {
		ID   string `json:"id"`
		Name string `json:"name"`
	}
	// Repeated is a call to create what was there already.
	Repeated struct {
		Cloud string `json:"cloud"`
		Tag   string `json:"tag"`
	}
	// Listed is a list that took several pages.
	Listed struct {
		Cloud string `json:"cloud"`
	}
)

var bodies = []any{
	Accepted{}, Is{}, Updated{}, Deleting{}, Owes{}, Trouble{}, Stray{}, Entered{}, Unwanted{},
	RunInstance{}, InstanceRun{}, DescribeInstances{}, Instances{}, TerminateInstance{}, InstanceTerminated{},
	PutResource{}, DeleteResource{}, GetOperation{}, Operation{}, ListResources{}, Resources{},
	Insert{}, Remove{}, Answered{}, AggregatedList{}, Items{},
	Logged{}, Alive{}, Died{}, Has{}, Repeated{}, Listed{},
}

// requests are all that is asked of the group.
var requests = []any{
	Create{}, Get{}, Update{}, Delete{}, Bill{}, Evacuate{}, Work{}, Try{}, Second{}, Refuse{}, Learn{}, Report{}, Wanted{},
}
