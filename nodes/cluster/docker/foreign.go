package docker

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/host"
	"faultlab/nodes/wire"
)

// A Foreign is a cluster whose nodes run a third-party image. The lab treats them as black boxes: it sends init and client
// requests, and injects faults from outside. Foreign therefore has no methods for clocks or upgrades, and any misbehaviour is a
// failure of the node, never an error of the lab. If the machine supports it, Powered adds disk faults.
type Foreign struct{ c *Cluster }

const (
	greetTimeout = 30 * time.Second      // for a node of an image to answer init
	serverWithin = 90 * time.Second      // the same for a server image, whose server must be ready first
	greetAgain   = 20 * time.Millisecond // between connection attempts
	stopTimeout  = 3                     // seconds, from SIGTERM to SIGKILL
	backlogMax   = 64 << 20              // bytes of lines from one node that wait to be handled
	linesMax     = 4000                  // how many of a node's last output lines are kept
	lineLength   = 1000                  // bytes kept of each line
	lastLines    = 3                     // output lines reported for a node that exited
	processesMax = 4096                  // processes and threads of one node
)

// A BadImage is the error of an image that cannot be run at all.
type BadImage struct {
	Ref, Why string
}

func (b *BadImage) Error() string { return fmt.Sprintf("the image %s %s", b.Ref, b.Why) }

// A fault is an error for which the third-party node is to blame. It is unrelated to injected faults.
type fault struct {
	what    string
	starved bool // the machine was too busy to run the node
}

func (f *fault) Error() string { return f.what }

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

// An outputLine is a line that a node wrote to its output.
type outputLine struct {
	at   time.Time
	node nodes.ID
	text string
}

