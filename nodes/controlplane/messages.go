package controlplane

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What clients ask of any machine of their region.
type (
	// Call asks a service for so many units of work.
	Call struct {
		Service string `json:"service" doc:"The service, as REGION/NAME."`
		Units   int    `json:"units" doc:"The amount of work."`
	}
	// Served answers it: who did it, and the generation of the plan that this machine goes by.
	Served struct {
		By   nodes.ID `json:"by" doc:"The machine that did the work."`
		Plan uint64   `json:"plan" doc:"The generation of the plan that this machine follows."`
	}
	// Store adds a value to a volume of the region, once for each ID.
	Store struct {
		Volume string `json:"volume" doc:"The volume."`
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Value  string `json:"value" doc:"The value."`
	}
	// Stored answers it with the value's place, and the epoch of the pair that has it.
	Stored struct {
		At    int    `json:"at" doc:"The position of the value in the volume."`
		Epoch uint64 `json:"epoch" doc:"The epoch of the pair of machines that holds the volume."`
	}
	// Read asks for all values of a volume.
	Read struct {
		Volume string `json:"volume" doc:"The volume."`
	}
	// Values answers it.
	Values struct {
		Values []string `json:"values" doc:"The values, in order."`
		Epoch  uint64   `json:"epoch" doc:"The epoch of the pair of machines that holds the volume."`
	}
	// Fleet asks how the regions are. Any controller knows.
	Fleet struct{}
	// Seen answers it.
	Seen struct {
		Regions []Summary `json:"regions" doc:"The summaries."`
	}
	// Why asks for the reason of a service's newest plan.
	Why struct {
		Service string `json:"service" doc:"The service."`
	}
	// Because answers it: what was the cause, and what was done about it.
	Because struct {
		Cause  string `json:"cause" doc:"The cause of the plan."`
		Remedy string `json:"remedy" doc:"The action that was taken."`
	}
)

// Want says what is to run of a service. With If it is taken only if nobody has wanted anything else since that generation.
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

// Wanted answers it.
type Wanted struct {
	Generation uint64 `json:"generation" doc:"The service's new generation."`
}

// Name returns the name under which it is done once.
func (w Want) Name() replicated.Once { return replicated.Once{Session: w.ID} }

// What an administrator may ask, beside what can be asked of any group. Each says what is to be, and is answered with
// replicated.Done once it is so.
type (
	// Drain has a machine emptied and left alone, or takes that back.
	Drain struct {
		Machine nodes.ID `json:"machine" doc:"The machine."`
		Off     bool     `json:"off,omitempty" doc:"Ends the drain."`
	}
	// Drill has a replica of a service stopped and started again, once for each ID.
	Drill struct {
		Service string `json:"service" doc:"The service."`
		ID      string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
	}
	// Switch turns something of a region on or off: "mute" loses its telemetry, "freeze" stops its automation, and "shadow" has
	// another policy of scaling say what it would do.
	Switch struct {
		Region string `json:"region" doc:"The region."`
		What   string `json:"what" doc:"The mode: mute drops telemetry, freeze stops automation, and shadow lets another scaling policy report its decisions."`
		On     bool   `json:"on" doc:"Whether the mode is to be on."`
	}
	// Wear has machines begin to wear out. Any of them tells the others.
	Wear struct {
		Machines []nodes.ID `json:"machines" doc:"The machines."`
		Drain    bool       `json:"drain,omitempty" doc:"Also drains the machines."`
	}
)

// A Summary is how a region is, as its leader tells the others every second.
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

// A Plan says where a service runs.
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

// A Volume has two copies. Each pair of machines that holds it is an epoch of its own.
type Volume struct {
	Name    string     `json:"name" doc:"The name of the volume."`
	Epoch   uint64     `json:"epoch" doc:"Rises with each new pair of machines."`
	Pair    []nodes.ID `json:"pair" doc:"The two machines that hold a copy."`
	From    nodes.ID   `json:"from" doc:"The machine from which the volume is being copied to the pair. The volume is not served until this is empty."`
	Base    uint64     `json:"base" doc:"The last epoch in which the volume was served."`
	Holders []nodes.ID `json:"holders" doc:"The machines that have the whole volume as of that epoch."`
}

// What the leader of a region enters in its log by itself. All are answered with Entered.
type (
	// Scale sets how many replicas a service should have.
	Scale struct {
		Service  string `json:"service"`
		Replicas int    `json:"replicas"`
		Decision string `json:"decision"` // the one that a Decided tells of
	}
	// Begin starts the repair of a machine.
	Begin struct {
		Machine nodes.ID `json:"machine"`
		Symptom string   `json:"symptom"`
		Remedy  string   `json:"remedy"`
		Clock   int64    `json:"clock"` // see state.Clock
	}
	// End ends it.
	End struct {
		Number uint64 `json:"number"`
		OK     bool   `json:"ok"`
		Clock  int64  `json:"clock"`
	}
	// Blame opens an incident, or closes it.
	Blame struct {
		Cause   string `json:"cause"` // a machine, a rack, a link, or the region
		Symptom string `json:"symptom"`
		Over    bool   `json:"over,omitempty"`
	}
	// Settle says that both machines of a volume's pair have all of it.
	Settle struct {
		Service string `json:"service"`
		Volume  string `json:"volume"`
		Epoch   uint64 `json:"epoch"`
	}
	// Grant lets a machine stop its replica of a service.
	Grant struct {
		Service string   `json:"service"`
		Machine nodes.ID `json:"machine"`
		Number  uint64   `json:"number"` // the machine's own, of its request
		Others  int      `json:"others"` // replicas that were ready when it was asked for
		After   uint64   `json:"after"`  // the last grant, which can be used no more
		Drill   string   `json:"drill,omitempty"`
	}
	// Delete deletes the plans of a service before a generation.
	Delete struct {
		Service string `json:"service"`
		Before  uint64 `json:"before"`
	}
	// Learn has the region know better what tells worn machines from others.
	Learn struct {
		Machine nodes.ID `json:"machine"` // that was taken for worn
		Errors  []int    `json:"errors"`  // by which it was
		Died    bool     `json:"died"`
	}
	// Help has another region run replicas of a service that this one has no room for; "" ends it.
	Help struct {
		Service string `json:"service"`
		Region  string `json:"region"`
	}
	// Lend is asked of that region, again and again: it ends unless it is renewed.
	Lend struct {
		Want Want `json:"want"`
	}
	// Expire ends what was lent, and not renewed since.
	Expire struct {
		Service string `json:"service"`
		Renewed uint64 `json:"renewed"`
	}
	// Entered answers all of them.
	Entered struct {
		Generation uint64 `json:"generation"`
	}
)

