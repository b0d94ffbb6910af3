package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// This file runs the blocks of the kind "console session": commands against one lab up, each followed by its output.

// An exchange is a command and its output, in which "..." stands for any text.
type exchange struct{ command, output string }

func exchanges(session string) (all []exchange) {
	for line := range strings.Lines(session) {
		switch line[0] {
		case '#', '\n':
		case '$':
			all = append(all, exchange{command: line[2:]})
		case ' ':
			all[len(all)-1].command += line
		default:
			all[len(all)-1].output += line
		}
	}
	return all
}

func (x exchange) matches(out []byte) bool {
	return regexp.MustCompile(`(?s)^` + strings.ReplaceAll(regexp.QuoteMeta(x.output), `\.\.\.`, ".*") + `$`).Match(out)
}

// onFreePorts moves the ports of a session to a range that the test reserves by listening on the port before it.
func onFreePorts(t *testing.T, session string) string {
	for range 100 {
		hundreds := fmt.Sprint(200 + rand.IntN(100)) // below the ephemeral ports
		if l, err := net.Listen("tcp", "127.0.0.1:"+hundreds+"00"); err == nil {
			t.Cleanup(func() { l.Close() })
			return regexp.MustCompile(`(--port |127\.0\.0\.1:)7\d`).ReplaceAllString(session, "${1}"+hundreds)
		}
	}
	t.Fatal("no range of ports is free")
	return ""
}

// With LAB_DOCKER, the nodes run in containers.
func TestManualsWalkThroughsGetTheirReplies(t *testing.T) {
	if testing.Short() || *rewrite {
		t.Skip("it runs three clusters in real time")
	}
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("the walk-throughs were NOT run: ", err)
	}
	program(t)
	for design, readBack := range map[string]string{
		"multimaster": `..."list":[1]...`, "queue": `..."value":"c1-1"...`, "settlement": `..."posted":100,...`,
	} {
		t.Run(design, func(t *testing.T) {
			t.Parallel()
			var session string
			for _, b := range blocks(read(t, "labs/designs/"+design+"/README.md")) {
				if b.kind == "console session" {
					session += b.text
				}
			}
			if os.Getenv("LAB_DOCKER") != "" {
				session = strings.Replace(session, "--on process", "--on docker", 1)
			}
			all := exchanges(onFreePorts(t, session))
			if len(all) < 2 || len(all) > 10 {
				t.Fatalf("the walk-through has %d commands, and may have 10", len(all))
			}
			s := startSession(t, all[0].command)
			last := len(all) - 1
			for _, x := range all[1:last] {
				s.expect(x)
			}
			// The two commands that lab up has printed work too, and a node keeps its port when it restarts.
			first := regexp.MustCompile(`PORTS\n(\S+)`).FindStringSubmatch(s.printed())[1]
			s.expect(exchange{"lab fault kill:" + first + " && lab status && lab heal", "... down ...healed fault 2..."})
			_, examples, _ := strings.Cut(s.printed(), "  curl ")
			s.expect(exchange{"curl " + examples, readBack})
			s.expect(all[last])
			<-s.running.Done()
			if s.err != nil {
				t.Errorf("lab up: %v\n%s", s.err, s.printed())
			}
		})
	}
}

// A session is a running lab up, with its own folder and registry of clusters.
type session struct {
	t       *testing.T
	dir     string
	running context.Context // ends when lab up has exited
	err     error           // of lab up, once it has exited
}

func startSession(t *testing.T, command string) *session {
	running, exited := context.WithCancel(context.Background())
	s := &session{t: t, dir: t.TempDir(), running: running}
	up := s.shell("exec " + strings.TrimSuffix(command, "&\n") + ">up.log 2>&1")
	up.Cancel = func() error { return up.Process.Signal(os.Interrupt) }
	go func() {
		defer exited()
		s.err = up.Run()
	}()
	t.Cleanup(func() { <-running.Done() })
	return s
}

func (s *session) shell(command string) *exec.Cmd {
	c := exec.CommandContext(s.t.Context(), "bash", "-euo", "pipefail", "-c", command)
	c.Dir = s.dir
	c.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+s.dir, "LAB_CLUSTER=", "no_proxy=127.0.0.1")
	return c
}

func (s *session) printed() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "up.log"))
	return string(text)
}

// expect runs a command and checks its output. As the READMEs advise, it repeats requests to nodes, which are idempotent.
// A request that must fail gets only one attempt, so that a later timeout cannot hide its success.
func (s *session) expect(x exchange) {
	s.t.Helper()
	repeats := strings.Contains(x.command, "127.0.0.1") && !strings.Contains(x.output, `"error"`)
	for end := time.Now().Add(5 * time.Minute); ; time.Sleep(300 * time.Millisecond) {
		c, stderr := s.shell(x.command), new(strings.Builder)
		c.Stderr = stderr
		out, err := c.Output()
		s.t.Logf("$ %s%s", x.command, out)
		if err == nil && x.matches(out) {
			return
		}
		if !repeats || time.Now().After(end) || s.running.Err() != nil {
			s.t.Fatalf("%v %s\nwant:\n%s\nlab up printed:\n%s", err, stderr, x.output, s.printed())
		}
	}
}

func TestUpNamesTheCauseWhenItCannotPublishNodes(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	for args, want := range map[string]string{
		"queue --on process --port " + port: "node a1 cannot listen",
		"queue --on process --port 65530":   "do not fit",
		"queue --on process --rate 5":       "no workload",
		"queue --on process --bin sh":       "built-in nodes",
		"queue --on dokcer":                 "docker",
		"queue --port 7001":                 "--port needs --on",
		"compose.yaml --on process":         "does not apply to a compose file",
	} {
		c := exec.Command(program(t), strings.Fields("up "+args)...)
		c.Dir, c.Stdin = t.TempDir(), strings.NewReader("quit\n")
		out, _ := c.CombinedOutput()
		if c.ProcessState.ExitCode() != 254 || !strings.Contains(string(out), want) {
			t.Errorf("lab up %s: %v: %s", args, c.ProcessState, out)
		}
	}
}
