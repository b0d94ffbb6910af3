package multicloud

import (
	"fmt"
	"strconv"
	"strings"

	"faultlab/nodes/replicated"
)

// Client requests and their replies. Any control node accepts these requests.
type (
	// Create requests a new machine, bucket or address. It is applied at most once per ID.
	Create struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Kind   string `json:"kind" doc:"machine, bucket or address."`
		Size   int    `json:"size" doc:"The size."`
		Where  string `json:"where" doc:"A cloud, or any."`
		Single bool   `json:"single" doc:"Makes the resource a singleton: once a new instance has been given work, older instances get none."`
	}
	// Accepted is the reply to Create.
	Accepted struct {
		Resource string `json:"resource" doc:"The name of the resource."`
	}
	// Get requests the state of a resource.
	Get struct {
		Resource string `json:"resource" doc:"The resource."`
	}
	// Is is the reply to Get. If AgeMs is not 0, the control node could not reach a leader, and replied from local state
	// of that age.
	Is struct {
		State      string `json:"state" doc:"making, ready or deleted."`
		Cloud      string `json:"cloud,omitempty" doc:"The cloud that has the resource."`
		Size       int    `json:"size,omitempty" doc:"The size."`
		Generation uint64 `json:"generation,omitempty" doc:"Rises with each change of the resource."`
		AgeMs      int    `json:"age_ms,omitempty" doc:"If the node knows no leader: the age of this information in milliseconds."`
	}
	// Update changes the size of a resource. It is applied at most once per ID. If the field If is not 0, it must equal
	// the resource's current generation.
	Update struct {
		ID       string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Resource string `json:"resource" doc:"The resource."`
		Size     int    `json:"size" doc:"The new size."`
		If       uint64 `json:"if,omitempty" doc:"If not 0, the request is refused unless this is the resource's current generation."`
	}
	// Updated is the reply to Update.
	Updated struct {
		Generation uint64 `json:"generation" doc:"The resource's new generation."`
	}
	// Delete starts the deletion of a resource.
	Delete struct {
		Resource string `json:"resource" doc:"The resource."`
	}
	// Deleting is the reply to Delete.
	Deleting struct{}
	// Bill requests the cost of all instances that may be alive.
	Bill struct{}
	// Owes is the reply to Bill.
	Owes struct {
		Limit int `json:"limit" doc:"The spending limit."`
		AWS   int `json:"aws" doc:"The cost at aws."`
		Azure int `json:"azure" doc:"The cost at azure."`
		GCP   int `json:"gcp" doc:"The cost at gcp."`
	}
)

// Name returns the key that is used to deduplicate retries of the request.
func (b Create) Name() replicated.Once { return replicated.Once{Session: b.ID} }

// Name returns the key that is used to deduplicate retries of the request.
func (b Update) Name() replicated.Once { return replicated.Once{Session: b.ID} }

// Admin requests. Each is safe to repeat, and its reply is replicated.Done.
type (
	// Evacuate moves the unpinned machines out of a cloud, and stops placing unpinned resources there. With Off, it ends
	// the evacuation.
	Evacuate struct {
		Cloud string `json:"cloud" doc:"The cloud."`
		Off   bool   `json:"off,omitempty" doc:"Ends the evacuation."`
	}
	// Trouble starts or ends a fault at a provider. The API stops replying ("outage"), the API throttles most calls
	// ("throttle"), or the quota is halved ("quota").
	Trouble struct {
		What string `json:"what" doc:"outage (the API does not reply), throttle (most calls are throttled) or quota (the quota is halved)."`
		On   bool   `json:"on" doc:"Whether the problem is to be active."`
	}
	// Stray deletes an instance at a provider without the control plane's knowledge. It is applied at most once per ID.
	Stray struct {
		ID string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	}
)

// A Key identifies one generation of a resource. The generation's instance has the key as its tag, such as "r12.3".
type Key struct {
	Resource   uint64 `json:"resource"`
	Generation uint64 `json:"generation"`
}

func (k Key) String() string { return fmt.Sprintf("r%d.%d", k.Resource, k.Generation) }

// KeyOf parses a tag such as "r12.3". A part that is missing or malformed is 0 in the result.
func KeyOf(tag string) (k Key) {
	resource, generation, _ := strings.Cut(tag, ".")
	g, _ := strconv.Atoi(generation)
	return Key{resourceNumber(resource), uint64(g)}
}

// resourceNumber returns the number in a resource name, such as 12 for "r12". It returns 0 for a malformed name.
func resourceNumber(id string) uint64 {
	digits, is := strings.CutPrefix(id, "r")
	n, err := strconv.Atoi(digits)
	if !is || err != nil {
		return 0
	}
	return uint64(n)
}

