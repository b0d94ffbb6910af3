package controlplane

import "faultlab/nodes"

// What controllers tell of their log, each for itself.
type (
	// Planned is a new plan.
	Planned struct {
		Region string `json:"region"`
		Plan   Plan   `json:"plan"`
	}
	// Deleted is a plan that was deleted.
	Deleted struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Repairs is a repair that begins.
	Repairs struct {
		Region string `json:"region"`
		Repair Repair `json:"repair"`
	}
	// Repaired is one that is over.
	Repaired struct {
		Region string `json:"region"`
		Repair Repair `json:"repair"`
		OK     bool   `json:"ok"`
	}
	// Undrained is a drained machine that an administrator has put back into use.
	Undrained struct {
		Machine nodes.ID `json:"machine"`
		After   uint64   `json:"after"` // the number of the last repair that had begun in the region
	}
	// Learned is a machine that was taken for worn, and whether it died.
	Learned struct {
		Region  string   `json:"region"`
		Machine nodes.ID `json:"machine"`
		Died    bool     `json:"died"`
	}
	// Opened is an incident that begins.
	Opened struct {
		Region   string   `json:"region"`
		Incident Incident `json:"incident"`
	}
	// Closed is one that is over.
	Closed struct {
		Region   string   `json:"region"`
		Incident Incident `json:"incident"`
	}
	// Granted is the leave of a machine to stop a replica.
	Granted struct {
		Service string   `json:"service"`
		Machine nodes.ID `json:"machine"`
		Number  uint64   `json:"number"` // the machine's own
		Others  int      `json:"others"` // replicas that were ready
	}
	// Switched is something that an administrator has turned on or off.
	Switched struct {
		Number uint64 `json:"number"`
		Switch Switch `json:"switch"`
	}
)

// Decided is what a policy of scaling makes of some readings. Only that of the policy Live is acted upon.
type Decided struct {
	Name     string `json:"name"`
	Policy   string `json:"policy"`
	Service  string `json:"service"`
	Min      int    `json:"min"`
	Max      int    `json:"max"`
	Readings []int  `json:"readings"` // units a second, twice a second, the newest last
	Replicas int    `json:"replicas"`
}

// What machines tell.
type (
	// Enacted is a plan that is in force from now on.
	Enacted struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Overtaken is a plan that came after a newer one.
	Overtaken struct {
		Service    string `json:"service"`
		Generation uint64 `json:"generation"`
	}
	// Runs is all that a machine has, whenever that has changed, and at each boot.
	Runs struct {
		Ready  []string `json:"ready"`  // replicas of services
		Copies []string `json:"copies"` // of volumes, with their epochs: v1@3
	}
	// Asks is a machine that asks for leave to stop a ready replica.
	Asks struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
	}
	// Stopped is a ready replica that was stopped, under a plan or for a drill, by the leave of that number.
	Stopped struct {
		Service string `json:"service"`
		Number  uint64 `json:"number"`
		Drill   string `json:"drill,omitempty"`
	}
	// Died is a machine that was worn out, and what it had then.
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
}

// requests are all that is asked of groups.
var requests = []any{
	Want{}, Why{}, Drain{}, Drill{}, Switch{}, Lost{},
	Scale{}, Begin{}, End{}, Blame{}, Settle{}, Grant{}, Delete{}, Learn{}, Help{}, Lend{}, Expire{},
}
