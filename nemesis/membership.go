package nemesis

import "math/rand/v2"

// membership changes the members of a group. Healing restores the original members.
var membership = Kind{
	Name:   "membership",
	Code:   "OP",
	About:  "the system's own reconfiguration adds, removes or replaces a node of a consensus group",
	Works:  anywhere,
	Lacks:  lacksOperation("membership", "this system does not support membership changes"),
	Check:  needForm,
	Takes:  func(Fault) Loss { return Presence },
	Inject: operate,
	Forms:  []string{"add", "remove", "replace"},
	Draw:   func(r *rand.Rand, g Ground, form string) Fault { return operation(r, g, "membership", form) },
}