// findVolume asks a region whether it has or wants a volume. The reply is Entered or replicated.Refused.
type findVolume struct {
	Volume string `json:"volume"`
}

// Lost is the request of a machine with an empty disk, before it does anything else. The machine cannot know whether it
// had another disk before.
type Lost struct {
	ID      string   `json:"id"`
	Machine nodes.ID `json:"machine"`
	Disk    uint64   `json:"disk,omitempty,string"` // identifies the empty disk; 0 in the logs of earlier releases
}

// Name returns the name under which it is done once.
func (l Lost) Name() replicated.Once { return replicated.Once{Session: l.ID} }

// Plans answers it: all newest plans of the region.
type Plans struct {
	Plans []Plan `json:"plans"`
}

// What controllers and machines tell each other.
type (
	// Enact brings a plan to a machine.
	Enact struct {
		Plan Plan `json:"plan" doc:"The plan."`
	}
	// Confirm answers it with the generation that the machine goes by.
	Confirm struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Report is what a machine tells all controllers of its region twice a second.
	Report struct {
		Asked   []Load     `json:"asked"`  // since the last report
		Ready   []string   `json:"ready"`  // services that it has a ready replica of
		Stuck   []string   `json:"stuck"`  // services whose replica should be ready, and is not
		Errors  int        `json:"errors"` // of its memory, corrected
		Watts   int        `json:"watts"`
		Alarms  []nodes.ID `json:"alarms"`           // machines that answer it late or not at all
		Volumes int        `json:"volumes"`          // that it holds
		Serial  uint64     `json:"serial,omitempty"` // orders the machine's reports
	}
	// Load is what clients have asked a machine for, whoever did it.
	Load struct {
		Service string `json:"service"`
		Units   int    `json:"units"`
	}
	// Silent tells the other controllers of a region which machines one does not hear.
	Silent struct {
		Machines []nodes.ID `json:"machines"`
		Serial   uint64     `json:"serial,omitempty"` // orders the controller's messages
	}
	// Leave asks the leader whether a machine may stop a replica.
	Leave struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
		Drill   string `json:"drill,omitempty"`
	}
	// Left answers Leave: it may, for a moment.
	Left struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
	}
	// AreYouReady asks a machine for its replica of a service.
	AreYouReady struct {
		Service string   `json:"service"`
		For     nodes.ID `json:"for"`
		Number  uint64   `json:"number"` // of the Leave that it is asked for
	}
	// Ready answers it.
	Ready struct {
		Service string   `json:"service"`
		For     nodes.ID `json:"for"`
		Number  uint64   `json:"number"`
	}
	// Restart has a machine restart its replicas that are stuck, or one that is ready for a drill.
	Restart struct {
		Service string `json:"service,omitempty"`
		Drill   string `json:"drill,omitempty"`
	}
	// Have tells the controllers that a machine has all of a volume, as of an epoch.
	Have struct {
		Service string `json:"service"`
		Volume  string `json:"volume"`
		Epoch   uint64 `json:"epoch"`
	}
)

// What machines tell each other.
type (
	// Pass has another machine do what a client asks.
	Pass struct {
		Number uint64 `json:"number"` // the asking machine's own number for it
		Hops   int    `json:"hops"`
		Call   *Call  `json:"call,omitempty"`
		Store  *Store `json:"store,omitempty"`
		Read   *Read  `json:"read,omitempty"`
	}
	// Passed answers it; Why is not empty if it could not.
	Passed struct {
		Number uint64  `json:"number"`
		Why    string  `json:"why,omitempty"`
		Final  bool    `json:"final,omitempty"` // no retry can succeed
		Served *Served `json:"served,omitempty"`
		Stored *Stored `json:"stored,omitempty"`
		Values *Values `json:"values,omitempty"`
	}
	// Mirror brings the second machine of a pair what it lacks of a volume, or asks whether it still is that.
	Mirror struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"`
		Number uint64 `json:"number"` // rises with each
		After  int    `json:"after"`  // entries that it should have
		More   []Item `json:"more"`
	}
	// Mirrored answers it: so many entries are on its disk.
	Mirrored struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"`
		Number uint64 `json:"number"`
		Has    int    `json:"has"`
	}
	// Fetch asks for a copy of a volume that is on its way in an epoch.
	Fetch struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"`
	}
	// Copy answers it, and is how a machine keeps one.
	Copy struct {
		Volume string `json:"volume"`
		Epoch  uint64 `json:"epoch"` // that it was last made good for
		Base   uint64 `json:"base"`  // the one served before that
		Items  []Item `json:"items"`
	}
	// Item is a value of a volume.
	Item struct {
		ID    string `json:"id"`
		Value string `json:"value"`
	}
)
