package docker

import (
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

const (
	maxOutside   = 3 // paths in an Unwritten
	surveyWithin = 20 * time.Second
)

// Unwritten is an event that is reported at the end of a run: a service suffered a power loss or disk fault, but never
// wrote to a volume. For a service without volumes, it is reported only if none of the affected services wrote to a
// volume.
type Unwritten struct {
	Volumes []string   `json:"volumes,omitempty"`
	Outside []string   `json:"outside,omitempty"` // the first paths that the container changed outside its mounts
	More    int        `json:"more,omitempty"`    // the number of further such paths
	Writers []nodes.ID `json:"writers,omitempty"` // the services that did write to a volume
}

// WarningKind returns warning.Information.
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

// reportUnwritten queues the Unwritten events. It queues none if a sidecar does not answer.
func (c *Compose) reportUnwritten(ctx context.Context) {
	hit := slices.DeleteFunc(slices.Clone(c.services), func(s *service) bool { return !s.diskHit || s.node != "" })
	if len(hit) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	var writers []nodes.ID
	for _, s := range c.services {
		written := false
		if s.powered() && s.sidecar.extra(ctx, sidecarRequest{Written: true}, &written) != nil {
			return
		}
		if written {
			writers = append(writers, s.id)
		}
	}
	wrote := func(s *service) bool { return slices.Contains(writers, s.id) }
	tested := slices.ContainsFunc(hit, wrote)
	survey, stop := context.WithTimeout(ctx, surveyWithin)
	defer stop()
	for _, s := range hit {
		if wrote(s) || tested && len(s.volumes) == 0 {
			continue
		}
		paths := c.writtenOutside(survey, s)
		n := min(len(paths), maxOutside)
		event := Unwritten{Volumes: slices.Clone(s.volumes), Outside: paths[:n], More: len(paths) - n, Writers: writers}
		c.mu.Lock()
		c.observeLocked(func() { c.spec.Observer.Event(c.Now(), s.id, event) })
		c.mu.Unlock()
	}
}

// writtenOutside returns the paths that a service has changed in its container, or nil if the engine cannot list them.
func (c *Compose) writtenOutside(ctx context.Context, s *service) []string {
	c.mu.Lock()
	id := s.container
	c.mu.Unlock()
	seen, err := c.engine.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return nil
	}
	diff, err := c.engine.api.ContainerDiff(ctx, id, client.ContainerDiffOptions{})
	if err != nil {
		return nil
	}
	var mounts []string
	for _, m := range seen.Container.Mounts {
		mounts = append(mounts, m.Destination)
	}
	for _, entry := range s.config.Tmpfs {
		target, _, _ := strings.Cut(entry, ":")
		mounts = append(mounts, target)
	}
	return dataPaths(diff.Changes, mounts)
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
			paths = append(paths, PlainText([]byte(path)))
		}
	}
	slices.Sort(paths)
	return paths
}