// StartImage is like [Start], but the nodes run the image ref. The image is never pulled, so the engine must already
// have it. The error is a *BadImage if the image cannot be run. Any program may call StartImage, including a test
// binary without a TestMain.
func StartImage(spec nodes.Spec, ref string) (*Foreign, error) {
	c, err := start(spec, ref)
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
func (e *engine) foreign(ctx context.Context, ref string) (*image, error) {
	seen, err := e.inspect(ctx, ref)
	if err != nil {
		return nil, err
	}
	if seen.Config == nil || len(seen.Config.Entrypoint)+len(seen.Config.Cmd) == 0 {
		return nil, &BadImage{ref, "has no command to run: give it an ENTRYPOINT"}
	}
	return &image{ref: ref, id: seen.ID, server: slices.Contains(seen.Config.Entrypoint, serverCommand)}, nil
}

// pair starts both containers of a node.
func (c *Cluster) pair(ctx context.Context, id nodes.ID) (pair, error) {
	if c.theirs == nil {
		return c.engine.pair(ctx, c.run, c.image, id, c.command())
	}
	p, err := c.modelledSidecar(ctx, id)
	if err == nil {
		err = c.engine.addresses(ctx, c.run, &p)
	}
	if err != nil {
		return p, err
	}
	// Wait for the sidecar's first answer. By then the sidecar has set up the disk, so that the node can see the disk
	// and write to it as any user.
	beside := holder.Dial(p.control)
	defer beside.Close()
	if _, err := beside.Patiently(ctx, holder.Request{Can: true}); err != nil {
		return p, err
	}
	p.node, err = c.foreignNode(ctx, id, p)
	return p, err
}

// foreignNode starts a container of a third-party image in the network of its sidecar. Files that it writes outside its disk
// are kept until the disk is wiped.
func (c *Cluster) foreignNode(ctx context.Context, id nodes.ID, beside pair) (string, error) {
	made, err := c.engine.start(ctx, testcontainers.ContainerRequest{
		Image: c.theirs.id, Name: c.run + "-" + string(id), Labels: labels(c.run, id),
		Env: map[string]string{"LAB_LISTEN": "0.0.0.0:" + strconv.Itoa(nodePort), "LAB_DATA": "/data"}, Cmd: c.theirs.words,
		HostConfigModifier: func(h *container.HostConfig) {
			h.CapDrop, h.SecurityOpt = []string{"ALL"}, []string{"no-new-privileges"}
			// Stock entry points start as root, change the owner of the data folder, and then change the user.
			h.CapAdd = []string{"CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "SETGID", "SETPCAP", "SETUID"}
			h.Mounts, h.LogConfig, h.PidsLimit = []mount.Mount{beside.data}, logs, ptr(int64(processesMax))
			h.NetworkMode = container.NetworkMode("container:" + beside.holder)
		},
	})
	if err != nil && strings.Contains(err.Error(), "OCI runtime") {
		return "", &BadImage{c.theirs.ref, "does not start: " + oneLine(err.Error())}
	}
	return made, err
}

// greet sends init to a third-party node until the node answers. The error is a *fault if the node is to blame.
func (m *member) greet(ctx context.Context, boot nodes.Boot) (*line, error) {
	timeout := greetTimeout
	if m.c.theirs.server {
		timeout = serverWithin
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	meter := starve.Watch(m.c.engine.localPid(ctx, m.pair.node))
	defer meter.Stop()
	heard := "it never listened on LAB_LISTEN (0.0.0.0:" + strconv.Itoa(nodePort) + ")"
	for {
		l, why, err := m.tryGreet(ctx, boot)
		if l != nil || err != nil {
			return l, err
		}
		if why != "" {
			heard = why
		}
		if ctx.Err() != nil {
			if had := meter.Had(); had < timeout*4/5 {
				return nil, &fault{what: starve.Reason(timeout, had), starved: true}
			}
			return nil, &fault{what: fmt.Sprintf("did not answer init within %s: %s; expected %s", timeout, heard, m.initOK())}
		}
		// The proxy of a published port accepts connections even if the node is dead or does not listen yet.
		if x, gone := m.c.engine.exited(ctx, m.pair.node); gone {
			text := m.lastWords(x)
			if strings.Contains(text, "exec format error") {
				return nil, &BadImage{m.c.theirs.ref, "contains a program for another architecture (exec format error)"}
			}
			return nil, &fault{what: "did not answer init: it " + text}
		}
		select {
		case <-ctx.Done():
		case <-time.After(greetAgain):
		}
	}
}

// initOK returns the expected reply to init, for error messages.
func (m *member) initOK() string {
	return fmt.Sprintf(`{"src":%q,"dest":"lab","body":{"type":"init_ok","in_reply_to":1}}`, m.id)
}

// tryGreet sends the init message once. If it returns neither a connection nor an error, the node did not answer, and
// the result "why" may give details.
func (m *member) tryGreet(ctx context.Context, boot nodes.Boot) (l *line, why string, err error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", m.pair.address)
	if err != nil {
		return nil, "", nil
	}
	defer func() {
		if l == nil {
			conn.Close()
		}
	}()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	topology := m.c.spec.Topology
	body, err := host.Protocol().Encode(host.Init{NodeID: m.id, NodeIDs: topology.IDs(), Topology: &topology, Addresses: m.addresses, Seed: m.c.spec.Seed, Boot: boot.String()})
	if err != nil {
		panic(err)
	}
	text, err := wire.Message{Src: host.Lab, Dest: m.id, ID: 1, Body: body}.Append(nil)
	if err != nil {
		panic(err)
	}
	if _, err := conn.Write(text); err != nil {
		return nil, "", nil
	}
	in := bufio.NewReaderSize(conn, 1<<16)
	text, err = in.ReadSlice('\n')
	wrong := func() error {
		return &fault{what: fmt.Sprintf("answered init with %q; expected %s", short(text), m.initOK())}
	}
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return nil, "", wrong()
	case err != nil && ctx.Err() != nil:
		return nil, "it accepted the connection but sent nothing", nil
	case err != nil && len(text) > 0:
		return nil, "", wrong()
	case err != nil:
		return nil, "", nil
	}
	if msg, err := wire.ReadMessage(text); err != nil || msg.Type != "init_ok" || msg.InReplyTo != 1 {
		return nil, "", wrong()
	}
	l = &line{m: m, conn: conn, out: make(chan []byte, lineQueue), dead: make(chan struct{})}
	go l.write()
	go l.readForeign(in)
	return l, "", nil
}

// readForeign reads the messages of a third-party node. They are all for clients, because nodes contact each other directly.
func (l *line) readForeign(in *bufio.Reader) {
	c, m := l.m.c, l.m
	broke := func(what string) {
		c.Post(c.Elapsed(), func() {
			if m.line == l {
				m.broke(what)
			}
		})
		l.close()
	}
	var backlog atomic.Int64
	var long []byte
	for {
		text, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			if long = append(long, text...); len(long) > lineMax {
				broke(fmt.Sprintf("broke the protocol: a line of more than %d MiB: %q", lineMax>>20, short(long)))
				return
			}
			continue
		}
		if err != nil {
			l.close()
			c.Arrive(func() { m.lostForeign(l) })
			return
		}
		if len(long) > 0 {
			text = append(long, text...)
			long = nil
		}
		r, err := l.parseForeignLine(text)
		if err != nil {
			err = fmt.Errorf("broke the protocol: %w: %q", err, short(text))
		}
		switch {
		case r.request == "" && err != nil:
			broke(err.Error())
			return
		case r.request == "":
			continue
		}
		size := int64(len(text))
		if waiting := backlog.Add(size); waiting > backlogMax || !c.Arrive(func() {
			backlog.Add(-size)
			if err := cmp.Or(c.checkReply(r), err); err == nil {
				c.replied(m, r.request, r.body)
			} else if m.line == l {
				m.broke(err.Error())
			}
		}) {
			broke(fmt.Sprintf("flooded: more than %d MiB of replies are waiting to be handled", backlogMax>>20))
			return
		}
	}
}

// A foreignReply is a line that a third-party node wrote to a client.
type foreignReply struct {
	request nodes.ID // "" if the line answers no request
	body    any      // nil if text cannot be decoded
	text    []byte
}

// checkReply calls System.CheckReply if r is the first reply to a pending request.
func (c *Cluster) checkReply(r foreignReply) error {
	k, check := c.calls[r.request], c.spec.System.CheckReply
	if check == nil || k == nil || k.unchecked == nil {
		return nil
	}
	request := k.unchecked
	k.unchecked = nil
	return check(request, r.body, r.text)
}

// parseForeignLine parses one line from a third-party node.
func (l *line) parseForeignLine(text []byte) (r foreignReply, err error) {
	c := l.m.c
	msg, err := wire.ReadMessage(text)
	switch {
	case err != nil:
		return r, fmt.Errorf(`%w; expected one message per line: `+
			`{"src":%q,"dest":CLIENT,"body":{"type":...,"in_reply_to":NUMBER,...}}`, err, l.m.id)
	case msg.InReplyTo == 0 && c.index[msg.Dest] != nil: // a client may have the name of a node
		return r, fmt.Errorf("a message for %s was sent to lab; nodes must contact each other directly, "+
			"at the addresses in init", msg.Dest)
	case msg.InReplyTo == 0 || msg.Dest == host.Lab:
		return r, nil
	case msg.Type == "error":
		r.body, err = host.Protocol().Decode(msg.Body)
	default:
		if r.body, err = c.codec.Decode(msg.Body); errors.Is(err, wire.ErrUnknown) {
			err = fmt.Errorf("%w; expected one of %s, or error", err, strings.Join(c.codec.Names(), ", "))
		}
	}
	r.request, r.text = nodes.Request(msg.Dest, msg.InReplyTo), msg.Body
	return r, err
}

// lostForeign handles the end of a connection. A third-party node must keep its connection open for as long as it lives.
func (m *member) lostForeign(l *line) {
	if m.line != l || m.c.closed || m.paused {
		return
	}
	m.line = nil
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), bootTimeout)
		defer cancel()
		what := "closed the connection to lab, which must stay open while the node runs"
		if x, gone := m.c.engine.ended(ctx, m.pair.node); gone {
			what = m.lastWords(x)
		}
		m.c.Arrive(func() {
			switch {
			case !m.up || m.line != nil:
			case m.failing():
				m.markDown()
				m.c.spec.Observer.Log(m.c.Now(), m.id, "the node stopped during a disk fault: "+what)
			default:
				m.broke(what)
			}
		})
	}()
}

