package cli

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs/examples"
	"faultlab/nodes/cluster/docker"
)

// ownRegistry keeps a test away from the clusters that its user has up.
func ownRegistry(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("LAB_CLUSTER", "")
	if dir, _ := registry(); !strings.HasPrefix(dir, os.Getenv("XDG_CACHE_HOME")) {
		t.Skip("SKIPPED: this system does not take its cache folder from XDG_CACHE_HOME")
	}
}

// expectOutput types a command, and fails the test unless it has this status and prints all these parts.
func expectOutput(t *testing.T, status int, args []string, parts ...string) {
	t.Helper()
	got, out, errs := lab(t, args...)
	text := strings.Join(strings.Fields(out+errs), " ")
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("lab %s does not print %q", args, part)
		}
	}
	if got != status || t.Failed() {
		t.Fatalf("lab %s: status %d, want %d\n%s%s", args, got, status, out, errs)
	}
}

func TestControlCommandsSelectOneCluster(t *testing.T) {
	ownRegistry(t)
	expectOutput(t, Usage, []string{"heal"}, "no cluster is up")
	expectOutput(t, Usage, []string{"fault"}, "name a fault")
	expectOutput(t, Usage, []string{"status", "--cluster", "http://127.0.0.1:1/"}, "with its token")
	up := func(name string) (remove func()) {
		t.Chdir(t.TempDir())
		remove, err := registerCluster("compose-"+name, &net.TCPAddr{IP: net.IPv4zero, Port: 1}, "secret")
		if err != nil {
			t.Fatal(err)
		}
		return remove
	}
	chooses := func(selector, want string) {
		t.Helper()
		r, err := findCluster(selector)
		if got := fmt.Sprint(r.Name, " ", r.Address, " ", err); !strings.Contains(got, want) {
			t.Errorf("--cluster %q: got %s, want %s", selector, got, want)
		}
	}
	up("a")
	removeB := up("b")
	chooses("", "compose-b 127.0.0.1:1 <nil>")
	chooses("a", "compose-a 127.0.0.1:1 <nil>")
	chooses("c", "no cluster is up")
	t.Chdir(t.TempDir())
	chooses("", "several clusters are up")
	removeB()
	chooses("", "compose-a 127.0.0.1:1 <nil>")
	if info, err := os.Stat(registrations()[0].path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file with the token: %v, %v", info, err)
	}
}

// inStandinProject changes to a new folder with these files, and builds the image that they need.
func inStandinProject(t *testing.T, inBrief bool, image docker.Recipe, files map[string][]byte) {
	t.Helper()
	if mode := os.Getenv("LAB_DOCKER"); mode == "" || mode == "brief" && !inBrief {
		t.Skip("SKIPPED: LAB_DOCKER=1 runs this test, which starts containers")
	}
	if _, err := docker.Build(t.Context(), image); err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for name, text := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, text, 0o666)); err != nil {
			t.Fatal(err)
		}
	}
}

// inWebProject is inStandinProject for one web server without x-lab. It returns the server's published address.
func inWebProject(t *testing.T, inBrief bool) (address string) {
	t.Helper()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer free.Close()
	file := `name: site
services:
  web:
    image: shell-standin
    command: sh -c "mkdir -p /www; echo hello >/www/index.html; exec busybox httpd -f -p 8080 -h /www"
    ports: ["` + free.Addr().String() + `:8080"]
`
	image := docker.Recipe{Packages: []string{"busybox-static"}, Tag: "shell-standin"}
	inStandinProject(t, inBrief, image, map[string][]byte{"compose.yaml": []byte(file)})
	return free.Addr().String()
}

// startUp starts lab up as a process with this input. wait returns its status and its output.
func startUp(t *testing.T, args, input string) (wait func() (int, string)) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	c := exec.CommandContext(t.Context(), self)
	c.Env, c.Stdin, c.Stdout, c.Stderr = append(os.Environ(), nodeArgs+"=up "+args), strings.NewReader(input), &out, &out
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	return func() (int, string) {
		c.Wait()
		return c.ProcessState.ExitCode(), out.String()
	}
}

func TestComposeUpWithoutAClientOnlyInjectsFaults(t *testing.T) {
	address := inWebProject(t, true)
	ownRegistry(t)
	serves := func() bool {
		return exec.Command("busybox", "timeout", "5", "busybox", "wget", "-Yoff", "-qO-", "http://"+address).Run() == nil
	}
	wait := startUp(t, "compose.yaml", "")
	expectOutput(t, Held, []string{"status", "--wait", "5m"}, "web up", address+"->8080/tcp", "no fault is active")
	if !serves() {
		t.Error("the file's port is not published")
	}
	expectOutput(t, Usage, []string{"fault", "kill:webb"}, "webb")
	expectOutput(t, Held, []string{"fault", "kill:web"}, "fault 1:")
	expectOutput(t, Held, []string{"status"}, "web down", "fault 1:")
	if serves() {
		t.Error("the server survived kill")
	}
	expectOutput(t, Held, []string{"heal"}, "healed fault 1:")
	expectOutput(t, Held, []string{"status"}, "web up")
	expectOutput(t, Held, []string{"down"}, "has been removed")
	if status, out := wait(); status != Held || !strings.Contains(out, "page: http://127.0.0.1:") {
		t.Errorf("lab up: status %d\n%s", status, out)
	}
	expectOutput(t, Usage, []string{"status"}, "no cluster is up")
}

func TestComposeUpEndsAtAnInvalidLineOfAScript(t *testing.T) {
	inWebProject(t, false)
	ownRegistry(t)
	status, out := startUp(t, "compose.yaml", "\ufeffpause web\r\nkil web\r\n")()
	if status != Usage || !strings.Contains(out, "fault 1:") || !strings.Contains(out, "standard input, line 2") {
		t.Errorf("status %d\n%s", status, out)
	}
}

func TestComposeUpJudgesItsWorkload(t *testing.T) {
	for bug, want := range map[string]int{"true": Failed, "false": Held} {
		t.Run("bug="+bug, func(t *testing.T) {
			image := docker.Recipe{Packages: []string{"python3"}, Tag: "python-standin"}
			inStandinProject(t, false, image, examples.Files("http-service"))
			ownRegistry(t)
			t.Setenv("PYTHON_IMAGE", image.Tag)
			status, out := startUp(t, "compose.yaml --set bug="+bug, "partition:n1\nsleep 15s\nheal\nquit\n")()
			plan, _ := os.ReadFile(filepath.Join("store", "latest", "plan.yaml"))
			if status != want || !bytes.Contains(plan, []byte("partition")) {
				t.Fatalf("status %d, want %d\n%s\nplan: %s", status, want, out, plan)
			}
			expectOutput(t, want, []string{"check"}, "the same results")
		})
	}
}
