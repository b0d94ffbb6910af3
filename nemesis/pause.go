package nemesis

var pause = Kind{
	Name:   "pause",
	Code:   "P3",
	About:  "processes are suspended for longer than an election timeout or a lease, and then resume",
	Works:  has[Pauses],
	Check:  needNodes,
	Takes:  func(Fault) Loss { return Presence },
	Inject: freeze,
}.with(form{"one", one}, form{"minority", minority}, form{"leader", leader}, form{"role", role})