// lastWords describes how a process exited, with its last lines of output.
func (m *member) lastWords(x exit) string {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	text := fmt.Sprintf("exited unexpectedly with status %d", x.status)
	said := m.c.output(ctx, m)
	var last []string
	for _, s := range said[max(0, len(said)-lastLines):] {
		last = append(last, string(short([]byte(s.text))))
	}
	if len(last) == 0 {
		return text + ", and wrote nothing"
	}
	return text + "; its last output: " + strings.Join(last, " / ")
}

// output returns the last lines that a node's container wrote to standard output and error. The engine keeps only a limited
// amount.
func (c *Cluster) output(ctx context.Context, m *member) (said []outputLine) {
	return c.outputOf(ctx, m, m.pair.node)
}

func (c *Cluster) outputOf(ctx context.Context, m *member, id string) (said []outputLine) {
	if id == "" {
		return nil
	}
	from, err := c.engine.api.ContainerLogs(ctx, id, client.ContainerLogsOptions{
		ShowStdout: true, ShowStderr: true, Timestamps: true, Tail: strconv.Itoa(linesMax),
	})
	if err != nil {
		return nil
	}
	defer from.Close()
	var text strings.Builder
	stdcopy.StdCopy(&text, &text, from)
	for line := range strings.Lines(text.String()) {
		stamp, rest, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		at, err := time.Parse(time.RFC3339Nano, stamp)
		if err != nil {
			continue
		}
		if len(rest) > lineLength {
			rest = rest[:lineLength] + "..."
		}
		said = append(said, outputLine{at, m.id, strings.ToValidUTF8(rest, "?")})
	}
	if len(said) == linesMax {
		said[0].text = "... earlier lines were not kept"
	}
	return said
}

