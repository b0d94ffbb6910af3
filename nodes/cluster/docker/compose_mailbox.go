package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/moby/moby/api/types/mount"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
	"faultlab/nodes/cluster/docker/internal/linesink"
)

// This file gives each service a folder through which its programs send lines to lab.

// The paths of a Mailbox in a container.
const (
	MailboxDir = "/.lab"              // every user may write here; no fault affects the folder
	SinkDir    = MailboxDir + "/sink" // lab receives the lines that are written to any file of this folder
)

const (
	mailboxFolder = "mailbox" // below sidecarRoot
	mailID        = -2        // of the answers with which a sidecar reports a line; no request has this id
)

// A Mailbox configures the folder MailboxDir, through which programs in a service send lines to lab. Each service has
// its own folder.
type Mailbox struct {
	Scripts map[string]string `json:"scripts"` // the content of executable files, by their path below MailboxDir
	Links   map[string]string `json:"links"`   // the targets of symbolic links, likewise

	// Receive gets each line that is written below SinkDir, even if the service is killed right afterwards. It is called from
	// one goroutine per service, from the start of the cluster until Close returns.
	Receive func(c *Compose, from nodes.ID, line []byte) `json:"-"`
}

// openMailbox makes the sidecar of a service create the service's [Mailbox] folder.
func (c *Compose) openMailbox(ctx context.Context, s *service) error {
	if c.options.Mailbox == nil {
		return nil
	}
	if err := s.sidecar.extra(ctx, sidecarRequest{Mailbox: c.options.Mailbox}, &s.polled); err != nil {
		return fmt.Errorf("docker: create %s for %s: %w", MailboxDir, s.id, err)
	}
	return nil
}

// MailboxIsPolled reports whether any mailbox is read by polling because FUSE is unavailable. Two programs that open
// the same file in SinkDir within milliseconds may then overwrite each other's lines.
func (c *Compose) MailboxIsPolled() bool {
	for _, s := range c.services {
		if s.polled {
			return true
		}
	}
	return false
}

// flushMailbox returns when Mailbox.Receive has received the lines that a service has written so far.
func (c *Compose) flushMailbox(ctx context.Context, id nodes.ID) error {
	s, err := c.service("read the mailbox of", id)
	if err != nil || c.options.Mailbox == nil {
		return err
	}
	return s.sidecar.extra(ctx, sidecarRequest{Flush: true}, nil)
}

func (s *service) mailboxMount() mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: path.Join(s.root, mailboxFolder), Target: MailboxDir}
}

// received handles a sidecar's report that its service wrote a line to the mailbox.
func (c *Compose) received(s *service, report json.RawMessage) {
	var line []byte
	if json.Unmarshal(report, &line) == nil && c.options.Mailbox != nil {
		c.options.Mailbox.Receive(c, s.id, line)
	}
}

// Report passes an event of a service to the observer, at the latest during Close. It may be called from any goroutine.
func (c *Compose) Report(id nodes.ID, event any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observeLocked(func() { c.spec.Observer.Event(c.Now(), id, event) })
}

// Announce adds a line to the log of a service. Unlike a line of [Compose.Note], it can trigger a fault. It may be called
// from any goroutine.
func (c *Compose) Announce(id nodes.ID, line string) {
	if s := c.index[id]; s != nil {
		line = PlainText([]byte(line))
		c.mu.Lock()
		defer c.mu.Unlock()
		c.logLocked(s, line)
		c.matchLine(s, line)
	}
}

// sinkPath is the path of SinkDir inside a sidecar.
var sinkPath = path.Join(sidecarRoot, mailboxFolder, strings.TrimPrefix(SinkDir, MailboxDir))

// create makes the mailbox inside a sidecar, and reports its lines to out. It uses FUSE only if fuse is true.
func (m *Mailbox) create(fuse bool, out io.Writer) (sink linesink.Sink, polled bool, err error) {
	place := func(name string) string {
		file := filepath.Join(sidecarRoot, mailboxFolder, name)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o777))
		return file
	}
	for name, text := range m.Scripts {
		file := place(name)
		err = errors.Join(err, os.WriteFile(file, []byte(text), 0o755))
	}
	for name, target := range m.Links {
		file := place(name)
		err = errors.Join(err, os.Symlink(target, file))
	}
	if err = errors.Join(err, os.MkdirAll(sinkPath, 0o777)); err != nil {
		return nil, false, err
	}
	emit := func(line []byte) {
		report, _ := json.Marshal(line)
		json.NewEncoder(out).Encode(holder.Answer{ID: mailID, Extra: report}) // if lab is gone, the sidecar ends
	}
	if fuse {
		if sink, err = linesink.Mount(sinkPath, emit); err == nil {
			return sink, false, nil
		}
	}
	sink, err = linesink.Poll(sinkPath, emit)
	return sink, true, err
}
