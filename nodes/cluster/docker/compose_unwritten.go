package docker

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"faultlab/internal/warning"
	"faultlab/nodes"
)

// This file finds the services for which a power loss or disk fault had no data to act on.

const maxOutside = 3 // paths in an event

// Unwritten is an event that is reported at the end of a run: a service suffered a power loss or disk fault, but never
// wrote to a volume. For a service without volumes, it is reported only if none of the affected services wrote to a
// volume.
type Unwritten struct {
	Volumes []string   `json:"volumes,omitempty"`
	Outside []string   `json:"outside,omitempty"` // the first paths that the container changed outside its mounts
	More    int        `json:"more,omitempty"`    // the number of further such paths
	Writers []nodes.ID `json:"writers,omitempty"` // the services that did write to a volume
}

// WarningKind returns warning.Information, because [Unreached] reports any data of the service.
func (Unwritten) WarningKind() warning.Kind { return warning.Information }

// Warning describes the event in a phrase that follows the service's name.
func (u Unwritten) Warning() string {
	text := "has no volume of its own"
	if len(u.Volumes) > 0 {
		text = "never wrote to a volume (" + strings.Join(u.Volumes, ", ") + ")"
	}
	text += ", so power loss and disk faults did not test its durability"
	if len(u.Outside) > 0 {
		text += "; it wrote to " + strings.Join(u.Outside, ", ")
	}
	if u.More > 0 {
		text += fmt.Sprintf(" and %d more", u.More)
	}
	return text
}

// reportDisks queues the Unwritten and Unreached events of a cluster that has begun.
func (c *Compose) reportDisks(ctx context.Context) {
	servers := slices.DeleteFunc(slices.Clone(c.services), func(s *service) bool { return s.node != "" || s.job })
	if c.project == nil || len(servers) == 0 || c.Now() == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	var writers []nodes.ID
	for _, s := range c.services {
		written := false
		if s.powered() && s.sidecar.extra(ctx, sidecarRequest{Written: true}, &written) != nil {
			written = true // a sidecar that does not answer is an error of its own
		}
		if written {
			writers = append(writers, s.id)
		}
	}
	wrote := func(s *service) bool { return slices.Contains(writers, s.id) }
	tested := slices.ContainsFunc(servers, func(s *service) bool { return s.diskHit && wrote(s) })
	v := survey{Compose: c, since: time.Now().Add(-c.Elapsed()), hasDisk: len(writers) > 0}
	events := make([][]any, len(servers))
	inParallel(servers, func(s *service) error {
		own := &events[slices.Index(servers, s)]
		paths, err := c.writtenOutside(ctx, s)
		if s.diskHit && !wrote(s) && (!tested || len(s.volumes) > 0) {
			event := Unwritten{Volumes: slices.Clone(s.volumes), More: max(0, len(paths)-maxOutside), Writers: writers}
			for _, path := range paths[:len(paths)-event.More] {
				event.Outside = append(event.Outside, PlainText([]byte(path)))
			}
			*own = append(*own, event)
		}
		found, unlisted := v.unreached(ctx, s, paths)
		if found != nil {
			*own = append(*own, *found)
		} else if cmp.Or(err, unlisted) != nil && !wrote(s) {
			*own = append(*own, Unreached{Cause: NotListed})
		}
		return nil
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, s := range servers {
		for _, event := range events[i] {
			c.observeLocked(func() { c.spec.Observer.Event(c.Now(), s.id, event) })
		}
	}
}

// writtenOutside returns the paths that a service has changed in its container.
func (c *Compose) writtenOutside(ctx context.Context, s *service) ([]string, error) {
	id := c.containerOf(s)
	if id == "" {
		return nil, nil
	}
	seen, err := c.engine.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return nil, err
	}
	diff, err := c.engine.api.ContainerDiff(ctx, id, client.ContainerDiffOptions{})
	if err != nil {
		return nil, err
	}
	var mounts []string
	for _, m := range seen.Container.Mounts {
		mounts = append(mounts, m.Destination)
	}
	for _, entry := range s.config.Tmpfs {
		target, _, _ := strings.Cut(entry, ":")
		mounts = append(mounts, target)
	}
	return dataPaths(diff.Changes, mounts), nil
}

// notData matches the files that the engine and language runtimes create.
var notData = regexp.MustCompile(`/(__pycache__|hsperfdata_[^/]*|docker-init)(/|$)|\.(pid|sock)$`)

// dataPaths returns the sorted paths of the changed files that may hold a service's data. It omits the parent folders
// of other changed paths.
func dataPaths(changes []container.FilesystemChange, mounts []string) (paths []string) {
	parents := map[string]bool{}
	for _, change := range changes {
		parents[change.Path[:max(0, strings.LastIndex(change.Path, "/"))]] = true
	}
	for _, change := range changes {
		path := change.Path
		if change.Kind != container.ChangeDelete && !parents[path] && !slices.Contains(mounts, path) &&
			!notData.MatchString(path) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}
