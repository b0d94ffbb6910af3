package controlplane

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Client requests and their replies. A client sends Fleet to a controller, and the other requests to any machine of its
// region.
type (
	// Call requests some units of work from a service.
	Call struct {
		Service string `json:"service" doc:"The service, as REGION/NAME."`
		Units   int    `json:"units" doc:"The amount of work."`
	}
	// Served is the reply to Call. It names the machine that did the work, and the generation of that machine's plan.
	Served struct {
		By   nodes.ID `json:"by" doc:"The machine that did the work."`
		Plan uint64   `json:"plan" doc:"The generation of the plan that this machine follows."`
	}
	// Store appends a value to a volume of the region, at most once for each ID.
	Store struct {
		Volume string `json:"volume" doc:"The volume."`
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Value  string `json:"value" doc:"The value."`
	}
	// Stored is the reply to Store. It gives the value's position, and the epoch of the pair of machines that holds it.
	Stored struct {
		At    int    `json:"at" doc:"The position of the value in the volume."`
		Epoch uint64 `json:"epoch" doc:"The epoch of the pair of machines that holds the volume."`
	}
	// Read requests all values of a volume.
	Read struct {
		Volume string `json:"volume" doc:"The volume."`
	}
	// Values is the reply to Read.
	Values struct {
		Values []string `json:"values" doc:"The values, in order."`
		Epoch  uint64   `json:"epoch" doc:"The epoch of the pair of machines that holds the volume."`
	}
	// Fleet requests a summary of each region. Any controller can answer it.
	Fleet struct{}
	// Seen is the reply to Fleet.
	Seen struct {
		Regions []Summary `json:"regions" doc:"The summaries."`
	}
	// Why requests the reason for a service's newest plan.
	Why struct {
		Service string `json:"service" doc:"The service."`
	}
	// Because is the reply to Why. It gives the cause of the plan and the action that was taken.
	Because struct {
		Cause  string `json:"cause" doc:"The cause of the plan."`
		Remedy string `json:"remedy" doc:"The action that was taken."`
	}
)

