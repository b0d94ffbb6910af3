package cli

import (
	"bytes"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

const nodeArgs = "FAULTLAB_TEST_ARGS" // this test, called again, is the program with these arguments; "typed": with its own

func TestMain(m *testing.M) {
	if args := os.Getenv(nodeArgs); args != "" {
		if args == "typed" {
			args = strings.Join(os.Args[1:], " ")
		}
		a := &app{labs: []labs.Lab{register.Lab()}, name: "./lab", out: os.Stdout, err: os.Stderr, screen: terminal.Screen{Width: 80}}
		os.Exit(a.run(context.Background(), strings.Fields(args)))
	}
	os.Exit(m.Run())
}

// node runs lab node on these lines, until they end.
func node(t *testing.T, args, lines string) (status int, out, err string) {
	t.Helper()
	c := exec.Command(os.Args[0])
	c.Env = append(os.Environ(), nodeArgs+"=node register --stdio "+args)
	var o, e bytes.Buffer
	c.Stdin, c.Stdout, c.Stderr = strings.NewReader(lines), &o, &e
	_ = c.Run()
	return c.ProcessState.ExitCode(), o.String(), e.String()
}

func TestNodeServesOverStdio(t *testing.T) {
	init := `{"src":"lab","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}` + "\n"
	status, out, err := node(t, "--temporary", init)
	if status != Held || !strings.HasPrefix(out, `{"src":"n1","dest":"lab","body":{"type":"init_ok","in_reply_to":1}}`+"\n") || err != "" {
		t.Errorf("status %d, %q, %q", status, out, err)
	}
	dir := filepath.Join(t.TempDir(), "a", "b")
	status, out, err = node(t, "--data "+dir, strings.Replace(init, `"node_ids"`, `"boot":"sometimes","node_ids"`, 1))
	if status != Cannot || !strings.Contains(out, `"type":"error"`) || err != "lab: host: invalid boot \"sometimes\": use new, restart or replaced\n" {
		t.Errorf("status %d, %q, %q", status, out, err)
	}
	status, _, err = node(t, "--temporary", strings.Replace(init, `"node_ids"`, `"bug":"panic-at-1000","node_ids"`, 1)+
		`{"src":"c1","dest":"n1","body":{"type":"put","msg_id":1,"n":1000}}`+"\n")
	if status != nodeCrashed || !strings.HasPrefix(err, "lab: panic: the number is too large (register.go:60)\n") {
		t.Errorf("status %d, %q", status, err)
	}
	io := `{"src":"lab","dest":"n1","body":{"type":"ctl","msg_id":1,"disk":{"io_error":true}}}` + "\n"
	status, _, err = node(t, "--data "+dir, io+init)
	if status != diskFailed || !strings.HasPrefix(err, "lab: host: disk: read ") || strings.Count(err, "\n") != 1 {
		t.Errorf("status %d, %q", status, err)
	}
}

func TestNodeRefusesNewClusterOnceItHasData(t *testing.T) {
	args := "--new-cluster --data " + t.TempDir()
	lines := `{"src":"lab","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}
{"src":"c1","dest":"n1","body":{"type":"put","msg_id":1,"n":7}}
`
	if status, _, err := node(t, args, lines); status != Held {
		t.Fatalf("the first start: status %d, %q", status, err)
	}
	if status, _, err := node(t, args, lines); status != Cannot || !strings.Contains(err, "without --new-cluster") {
		t.Errorf("the second start: status %d, %q", status, err)
	}
}

func TestNodeRejectsBadFlags(t *testing.T) {
	for args, want := range map[string]string{
		"":                      "use --data FOLDER, or --temporary",
		"--temporary --data d":  "conflicts with the folder d",
		"--temporary --http 80": "expected an address",
		"--stdio=false --bug x": "need --id or --stdio",
		"--bug x":               `no bug "x"`,
		"--id z9":               "the nodes of register are",
		"--id n1 --bug x":       `no bug "x"`,
		"--id n1 --set x=1":     `no knob "x"`,
	} {
		if status, _, err := node(t, args, ""); status != Usage || !strings.Contains(err, want) {
			t.Errorf("%s: status %d, %q", args, status, err)
		}
	}
}

func TestNodeReportsAddressInUse(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	t.Setenv("LAB_LISTEN", l.Addr().String())
	t.Setenv("LAB_DATA", t.TempDir())
	status, _, text := lab(t, "node", "register")
	if status != Cannot || !strings.Contains(text, "address already in use") || strings.Count(text, "\n") != 1 {
		t.Errorf("status %d, %q", status, text)
	}
}
