package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// ClientProgram is the path that [ClientOptions.Program] has in the container.
const ClientProgram = "/.lab/client"

// ClientOptions say how to start a [ClientContainer].
type ClientOptions struct {
	Services *Compose // nil gives the container no network
	Program  string   // an executable of this machine to copy into the container; may be ""
	// Forwards has the destination of each TCP port of localhost that leads to a service.
	Forwards map[uint16]netip.AddrPort
}

// A ClientContainer is a running [Workspace] in all networks of a compose project. It is not a node, so no fault affects
// it.
type ClientContainer struct {
	engine *engine
	id     string
	guard  *guard // nil if the guard of the project removes the container
}

// StartClient starts a workspace for the processes of a client. The caller calls Close.
func (w Workspace) StartClient(ctx context.Context, options ClientOptions) (_ *ClientContainer, err error) {
	c, run := &ClientContainer{}, newRun()
	if options.Services != nil {
		c.engine, run = options.Services.engine, options.Services.run
	} else if c.engine, err = connectAndClean(ctx, false); err != nil {
		return nil, err
	}
	o, err := c.engine.workspaceOptions(ctx, w, run, []string{forwardCommand})
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	var networks []string
	if options.Services != nil {
		networks = options.Services.admitClient(&o, options.Forwards)
	} else {
		c.guard = watch(run)
	}
	starting, cancel := uninterrupted(ctx)
	defer cancel()
	if err := c.start(starting, o, networks, options.Program); err != nil {
		return nil, errors.Join(workspaceError(err), c.Close())
	}
	return c, nil
}

// admitClient gives a container the names of the services and the first network of the project. It returns the other
// networks.
func (c *Compose) admitClient(o *client.ContainerCreateOptions, forwards map[uint16]netip.AddrPort) []string {
	for name, address := range c.Hosts() {
		o.HostConfig.ExtraHosts = append(o.HostConfig.ExtraHosts, name+":"+address.String())
	}
	var networks []string
	for _, s := range c.services {
		if s.config.NetworkMode == hostNetwork { // that service listens on localhost, and the engine's host reaches the others
			o.HostConfig.NetworkMode = hostNetwork
			return nil
		}
		for _, name := range s.networks() {
			networks = append(networks, c.run+"-"+name)
		}
	}
	if slices.Sort(networks); len(networks) == 0 {
		return nil
	}
	for _, port := range slices.Sorted(maps.Keys(forwards)) {
		o.Config.Cmd = append(o.Config.Cmd, fmt.Sprintf("%s=%s", netip.AddrPortFrom(loopback(), port), forwards[port]))
	}
	o.HostConfig.NetworkMode = container.NetworkMode(networks[0])
	return slices.Compact(networks)[1:]
}

func (c *ClientContainer) start(ctx context.Context, o client.ContainerCreateOptions, networks []string, program string) error {
	api := c.engine.api
	made, err := api.ContainerCreate(ctx, o)
	if err != nil {
		return err
	}
	c.id = made.ID
	for _, name := range networks {
		if _, err := api.NetworkConnect(ctx, name, client.NetworkConnectOptions{Container: c.id}); err != nil {
			return err
		}
	}
	if program != "" {
		if err := c.copyProgram(ctx, program); err != nil {
			return err
		}
	}
	return c.engine.boot(ctx, c.id)
}

// copyProgram copies an executable to [ClientProgram]. A mount would need a folder that the engine can see.
func (c *ClientContainer) copyProgram(ctx context.Context, path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err = w.WriteHeader(&tar.Header{Name: ClientProgram[1:], Mode: 0o755, Size: int64(len(text))})
	if err == nil {
		_, err = w.Write(text)
	}
	if err = cmp.Or(err, w.Close()); err != nil {
		return err
	}
	_, err = c.engine.api.CopyToContainer(ctx, c.id, client.CopyToContainerOptions{DestinationPath: "/", Content: &archive})
	return err
}

// Exec runs a command in the container, like [Compose.Exec].
func (c *ClientContainer) Exec(ctx context.Context, command Command) (status int, err error) {
	return c.engine.exec(ctx, c.id, command)
}

// Close removes the container with all its processes.
func (c *ClientContainer) Close() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), engineTimeout)
	defer cancel()
	if c.id != "" {
		err = c.engine.discard(ctx, c.id)
	}
	c.guard.dismiss(err == nil)
	return err
}

// forward is the first process of a [ClientContainer]. It forwards TCP connections until ctx ends. Each rule has the form
// LISTEN=DESTINATION.
func forward(ctx context.Context, rules []string) error {
	for _, rule := range rules {
		from, to, _ := strings.Cut(rule, "=")
		listener, err := net.Listen("tcp", from)
		if err != nil {
			return err
		}
		defer listener.Close()
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				go relay(conn.(*net.TCPConn), to)
			}
		}()
	}
	<-ctx.Done()
	return nil
}

// relay copies both directions between a connection and a new connection to an address.
func relay(near *net.TCPConn, address string) {
	defer near.Close()
	far, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer far.Close()
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		io.Copy(far, near)
		far.(*net.TCPConn).CloseWrite()
	}()
	io.Copy(near, far)
	near.CloseWrite()
	<-sent
}
