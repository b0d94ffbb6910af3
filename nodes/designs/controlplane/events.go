package controlplane

import "faultlab/nodes"

// Events that each controller emits as it applies its log.
type (
	// Planned reports a new plan.
	Planned struct {
		Region string `json:"region"`
		Plan   Plan   `json:"plan"`
	}
	// Deleted reports that a plan was deleted.
	Deleted struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Repairs reports that a repair has started.
	Repairs struct {
		Region string `json:"region"`
		Repair Repair `json:"repair"`
	}
	// Repaired reports that a repair has ended, and whether it succeeded.
	Repaired struct {
		Region string `json:"region"`
		Repair Repair `json:"repair"`
		OK     bool   `json:"ok"`
		// Cancelled means that the repair neither succeeded nor failed, because an administrator ended its drain.
		Cancelled bool `json:"cancelled,omitempty"`
	}
	// Undrained reports that an administrator has put a drained machine back into use.
	Undrained struct {
		Machine nodes.ID `json:"machine"`
		After   uint64   `json:"after"` // the number of the last repair that had started in the region
	}
	// Learned reports that the failure prediction model was updated with an outcome: whether a machine that was
	// predicted to fail died.
	Learned struct {
		Region  string   `json:"region"`
		Machine nodes.ID `json:"machine"`
		Died    bool     `json:"died"`
	}
	// Opened reports that an incident was opened.
	Opened struct {
		Region   string   `json:"region"`
		Incident Incident `json:"incident"`
	}
	// Closed reports that an incident was closed.
	Closed struct {
		Region   string   `json:"region"`
		Incident Incident `json:"incident"`
	}
	// Granted reports that a machine may stop a replica.
	Granted struct {
		Service string   `json:"service"`
		Machine nodes.ID `json:"machine"`
		Number  uint64   `json:"number"` // the number that the machine gave its request
		Others  int      `json:"others"` // the number of other replicas that were ready
	}
	// Switched reports that an administrator has turned a mode of a region on or off.
	Switched struct {
		Number uint64 `json:"number"`
		Switch Switch `json:"switch"`
	}
)

// Decided reports the replica count that a scaling policy computed from a service's load readings. Only the decisions of
// the policy Live take effect.
type Decided struct {
	Name     string `json:"name"`
	Policy   string `json:"policy"`
	Service  string `json:"service"`
	Min      int    `json:"min"`
	Max      int    `json:"max"`
	Readings []int  `json:"readings"` // in units per second; one reading every 0.5 s, the newest last
	Replicas int    `json:"replicas"`
}

// Events that machines emit.
type (
	// Enacted reports that a machine follows a plan from now on.
	Enacted struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Overtaken reports that a machine ignored a plan because it already had a newer one.
	Overtaken struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Runs lists a machine's ready replicas and volume copies. The machine emits it at each boot and after each change.
	Runs struct {
		Ready  []string `json:"ready"`  // the services that have a ready replica
		Copies []string `json:"copies"` // the volumes with their epochs, such as v1@3
	}
	// Asks reports that a machine has requested permission to stop a ready replica.
	Asks struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
	}
	// Stopped reports that a machine has stopped a ready replica, because of a plan or for a drill. Number identifies the
	// request for which it got permission.
	Stopped struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
		Drill   string `json:"drill,omitempty"`
	}
	// Died reports that a machine has died of a simulated memory failure, and lists the replicas and volume copies that
	// it still had.
	Died struct {
		Ready  []string `json:"ready"`
		Copies []string `json:"copies"`
	}
)

var bodies = []any{
	Call{}, Served{}, Store{}, Stored{}, Read{}, Values{}, Fleet{}, Seen{}, Because{}, Wanted{}, Wear{}, Summary{}, Plans{}, Entered{}, findVolume{},
	Enact{}, Confirm{}, Report{}, Silent{}, Leave{}, Left{}, AreYouReady{}, Ready{}, Restart{}, Have{},
	Pass{}, Passed{}, Mirror{}, Mirrored{}, Fetch{}, Copy{},
	Planned{}, Deleted{}, Repairs{}, Repaired{}, Undrained{}, Learned{}, Opened{}, Closed{}, Granted{}, Switched{}, Decided{},
	Enacted{}, Overtaken{}, Runs{}, Asks{}, Stopped{}, Died{},
	findGeneration{},
}

// requests lists the types of request that the Raft groups handle.
var requests = []any{
	Want{}, Why{}, Drain{}, Drill{}, Switch{}, Lost{},
	Scale{}, Begin{}, End{}, Blame{}, Settle{}, Grant{}, Delete{}, Learn{}, Help{}, Lend{}, Expire{},
}
