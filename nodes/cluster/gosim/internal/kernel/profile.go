package kernel

// A Profile names the processor of a machine and the revision of its kernel. Runs are saved with their profile. A change
// that programs can see therefore needs a new profile, so that a replay keeps its machine.
type Profile string

// Revision 2 adds /proc/1, /proc/PID/auxv, PR_GET_AUXV and a higher vm.max_map_count.
const (
	Original Profile = "" // x86-64-v2 or Armv8.0
	X86V2    Profile = "x86-64-v2/2"
	X86V3    Profile = "x86-64-v3/2"
	ArmV8    Profile = "armv8.0/2"
)
