package docker_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/internal/stops"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

var _ interface {
	nemesis.Opaque
	nemesis.Processes
	nemesis.Together
	nemesis.Pauses
	nemesis.Power
	nemesis.Disks
	nemesis.Wipes
	nemesis.Builds
} = (*docker.Compose)(nil)

// shellImage has a shell and busybox. The compose files of these tests start with anchors that use it.
const (
	shellImage = "shell-standin"
	anchors    = `
x-idle: &idle {image: shell-standin, command: sleep 3600}
x-web: &web {image: shell-standin, command: busybox httpd -f -p 7010 -h /etc, expose: ["7010"]}
`
	// slack is the time that anything may take on a busy machine.
	slack = 2 * time.Minute
)

// needShell skips the test without Docker, and under LAB_DOCKER=brief unless the test is brief.
func needShell(t testing.TB, brief bool) {
	t.Helper()
	if mode := os.Getenv("LAB_DOCKER"); mode == "" || mode == "brief" && !brief {
		t.Skip("LAB_DOCKER is not 1: make test-docker")
	}
	_, err := docker.Build(context.Background(), docker.Recipe{Packages: []string{"busybox-static"}, Tag: shellImage})
	if errors.As(err, new(*docker.Cannot)) {
		t.Skipf("*** SKIPPED, A TEST OF COMPOSE PROJECTS: %v", err)
	}
	must(t, err)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func loadProject(t testing.TB, dir, text string) *types.Project {
	t.Helper()
	project, err := loader.LoadWithContext(context.Background(), types.ConfigDetails{
		WorkingDir: dir, ConfigFiles: []types.ConfigFile{{Filename: "compose.yaml", Content: []byte(anchors + text)}},
		Environment: types.Mapping{"TOKEN": "hush"},
	}, func(o *loader.Options) { o.SetProjectName("test", true) })
	must(t, err)
	return project
}

// A stack is a running project, and its observer.
type stack struct {
	*docker.Compose
	t       *testing.T
	log     []string // "service: line"
	exits   []docker.Exited
	expired []stops.GraceExpired
}

func (s *stack) Event(_ time.Duration, _ nodes.ID, event any) {
	if expired, is := event.(stops.GraceExpired); is {
		s.expired = append(s.expired, expired)
	}
	if exit, is := event.(docker.Exited); is {
		s.exits = append(s.exits, exit)
	}
}
func (s *stack) Reached(nodes.ID, string) {}
func (s *stack) Log(_ time.Duration, id nodes.ID, line string) {
	s.log = append(s.log, string(id)+": "+line)
}

// up starts a project. At the end of the test it checks that Close leaves nothing.
func up(t *testing.T, dir, text string, options docker.ComposeOptions) *stack {
	t.Helper()
	s := &stack{t: t}
	var err error
	s.Compose, err = docker.StartCompose(t.Context(), nodes.Spec{Observer: s}, loadProject(t, dir, text), options)
	must(t, err)
	t.Cleanup(func() {
		must(t, s.Close())
		if t.Failed() {
			t.Log(strings.Join(s.log, "\n"))
		}
		checkNothingLeft(t)
	})
	must(t, s.Begin())
	return s
}

func dockerCLI(t testing.TB, args ...string) string {
	t.Helper()
	out, err := exec.Command("docker", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("docker %v: %v: %s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// leftBy returns the containers, networks, volumes and mounts of the runs of a process.
func leftBy(t *testing.T, pid int) (left []string) {
	t.Helper()
	for _, list := range [][]string{{"container", "ls", "--all"}, {"network", "ls"}, {"volume", "ls"}} {
		for run := range strings.FieldsSeq(dockerCLI(t, append(list, "--format", `{{.Label "faultlab.run"}}`)...)) {
			if strings.HasSuffix(run, fmt.Sprint("-", pid)) {
				left = append(left, list[0]+" of "+run)
			}
		}
	}
	mounts, _ := os.ReadFile("/proc/mounts")
	for line := range strings.Lines(string(mounts)) {
		if strings.Contains(line, "/lab-") && strings.Contains(line, fmt.Sprint("-", pid, "-")) {
			left = append(left, line)
		}
	}
	return left
}

func checkNothingLeft(t *testing.T) {
	t.Helper()
	if left := leftBy(t, os.Getpid()); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// sh runs a script in a service.
func (s *stack) sh(id nodes.ID, script string) (output string, status int) {
	s.t.Helper()
	var out strings.Builder
	command := docker.Command{Args: []string{"sh", "-ec", script}, Stdout: &out, Stderr: &out}
	status, err := s.Exec(s.t.Context(), id, command)
	must(s.t, err)
	return strings.Join(strings.Fields(out.String()), " "), status
}

// want checks that a script succeeds and prints these words.
func (s *stack) want(id nodes.ID, script, want string) {
	s.t.Helper()
	if got, status := s.sh(id, script); got != want || status != 0 {
		s.t.Errorf("%s: %s: status %d and %q, want %q", id, script, status, got, want)
	}
}

// until runs the cluster until a condition holds.
func (s *stack) until(what string, holds func() bool) {
	s.t.Helper()
	for began := time.Now(); !holds(); must(s.t, s.Run(s.Elapsed()+100*time.Millisecond)) {
		if time.Since(began) > slack {
			s.t.Fatalf("timed out: %s", what)
		}
	}
}

// reaches reports whether a service gets a reply from the web server at a host within 2 s.
func (s *stack) reaches(from nodes.ID, host string) bool {
	s.t.Helper()
	_, status := s.sh(from, "timeout 2 busybox wget -qO /dev/null http://"+host+":7010/hostname")
	return status == 0
}

func (s *stack) awaitReach(from nodes.ID, host string) {
	s.t.Helper()
	s.until(string(from)+" reaches "+host, func() bool { return s.reaches(from, host) })
}

var cutAB = []nodes.Link{{From: "a", To: "b"}, {From: "b", To: "a"}}

func TestComposeServicesSufferNetworkAndProcessFaults(t *testing.T) {
	needShell(t, true)
	ctx := t.Context()
	s := up(t, t.TempDir(), `
services:
  a: {<<: *web, networks: [front, back], ports: ["1:7010"], hostname: alpha, restart: always, init: true}
  b: {<<: *web, networks: {front: {}, back: {aliases: [beta]}}, container_name: bee, init: true}
networks: {front: {}, back: {}}
`, docker.ComposeOptions{})
	s.awaitReach("b", "alpha")
	s.awaitReach("a", "bee")
	heal, err := s.Degrade(ctx, cutAB, nodes.Quality{Cut: true})
	must(t, err)
	// The cut outlasts an overlapping cut and a restart.
	healOverlap, err := s.Degrade(ctx, cutAB, nodes.Quality{Cut: true})
	must(t, err)
	must(t, healOverlap(ctx))
	must(t, s.Kill(ctx, "b"))
	must(t, s.Boot(ctx, "b"))
	must(t, s.Ready(ctx, "b"))
	if s.reaches("a", "b") || s.reaches("a", "beta") {
		t.Error("a reaches b across a cut")
	}
	if !s.Hosts()["beta"].IsValid() || s.Hosts()["alpha"] != s.Hosts()["a"] {
		t.Errorf("the hosts are %v", s.Hosts())
	}
	reply, err := http.Get("http://" + s.Published("a")["7010/tcp"].String() + "/hostname")
	must(t, err)
	defer reply.Body.Close()
	if name, _ := io.ReadAll(reply.Body); string(name) != "alpha\n" {
		t.Errorf("a client gets %q during the cut", name)
	}
	must(t, heal(ctx))
	s.awaitReach("a", "beta")

	must(t, s.Pause(ctx, "b"))
	_, err = s.Exec(ctx, "b", docker.Command{Args: []string{"true"}})
	if s.reaches("a", "b") || !errors.Is(err, docker.ErrNotRunning) {
		t.Errorf("b answers during its pause, or a command returns %v", err)
	}
	must(t, s.Resume(ctx, "b"))
	s.awaitReach("a", "b")

	// Only a has a restart policy.
	for _, id := range []nodes.ID{"a", "b"} {
		s.Exec(ctx, id, docker.Command{Args: []string{"sh", "-c", "echo dying >/proc/1/fd/1; kill 1"}})
	}
	s.until("both exit, and a restarts", func() bool { return len(s.exits) == 2 && s.Running("a") })
	exit := s.exits[0]
	if exit.Status != 143 || !slices.Contains(exit.Log, "dying") || !slices.Contains(s.log, "b: dying") {
		t.Errorf("the event is %+v", exit)
	}
	must(t, s.Pause(ctx, "a"))
	must(t, s.Kill(ctx, "a"))
	must(t, s.Run(s.Elapsed()+time.Second))
	if s.Running("a") || len(s.exits) != 2 || !slices.Equal(s.Exited(), []nodes.ID{"b"}) {
		t.Errorf("after a kill: a runs: %v; exits: %v; down by themselves: %v", s.Running("a"), s.exits, s.Exited())
	}
}

const volumeImage = `FROM shell-standin
RUN mkdir /data /declared && echo image >/data/first && chown -R 1234:99 /data && chmod 2750 /data
VOLUME /declared
`

func TestComposeVolumesLosePowerAndAreWipedButTheUsersFilesStay(t *testing.T) {
	needShell(t, true)
	ctx, dir := t.Context(), t.TempDir()
	docker.WriteFiles(t, dir, map[string]string{"image/Dockerfile": volumeImage, "mine/file": "user", "one.conf": "conf"})
	s := up(t, dir, `
services:
  setup: {build: image, volumes: ["data:/data"], command: "sh -c 'echo job >/data/second'"}
  a:
    build: image
    command: sleep 3600
    volumes: ["data:/data", "./mine:/mine", "./one.conf:/one.conf", "./missing:/missing", "common:/common"]
    depends_on: {setup: {condition: service_completed_successfully}}
  b: {<<: *idle, volumes: ["common:/common"]}
volumes: {data: {}, common: {}}
`, docker.ComposeOptions{})
	if why := s.NoPower(); why != "" {
		t.Skipf("*** SKIPPED, POWER LOSS OF VOLUMES: %s", why)
	}
	const initial = "stat -c '%u %g %a' /data; cat /data/first /data/second /mine/file; echo; cat /one.conf"
	s.want("a", initial, "1234 99 2750 image job user conf")
	s.want("a", `umask 0; mkdir /declared/d; chown nobody /declared/d; su nobody -s /bin/sh -c 'touch /declared/d/f'
		ln /declared/d/f /declared/g; stat -c '%U %a %h' /declared/g
		echo changed | tee /mine/file /one.conf /missing/new /common/new /outside >/dev/null`, "nobody 666 2")

	// A sync anywhere on the machine makes data durable, and half of all power losses keep a part. So try repeatedly.
	s.until("a power loss drops unsynced data", func() bool {
		s.want("a", "echo kept | dd of=/data/synced conv=fsync status=none; rm -f /data/lost; echo lost >/data/lost", "")
		must(t, s.PowerLoss(ctx, []nodes.ID{"a"}))
		must(t, s.Boot(ctx, "a"))
		s.want("a", "cat /data/synced /common/new /outside", "kept changed changed")
		got, _ := s.sh("a", "cat /data/lost")
		return got != "lost"
	})

	heal, err := s.Damage(ctx, "a", nodes.Damage{Form: nodes.Full})
	must(t, err)
	if _, status := s.sh("a", "echo more >/declared/more"); status == 0 {
		t.Error("a file grows on a full disk")
	}
	must(t, heal(ctx))

	must(t, s.Wipe(ctx, "a"))
	_, err = s.Damage(ctx, "a", nodes.Damage{Form: nodes.BitFlip}) // finds only initial files, and spares them
	must(t, err)
	must(t, s.Boot(ctx, "a"))
	s.want("a", initial, "1234 99 2750 image job user conf")
	s.want("a", "ls -A /declared; test ! -e /outside; test ! -e /data/synced", "")
	s.want("b", "cat /common/new", "changed")

	for name, want := range map[string]string{"mine/file": "user", "one.conf": "conf"} {
		if text, _ := os.ReadFile(filepath.Join(dir, name)); string(text) != want {
			t.Errorf("the user's %s now has %q", name, text)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "missing")); err == nil {
		t.Error("a folder was created next to the compose file")
	}
}

// A service that ran on after the cut of its links would be idle, and have time to sync.
func TestComposeServiceIsFrozenBeforeAPowerLossCutsItsLinks(t *testing.T) {
	needShell(t, true)
	s := up(t, t.TempDir(), "services: {a: *idle, b: *idle}", docker.ComposeOptions{})
	began := time.Now().Format(time.RFC3339Nano)
	must(t, s.PowerLoss(t.Context(), []nodes.ID{"a"}))
	events := dockerCLI(t, "events", "--since", began, "--until", time.Now().Format(time.RFC3339Nano),
		"--filter", "event=pause", "--filter", "event=kill",
		"--format", `{{index .Actor.Attributes "faultlab.run"}} {{.Action}}`)
	var actions []string
	for line := range strings.Lines(events) {
		if _, action, ours := strings.Cut(line, fmt.Sprint("-", os.Getpid(), " ")); ours {
			actions = append(actions, strings.TrimSpace(action))
		}
	}
	if !slices.Equal(actions, []string{"pause", "kill"}) {
		t.Errorf("the engine's actions were %q", actions)
	}
	must(t, s.Boot(t.Context(), "a"))
	s.want("a", "echo runs", "runs")
}

func TestComposeSettingsReachTheContainer(t *testing.T) {
	needShell(t, false)
	dir := t.TempDir()
	docker.WriteFiles(t, dir, map[string]string{"password": "open", "ro/file": "fixed"})
	external := fmt.Sprint("compose-test-", os.Getpid())
	inExternal := func(script string) string {
		return dockerCLI(t, "run", "--rm", "--network=none", "-v", external+":/v", shellImage, "sh", "-c", script)
	}
	inExternal("echo theirs >/v/f; chmod 666 /v/f")
	t.Cleanup(func() { dockerCLI(t, "volume", "rm", external) })
	s := up(t, dir, `
services:
  a:
    image: shell-standin
    entrypoint: [sh, -c]
    command: ["sleep 1; touch /scratch/ready; exec sleep 3600"]
    healthcheck: {test: "test -e /scratch/ready", interval: 200ms}
    user: "1234:99"
    working_dir: /etc
    environment: {GREETING: hello}
    extra_hosts: ["elsewhere:127.0.0.9"]
    sysctls: {net.core.somaxconn: 777, kernel.shmmni: 555}
    ulimits: {nofile: {soft: 300, hard: 400}}
    cap_drop: [ALL]
    cap_add: [CHOWN]
    tmpfs: ["/scratch:mode=1777"]
    shm_size: 3m
    mem_limit: 200m
    cpus: 1.5
    read_only: true
    volumes: ["./ro:/ro:ro", "theirs:/theirs"]
    configs: [{source: inline, target: /etc/inline, uid: "1234", mode: 0400}]
    secrets: [password, token]
    networks: {fixed: {ipv4_address: 10.213.7.2}}
  b: {<<: *idle, networks: [fixed], depends_on: {a: {condition: service_healthy}}}
configs: {inline: {content: written}}
secrets: {password: {file: ./password}, token: {environment: TOKEN}}
volumes: {theirs: {external: true, name: `+external+`}}
networks: {fixed: {internal: true, ipam: {config: [{subnet: 10.213.7.0/24}]}}}
`, docker.ComposeOptions{})
	s.want("a", "ls /scratch; id -u; pwd; echo $GREETING; grep elsewhere /etc/hosts",
		"ready 1234 /etc hello 127.0.0.9 elsewhere")
	s.want("a", "cat /proc/sys/net/core/somaxconn /proc/sys/kernel/shmmni", "777 555")
	s.want("a", "grep CapBnd /proc/1/status; grep 'open files' /proc/1/limits",
		"CapBnd: 0000000000000001 Max open files 300 400 files")
	s.want("a", "df -k --output=size /dev/shm", "1K-blocks 3072")
	s.want("a", "cd /sys/fs/cgroup; cat memory.max 2>/dev/null || cat memory/memory.limit_in_bytes", "209715200")
	s.want("a", "cat /etc/inline /run/secrets/password /run/secrets/token /ro/file", "writtenopenhushfixed")
	s.want("a", "grep -cE ' (/|/ro) [^ ]+ ro,' /proc/mounts", "2")
	s.want("a", "cat /theirs/f; echo ours >/theirs/f", "theirs")
	if got := inExternal("cat /v/f"); got != "theirs" {
		t.Errorf("the external volume now has %q", got)
	}
	if got := s.Hosts()["a"].String(); got != "10.213.7.2" {
		t.Errorf("a has the address %s", got)
	}
	var out strings.Builder
	status, err := s.Exec(t.Context(), "b", docker.Command{
		Args: []string{"sh", "-c", "cat; id -un; exit 3"}, User: "nobody", Stdin: strings.NewReader("in "), Stdout: &out,
	})
	if status != 3 || err != nil || out.String() != "in nobody\n" {
		t.Errorf("a command returns %d, %v and %q", status, err, out.String())
	}
}

func TestComposeRunsSideBySideAndSlowsOnlyItsOwnLinks(t *testing.T) {
	needShell(t, false)
	const text = `
services:
  a: {<<: *web, container_name: same, ports: ["80:7010"], volumes: ["data:/data"]}
  b: *idle
volumes: {data: {name: same}}
networks: {default: {name: same, ipam: {config: [{subnet: 10.213.8.0/24}]}}}
`
	s := up(t, t.TempDir(), text, docker.ComposeOptions{})
	other := &stack{t: t}
	var err error
	project := loadProject(t, t.TempDir(), text)
	other.Compose, err = docker.StartCompose(t.Context(), nodes.Spec{}, project, docker.ComposeOptions{})
	must(t, err)
	defer other.Close()
	s.want("a", "touch /data/mine", "")
	other.want("a", "ls -A /data", "")
	for _, q := range []nodes.Quality{{Delay: 3 * time.Second}, {LossPerMille: 1000}} {
		if why := s.Refuses(cutAB, q); why != "" {
			t.Logf("NOT tried: %s", why)
			continue
		}
		s.awaitReach("b", "same")
		heal, err := s.Degrade(t.Context(), cutAB, q)
		must(t, err)
		if s.reaches("b", "same") {
			t.Errorf("b gets a reply within 2 s under %+v", q)
		}
		other.awaitReach("b", "same")
		must(t, heal(t.Context()))
	}
}

// The quota lets a child of the first process run for 10% of the time.
func TestComposeThrottledServiceCausesStalls(t *testing.T) {
	needShell(t, true)
	s := up(t, t.TempDir(), `
services:
  slow: {image: shell-standin, cpus: 0.1, command: [sh, -c, "(while :; do :; done) & wait"]}
`, docker.ComposeOptions{})
	s.until("a stall that is not lab's own", func() bool { return !slices.Equal(s.Stalls(), s.Loop.Stalls()) })
}

func TestComposeRunEndsWithAnErrorIfASidecarDies(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), `services: {a: {<<: *idle, volumes: ["/data"]}}`, docker.ComposeOptions{})
	dockerCLI(t, "kill", dockerCLI(t, "ps", "--quiet", "--filter", fmt.Sprintf("name=-%d-net-a$", os.Getpid())))
	if err := s.Run(slack); err == nil || !strings.Contains(err.Error(), "sidecar") {
		t.Errorf("Run returns %v", err)
	}
}

// fileCalls uses a volume as database servers do.
const fileCalls = `
import fcntl, mmap, os, socket, tempfile
log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_DIRECT, 0o600)
os.posix_fallocate(log, 0, 8192)
fcntl.lockf(log, fcntl.LOCK_EX)
fcntl.flock(log, fcntl.LOCK_EX)
try:
    fcntl.flock(os.open("log", os.O_RDWR), fcntl.LOCK_EX | fcntl.LOCK_NB)
except BlockingIOError:
    print("locked")
with mmap.mmap(log, 8192) as pages:
    pages[:6] = b"mapped"
    pages.flush()
os.link("log", "link")
with tempfile.TemporaryFile(dir=".") as unnamed:
    unnamed.truncate(7)
    print(os.fstat(unnamed.fileno()).st_size)
server = socket.create_server("socket", family=socket.AF_UNIX)
socket.socket(socket.AF_UNIX).connect("socket")
os.fsync(os.open(".", os.O_RDONLY))
`

func TestComposeVolumesServeTheFileCallsOfDatabases(t *testing.T) {
	needShell(t, false)
	ctx := t.Context()
	_, err := docker.Build(ctx, docker.Recipe{Packages: []string{"python3"}, Tag: "python-standin"})
	must(t, err)
	s := up(t, t.TempDir(), `services: {a: {<<: *idle, image: python-standin, volumes: ["/data"], working_dir: /data}}`,
		docker.ComposeOptions{})
	if why := s.NoPower(); why != "" {
		t.Skipf("*** SKIPPED, POWER LOSS OF VOLUMES: %s", why)
	}
	s.want("a", "chown 999 .; chmod 700 .", "")
	s.want("a", "setpriv --reuid=999 --regid=999 --clear-groups python3 -c '"+fileCalls+"'", "locked 7")
	must(t, s.PowerLoss(ctx, []nodes.ID{"a"}))
	must(t, s.Boot(ctx, "a"))
	s.want("a", "stat -c '%u %a' .; stat -c '%u %a %s %h' log; head -c 6 link", "999 700 999 600 8192 2 mapped")
}

func TestComposeWorksWithoutFUSEExceptForDiskFaults(t *testing.T) {
	needShell(t, false)
	ctx := t.Context()
	s := up(t, t.TempDir(), `services: {a: {<<: *idle, volumes: ["/data"]}, b: {<<: *idle, network_mode: host}}`,
		docker.WithoutFUSE())
	if err := s.PowerLoss(ctx, []nodes.ID{"a"}); err == nil || !strings.Contains(s.Spoils(nodes.Full), "FUSE") {
		t.Errorf("power loss returns %v, and disk faults are refused with %q", err, s.Spoils(nodes.Full))
	}
	if why := s.Refuses(cutAB, nodes.Quality{Cut: true}); !strings.Contains(why, "service b") {
		t.Errorf("a cut of a service in the host's network is refused with %q", why)
	}
	s.want("a", "echo x >/data/f", "")
	must(t, s.Kill(ctx, "a"))
	must(t, s.Boot(ctx, "a"))
	s.want("a", "cat /data/f", "x")
	must(t, s.Wipe(ctx, "a"))
	must(t, s.Boot(ctx, "a"))
	s.want("a", "ls -A /data", "")
}

func TestComposeBuildsAnImageAndUpgradesToAnother(t *testing.T) {
	needShell(t, false)
	ctx, dir := t.Context(), t.TempDir()
	docker.WriteFiles(t, dir, map[string]string{
		"app/kept": "", "app/ignored": "", "app/.dockerignore": "ignored",
		"recipe": "FROM shell-standin AS wanted\nARG WORD\nCOPY . /app\nRUN echo $WORD >/word\nFROM wanted\nRUN false\n",
	})
	s := up(t, dir, `
services:
  a:
    build: {context: app, dockerfile: ../recipe, target: wanted, args: {WORD: built}}
    image: 127.0.0.1:1/app
    command: sleep 3600
    volumes: ["/data"]
  b: {<<: *idle, image: "127.0.0.1:1/app"}
  c: {command: sleep 3600, build: {context: app, dockerfile_inline: "FROM shell-standin\nCOPY --chmod=711 kept /"}}
`, docker.ComposeOptions{Images: []string{shellImage}})
	s.want("a", "ls -A /app; cat /word; echo x >/data/f", ".lab.Dockerfile kept built")
	s.want("b", "cat /word", "built")
	s.want("c", "stat -c %a /kept", "711")
	for _, step := range [][2]string{{shellImage, "x"}, {"", "x built"}} {
		must(t, s.Use(ctx, "a", step[0]))
		must(t, s.Kill(ctx, "a"))
		must(t, s.Boot(ctx, "a"))
		s.want("a", "cat /data/f /word 2>/dev/null || true", step[1])
	}
}

func TestComposeAdoptsContainersAndLeavesThemHealed(t *testing.T) {
	needShell(t, false)
	ctx := t.Context()
	containers := map[nodes.ID]string{}
	for _, id := range []nodes.ID{"a", "b"} {
		containers[id] = dockerCLI(t, "run", "-d", "-p", "127.0.0.1::7010", shellImage,
			"busybox", "httpd", "-f", "-p", "7010", "-h", "/etc")
		t.Cleanup(func() { dockerCLI(t, "rm", "-f", containers[id]) })
	}
	s := &stack{t: t}
	var err error
	s.Compose, err = docker.Adopt(ctx, nodes.Spec{Observer: s}, containers)
	must(t, err)
	defer s.Close()
	must(t, s.Begin())
	s.awaitReach("a", s.Hosts()["b"].String())
	_, err = s.Degrade(ctx, cutAB[:1], nodes.Quality{Cut: true})
	must(t, err)
	must(t, s.Kill(ctx, "b"))
	must(t, s.Boot(ctx, "b"))
	s.awaitReach("b", "127.0.0.1")
	b := s.Hosts()["b"].String()
	if s.reaches("a", b) || !s.Published("b")["7010/tcp"].IsValid() {
		t.Errorf("after a boot, a reaches b across the cut, or b publishes nothing: %v", s.Published("b"))
	}
	if s.Wipe(ctx, "a") == nil || s.NoPower() == "" {
		t.Error("disk faults are not refused")
	}
	must(t, s.Pause(ctx, "b"))
	must(t, s.Kill(ctx, "a"))
	must(t, s.Close())
	checkNothingLeft(t)
	dockerCLI(t, "exec", containers["a"], "timeout", "60",
		"busybox", "wget", "-qO", "/dev/null", "http://"+b+":7010/hostname")
}

// BenchmarkComposeOverhead reports how much longer lab takes to start and remove a project than docker-compose does.
func BenchmarkComposeOverhead(b *testing.B) {
	needShell(b, false)
	if _, err := exec.LookPath("docker-compose"); err != nil {
		b.Skip(err)
	}
	// With init the services obey SIGTERM, so docker-compose down does not wait 10 s for them.
	const text = `
services:
  a: &node {<<: *web, init: true, volumes: ["/data"], ports: ["127.0.0.1::7010"]}
  b: *node
  c: *node
`
	dir := b.TempDir()
	docker.WriteFiles(b, dir, map[string]string{"compose.yaml": anchors + text})
	project := loadProject(b, dir, text)
	withLab := func() {
		c, err := docker.StartCompose(b.Context(), nodes.Spec{}, project, docker.ComposeOptions{})
		must(b, err)
		must(b, errors.Join(c.Begin(), c.Close()))
	}
	withLab() // builds the sidecar's image, once for each build of lab
	var lab, plain time.Duration
	for b.Loop() {
		began := time.Now()
		withLab()
		lab += time.Since(began)
		began = time.Now()
		for _, args := range [][]string{{"up", "--detach"}, {"down", "--volumes"}} {
			name := fmt.Sprint("bench", os.Getpid())
			args = append([]string{"-f", filepath.Join(dir, "compose.yaml"), "-p", name}, args...)
			if out, err := exec.Command("docker-compose", args...).CombinedOutput(); err != nil {
				b.Errorf("%v: %s", err, out)
			}
		}
		plain += time.Since(began)
	}
	b.ReportMetric(lab.Seconds()/float64(b.N), "s/lab")
	b.ReportMetric(plain.Seconds()/float64(b.N), "s/compose")
	b.ReportMetric((lab-plain).Seconds()/float64(b.N), "s/added")
}
