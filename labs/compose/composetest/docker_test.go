package composetest_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"faultlab/labs/compose/composetest"
	"faultlab/nodes/cluster/docker"
)

// TestMain makes the example use an image of this machine's Python, so that no test pulls an image.
func TestMain(m *testing.M) {
	if os.Getenv("LAB_DOCKER") != "" && os.Getenv("PYTHON_IMAGE") == "" {
		os.Setenv("PYTHON_IMAGE", "python-standin")
		image := docker.Recipe{Packages: []string{"python3"}, Tag: "python-standin"}
		if _, err := docker.Build(context.Background(), image); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	os.Exit(m.Run())
}

func needsDocker(t *testing.T, inBrief bool) {
	t.Helper()
	if mode := os.Getenv("LAB_DOCKER"); mode == "" || mode == "brief" && !inBrief {
		t.Skip("SKIPPED: LAB_DOCKER=1 runs this test, which starts containers")
	}
}

// A spy records the errors of a test that is meant to fail.
type spy struct {
	testing.TB
	errors string
}

func (s *spy) Errorf(format string, args ...any) { s.errors += fmt.Sprintf(format, args...) + "\n" }

func (s *spy) Fatalf(format string, args ...any) {
	s.Errorf(format, args...)
	s.SkipNow() // it ends the test without failing it
}

func TestStartFailsWithoutDockerUnlessASkipIsRequested(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	for _, c := range []struct {
		variable       string
		request, fails bool
	}{{"", false, true}, {"", true, false}, {"1", true, true}} {
		t.Setenv("LAB_DOCKER", c.variable)
		s := &spy{}
		t.Run("no engine", func(t *testing.T) {
			s.TB = t
			composetest.Start(s, composeFile, &composetest.Options{SkipWithoutDocker: c.request})
		})
		if !s.Skipped() || (s.errors != "") != c.fails {
			t.Errorf("%+v: ended early: %t; errors: %q", c, s.Skipped(), s.errors)
		}
	}
}

// eventually calls try until it succeeds.
func eventually(t *testing.T, try func() error) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if err := try(); err == nil {
			return
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
}

func TestComposeAStaleReadFailsTheTestAndACorrectServicePasses(t *testing.T) {
	for _, bug := range []string{"true", "false"} {
		t.Run("bug="+bug, func(t *testing.T) {
			needsDocker(t, true)
			s := &spy{TB: t}
			c := composetest.Start(s, composeFile, &composetest.Options{Set: map[string]string{"bug": bug}, Store: t.TempDir()})
			do := func(node, f, method string, value any) func() error {
				url := "http://" + c.Addr(node, 8000) + "/kv/x"
				return func() error {
					call := c.Call(0, composetest.Op{F: f, Key: "x", Value: value, Node: node})
					result, err := send(method, url, value)
					call.End(result, err)
					return err
				}
			}
			heal := c.Inject("partition:n1")
			eventually(t, do("n2", "write", "PUT", 1))
			if bug == "true" {
				eventually(t, do("n1", "read", "GET", nil))
			} else if do("n1", "read", "GET", nil)() == nil {
				t.Error("a node that is cut off served a read")
			}
			heal()
			c.Inject("kill:n2")
			c.Heal()
			eventually(t, do("n2", "read", "GET", nil))
			c.Check("kv")
			if bug == "false" {
				if s.errors != "" {
					t.Error(s.errors)
				}
				return
			}
			_, path, _ := strings.Cut(strings.TrimSpace(s.errors), "\nreport: ")
			page, err := os.ReadFile(path)
			if !strings.Contains(s.errors, "fail by model kv") || err != nil || !strings.Contains(string(page), "partition") {
				t.Errorf("the test's errors: %s\nits report: %v", s.errors, err)
			}
		})
	}
}

func TestComposeAdoptsContainersAndLeavesThemRunning(t *testing.T) {
	needsDocker(t, true)
	if _, err := docker.Build(t.Context(), docker.Recipe{Packages: []string{"busybox-static"}, Tag: "shell-standin"}); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true") // that cleaner is an image from a registry
	ids := map[string]string{}
	var all []*testcontainers.DockerContainer
	for _, name := range []string{"a", "b"} {
		container, err := testcontainers.Run(t.Context(), "shell-standin", testcontainers.WithExposedPorts("8080/tcp"),
			testcontainers.WithEntrypoint("sh", "-c", "mkdir -p /www; echo 1 >/www/x; exec busybox httpd -f -p 8080 -h /www"))
		if container != nil {
			t.Cleanup(func() { container.Terminate(context.Background(), testcontainers.StopTimeout(0)) })
		}
		if err != nil {
			t.Fatal(err)
		}
		ids[name], all = container.GetContainerID(), append(all, container)
	}
	fromAToB := func() error {
		ip, err := all[1].ContainerIP(t.Context())
		if err != nil {
			return err
		}
		wget := []string{"busybox", "timeout", "3", "busybox", "wget", "-qO-", "http://" + ip + ":8080/x"}
		status, _, err := all[0].Exec(t.Context(), wget)
		if err == nil && status != 0 {
			err = fmt.Errorf("wget exited with status %d", status)
		}
		return err
	}
	t.Run("under faults", func(t *testing.T) {
		c := composetest.Adopt(t, ids, nil)
		get := func() error { _, err := send(http.MethodGet, "http://"+c.Addr("b", 8080)+"/x", nil); return err }
		eventually(t, fromAToB)
		for _, fault := range []string{"kill:b", "pause:b"} {
			heal := c.Inject(fault)
			if get() == nil {
				t.Errorf("b replies under %s", fault)
			}
			heal()
			eventually(t, get)
		}
		c.Inject("partition:b") // the end of the test heals it
		if eventually(t, get); fromAToB() == nil {
			t.Error("a reaches b across a partition")
		}
	})
	eventually(t, fromAToB)
}

// The example runs in a module of its own, with the lines that the manual gives, and built with cgo as users build it.
func TestComposeFromAnotherModule(t *testing.T) {
	needsDocker(t, false)
	root, _ := filepath.Abs("../../..")
	dir := t.TempDir()
	example, err := os.ReadFile("example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	file, _ := filepath.Abs(composeFile)
	text := strings.Replace(string(example), composeFile, filepath.ToSlash(file), 1)
	if err := os.WriteFile(filepath.Join(dir, "kv_test.go"), []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"mod", "init", "example.com/kv"},
		{"mod", "edit", "-require=faultlab@v0.0.0", "-replace=faultlab=" + root},
		{"mod", "tidy"},
		{"test", "-v", "-vet=off"},
	} {
		c := exec.CommandContext(t.Context(), "go", args...)
		c.Dir, c.Env = dir, append(os.Environ(), "CGO_ENABLED=1", "GOWORK=off")
		out, err := c.CombinedOutput()
		if err != nil || args[0] == "test" && !strings.Contains(string(out), "pass by model kv") {
			t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}
