package docker_test

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// failedStart starts a project that must fail with these words, and checks that nothing is left.
func failedStart(t *testing.T, text string, options docker.ComposeOptions, words ...string) *stack {
	t.Helper()
	s := &stack{}
	c, err := docker.StartCompose(t.Context(), nodes.Spec{Observer: s}, loadProject(t, t.TempDir(), text), options)
	c.Close()
	if !errors.As(err, new(*docker.StartError)) {
		t.Fatalf("the error is %v", err)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%q is not in: %v", word, err)
		}
	}
	t.Log(err)
	checkNothingLeft(t)
	return s
}

func TestComposeStartThatFailsNamesTheCauseAndLeavesNothing(t *testing.T) {
	needShell(t, false)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer taken.Close()
	for _, c := range []struct {
		name, service string
		options       docker.ComposeOptions
		words         []string
	}{
		{name: "unhealthy", service: `<<: *idle, healthcheck: {test: "echo sick; false", interval: 1s, retries: 1}`,
			words: []string{"service a is unhealthy", "health check: sick"}},
		{name: "timeout", service: `<<: *idle, healthcheck: {test: "false"}`,
			options: docker.ComposeOptions{StartWithin: time.Second}, words: []string{"service a was not ready within 1s"}},
		{name: "program", service: `<<: *idle, command: nonsense`, words: []string{"service a does not start", "nonsense"}},
		{name: "image", service: `image: "127.0.0.1:1/none"`, words: []string{"127.0.0.1:1/none, which cannot be pulled"}},
		{name: "never", service: `image: "127.0.0.1:1/none", pull_policy: never`, words: []string{"pull_policy is never"}},
		{name: "build", service: `build: {dockerfile_inline: "FROM shell-standin\nRUN echo $$((6*7)); false"}`,
			words: []string{"service a cannot be built", "    42"}},
		{name: "hook", service: `<<: *idle, post_start: [{command: "false"}]`,
			words: []string{"hook 1 exited with status 1"}},
		{name: "port", service: `<<: *idle, ports: ["` + taken.Addr().String() + `:80"]`,
			options: docker.ComposeOptions{FilePorts: true}, words: []string{"in use", taken.Addr().String()}},
	} {
		t.Run(c.name, func(t *testing.T) { failedStart(t, "services: {a: {"+c.service+"}}", c.options, c.words...) })
	}
	t.Run("exit", func(t *testing.T) {
		s := failedStart(t, `
services:
  a: {<<: *idle, command: "sh -c 'echo bad setting; exit 3'", volumes: ["/data"], healthcheck: {test: "false"}}
  b: {<<: *idle, depends_on: {a: {condition: service_healthy}}}
`, docker.ComposeOptions{}, "service a exited with status 3", "bad setting")
		if !slices.Contains(s.log, "a: bad setting") {
			t.Errorf("the observer got %q", s.log)
		}
	})
}

func TestComposeRestartsAServiceThatExitsDuringTheStart(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), `
services:
  a:
    <<: *idle
    command: "sh -c 'echo x >>/lives; test $$(wc -l </lives) = 3 && exec sleep 3600'"
    healthcheck: {test: "test $$(wc -l </lives) = 3"}
    restart: on-failure
  once: {<<: *idle, command: "true"}
`, docker.ComposeOptions{Spare: []nodes.ID{"once"}})
	s.until("the spared service finishes", func() bool { return !s.Running("once") })
	if s.want("a", "cat /lives", "x x x"); len(s.Exited()) > 0 || len(s.exits) > 0 {
		t.Errorf("down: %v; events: %v", s.Exited(), s.exits)
	}
}

func TestComposeWithStaticAddressesWaitsForItsSubnet(t *testing.T) {
	needShell(t, false)
	const text = `
services: {a: {<<: *idle, networks: {default: {ipv4_address: 10.213.9.5}}}}
networks: {default: {ipam: {config: [{subnet: 10.213.9.0/24}]}}}
`
	first, err := docker.StartCompose(t.Context(), nodes.Spec{}, loadProject(t, t.TempDir(), text), docker.ComposeOptions{})
	must(t, err)
	defer first.Close()
	second := up(t, t.TempDir(), text, docker.ComposeOptions{Progress: func(step string) {
		if strings.Contains(step, "release subnet 10.213.9.0/24") {
			first.Close()
		}
	}})
	if got := second.Hosts()["a"].String(); got != "10.213.9.5" {
		t.Errorf("a has the address %s", got)
	}
}

