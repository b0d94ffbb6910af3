// Package browsertest drives a headless Chromium from Go tests, through the DevTools protocol on two pipes. A test that
// uses it is skipped on a machine without Chromium.
package browsertest

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
)

// patience is how long a call waits for the browser before the test fails.
const patience = 2 * time.Minute

// A Browser is a Chromium with one page. Its methods fail the test on an error. It is not safe for concurrent use.
type Browser struct {
	t testing.TB
	*connection
}

type connection struct {
	to, from *os.File
	reader   *bufio.Reader
	session  string
	lastID   int
	loaded   bool
	noScript bool
	errors   []string
	warnings []string
	requests []string
}

// Start starts a browser with a viewport of 1200 by 900 pixels. The browser ends with the test. A start costs about two
// CPU-seconds, so subtests should share a browser through [Browser.For].
func Start(t testing.TB) *Browser {
	t.Helper()
	path := find()
	if path == "" {
		t.Skip("SKIPPED: Chromium is not installed, so no page was tested in a browser")
	}
	commands, to, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	from, replies, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	args := []string{
		"--headless", "--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-extensions",
		"--no-first-run", "--no-startup-window", "--remote-debugging-pipe", "--user-data-dir=" + t.TempDir(),
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
		// These save CPU time: pages share one process, and the browser does not prepare its own interface.
		"--disable-site-isolation-trials", "--in-process-gpu", "--disable-software-rasterizer", "--disable-smooth-scrolling",
		"--disable-features=BackForwardCache,RenderDocument,SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup",
	}
	if os.Getuid() == 0 {
		args = append(args, "--no-sandbox") // Chromium does not start as root with its sandbox
	}
	process := exec.Command(path, args...)
	process.ExtraFiles = []*os.File{commands, replies} // descriptors 3 and 4
	err = start(process)
	commands.Close()
	replies.Close()
	if err != nil {
		t.Fatal(err)
	}
	b := &Browser{t, &connection{to: to, from: from, reader: bufio.NewReader(from)}}
	t.Cleanup(func() {
		b.session = ""
		b.send("Browser.close", nil)
		kill := time.AfterFunc(patience, func() { process.Process.Kill() })
		from.SetReadDeadline(time.Now().Add(patience))
		io.Copy(io.Discard, from)
		process.Wait()
		kill.Stop()
		to.Close()
		from.Close()
	})
	var target struct{ TargetID string }
	b.Call("Target.createTarget", Params{"url": "about:blank"}, &target)
	var attached struct{ SessionID string }
	b.Call("Target.attachToTarget", Params{"targetId": target.TargetID, "flatten": true}, &attached)
	b.session = attached.SessionID
	for _, domain := range []string{"Log", "Runtime", "Page", "Network"} {
		b.Call(domain+".enable", nil, nil)
	}
	b.Call("Emulation.setFocusEmulationEnabled", Params{"enabled": true}, nil)
	b.Viewport(1200, 900)
	return b
}

func find() string {
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

// For returns the same browser for use in a subtest.
func (b *Browser) For(t testing.TB) *Browser { return &Browser{t, b.connection} }

// Params are the parameters of a method of the DevTools protocol.
type Params map[string]any

// navigated lists the error messages that the browser returns if the page navigates away while an expression is being
// evaluated.
var navigated = []string{"Inspected target navigated or closed", "Execution context was destroyed."}

// Call calls a method of the DevTools protocol, and decodes its result into result unless that is nil. An evaluation that a
// navigation interrupts has no result.
func (b *Browser) Call(method string, params Params, result any) {
	b.t.Helper()
	if err := b.send(method, params); err != nil {
		b.t.Fatalf("%s: %v", method, err)
	}
	m := b.receive(method)
	for m.ID != b.lastID {
		m = b.receive(method)
	}
	if method == "Runtime.evaluate" && slices.Contains(navigated, m.Error.Message) {
		return
	}
	if m.Error.Message != "" {
		b.t.Fatalf("%s: %s", method, m.Error.Message)
	}
	if result != nil {
		if err := json.Unmarshal(m.Result, result); err != nil {
			b.t.Fatalf("%s: %v", method, err)
		}
	}
}

func (c *connection) send(method string, params Params) error {
	c.lastID++
	text, err := json.Marshal(struct {
		ID      int    `json:"id"`
		Method  string `json:"method"`
		Params  Params `json:"params,omitempty"`
		Session string `json:"sessionId,omitempty"`
	}{c.lastID, method, params, c.session})
	if err == nil {
		_, err = c.to.Write(append(text, 0))
	}
	return err
}

// A message is the result of a call, or an event.
type message struct {
	ID     int
	Result json.RawMessage
	Error  struct{ Message string }
	Method string
	Params struct {
		Type             string
		Args             []remoteValue
		Entry            struct{ Level, Text string }
		ExceptionDetails exception
		Request          struct{ URL string }
	}
}

type remoteValue struct {
	Value       json.RawMessage
	Description string
}

type exception struct {
	Text      string
	Exception remoteValue
}

func (e exception) String() string { return e.Text + " " + e.Exception.Description }

// receive reads one message, and records it if it reports an error, a request or the end of a load.
func (b *Browser) receive(awaited string) (m message) {
	b.t.Helper()
	b.from.SetReadDeadline(time.Now().Add(patience))
	text, err := b.reader.ReadBytes(0)
	if err == nil {
		err = json.Unmarshal(text[:len(text)-1], &m)
	}
	if err != nil {
		b.t.Fatalf("waiting for %s: %v", awaited, err)
	}
	switch p := m.Params; {
	case m.Method == "Page.loadEventFired":
		b.loaded = true
	case m.Method == "Runtime.exceptionThrown":
		b.errors = append(b.errors, p.ExceptionDetails.String())
	case m.Method == "Log.entryAdded" && p.Entry.Level == "error":
		b.errors = append(b.errors, p.Entry.Text)
	case m.Method == "Log.entryAdded":
		b.warnings = append(b.warnings, p.Entry.Text)
	case m.Method == "Runtime.consoleAPICalled" && p.Type == "error":
		line := "console.error:"
		for _, arg := range p.Args {
			line += " " + string(arg.Value) + arg.Description
		}
		b.errors = append(b.errors, line)
	case m.Method == "Network.requestWillBeSent" && !strings.HasPrefix(p.Request.URL, "data:"):
		b.requests = append(b.requests, p.Request.URL)
	}
	return m
}
