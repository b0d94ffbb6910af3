package rollout

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
)

// Simulated times to load a version, which is occasionally slow. The programs here load instantly, so these delays
// model a real server's loading and warm-up.
const (
	loadLeast = 100 * time.Millisecond
	loadMost  = 300 * time.Millisecond
	loadSlow  = 2 * time.Second
	slowEach  = 8 // one load in slowEach takes loadSlow
)

// A memory holds the versions that a server has loaded.
type memory struct {
	loaded  map[int]*loaded
	loading bool           // a version is being loaded
	flags   map[string]int // all flags ever set; used only by the bug gone-is-unchanged
	up      bool           // the needed versions were loaded; until then, forwarded requests are ignored
}

// A loaded is a version in a server's memory. If err is set, the version cannot run.
type loaded struct {
	*Program
	version *Version
	flags   Flags
	off     Flags // no flags, for shadow requests
	err     error
}

// needs returns the versions that this server must load: the version being rolled out, and the stable version. During a
// rollback of the stable version, a server of the pool without regular traffic also needs the previous version.
func (s *server) needs() (all []*Version) {
	if s.p.Trial != nil {
		all = append(all, &s.p.Trial.Version)
	}
	if s.p.Back && s.p.Pools[s.region] != s.pool {
		all = append(all, s.p.Before)
	}
	return append(all, &s.p.Proven)
}

// remember updates the loaded versions after the rollout state has changed. Its last argument is the previous state. It
// starts to load the versions that the new state needs. If the stable version is loaded, it also unloads the versions
// that are no longer needed. A server may have missed the whole rollout of the new stable version. Such a server
// ignores forwarded requests until it has loaded the needed versions.
func (s *server) remember(env nodes.Env, before Picture) {
	if s.loaded == nil {
		s.loaded = map[int]*loaded{}
	}
	p := &s.p
	announced := before.Proven.Number == p.Proven.Number || before.Trial != nil && before.Trial.Number == p.Proven.Number ||
		before.Before != nil && before.Before.Number == p.Proven.Number
	if s.loaded[p.Proven.Number] == nil && !announced && s.bug != eighthServer {
		s.up = false
	}
	for _, v := range s.needs() {
		if l := s.loaded[v.Number]; l != nil {
			l.version, l.flags = v, s.flagsOf(v)
		}
	}
	if s.loaded[p.Proven.Number] != nil {
		maps.DeleteFunc(s.loaded, func(n int, _ *loaded) bool {
			return !slices.ContainsFunc(s.needs(), func(v *Version) bool { return v.Number == n })
		})
	}
	s.loadNext(env)
}

func (s *server) lacking() *Version {
	for _, v := range s.needs() {
		if s.loaded[v.Number] == nil {
			return v
		}
	}
	return nil
}

// loadNext starts the timer for loading the next missing version. If no version is missing, it marks the server as up.
func (s *server) loadNext(env nodes.Env) {
	switch {
	case s.loading:
		return
	case s.lacking() == nil:
		s.up = true
		return
	}
	s.loading = true
	takes := loadLeast + time.Duration(env.Rand().Int64N(int64(loadMost-loadLeast)))
	if env.Rand().IntN(slowEach) == 0 {
		env.Reached("rollout: a server was slow to load a version")
		takes = loadSlow
	}
	env.After(takes, "load")
}

// load loads the next missing version when its simulated loading time has passed, and reports to the controllers.
func (s *server) load(env nodes.Env) {
	s.loading = false
	v := s.lacking()
	if v == nil {
		s.loadNext(env)
		return
	}
	l := &loaded{version: v, flags: s.flagsOf(v), off: FlagsOf(nil)}
	if l.Program, l.err = Load(v.Program); len(v.Config.Flags) > MaxFlags {
		env.Reached("rollout: a version had more flags than a server takes")
		l.err = fmt.Errorf("%d flags are more than %d", len(v.Config.Flags), MaxFlags)
	}
	s.loaded[v.Number] = l
	s.tryEarly()
	s.loadNext(env)
	s.report(env)
}

// flagsOf returns the feature flags with which version v runs. These are the flags in v's configuration, unless an
// injected bug adds the flags of other versions.
func (s *server) flagsOf(v *Version) Flags {
	flags := v.Config.Flags
	switch t := s.p.Trial; {
	case s.bug == skipsRings && t != nil:
		flags = maps.Clone(flags)
		if flags == nil {
			flags = map[string]int{}
		}
		maps.Copy(flags, t.Config.Flags)
	case s.bug == goneUnchanged:
		if s.flags == nil {
			s.flags = map[string]int{}
		}
		maps.Copy(s.flags, flags)
		flags = s.flags
	}
	return FlagsOf(flags)
}

// stopped implements the bug dies-of-config. It reports whether the server has stopped, because the version being
// rolled out has too many flags.
func (s *server) stopped() bool {
	return s.bug == diesOfConfig && s.p.Trial != nil && len(s.p.Trial.Config.Flags) > MaxFlags
}
