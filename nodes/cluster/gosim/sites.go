package gosim

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/internal/sites"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/words"
)

// This file identifies the call sites of the services, and reports their calls; see package sites.

const (
	siteDepth  = 4               // functions of a Go program's stack that identify a site
	maxStacks  = 10_000          // that are resolved in a run
	maxEffects = 1 << 15         // in the cache
	rareAfter  = 2 * time.Second // without a call at a site
)

// A siteRegistry holds the call sites of all services. Services that run the same code share their sites.
type siteRegistry struct {
	all      []*sites.Site
	counts   map[string]int // by call
	byKey    map[string]*sites.Site
	byEffect map[effectKey]*sites.Site
	stacks   map[stackKey][]sites.Frame
	tables   functionTables
	lastCall map[*sites.Site]time.Duration
	waiting  []*siteWatcher
}

type stackKey struct {
	program string
	stack   abi.Stack
}

type effectKey struct {
	stackKey
	call, target string
}

type siteWatcher struct {
	found func(nodes.ID, sites.Event) bool // nil once it is cancelled
}

// A siteMark is the last event of a machine.
type siteMark struct {
	sites.Event
	at time.Duration
}

// Sites returns the call sites that the services have reached so far. Their counts continue to change.
func (c *Cluster) Sites() []*sites.Site { return c.sites.all }

// AwaitSites calls found before and after each call at a site, until found returns true or cancel is called. The rules of
// [Cluster.Await] apply. The functions that found schedules run before the call if the event is before the call.
func (c *Cluster) AwaitSites(found func(nodes.ID, sites.Event) (enough bool)) (cancel func()) {
	w := &siteWatcher{found}
	cancelled := func(w *siteWatcher) bool { return w.found == nil }
	// Modify a copy, because a machine may be iterating over the list.
	c.sites.waiting = append(slices.DeleteFunc(slices.Clone(c.sites.waiting), cancelled), w)
	return func() { w.found = nil }
}

// CountTry records that a fault has been injected into a service. It counts for the site at which the service stands.
func (c *Cluster) CountTry(id nodes.ID, f sites.Fault) {
	m := c.services[id]
	if m == nil || m.mark.Site == nil || m.mark.at != c.Cluster.Now() || !f.Applies(m.mark.Event) {
		return
	}
	site := m.mark.Site
	if site.Tries == nil {
		site.Tries = map[sites.Outcome]int{}
	}
	site.Tries[f.At(m.mark.Before)]++
}

// StallCall holds the next call at a site of a service, while the other threads continue. A buffered write of a Go program
// holds the whole process. release ends the stall, and reports whether there was such a call.
func (c *Cluster) StallCall(id nodes.ID) (release func() bool, err error) {
	m, err := c.service("stall a call of", id)
	if err != nil {
		return nil, err
	}
	return m.Stall(), nil
}

// BeforeEffect implements kernel.EffectObserver.
func (m *machine) BeforeEffect(e kernel.Effect) (site *sites.Site, postpone bool) {
	r, now := &m.cluster.sites, m.cluster.Cluster.Now()
	site = r.find(e)
	if site == nil {
		return nil, false
	}
	rare := site.Calls == 0 || now-r.lastCall[site] >= rareAfter
	site.Calls++
	r.lastCall[site] = now
	m.rareSite[site] = rare
	event := sites.Event{Site: site, Before: true, Rare: rare}
	if slices.ContainsFunc(r.waiting, func(w *siteWatcher) bool { return w.found != nil }) {
		event.Message = e.MessageType()
	}
	return site, m.reachedSite(event)
}

// AfterEffect implements kernel.EffectObserver.
func (m *machine) AfterEffect(site *sites.Site) {
	m.reachedSite(sites.Event{Site: site, Rare: m.rareSite[site]})
}

// reachedSite tells the watchers of an event, and reports whether one of them has waited for it.
func (m *machine) reachedSite(e sites.Event) (awaited bool) {
	m.mark = siteMark{e, m.cluster.Cluster.Now()}
	for _, w := range m.cluster.sites.waiting {
		if w.found != nil && w.found(m.member.ID, e) {
			w.found, awaited = nil, true
		}
	}
	if awaited {
		m.cluster.log(m.member.ID, fmt.Sprintf("lab: a fault was triggered %s the call at %s", sites.Side(e.Before), e.Site))
	}
	return awaited
}