// Want sets the desired state of a service. A nonzero value in Want.If makes the request a compare-and-set. That value
// must equal the generation that was assigned to the service's last accepted Want.
type Want struct {
	ID      string   `json:"id,omitempty" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	Service string   `json:"service" doc:"The service, as REGION/NAME."`
	Class   string   `json:"class" doc:"The priority class: gold (high) or bronze (low)."`
	Min     int      `json:"min" doc:"The number of replicas that must be ready at any time."`
	Max     int      `json:"max" doc:"The maximum number of replicas."`
	Size    int      `json:"size" doc:"The capacity of a machine that one replica uses."`
	Volumes []string `json:"volumes" doc:"The service's volumes. A volume is never deleted."`
	If      uint64   `json:"if,omitempty" doc:"If not 0, the request is refused unless this is the service's current generation."`
}

// Wanted is the reply to Want.
type Wanted struct {
	Generation uint64 `json:"generation" doc:"The service's new generation."`
}

// Name returns the key by which retries of the request are deduplicated.
func (w Want) Name() replicated.Once { return replicated.Once{Session: w.ID} }

// Admin requests, in addition to those that every Raft group accepts. Drain, Drill and Switch are answered with
// replicated.Done once they have taken effect. Wear is answered immediately.
type (
	// Drain empties a machine and keeps it out of use. With Off, it ends the drain.
	Drain struct {
		Machine nodes.ID `json:"machine" doc:"The machine."`
		Off     bool     `json:"off,omitempty" doc:"Ends the drain."`
		// Seen keeps a delayed request from starting a drain again after its end.
		Seen uint64 `json:"seen,omitempty" doc:"If not 0, no drain starts if a drain of the machine has ended after this generation. A controller fills it in."`
	}
	// Drill requests a test restart of one replica of a service. Requests with the same ID cause only one restart.
	Drill struct {
		Service string `json:"service" doc:"The service."`
		ID      string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	}
	// Switch turns a mode of a region on or off. The mode "mute" drops the region's telemetry, "freeze" stops its
	// automation, and "shadow" runs a second scaling policy whose decisions are only reported.
	Switch struct {
		Region string `json:"region" doc:"The region."`
		What   string `json:"what" doc:"The mode: mute drops telemetry, freeze stops automation, and shadow lets another scaling policy report its decisions."`
		On     bool   `json:"on" doc:"Whether the mode is to be on."`
	}
	// Wear starts a simulated memory failure on machines: their memory errors rise until they die. The machine that
	// receives the request forwards it to the other listed machines.
	Wear struct {
		Machines []nodes.ID `json:"machines" doc:"The machines."`
		Drain    bool       `json:"drain,omitempty" doc:"Also drains the machines."`
	}
)

// A Summary is the status of a region. The region's leader sends it to all other controllers once per second.
type Summary struct {
	Region string `json:"region" doc:"The region."`
	Up     int    `json:"up" doc:"The number of machines that are up."`
	Load   int    `json:"load" doc:"The load, in percent of the replicas' capacity."`
	Free   int    `json:"free" doc:"The free capacity of all machines."`
	Fits   int    `json:"fits" doc:"The size of the largest replica for which a machine has room."`
	Watts  int    `json:"watts" doc:"The power that the machines use."`
	AgeMs  int    `json:"age_ms" doc:"The age of the summary in milliseconds."`

	Serial uint64 `json:"serial,omitempty" doc:"Orders summaries between controllers. Clients get 0."`
}

// A Plan assigns the replicas and volumes of a service to machines.
type Plan struct {
	Service    string     `json:"service" doc:"The service."`
	Generation uint64     `json:"generation" doc:"Rises with each plan of the service."`
	Min        int        `json:"min" doc:"The number of replicas that must be ready at any time."`
	Target     int        `json:"target" doc:"The desired number of replicas."`
	Replicas   []nodes.ID `json:"replicas" doc:"The machines that run a replica."`
	Leaving    []nodes.ID `json:"leaving" doc:"The machines that keep serving until they get permission to stop."`
	Volumes    []Volume   `json:"volumes" doc:"The service's volumes."`
	Elsewhere  string     `json:"elsewhere" doc:"The region that helps to serve the load, if any."`
	Cause      string     `json:"cause" doc:"The cause of the plan."`
	Remedy     string     `json:"remedy" doc:"The action that the plan takes."`
	Decision   string     `json:"decision" doc:"If the cause is load, the scaling decision that set the target."`
}

// A Volume is the placement of an append-only list on a pair of machines. Each new pair gets a higher epoch.
type Volume struct {
	Name    string     `json:"name" doc:"The name of the volume."`
	Epoch   uint64     `json:"epoch" doc:"Rises with each new pair of machines."`
	Pair    []nodes.ID `json:"pair" doc:"The two machines that hold a copy."`
	From    nodes.ID   `json:"from" doc:"The machine from which the volume is being copied to the pair. The volume is not served until this is empty."`
	Base    uint64     `json:"base" doc:"The last epoch in which the volume was served."`
	Holders []nodes.ID `json:"holders" doc:"The machines that have the whole volume as of that epoch."`
}

// Requests that a region's leader proposes on its own. The reply is Entered, or replicated.Refused if Begin or Grant is
// not allowed.
type (
	// Scale sets how many replicas a service should have.
	Scale struct {
		Service  string `json:"service"`
		Replicas int    `json:"replicas"`
		Decision string `json:"decision"` // the Name of the Decided event behind this request
	}
	// Begin starts the repair of a machine.
	Begin struct {
		Machine nodes.ID `json:"machine"`
		Symptom string   `json:"symptom"`
		Remedy  string   `json:"remedy"`
		Clock   int64    `json:"clock"` // see state.Clock
	}
	// End ends the repair with the given number, and records whether it succeeded.
	End struct {
		Number uint64 `json:"number"`
		OK     bool   `json:"ok"`
		Clock  int64  `json:"clock"`
		// Cancelled means that an administrator has ended the repair's drain. The circuit breaker ignores such a repair.
		Cancelled bool `json:"cancelled,omitempty"`
	}
	// Blame is a request to open an incident. If the field Over is true, it closes the incident instead.
	Blame struct {
		Cause   string `json:"cause"` // a machine, a controller, a rack, a link, or the region
		Symptom string `json:"symptom"`
		Over    bool   `json:"over,omitempty"`
	}
	// Settle records that both machines of a volume's pair have a full copy.
	Settle struct {
		Service string `json:"service"`
		Volume  string `json:"volume"`
		Epoch   uint64 `json:"epoch"`
	}
	// Grant lets a machine stop its replica of a service.
	Grant struct {
		Service string   `json:"service"`
		Machine nodes.ID `json:"machine"`
		Number  uint64   `json:"number"` // the number that the machine gave its request
		Others  int      `json:"others"` // the number of other replicas that were ready after the request
		After   uint64   `json:"after"`  // the Number of the previous grant, which has expired
		Drill   string   `json:"drill,omitempty"`
	}
	// Delete deletes the plans of a service whose generation is less than Before.
	Delete struct {
		Service string `json:"service"`
		Before  uint64 `json:"before"`
	}
	// Learn updates the region's failure prediction model with the outcome of one prediction.
	Learn struct {
		Machine nodes.ID `json:"machine"` // the machine that was predicted to fail
		Errors  []int    `json:"errors"`  // the readings on which the prediction was based
		Died    bool     `json:"died"`
	}
	// Help sets the overflow region, which runs the replicas of a service that do not fit here. An empty Region ends the
	// overflow.
	Help struct {
		Service string `json:"service"`
		Region  string `json:"region"`
	}
	// Lend is sent to the overflow region, and makes it run replicas of a service. The request expires unless it is
	// renewed.
	Lend struct {
		Want Want `json:"want"`
	}
	// Expire removes the replicas that a region runs for another region's service. It has no effect if the other region
	// renewed its Lend request after the leader proposed Expire.
	Expire struct {
		Service string `json:"service"`
		Renewed uint64 `json:"renewed"`
	}
	// Entered is the reply to a controller's proposal that was accepted. It holds the region's latest plan generation.
	Entered struct {
		Generation uint64 `json:"generation"`
	}
)

// findVolume queries whether a volume exists in a region, or is listed in a Want there. The reply is Entered or
// replicated.Refused.
type findVolume struct {
	Volume string `json:"volume"`
}

// findGeneration queries a region's latest generation. The reply is Entered.
type findGeneration struct{}

// Lost is a request for the current placement plans. A machine sends it after starting with an empty disk. The machine
// cannot know whether it had another disk before, so the controllers determine whether it has lost volumes.
type Lost struct {
	ID      string   `json:"id"`
	Machine nodes.ID `json:"machine"`
	Disk    uint64   `json:"disk,omitempty,string"` // identifies the empty disk; 0 in the logs of earlier releases
}

// Name returns the key by which retries of the request are deduplicated.
func (l Lost) Name() replicated.Once { return replicated.Once{Session: l.ID} }

// Plans is the reply to Lost. It holds the newest plan of each service in the region.
type Plans struct {
	Plans []Plan `json:"plans"`
}

// Messages that controllers exchange with machines and with each other.
type (
	// Enact delivers a plan to a machine.
	Enact struct {
		Plan Plan `json:"plan" doc:"The plan."`
	}
	// Confirm is the reply to Enact. It gives the generation of the machine's current plan.
	Confirm struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Report is the telemetry that a machine sends to all controllers of its region twice per second.
	Report struct {
		Asked   []Load     `json:"asked"`  // the load since the last report
		Ready   []string   `json:"ready"`  // the services that have a ready replica on the machine
		Stuck   []string   `json:"stuck"`  // the services whose replica hangs during its start
		Errors  int        `json:"errors"` // corrected memory errors since the last report
		Watts   int        `json:"watts"`
		Alarms  []nodes.ID `json:"alarms"`           // peers that reply late or not at all
		Volumes int        `json:"volumes"`          // the number of volume copies on the machine
		Serial  uint64     `json:"serial,omitempty"` // orders the machine's reports
	}
	// Load is the amount of work that clients have requested from a service through one machine. It includes calls that
	// the machine forwarded to other machines.
	Load struct {
		Service string `json:"service"`
		Units   int    `json:"units"`
	}
	// Silent lists the machines from which a controller gets no reports. It is sent to the region's other controllers.
	Silent struct {
		Machines []nodes.ID `json:"machines"`
		Serial   uint64     `json:"serial,omitempty"` // orders the controller's messages
	}
	// Leave requests the leader's permission for a machine to stop a replica.
	Leave struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
		Drill   string `json:"drill,omitempty"`
	}
	// Left is the reply to Leave. It gives the permission, which expires Grace after the request.
	Left struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
	}
	// AreYouReady queries whether a machine has a ready replica of a service.
	AreYouReady struct {
		Service string   `json:"service"`
		For     nodes.ID `json:"for"`
		Number  uint64   `json:"number"` // the Number of the Leave that caused the query
	}
	// Ready is the reply to AreYouReady. A machine without a ready replica does not reply.
	Ready struct {
		Service string   `json:"service"`
		For     nodes.ID `json:"for"`
		Number  uint64   `json:"number"`
	}
	// Restart makes a machine restart its stuck replicas. If Drill is set, the machine restarts its ready replica of
	// Service instead.
	Restart struct {
		Service string `json:"service,omitempty"`
		Drill   string `json:"drill,omitempty"`
	}
	// Have notifies the controllers that a machine has a full copy of a volume in an epoch.
	Have struct {
		Service string `json:"service"`
		Volume  string `json:"volume"`
		Epoch   uint64 `json:"epoch"`
	}
)

// Messages between machines.
type (
	// Pass forwards a client request to another machine.
	Pass struct {
		Number uint64 `json:"number"` // the sender's number for the request
		Hops   int    `json:"hops"`
		Call   *Call  `json:"call,omitempty"`
		Store  *Store `json:"store,omitempty"`
		Read   *Read  `json:"read,omitempty"`
	}
	// Passed is the reply to Pass. Why is not empty if the request failed.
	Passed struct {
		Number uint64  `json:"number"`
		Why    string  `json:"why,omitempty"`
		Final  bool    `json:"final,omitempty"` // no retry can succeed
		Served *Served `json:"served,omitempty"`
		Stored *Stored `json:"stored,omitempty"`
		Values *Values `json:"values,omitempty"`
	}
	// Mirror sends the second machine of a pair the items of a volume that it may lack. Without items, it only checks
	// that the receiver is still the second machine in this epoch.
	Mirror struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"`
		Number uint64 `json:"number"` // increases with each Mirror of the volume
		After  int    `json:"after"`  // the number of items that precede More
		More   []Item `json:"more"`
	}
	// Mirrored is the reply to Mirror. Has is the number of items on the second machine's disk.
	Mirrored struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"`
		Number uint64 `json:"number"`
		Has    int    `json:"has"`
	}
	// Fetch requests a copy of a volume that is moving to a new pair in the given epoch.
	Fetch struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"`
	}
	// Copy is the reply to Fetch. It is also the form in which a machine stores a volume.
	Copy struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"` // the epoch for which the copy is valid
		Base   uint64 `json:"base"`  // the last epoch in which the volume was served when the copy was made
		Items  []Item `json:"items"`
	}
	// Item is one value of a volume, with the ID of the Store that appended it.
	Item struct {
		ID    string `json:"id"`
		Value string `json:"value"`
	}
)
