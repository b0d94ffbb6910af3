package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/moby/moby/client"

	"faultlab/nodes"
)

// A Foreign is a cluster whose nodes run a third-party image. The lab treats them as black boxes: it sends init and client
// requests, and injects faults from outside. Foreign therefore has no methods for clocks or upgrades, and any misbehaviour is a
// failure of the node, never an error of the lab. If the machine supports it, Powered adds disk faults.
type Foreign struct{ c *Cluster }

// A BadImage is the error of an image that cannot be run at all.
type BadImage struct {
	Ref, Why string
}

func (b *BadImage) Error() string { return fmt.Sprintf("the image %s %s", b.Ref, b.Why) }

// CheckReference returns an error if ref is not a valid image reference.
func CheckReference(ref string) error {
	if _, err := reference.ParseAnyReference(ref); err != nil {
		return fmt.Errorf("%q is not a valid image reference: use NAME, NAME:TAG, NAME@DIGEST or an image id", ref)
	}
	return nil
}

// An image is a third-party image that nodes run.
type image struct {
	ref, id string
	words   []string // arguments for its program
	lab     bool     // it also contains this program, so sidecars can run from it
	server  bool     // lab is process 1 in it, and answers init once the server is ready
}

// StartImage is like [Start], but the nodes run the image ref. The image is never pulled, so the engine must already
// have it. The error is a *BadImage if the image cannot be run. Any program may call StartImage, including a test
// binary without a TestMain.
func StartImage(spec nodes.Spec, ref string) (*Foreign, error) {
	return startForeign(spec, func(ctx context.Context, e *engine) (*image, error) { return e.foreign(ctx, spec, ref) })
}

func startForeign(spec nodes.Spec, find func(context.Context, *engine) (*image, error)) (*Foreign, error) {
	c, err := begin(spec, nil, find)
	if err != nil {
		return nil, err
	}
	return &Foreign{c}, nil
}

// inspect returns an image that is on the engine and can run there.
func (e *engine) inspect(ctx context.Context, ref string) (*client.ImageInspectResult, error) {
	seen, err := e.api.ImageInspect(ctx, ref)
	if errdefs.IsNotFound(err) {
		return nil, &Cannot{
			"there is no image " + ref + " on the Docker engine, and lab does not pull it",
			"run: docker pull " + ref + ", or docker load, or docker build -t " + ref + " FOLDER",
		}
	}
	if err != nil {
		return nil, fmt.Errorf("docker: look for the image %s: %w", ref, err)
	}
	if seen.Os != "linux" || seen.Architecture != e.arch {
		return nil, &Cannot{
			fmt.Sprintf("the image %s is for %s/%s, but the Docker engine is linux/%s", ref, seen.Os, seen.Architecture, e.arch),
			"rebuild the image (docker build --platform linux/" + e.arch + ")",
		}
	}
	return &seen, nil
}

// foreign looks up a third-party image, which must have an entry point or a command.
func (e *engine) foreign(ctx context.Context, spec nodes.Spec, ref string) (*image, error) {
	seen, err := e.inspect(ctx, ref)
	if err != nil {
		return nil, err
	}
	if seen.Config == nil || len(seen.Config.Entrypoint)+len(seen.Config.Cmd) == 0 {
		return nil, &BadImage{ref, "has no command to run: give it an ENTRYPOINT"}
	}
	return &image{ref: ref, id: seen.ID, words: words(spec), server: slices.Contains(seen.Config.Entrypoint, serverCommand)}, nil
}

// Now returns the time since the start of the cluster.
func (f *Foreign) Now() time.Duration { return f.c.Now() }

// After schedules one call of the function do on the cluster's event loop, d from now.
func (f *Foreign) After(d time.Duration, do func()) { f.c.After(d, do) }

// Post schedules one call of the function do at the given time, as Cluster.Post does.
func (f *Foreign) Post(at time.Duration, do func()) { f.c.Post(at, do) }

// Call sends a client's request, as Cluster.Call does.
func (f *Foreign) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	f.c.Call(from, to, body, wait, done)
}

// OnLateReply is like Cluster.OnLateReply.
func (f *Foreign) OnLateReply(late func(reply any)) { f.c.OnLateReply(late) }

// Run handles all events up to the given time, as Cluster.Run does.
func (f *Foreign) Run(until time.Duration) error { return f.c.Run(until) }

// Close stops the nodes with SIGTERM, logs their output, and removes everything that the cluster started.
func (f *Foreign) Close() error {
	if f == nil {
		return nil
	}
	return f.c.Close()
}

// Stalls returns the intervals in which the machine was overloaded, as Cluster.Stalls does.
func (f *Foreign) Stalls() [][2]time.Duration { return f.c.Stalls() }

// Opaque marks the cluster as one in which faults cannot target individual messages between nodes.
func (f *Foreign) Opaque() {}

// Refuses returns why q cannot be applied to these links, or "" if it can.
func (f *Foreign) Refuses(links []nodes.Link, q nodes.Quality) string {
	if q.DuplicatePerMille+q.ReorderPerMille+q.CorruptPerMille > 0 && (f == nil || slices.ContainsFunc(links, f.c.containers.between)) {
		return "the nodes of a third-party image use TCP, which hides duplicated, reordered and corrupted packets"
	}
	if f == nil {
		return neverInContainers(q)
	}
	return f.c.Refuses(links, q)
}

// Degrade is like Cluster.Degrade, but refuses faults on individual messages between nodes.
func (f *Foreign) Degrade(ctx context.Context, links []nodes.Link, q nodes.Quality) (heal func(context.Context) error, err error) {
	if why := f.Refuses(links, q); why != "" {
		return nil, errors.New("docker: degrade: " + why)
	}
	return f.c.Degrade(ctx, links, q)
}

// Kill ends the process of a node with SIGKILL. The data that the node wrote survives.
func (f *Foreign) Kill(ctx context.Context, id nodes.ID) error { return f.c.Kill(ctx, id) }

// KillAll kills the nodes concurrently; see Kill.
func (f *Foreign) KillAll(ctx context.Context, ids []nodes.ID) error { return f.c.KillAll(ctx, ids) }

// Pause freezes a node that runs.
func (f *Foreign) Pause(ctx context.Context, id nodes.ID) error { return f.c.Pause(ctx, id) }

// Resume resumes a paused node.
func (f *Foreign) Resume(ctx context.Context, id nodes.ID) error { return f.c.Resume(ctx, id) }

// Wipe kills a node and erases its disk and all other files that it wrote. The node boots as a new member.
func (f *Foreign) Wipe(ctx context.Context, id nodes.ID) error {
	return f.c.Wipe(ctx, id)
}

// Boot starts a node that is down, and returns when it has answered init. If the node does not answer, Run reports it as
// broken, and Boot returns no error.
func (f *Foreign) Boot(ctx context.Context, id nodes.ID) error {
	return f.BootAll(ctx, []nodes.ID{id})
}

// BootAll boots the nodes concurrently; see Boot. A node that fails to boot does not stop the others.
func (f *Foreign) BootAll(ctx context.Context, ids []nodes.ID) error { return f.c.BootAll(ctx, ids) }
