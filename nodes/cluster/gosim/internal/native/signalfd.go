//go:build linux && (amd64 || arm64)

package native

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A signalFile is a signalfd. It has the signals of whichever thread reads or polls it, also after fork.
type signalFile struct {
	container *container
	set       signalSet
}

// signalRecordSize is the size of a struct signalfd_siginfo in bytes.
const signalRecordSize = 128

func (t *thread) signalfd(c *kernel.Call) (int64, error) {
	const create = -1
	flags := 0
	if c.Number == unix.SYS_SIGNALFD4 {
		flags = c.Int(3)
	}
	set, err := loadSignalSet(c, c.Args[1], c.Args[2])
	if err != nil || flags&^(unix.SFD_CLOEXEC|unix.SFD_NONBLOCK) != 0 {
		return 0, unix.EINVAL
	}
	if c.Int(0) == create {
		return t.Open(&signalFile{t.container, set}, flags|kernel.ReadWrite)
	}
	d, err := c.File(0)
	if err != nil {
		return 0, err
	}
	f, ok := d.File.(*signalFile)
	if !ok {
		return 0, unix.EINVAL
	}
	f.set = set
	f.Queue().Notify(kernel.In)
	return int64(c.Int(0)), nil
}

func (*signalFile) Close()                 {}
func (f *signalFile) Queue() *kernel.Queue { return &f.container.signalArrivals }

func (f *signalFile) Ready() kernel.Events {
	if f.container.caller.pendingSignals()&f.set != 0 {
		return kernel.In
	}
	return 0
}

func (f *signalFile) Read(_ *kernel.Call, into []byte) (n int, err error) {
	if len(into) < signalRecordSize {
		return 0, unix.EINVAL
	}
	for len(into)-n >= signalRecordSize {
		info, found := f.container.caller.takeSignal(f.set)
		if !found {
			break
		}
		n += copy(into[n:], pack(info.record()))
	}
	if n == 0 {
		return 0, unix.EAGAIN
	}
	return n, nil
}

// record converts the union in a siginfo_t to the fields of a struct signalfd_siginfo.
func (i signalInfo) record() unix.SignalfdSiginfo {
	r := unix.SignalfdSiginfo{Signo: uint32(i.Signal), Errno: i.Errno, Code: i.Code}
	if i.Code == fromTimer {
		r.Tid, r.Overrun = uint32(i.PID), i.UID
	} else {
		r.Pid, r.Uid = uint32(i.PID), i.UID
	}
	if i.Code < 0 {
		r.Int, r.Ptr = int32(i.Value), i.Value
	} else if i.Signal == int32(unix.SIGCHLD) {
		r.Status = int32(i.Value)
	}
	return r
}
