package gosim

// A disk is the file system of a machine.
type disk interface {
	// powerLoss undoes changes that are not durable. The machine has no processes.
	powerLoss() error
}
