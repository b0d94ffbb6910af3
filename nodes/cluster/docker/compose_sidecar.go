package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"faultlab/nodes/cluster/docker/internal/holder"
)

// This file starts the sidecar of a service and talks to it. Requests travel over the sidecar's standard input, so the
// sidecar opens no TCP port in the service's network, and it cleans up by itself when lab is killed.

// A sidecarConn is the connection to a running sidecar.
type sidecarConn struct {
	container string
	can       holder.Abilities
	stream    client.HijackedResponse
	gone      chan struct{} // closed when the stream has ended
	dismissed atomic.Bool   // lab has ended the stream
	rules     string        // the packet rules that it has, as JSON; guarded by Compose.linking

	writing sync.Mutex
	mu      sync.Mutex
	lastID  int
	waiting map[int]chan holder.Answer
	stderr  string // its last line
}

// powered reports whether a service's disk supports simulated power loss.
func (s *service) powered() bool { return len(s.volumes) > 0 && s.sidecar.can.Power }

// sidecarOptions returns the configuration of a sidecar that can inject only network faults.
func (c *Compose) sidecarOptions(s *service) client.ContainerCreateOptions {
	return client.ContainerCreateOptions{
		Config: &container.Config{
			Image: c.sidecarImage, Labels: labels(c.run, s.id), User: "0", // the image may be that of a server
			Entrypoint: []string{"/lab"}, Cmd: []string{serviceSidecarCommand, "--node=" + string(s.node)},
			OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		},
		HostConfig: &container.HostConfig{
			CapDrop: []string{"ALL"}, CapAdd: []string{"NET_ADMIN"}, SecurityOpt: []string{"no-new-privileges"},
			ReadonlyRootfs: true, LogConfig: container.LogConfig{Type: "none"},
		},
	}
}

// startSidecar starts the sidecar of a compose service, and makes the sidecar create the volumes and file copies that
// it owns.
func (c *Compose) startSidecar(ctx context.Context, s *service, storages []*storage) error {
	owned := slices.DeleteFunc(slices.Clone(storages), func(st *storage) bool { return st.owner != s })
	creating, cancel := uninterrupted(ctx)
	defer cancel()
	disk := client.VolumeCreateOptions{Name: c.run + "-disk-" + string(s.id), Labels: labels(c.run, s.id)}
	power := len(s.volumes) > 0 && s.node != builtInNode || c.options.Mailbox != nil // both want FUSE
	if power {
		disk.Labels[labelDisk] = "powerfs"
	}
	made, err := c.engine.api.VolumeCreate(creating, disk)
	if err != nil {
		return fmt.Errorf("docker: create a volume for %s: %w", s.id, err)
	}
	s.root = made.Volume.Mountpoint

	sidecar, err := c.startProjectSidecar(creating, s, disk.Name, owned, power)
	if err != nil && power && !portTaken(err) { // this machine may lack FUSE or shared mounts
		noPower := engineMessage(err)
		if sidecar, err = c.startProjectSidecar(creating, s, disk.Name, owned, false); err == nil {
			sidecar.can.NoPower = noPower
		}
	}
	switch {
	case err != nil && portTaken(err) && s.node != "":
		return &Cannot{
			"a port that the Docker engine chose on 127.0.0.1 is in use (" + oneLine(err.Error()) + ")",
			"run it again, or free the port",
		}
	case err != nil && portTaken(err):
		return s.startError("cannot publish a port, because the port is in use: stop the program or container that "+
			"has it, or change ports (%s)", engineMessage(err))
	case err != nil:
		return s.startError("does not start: %s", engineMessage(err))
	}
	c.mu.Lock()
	s.sidecar = sidecar
	c.mu.Unlock()
	seen, err := c.engine.api.ContainerInspect(ctx, sidecar.container, client.ContainerInspectOptions{})
	if err != nil {
		return fmt.Errorf("docker: inspect the sidecar of %s: %w", s.id, err)
	}
	place := placeOf(seen.Container, string(seen.Container.HostConfig.NetworkMode))
	if s.config.NetworkMode == hostNetwork {
		place.address, place.names = loopback(), c.aliases(s)
	}
	c.mu.Lock()
	s.place = place
	c.mu.Unlock()
	c.correctDNS(ctx, s, sidecar)
	if err := c.openMailbox(ctx, s); err != nil {
		return err
	}
	return c.fillStorage(ctx, s, owned)
}

// startProjectSidecar makes one attempt to start a sidecar, with or without powerfs.
func (c *Compose) startProjectSidecar(ctx context.Context, s *service, disk string, owned []*storage,
	power bool) (*sidecarConn, error) {
	o := c.sidecarOptions(s)
	o.Name = c.sidecarName(s)
	if power {
		o.Config.Cmd = append(o.Config.Cmd, "--power", "--disk-model="+c.spec.DiskModel)
		o.Config.Labels[labelDisk] = "powerfs"
		o.HostConfig.Mounts = []mount.Mount{volume(s.root)}
		allowMounting(o.HostConfig)
		if c.options.withoutFUSE {
			o.HostConfig.Devices[0].PathOnHost = "/dev/no-fuse"
		}
	} else {
		o.HostConfig.Mounts = []mount.Mount{{Type: mount.TypeVolume, Source: disk, Target: sidecarRoot}}
		if s.node != builtInNode { // the files of a built-in node all belong to root
			o.HostConfig.CapAdd = append(o.HostConfig.CapAdd, "DAC_OVERRIDE", "CHOWN", "FOWNER", "FSETID")
		}
	}
	for _, st := range owned {
		if st.source != nil {
			source := *st.source
			source.Target = path.Join(sourcesRoot, st.path())
			o.HostConfig.Mounts = append(o.HostConfig.Mounts, source)
		}
	}
	networks, err := c.joinNetworks(s, &o)
	if err != nil {
		return nil, err
	}
	return c.runSidecar(ctx, s, o, networks)
}