// mockRegistry serves an image with busybox as the repository "app", to the user "ann" with the password "secret".
func mockRegistry(t *testing.T) (host string) {
	t.Helper()
	program, err := exec.LookPath("busybox")
	must(t, err)
	busybox, err := os.ReadFile(program)
	must(t, err)
	var layer, zipped bytes.Buffer
	zip := gzip.NewWriter(&zipped)
	files := tar.NewWriter(io.MultiWriter(&layer, zip))
	must(t, files.WriteHeader(&tar.Header{Name: "busybox", Mode: 0o755, Size: int64(len(busybox))}))
	_, err = files.Write(busybox)
	must(t, errors.Join(err, files.Close(), zip.Close()))

	const media = "application/vnd.docker."
	blobs := map[string][]byte{}
	describe := func(kind string, blob []byte) string {
		digest := fmt.Sprintf("sha256:%x", sha256.Sum256(blob))
		blobs[digest] = blob
		return fmt.Sprintf(`{"mediaType":%q,"size":%d,"digest":%q}`, media+kind, len(blob), digest)
	}
	config := fmt.Appendf(nil, `{"architecture":%q,"os":"linux","config":{"Cmd":["/busybox","sleep","3600"]},`+
		`"rootfs":{"type":"layers","diff_ids":["sha256:%x"]}}`, runtime.GOARCH, sha256.Sum256(layer.Bytes()))
	manifest := fmt.Appendf(nil,
		`{"schemaVersion":2,"mediaType":"%sdistribution.manifest.v2+json","config":%s,"layers":[%s]}`,
		media, describe("container.image.v1+json", config), describe("image.rootfs.diff.tar.gzip", zipped.Bytes()))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Docker-Distribution-API-Version", "registry/2.0")
		switch user, password, _ := r.BasicAuth(); {
		case user != "ann" || password != "secret":
			w.Header().Set("WWW-Authenticate", `Basic realm="mock"`)
			w.WriteHeader(http.StatusUnauthorized)
		case strings.HasPrefix(r.URL.Path, "/v2/app/manifests/"):
			w.Header().Set("Content-Type", media+"distribution.manifest.v2+json")
			w.Header().Set("Content-Length", fmt.Sprint(len(manifest)))
			w.Header().Set("Docker-Content-Digest", fmt.Sprintf("sha256:%x", sha256.Sum256(manifest)))
			w.Write(manifest)
		default:
			w.Write(blobs[path.Base(r.URL.Path)])
		}
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestComposePullsAMissingImageWithTheUsersLogin(t *testing.T) {
	needShell(t, false)
	host := mockRegistry(t)
	text := `services: {a: {image: "` + host + `/app"}}`
	login := func(user string) {
		auth := base64.StdEncoding.EncodeToString([]byte(user))
		t.Setenv("DOCKER_AUTH_CONFIG", fmt.Sprintf(`{"auths":{"http://%s":{"auth":%q}}}`, host, auth))
	}
	login("ann:wrong")
	failedStart(t, text, docker.ComposeOptions{}, host+"/app", "docker login")
	login("ann:secret")
	t.Cleanup(func() { dockerCLI(t, "image", "rm", host+"/app") })
	var steps []string
	s := up(t, t.TempDir(), text, docker.ComposeOptions{Progress: func(step string) { steps = append(steps, step) }})
	if !s.Running("a") || !slices.Contains(steps, "pulling "+host+"/app") {
		t.Errorf("a runs: %v; the steps were %q", s.Running("a"), steps)
	}
}

const neverHealthy = `services: {a: {<<: *idle, volumes: ["/data"], healthcheck: {test: "false"}}}`

func TestComposeStartThatIsInterruptedLeavesNothing(t *testing.T) {
	needShell(t, false)
	for step, text := range map[string]string{
		"building": `services: {a: {build: {dockerfile_inline: "FROM shell-standin\nRUN sleep 3571"}}}`,
		"creating": neverHealthy,
		"waiting":  neverHealthy,
	} {
		t.Run(step, func(t *testing.T) {
			building := func() bool { return processExists("sleep\x003571") } // docker ps omits the steps of BuildKit
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			reached, ended := make(chan string, 100), make(chan error, 1)
			project := loadProject(t, t.TempDir(), text)
			go func() {
				defer close(reached)
				options := docker.ComposeOptions{Progress: func(s string) { reached <- s }}
				_, err := docker.StartCompose(ctx, nodes.Spec{}, project, options)
				ended <- err
			}()
			for s := range reached {
				if strings.HasPrefix(s, step) {
					break
				}
			}
			poll(t, "the build runs", func() bool { return step != "building" || building() })
			time.Sleep(100 * time.Millisecond)
			interrupt()
			if err := <-ended; !errors.Is(err, context.Canceled) {
				t.Errorf("the error is %v", err)
			}
			checkNothingLeft(t)
			poll(t, "the build's process has ended", func() bool { return !building() })
		})
	}
}

// processExists reports whether the command line of a process on this machine contains text.
func processExists(text string) bool {
	paths, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	return slices.ContainsFunc(paths, func(path string) bool {
		command, _ := os.ReadFile(path)
		return strings.Contains(string(command), text)
	})
}

func poll(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(500 * time.Millisecond) {
		if time.Since(began) > slack {
			t.Fatalf("timed out: %s", what)
		}
	}
}

func TestComposeLeavesNothingAfterSIGKILL(t *testing.T) {
	needShell(t, true)
	if dir := os.Getenv("LAB_TEST_VICTIM"); dir != "" {
		s := up(t, dir, `services: {a: {<<: *idle, volumes: ["/data"], working_dir: /data}}`, docker.ComposeOptions{})
		must(t, s.Pause(t.Context(), "a"))
		fmt.Println("paused")
		time.Sleep(slack)
		return
	}
	victim := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	victim.Env = append(os.Environ(), "LAB_TEST_VICTIM="+t.TempDir())
	out, err := victim.StdoutPipe()
	must(t, err)
	must(t, victim.Start())
	line, _ := bufio.NewReader(out).ReadString('\n')
	before := leftBy(t, victim.Process.Pid)
	victim.Process.Kill()
	victim.Wait()
	if line != "paused\n" || len(before) == 0 {
		t.Fatalf("the process printed %q and had %q", line, before)
	}
	poll(t, "everything is removed", func() bool { return len(leftBy(t, victim.Process.Pid)) == 0 })
}

func TestComposeRunsAJobAndAHookOnce(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), `
services:
  a:
    <<: *idle
    volumes: ["vol:/v"]
    post_start: [{command: "sh -c 'echo $$WORD >>log'", working_dir: /v, environment: {WORD: hook}}]
  job: {<<: *idle, command: "sh -c 'echo job >>/v/log'", volumes: ["vol:/v"], depends_on: [a]}
volumes: {vol: {}}
`, docker.ComposeOptions{PossibleJobs: []nodes.ID{"job"}})
	s.until("the job finishes", func() bool { return s.Finished("job") })
	must(t, s.KillAll(t.Context(), []nodes.ID{"a", "job"}))
	must(t, s.BootAll(t.Context(), []nodes.ID{"a", "job"}))
	must(t, s.Run(s.Elapsed()+time.Second))
	s.want("a", "cat /v/log", "hook job")
}