// Internal requests that the leader and the machines send to the Raft group, and their replies.
type (
	// Work requests work for all running machines of a cloud. The provider sends this message every 0.5 s, so the
	// message also serves as the cloud's heartbeat.
	Work struct {
		Cloud    string `json:"cloud"`
		Machines []Key  `json:"machines"`
	}
	// Try records a create call in the log before the leader makes the call.
	Try struct {
		Key   Key   `json:"key"`
		Tries int   `json:"tries"`           // the number of earlier calls
		Clock int64 `json:"clock,omitempty"` // the leader's clock, in Unix seconds
	}
	// Second is a log entry that advances the replicated clock by 1 s. The leader proposes one per second.
	Second struct {
		After int `json:"after"` // the number of seconds counted before this one
	}
	// Refuse records that a provider has rejected a create call because its quota is full.
	Refuse struct {
		Key Key `json:"key"`
	}
	// Learn records the changes that a provider's listing or reply has revealed.
	Learn struct {
		Cloud string  `json:"cloud"`
		Named []Named `json:"named,omitempty"` // instances that the provider has created, with their names
		Ready []Key   `json:"ready,omitempty"`
		Dead  []Key   `json:"dead,omitempty"` // instances that are still needed, but have disappeared
		Gone  []Key   `json:"gone,omitempty"` // instances marked for deletion that are absent, and cannot appear again
	}
	// Named pairs a generation with the provider's name for its instance.
	Named struct {
		Key  Key    `json:"key"`
		Name string `json:"name"`
	}
	// Report records the leader's assessment of a cloud's health.
	Report struct {
		Cloud string `json:"cloud"`
		Heard uint64 `json:"heard"` // the value of Cloud.Heard on which the assessment is based
		Bad   bool   `json:"bad"`   // the provider's API does not reply
		Lost  bool   `json:"lost"`  // in addition, the cloud's machines do not request work
	}
	// Entered is the reply to an internal request that has been applied.
	Entered struct{}
	// Wanted is a linearizable read of whether the named instance is still needed. The reply is Entered if it is needed,
	// and Unwanted otherwise.
	Wanted struct {
		Key  Key    `json:"key"`
		Name string `json:"name"`
	}
	// Unwanted is the negative reply to Wanted. It is final: the instance will never be needed again.
	Unwanted struct{}
)

// Logged is an event for the lab's checkers. Each control node emits it when it applies a change to the replicated
// state. The field What names the change.
type Logged struct {
	Number     uint64 `json:"number"` // a sequence number, the same on all control nodes
	What       string `json:"what"`
	Key        Key    `json:"key,omitzero"`
	Cloud      string `json:"cloud,omitempty"`
	Size       int    `json:"size,omitempty"`
	Kind       string `json:"kind,omitempty"`
	Where      string `json:"where,omitempty"`
	Single     bool   `json:"single,omitempty"`
	ID         string `json:"id,omitempty"`         // the ID of the Create request
	Cause      string `json:"cause,omitempty"`      // the reason for a new generation
	Name       string `json:"name,omitempty"`       // the provider's name for the instance
	Singles    []Key  `json:"singles,omitempty"`    // the singleton instances that were given work
	Generation uint64 `json:"generation,omitempty"` // unused: Key holds the generation
}

// Values of Logged.What.
const (
	LogCreated   = "created"
	LogPlaced    = "placed" // a new generation was assigned to a cloud
	LogReady     = "ready"
	LogGone      = "gone" // a generation no longer counts against the spending limit
	LogDeleted   = "deleted"
	LogGiven     = "given"     // machines of a cloud were given work
	LogEvacuated = "evacuated" // the evacuation of a cloud started
	LogOpened    = "opened"    // the evacuation of a cloud ended
	LogShort     = "short"     // the spending limit or the quotas prevent a needed generation
)

// Events that a provider emits.
type (
	// Alive reports that a provider has started to create an instance, which costs money from then on.
	Alive struct {
		Cloud    string   `json:"cloud"`
		Instance Instance `json:"instance"`
	}
	// Died reports that an instance was deleted. Why is "asked" for an API call, "stray" for a Stray request, and "term"
	// if the instance expired.
	Died struct {
		Cloud string `json:"cloud"`
		Name  string `json:"name"`
		Why   string `json:"why"`
	}
	// Has is the event that a provider emits when it starts. It lists the provider's instances, and the instances that
	// Stray requests have deleted.
	Has struct {
		Cloud     string     `json:"cloud"`
		Instances []Instance `json:"instances"`
		Strays    []Strayed  `json:"strays,omitempty"`
	}
	// Strayed holds the ID of a Stray request and the name of the instance that it deleted.
	Strayed struct {
		ID   string `json:"id"`
		Name string `json:"name"`
	}
	// Repeated reports a create call for an instance that the provider has already created.
	Repeated struct {
		Cloud string `json:"cloud"`
		Tag   string `json:"tag"`
	}
	// Listed reports that a provider has served a page of a listing, and that another page follows.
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

// requests lists the types of all requests to the Raft group.
var requests = []any{
	Create{}, Get{}, Update{}, Delete{}, Bill{}, Evacuate{}, Work{}, Try{}, Second{}, Refuse{}, Learn{}, Report{}, Wanted{},
}