// stopForeign stops the third-party nodes gracefully, and passes their output to the observer.
func (c *Cluster) stopForeign(ctx context.Context) {
	all := make([][]outputLine, len(c.members))
	places := make([]int, len(c.members))
	for i := range places {
		places[i] = i
	}
	inParallel(places, func(i int) error { // a container that does not stop is removed anyway
		m := c.members[i]
		if m.up {
			c.engine.stop(ctx, m.pair.node)
		}
		all[i] = append(c.output(ctx, m), c.outputOf(ctx, m, m.pair.holder)...) // the sidecar logs disk faults
		return nil
	})
	var said []outputLine
	for i, m := range c.members {
		said = append(append(said, m.said...), all[i]...)
	}
	slices.SortStableFunc(said, func(a, b outputLine) int { return cmp.Compare(a.at.UnixNano(), b.at.UnixNano()) })
	for _, s := range said {
		c.spec.Observer.Log(c.Told(s.at.UnixNano()), s.node, s.text)
	}
}

// Now returns the time since the start of the cluster.
func (f *Foreign) Now() time.Duration { return f.c.Now() }

// After schedules one call of the function do on the cluster's event loop, d from now.
func (f *Foreign) After(d time.Duration, do func()) { f.c.After(d, do) }

// Call sends a client's request, as Cluster.Call does.
func (f *Foreign) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	f.c.Call(from, to, body, wait, done)
}

// Run handles all events up to the given time, as Cluster.Run does.
func (f *Foreign) Run(until time.Duration) error { return f.c.Run(until) }

// Close stops the nodes with SIGTERM, logs their output, and removes everything that the cluster started.
func (f *Foreign) Close() error {
	if f == nil {
		return nil
	}
	return f.c.Close()
}

