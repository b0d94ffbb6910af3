package gosim

import "faultlab/nodes/cluster/gosim/internal/host"

// An UnavailableError means that this machine cannot run Go programs in the simulator.
type UnavailableError struct{ Why, Fix string }

func (e *UnavailableError) Error() string { return e.Why + ";\n" + e.Fix }

// Available returns nil if this machine has what the simulator needs to run Go programs, and otherwise an
// *UnavailableError. It starts no program.
func Available() error {
	if !host.Supported {
		return &UnavailableError{host.ErrUnsupported.Error(), "see docs/start/installing.md#platforms"}
	}
	if why, fix := host.Probe(); why != "" {
		return &UnavailableError{"the simulator cannot run Go programs here: " + why, fix}
	}
	return nil
}

// OrdinaryAvailable is like [Available] for ordinary Linux executables, which also need ptrace. Its first call starts and
// ends a confined process.
func OrdinaryAvailable() error {
	if err := Available(); err != nil {
		return err
	}
	if err := probeTracer(); err != nil {
		return &UnavailableError{
			"the simulator cannot run ordinary executables here: " + err.Error(),
			"it needs ptrace: run lab without a debugger or an emulator, and in a container add --cap-add SYS_PTRACE",
		}
	}
	return nil
}
