package kernel

// async is the flag O_ASYNC.
const async = 0x2000

// setAsync starts or stops sending SIGIO to the owner of a pipe or a socket when the file becomes ready.
func (d *Description) setAsync(m *Machine, on bool) {
	const sigIO = 29
	f, pollable := d.File.(Pollable)
	if _, typed := d.File.(Typed); !pollable || !typed || on == (d.Flags&async != 0) {
		return
	}
	d.Flags ^= async
	if !on {
		d.stopAsync()
		return
	}
	d.stopSignals = f.Queue().Watch(func(events Events) {
		for _, p := range m.processes {
			if events != 0 && (p.PID == d.owner || p.Group == -d.owner) {
				p.Raise(sigIO)
			}
		}
	})
}

// stopAsync stops sending SIGIO. A file that got O_ASYNC from open has never sent it.
func (d *Description) stopAsync() {
	if d.stopSignals != nil {
		d.stopSignals()
		d.stopSignals = nil
	}
}
