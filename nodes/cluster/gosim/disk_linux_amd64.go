package gosim

type diskless struct{}

func newDisk(*machine) (disk, error) { return diskless{}, nil }

func (diskless) powerLoss() error { return nil }