// Stalls returns the intervals in which the event loop was stalled, as Cluster.Stalls does.
func (f *Foreign) Stalls() [][2]time.Duration { return f.c.Stalls() }

// Opaque marks the cluster as one in which faults cannot target individual messages between nodes.
func (f *Foreign) Opaque() {}

// Refuses returns why q cannot be applied to these links, or "" if it can.
func (f *Foreign) Refuses(links []nodes.Link, q nodes.Quality) string {
	if q.DuplicatePerMille+q.ReorderPerMille+q.CorruptPerMille > 0 && (f == nil || slices.ContainsFunc(links, f.c.between)) {
		return "the nodes of a third-party image use TCP, which hides duplicated, reordered and corrupted packets"
	}
	if f == nil {
		return (*Cluster)(nil).Refuses(links, q)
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
func (f *Foreign) Resume(_ context.Context, id nodes.ID) error {
	c := f.c
	m, err := c.member("resume", id)
	if err != nil || !m.paused {
		return err
	}
	err = c.slowly("resume "+string(id), func(ctx context.Context) error { return c.engine.unpause(ctx, m.pair.node) })
	if err != nil {
		return err
	}
	m.paused = false
	if m.line != nil {
		select {
		case <-m.line.dead: // the connection ended during the pause
			m.lostForeign(m.line)
		default:
		}
	}
	return nil
}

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
func (f *Foreign) BootAll(_ context.Context, ids []nodes.ID) error {
	c := f.c
	type rising struct {
		m      *member
		boot   nodes.Boot
		ending chan struct{}
		line   *line
		own    *fault
	}
	var all []*rising
	for _, id := range ids {
		m, err := c.member("boot", id)
		if err != nil {
			return err
		}
		if !m.up && !slices.ContainsFunc(all, func(r *rising) bool { return r.m == m }) {
			all = append(all, &rising{m: m, boot: m.boot, ending: m.ending})
		}
	}
	if len(all) == 0 {
		return nil
	}
	var which []*member
	for _, r := range all {
		which = append(which, r.m)
	}
	err := c.boots(which, func(ctx context.Context) error {
		return inParallel(all, func(r *rising) (err error) {
			await(ctx, r.ending)
			if r.line, err = c.bootForeign(ctx, r.m, r.boot); errors.As(err, &r.own) {
				return nil
			}
			return err
		})
	})
	for _, r := range all {
		if r.own != nil {
			r.m.broke(r.own.what)
			c.broken[len(c.broken)-1].Starved = r.own.starved
		}
		if r.line == nil {
			continue
		}
		r.m.up, r.m.line, r.m.booted = true, r.line, c.Now()
		delete(c.dark, r.m.id)
		select {
		case <-r.line.dead: // it has already died, and lostForeign ignored that because m.line was not set yet
			r.m.lostForeign(r.line)
		default:
		}
	}
	return err
}

// bootForeign starts a node's process and sends init to it.
func (c *Cluster) bootForeign(ctx context.Context, m *member, boot nodes.Boot) (*line, error) {
	if err := c.engine.kill(ctx, m.pair.node); err != nil { // a broken node may still be running
		return nil, err
	}
	start := func() error { return c.engine.boot(ctx, m.pair.node) }
	if boot == nodes.Replaced {
		start = func() error { return c.replaceForeign(ctx, m) }
	}
	if err := start(); err != nil {
		return nil, err
	}
	return m.greet(ctx, boot)
}

// replaceForeign replaces a node's container with a new one that has an empty disk.
func (c *Cluster) replaceForeign(ctx context.Context, m *member) error {
	said := c.output(ctx, m)
	if _, err := c.engine.api.ContainerRemove(ctx, m.pair.node, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true}); absent(err) != nil {
		return err
	}
	m.said = append(m.said, said...)
	if _, err := m.holder.Do(ctx, holder.Request{Wipe: true}); err != nil {
		return err
	}
	id, err := c.foreignNode(ctx, m.id, m.pair)
	if err == nil {
		m.pair.node = id
	}
	return err
}
