package cli

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs/testdata/register"
)

func TestAServerOffLoopbackWithoutATokenWarns(t *testing.T) {
	for address, open := range map[string]bool{
		"127.0.0.1:1": false, "127.0.0.2:1": false, "[::1]:1": false, "0.0.0.0:1": true, "[::]:1": true, "192.0.2.1:1": true,
	} {
		at := net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address))
		if without, with := openWarning(at, ""), openWarning(at, "T"); strings.Contains(without, "--token") != open || with != "" {
			t.Errorf("%s: without a token %q, with one %q", address, without, with)
		}
	}
}

// serveNATS runs lab nats in a new working directory until the test ends, and returns the server's address.
func serveNATS(t *testing.T, token string) string {
	t.Helper()
	t.Chdir(t.TempDir())
	out, in := io.Pipe()
	ctx, stop := context.WithCancel(t.Context())
	go func() {
		a := &app{name: "lab", out: in, err: in}
		a.run(ctx, []string{"nats", "--listen", "127.0.0.1:0", "--token", token})
		in.Close()
	}()
	t.Cleanup(func() { stop(); io.Copy(io.Discard, out) })
	line, _ := bufio.NewReader(out).ReadString('\n')
	_, address, ok := strings.Cut(strings.TrimSpace(line), "nats://")
	if !ok {
		t.Fatalf("the server printed %q", line)
	}
	return address
}

// Each build of the workers leaves a consumer for two weeks, so a shared server collects many.
func TestNATSServerHasNoLimitOnConsumers(t *testing.T) {
	conn, err := nats.Connect(serveNATS(t, "T"), nats.Token("T"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "tasks", Storage: jetstream.MemoryStorage})
	if err != nil {
		t.Fatal(err)
	}
	for i := range server.JSDefaultMaxConsumersPerStream + 1 {
		if _, err := stream.CreateConsumer(t.Context(), jetstream.ConsumerConfig{Durable: strconv.Itoa(i)}); err != nil {
			t.Fatalf("consumer %d: %v", i+1, err)
		}
	}
}

func TestATokenIsNeitherSavedNorPrinted(t *testing.T) {
	address := serveNATS(t, "SECRET")
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	run := "run register --seeds 2 --format json --workers "
	for args, want := range map[string]int{
		run + "nats://SECRET@HOST,nats://SECRET@HOST": Unknown,
		run + "SECRET@HOST --seed 7":                  Unknown,
		run + "SECRET2@HOST":                          Usage,
		run + "SECRET@HOST, SECRET@HOST":              Usage,
		"worker u:SECRET@HOST":                        Usage,
		"worker SECRET@HOST SECRET@HOST":              Usage,
		"run nats://SECRET@HOST":                      Usage,
	} {
		words := strings.Fields(strings.ReplaceAll(args, "HOST", address))
		status, out, err := labOf(t, interrupted, register.Lab(), terminal.Screen{Width: 80}, words...)
		if status != want || strings.Contains(out+err, "SECRET") {
			t.Errorf("%s: status %d\n%s%s", args, status, out, err)
		}
	}
	files, _ := filepath.Glob("store/register/*/campaign.json")
	if len(files) != 2 {
		t.Fatalf("campaigns: %v", files)
	}
	for _, file := range files {
		if text, _ := os.ReadFile(file); strings.Contains(string(text), "SECRET") || !strings.Contains(string(text), address) {
			t.Errorf("%s", text)
		}
	}
}

func TestNATSFolderAvoidsSourceCodeUnlessItHasState(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, step := range []struct{ created, want string }{
		{"store/notes.txt", "store/.nats"}, {"store/store.go", "lab-store/.nats"}, {"store/.nats/meta", "store/.nats"},
	} {
		if err := os.MkdirAll(filepath.Dir(step.created), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(step.created, nil, 0o666); err != nil {
			t.Fatal(err)
		}
		if got := filepath.ToSlash(defaultNATSDir()); got != step.want {
			t.Errorf("with %s: got %s, want %s", step.created, got, step.want)
		}
	}
}