func TestComposeBuildsWithBuildKitAndItsPlatformArguments(t *testing.T) {
	needShell(t, false)
	dir := t.TempDir()
	docker.WriteFiles(t, dir, map[string]string{
		"Dockerfile": "FROM shell-standin\nRUN false\n" +
			"FROM shell-standin\nARG TARGETOS\nCOPY . /app\nRUN echo $TARGETOS >/os",
	})
	s := up(t, dir, `services: {a: {build: ., command: sleep 3600}}`, docker.ComposeOptions{})
	s.want("a", "cat /os; ls -A /app", "linux Dockerfile")
}

func TestComposeBuildPullsItsBaseImageWithTheUsersLogin(t *testing.T) {
	needShell(t, false)
	host := mockRegistry(t)
	auth := base64.StdEncoding.EncodeToString([]byte("ann:secret"))
	t.Setenv("DOCKER_AUTH_CONFIG", fmt.Sprintf(`{"auths":{%q:{"auth":%q}}}`, host, auth))
	// The step outlasts the first health check of the session.
	recipe := "FROM " + host + "/app\n" + `RUN ["/busybox", "sleep", "7"]`
	text := fmt.Sprintf(`services: {a: {build: {dockerfile_inline: %q}}}`, recipe)
	if s := up(t, t.TempDir(), text, docker.ComposeOptions{}); !s.Running("a") {
		t.Error("the service does not run")
	}
}