// find returns the site of a call, or nil if the run has too many sites.
func (r *siteRegistry) find(e kernel.Effect) *sites.Site {
	key := effectKey{stackKey{e.Process.Program.Path, e.Stack}, e.Call, e.Target}
	if e.Process.Guest != nil {
		key.program = e.Process.Name
	}
	if site, known := r.byEffect[key]; known {
		return site
	}
	if r.byKey == nil {
		r.byKey, r.stacks = map[string]*sites.Site{}, map[stackKey][]sites.Frame{}
		r.lastCall, r.counts = map[*sites.Site]time.Duration{}, map[string]int{}
		r.tables = functionTables{}
	}
	if r.byEffect == nil || len(r.byEffect) >= maxEffects {
		r.byEffect = map[effectKey]*sites.Site{}
	}
	site := &sites.Site{Call: e.Call, Target: e.Target, Stack: r.resolve(e.Process, key.stackKey)}
	if site.OnDisk() {
		site.Target = shapeOf(e.Target)
	}
	switch name := site.Key(); {
	case r.byKey[name] != nil:
		site = r.byKey[name]
	case r.counts[e.Call] < sites.MaxPerCall:
		r.counts[e.Call]++
		r.all, r.byKey[name] = append(r.all, site), site
	default:
		site = nil
	}
	r.byEffect[key] = site
	return site
}

// resolve returns the frames that identify a site.
func (r *siteRegistry) resolve(p *kernel.Process, key stackKey) []sites.Frame {
	if p.Guest != nil {
		return []sites.Frame{{Function: shapeOf(key.program)}}
	}
	frames, known := r.stacks[key]
	if !known && key.stack[0] != 0 && len(r.stacks) < maxStacks {
		frames = ownFrames(r.tables.describe(p, key.stack))
		r.stacks[key] = frames
	}
	return frames
}

var (
	// generated matches the functions that no programmer wrote, or that start every goroutine.
	generated = regexp.MustCompile(`^runtime\.|\.(go|defer)wrap\d+$`)
	// plumbing matches the functions of the standard library that only pass a call on.
	plumbing = regexp.MustCompile(`^(archive|bufio|bytes|compress|crypto|encoding|fmt|internal|io|log|net|os|reflect|` +
		`strings|sync|syscall|text|time|vendor|golang\.org/x/sys)[./]`)
	// decoration matches the parts of a function's name that a site omits. It leaves PACKAGE.TYPE.METHOD.
	decoration = regexp.MustCompile(`\[\.\.\.\]|[(*)]|/v\d+\b`)
	// formerDecoration applies to a name as the program reports it; see sites.Frame.Former.
	formerDecoration = regexp.MustCompile(`\[.*\]|[(*)]|/v\d+\b`)
	// randomWord matches a word that is probably a random id, although it has no digit.
	randomWord = regexp.MustCompile(`[A-Za-z]*([a-z][A-Z]{2}|[A-Z]{2}[a-z]|[a-z][A-Z][a-z]?[A-Z])[A-Za-z]*`)
)

// ownFrames returns the innermost frames outside the standard library. If there are none, it returns the outermost frame.
func ownFrames(stack []frame) (frames []sites.Frame) {
	var outermost []sites.Frame
	for _, f := range stack {
		if f.file == "<autogenerated>" || generated.MatchString(f.function) {
			continue
		}
		own := sites.Frame{
			Function: path.Base(decoration.ReplaceAllString(f.function, "")),
			Source:   fmt.Sprintf("%s:%d", path.Join(path.Base(path.Dir(f.file)), path.Base(f.file)), f.line),
		}
		if former := path.Base(formerDecoration.ReplaceAllString(f.reported, "")); former != own.Function {
			own.Former = former
		}
		if plumbing.MatchString(f.function) {
			outermost = []sites.Frame{own}
		} else if len(frames) < siteDepth {
			frames = append(frames, own)
		}
	}
	if len(frames) == 0 {
		return outermost
	}
	return frames
}

// printable returns a zero-terminated text of the program as one word that is safe to print.
func printable(text []byte) string {
	text, _, _ = bytes.Cut(text, []byte{0})
	return strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '?'
		}
		return r
	}, string(text))
}

// shapeOf returns a glob for the end of a path that is the same for all files of its kind.
func shapeOf(file string) string {
	return printable([]byte(randomWord.ReplaceAllString(words.PathPattern(file), "*")))
}