// runSidecar creates a sidecar, connects it to further networks, and returns when it answers.
func (c *Compose) runSidecar(ctx context.Context, s *service, o client.ContainerCreateOptions,
	networks map[string]*network.EndpointSettings) (_ *sidecarConn, err error) {
	api := c.engine.api
	id, err := c.engine.create(ctx, s, o)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			c.engine.discard(ctx, id) // Close repeats a removal that fails
		}
	}()
	for name, endpoint := range networks {
		_, err := api.NetworkConnect(ctx, name, client.NetworkConnectOptions{Container: id, EndpointConfig: endpoint})
		if err != nil {
			return nil, err
		}
	}
	attached, err := api.ContainerAttach(ctx, id, client.ContainerAttachOptions{
		Stream: true, Stdin: true, Stdout: true, Stderr: true,
	})
	if err != nil {
		return nil, err
	}
	conn := &sidecarConn{
		container: id, stream: attached.HijackedResponse,
		gone: make(chan struct{}), waiting: map[int]chan holder.Answer{},
	}
	c.background.Go(func() { c.readSidecar(s, conn) })
	var answer holder.Answer
	if err = c.engine.boot(ctx, id); err == nil {
		answer, err = conn.Do(ctx, holder.Request{Can: true})
	}
	if err != nil {
		conn.stream.Close()
		return nil, err
	}
	conn.can = *answer.Can
	c.background.Go(func() {
		if <-conn.gone; !conn.dismissed.Load() {
			c.fail(fmt.Errorf("docker: service %s: %w", s.id, conn.goneError()))
		}
	})
	return conn, nil
}

// readSidecar reads a sidecar's answers from its standard output, and its log from its standard error.
func (c *Compose) readSidecar(s *service, conn *sidecarConn) {
	defer close(conn.gone)
	answers := &lineWriter{limit: lineMax, emit: func(line []byte) {
		var answer holder.Answer
		if json.Unmarshal(line, &answer) != nil {
			return
		}
		switch answer.ID {
		case heldCallID:
			c.callHeld(s, answer.Extra)
			return
		case mailID:
			c.received(s, answer.Extra)
			return
		}
		conn.mu.Lock()
		defer conn.mu.Unlock()
		if waiting := conn.waiting[answer.ID]; waiting != nil {
			waiting <- answer
			delete(conn.waiting, answer.ID)
		}
	}}
	log := textLines(func(line string) {
		conn.mu.Lock()
		conn.stderr = line
		conn.mu.Unlock()
		if line = s.withContainerPaths(line); s.node != "" {
			c.keepLine(&s.sidecarOutput, s.id, line)
		} else {
			c.log(s, line)
		}
	})
	stdcopy.StdCopy(answers, log, conn.stream.Reader)
}

func (conn *sidecarConn) goneError() error {
	conn.mu.Lock()
	defer conn.mu.Unlock()
	if conn.stderr == "" {
		return errors.New("lab's sidecar container has ended")
	}
	return errors.New("lab's sidecar container has ended; its last line: " + conn.stderr)
}

// Do sends a request and returns the answer. The sidecar serves requests in order.
func (conn *sidecarConn) Do(ctx context.Context, r holder.Request) (holder.Answer, error) {
	answered := make(chan holder.Answer, 1)
	conn.mu.Lock()
	conn.lastID++
	r.ID = conn.lastID
	conn.waiting[r.ID] = answered
	conn.mu.Unlock()
	conn.writing.Lock()
	err := json.NewEncoder(conn.stream.Conn).Encode(r)
	conn.writing.Unlock()
	if err != nil {
		return holder.Answer{}, fmt.Errorf("write to lab's sidecar container: %w", err)
	}
	select {
	case answer := <-answered:
		if answer.Error != "" {
			return answer, &holder.Refused{Why: answer.Error}
		}
		return answer, nil
	case <-conn.gone:
		return holder.Answer{}, conn.goneError()
	case <-ctx.Done():
		return holder.Answer{}, ctx.Err()
	}
}

// extra sends a request that only the sidecars of compose services support. It decodes the answer into result, unless
// result is nil.
func (conn *sidecarConn) extra(ctx context.Context, r sidecarRequest, result any) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	answer, err := conn.Do(ctx, holder.Request{Extra: text})
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(answer.Extra, result)
}

// dismiss ends and removes a sidecar, which may be nil. The sidecar first heals its network and unmounts its disk.
func (c *Compose) dismiss(ctx context.Context, conn *sidecarConn) error {
	if conn == nil || conn.dismissed.Swap(true) {
		return nil
	}
	defer conn.stream.Close()
	if conn.stream.CloseWrite() == nil {
		await(ctx, answerTimeout, conn.gone)
	}
	return c.engine.discard(ctx, conn.container)
}
