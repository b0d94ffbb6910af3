//go:build amd64 || arm64

package gosim

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/native"
)

// probeTracer returns the reason why this machine cannot run ordinary executables, or nil.
var probeTracer = sync.OnceValue(native.Probe)

// startNative starts an ordinary Linux executable.
func (m *machine) startNative(k kernel.Program, p Program) (*kernel.Process, error) {
	if len(k.Args) == 0 {
		return nil, errors.New("the program has no command")
	}
	fs := m.disk.(*fileSystem).FS
	user, err := findAccount(p.User, fs.ReadText("/etc/passwd"), fs.ReadText("/etc/group"))
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(k.Env, func(v string) bool { return strings.HasPrefix(v, "HOME=") }) {
		k.Env = append(slices.Clone(k.Env), "HOME="+user.home)
	}
	credentials := kernel.NewCredentials(user.uid, user.gid, user.groups)
	if m.process != nil && m.process.Guest != nil {
		return native.Join(m.process, k, credentials), nil
	}
	if err := m.cluster.startTracer(); err != nil {
		return nil, err
	}
	return m.cluster.tracer.(*native.Tracer).Start(m.Machine, fs, k, credentials), nil
}

// startTracer gives the cluster a tracer, unless it has one. A call of Run that is in progress stays off the tracer's
// thread and is slow, so the tracer should exist before.
func (c *Cluster) startTracer() error {
	if c.tracer != nil {
		return nil
	}
	err := OrdinaryAvailable()
	if err == nil {
		c.tracer = native.NewTracer(c.core)
	}
	return err
}
