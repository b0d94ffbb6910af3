package docker

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/moby/moby/client"
)

// The resources of a killed lab process are found by their labels. The owner label identifies the process that created them:
// host name, PID namespace, PID, and start time, because PIDs are reused.

// owner returns the owner label of this process.
func owner() string {
	name, _ := os.Hostname()
	return strings.Join([]string{name, space(), strconv.Itoa(os.Getpid()), began(os.Getpid())}, "/")
}

// ownerAlive reports whether the process in an owner label may be alive. known is false if the process is not visible
// from here.
func ownerAlive(label string) (alive, known bool) {
	part := strings.Split(label, "/")
	mine := strings.Split(owner(), "/")
	if len(part) != 4 || part[0] != mine[0] || part[1] != mine[1] {
		return true, false
	}
	pid, err := strconv.Atoi(part[2])
	if err != nil {
		return true, false
	}
	if !exists(pid) {
		return false, true
	}
	return part[3] == began(pid), true
}

// space returns the id of this process's PID namespace, or "" if there is none.
func space() string {
	at, err := os.Readlink("/proc/self/ns/pid")
	if err != nil {
		return ""
	}
	return strings.Trim(strings.TrimPrefix(at, "pid:"), "[]")
}

// began returns the start time of a process as an opaque string, or "" if it is not available.
func began(pid int) string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	// The name, in parentheses, may contain any character. The start time is the 20th field after it.
	rest := string(text[strings.LastIndexByte(string(text), ')')+1:])
	fields := strings.Fields(rest)
	if len(fields) < 20 {
		return ""
	}
	return fields[19]
}

// clean removes the resources of lab processes that have exited, and returns their names. If all is true, it also removes the
// resources of owners whose state is unknown and, unless a cluster is running, lab's unused images.
func (e *engine) clean(ctx context.Context, all bool) ([]string, error) {
	gone, err := e.sweep(ctx, client.Filters{}.Add("label", labelRun), func(l map[string]string) bool {
		alive, known := ownerAlive(l[labelOwner])
		return !alive || all && !known
	})
	if err != nil || !all {
		return gone, err
	}
	if used, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: client.Filters{}.Add("label", labelRun)}); err != nil || len(used.Items) > 0 {
		return gone, err // a running lab may be about to start more containers from its image
	}
	images, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: client.Filters{}.Add("label", labelImage)})
	if err != nil {
		return gone, fmt.Errorf("docker: list images: %w", err)
	}
	for _, i := range images.Items {
		name := i.ID
		if len(i.RepoTags) > 0 {
			name = i.RepoTags[0]
		}
		for _, tag := range append(i.RepoTags[:len(i.RepoTags):len(i.RepoTags)], i.ID) {
			// The engine refuses to remove an image that a container uses.
			if _, err = e.api.ImageRemove(ctx, tag, client.ImageRemoveOptions{PruneChildren: true}); err != nil {
				break
			}
		}
		if absent(err) == nil {
			gone = append(gone, "image "+name)
		}
	}
	return gone, nil
}

// left counts the resources of lab processes that have exited.
func (e *engine) left(ctx context.Context) (n int, err error) {
	_, err = e.sweep(ctx, client.Filters{}.Add("label", labelRun), func(l map[string]string) bool {
		if alive, _ := ownerAlive(l[labelOwner]); !alive {
			n++
		}
		return false
	})
	return n, err
}

// connectAndClean connects to the engine, and removes the resources of lab processes that have exited.
// If strict is true, a repeated failure to remove them is an error.
func connectAndClean(ctx context.Context, strict bool) (*engine, error) {
	e, err := connect(ctx)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	const attempts = 10 // one may fail while the guard of a killed run removes the same things
	for n := 1; ; n++ {
		if _, err = e.clean(ctx, false); err == nil || !strict {
			return e, nil
		}
		if n == attempts || sleep(ctx, sweepAgain) != nil {
			return nil, &Cannot{"cannot remove the leftovers of an earlier run: " + err.Error(), "lab doctor --clean"}
		}
	}
}

// Clean removes the containers, networks, volumes and images that lab processes left behind, and returns their names. It keeps
// the resources of a lab that is known to be running.
func Clean(ctx context.Context) ([]string, error) {
	e, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	return e.clean(ctx, true)
}
