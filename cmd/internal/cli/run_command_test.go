package cli

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs/testdata/register"
)

// fetch is a shell function that succeeds if a URL replies.
const fetch = `fetch() { busybox timeout 10 busybox wget -Yoff -qO- "http://$1"; }; `

// underKill returns the arguments that run a shell script while the web server is killed.
func underKill(script string, flags ...string) []string {
	args := append([]string{"run", "compose.yaml", "--nemesis", "kill"}, flags...)
	return append(args, "--", "sh", "-c", fetch+script)
}

func TestComposeCommandThatRetriesPassesAndOneThatDoesNotFails(t *testing.T) {
	address := inWebProject(t, true)
	expectOutput(t, Held, underKill(`while fetch web:8080; do sleep 0.1; done; echo it is down
		for a in web:8080 $LAB_HOST_WEB:8080 $LAB_ADDR_WEB_8080 `+address+`; do until fetch $a; do sleep 0.1; done; done`),
		"it is down", "C1", ": kill (")
	expectOutput(t, Failed, underKill(`while fetch web:8080; do sleep 0.1; done; echo lost the "server"; exit 3`,
		"--format", "junit=j.xml"),
		"exited with status 3", "the last fault was kill web", "| lost the server")
	for _, name := range []string{filepath.Join("store", "latest", "command.log"), "j.xml"} {
		if text := contents(t, name); !strings.Contains(text, "lost the server") {
			t.Errorf("%s: %s", name, text)
		}
	}
	expectOutput(t, Failed, []string{"check"}, "the same results")
}

func TestComposeCommandIsReplayed(t *testing.T) {
	inWebProject(t, false)
	expectOutput(t, Failed, underKill(`while fetch web:8080; do sleep 0.1; done; exit 3`))
	expectOutput(t, Usage, []string{"replay"}, "--allow-host-access")
	expectOutput(t, Failed, []string{"replay", "--allow-host-access"}, "exited with status 3")
}

func TestComposeCommandThatNeverEndsIsStoppedWithItsChildren(t *testing.T) {
	inWebProject(t, false)
	expectOutput(t, Held, underKill(`trap 'exit 0' TERM; busybox setsid sleep 1000 & echo $! >child; sleep 1000 & wait`,
		"--time", "3s", "--calm", "1s"))
	// A process that is gone, or that only waits to be reaped, has no command line.
	if line, _ := os.ReadFile("/proc/" + strings.TrimSpace(contents(t, "child")) + "/cmdline"); len(line) > 0 {
		t.Errorf("a child of the command still runs: %q", line)
	}
	expectOutput(t, Unknown, underKill(`sleep 1000`, "--time", "3s", "--calm", "1s"), "still running")
}

func TestComposeCommandThatFailsBecauseOfAnInterruptIsUnknown(t *testing.T) {
	inWebProject(t, false)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			if _, err := os.Stat("down"); err == nil {
				interrupt()
			}
		}
	}()
	script := `trap 'exit 1' TERM; while fetch web:8080; do sleep 0.1; done; touch down; sleep 1000 & wait`
	status, out, errs := labOf(t, ctx, register.Lab(), terminal.Screen{Width: 80}, underKill(script, "--nemesis", "kill:for=1m")...)
	if status != Unknown || !strings.Contains(out, "interrupted") {
		t.Errorf("status %d\n%s%s", status, out, errs)
	}
}

func TestComposeCommandThatCannotRunIsNoVerdict(t *testing.T) {
	address := inWebProject(t, false)
	expectOutput(t, Usage, []string{"run", "compose.yaml", "--", "no-such-program"}, "cannot start the command")
	if err := os.WriteFile("script", []byte("#!/no/such/shell\n"), 0o777); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, Usage, []string{"run", "compose.yaml", "--", "./script"}, "cannot start the command")
	taken, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	expectOutput(t, Usage, underKill("true"), address[strings.LastIndex(address, ":")+1:], "in use")
}
