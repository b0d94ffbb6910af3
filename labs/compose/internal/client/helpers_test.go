//go:build unix

package client

import (
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestOnlyARefusedFirstAttemptIsADefiniteFailure(t *testing.T) {
	for line, want := range map[string]Outcome{
		`{"id":1,"unknown":"refused","refused_attempt":1}`: Failed,
		`{"id":1,"unknown":"refused","refused_attempt":2}`: Unknown,
		`{"id":1,"ok":null,"refused_attempt":1}`:           OK,
	} {
		if r, err := decode([]byte(line)); err != nil || r.Outcome != want {
			t.Errorf("%s: %s, %v", line, r.Outcome, err)
		}
	}
}

func expectOutcomes(t *testing.T, pool *Pool, want map[string]Outcome) {
	t.Helper()
	for key, outcome := range want {
		if reply, err := pool.Call(t.Context(), "c1", read(key, long)); err != nil || reply.Outcome != outcome {
			t.Errorf("%s: got %s %s, %v; want %s", key, reply.Outcome, reply.Text, err, outcome)
		}
	}
}

func TestPythonFailsIfUnsent(t *testing.T) {
	pool := mustStart(t, "client.py", python(t)+`import lab, socket
server = socket.create_server(("127.0.0.1", 0))
@lab.per_node
def db(node):
    if node == "down": raise OSError("cannot connect")
@lab.fails_if_unsent
def read(node, key):
    if key == "reset": raise ConnectionResetError()
    if key == "reconnect": db(node)
    if key in ("connect", "reconnect"): db("down")
    if key == "retry": socket.create_connection(server.getsockname()).sendall(b"add 1")
    db(node)
    try: raise ConnectionRefusedError()
    except OSError: raise RuntimeError("the driver's own error")
`)
	expectOutcomes(t, pool, map[string]Outcome{
		"refused": Failed, "connect": Failed, "retry": Unknown, "reconnect": Unknown, "reset": Unknown,
	})
}

func TestGoFailIfUnsent(t *testing.T) {
	dir := writeFiles(t, map[string]string{"client/go.mod": "module client\ngo 1.21\n", "client/client.go": `package main
import ("errors"; "net")
var refused, reset = &net.OpError{Op: "dial", Err: errors.New("refused")}, errors.New("reset")
var db = PerNode(func(node string) (int, error) { return 0, map[string]error{"down": errors.New("down")}[node] })
func main() { Serve(Functions{"read": read}) }
func read(node, key string) error {
	switch key {
	case "reset": return FailIfUnsent(reset)
	case "retry": FailIfUnsent(reset)
	case "joined": return errors.Join(FailIfUnsent(refused), FailIfUnsent(reset))
	case "reconnect": db(node); fallthrough
	case "connect": _, err := db("down"); return FailIfUnsent(err)
	}
	return FailIfUnsent(refused)
}
`})
	pool, err := start(t, dir, testHello, "./client")
	if err != nil {
		t.Fatal(err)
	}
	expectOutcomes(t, pool, map[string]Outcome{
		"refused": Failed, "connect": Failed, "retry": Unknown, "joined": Unknown, "reconnect": Unknown, "reset": Unknown,
	})
}

func TestPerNodeCachesTheResultOfAnAsyncFunction(t *testing.T) {
	pool := mustStart(t, "client.py", python(t)+`import lab
events = []
class Connection:
    async def aclose(self): events.append("close")
@lab.per_node
async def db(node):
    events.append("open")
    if node == "down": raise OSError("cannot connect")
    return Connection()
@lab.fails_if_unsent
async def read(node, key):
    await db("down" if key == "down" else node)
    if key == "raise": raise OSError("broken")
    return " ".join(events)
`)
	expect(t, pool, read(1, long), `ok "open"`)
	expect(t, pool, read(1, long), `ok "open"`)
	expect(t, pool, read("raise", long), "unknown OSError: broken")
	expect(t, pool, read(1, long), `ok "open close open"`)
	expect(t, pool, read("down", long), "fail OSError: cannot connect")
}

func TestGoHelperCompilesInAModuleOlderThanGenerics(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module example.test/old\n\ngo 1.13\n",
		"main.go": "package main\n\nfunc main() { Serve(Functions{}) }\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	program, err := Prepare(t.Context(), []string{dir}, dir)
	if err != nil {
		t.Fatal(err)
	}
	program.Close()
}

func TestHelpersReportTheClientsConsent(t *testing.T) {
	dir := writeFiles(t, map[string]string{
		"client.py": python(t) + `import lab
lab.consent(value_bytes=4096, boundaries=True)
def read(node, key): return str(key)
`,
		"client/go.mod": "module client\ngo 1.21\n",
		"client/client.go": `package main
func main() { Serve(Functions{"read": read}, Consent{ValueBytes: 4096, Boundaries: true}) }
func read(node, key string) (string, error) { return key, nil }
`,
	})
	for _, command := range []string{"client.py", "./client"} {
		pool, err := start(t, dir, testHello, command)
		if err != nil {
			t.Fatal(err)
		}
		if got := pool.Consent(); got != (Consent{ValueBytes: 4096, Boundaries: true}) {
			t.Errorf("%s: the consent is %+v", command, got)
		}
		expect(t, pool, read("007", long), `ok "007"`)
		expect(t, pool, read(1<<53-1, long), `ok "9007199254740991"`)
	}
}

func TestAnInvalidConsentIsAnError(t *testing.T) {
	for arguments, want := range map[string]string{
		"value_bytes=-1":      "value_bytes -1, but it must be from 0 to 1048576",
		"value_bytes=2**21":   "value_bytes 2097152, but",
		`value_bytes="large"`: `"consent" has the wrong type`,
	} {
		dir := writeFiles(t, map[string]string{"client.py": python(t) + "import lab\nlab.consent(" + arguments + ")\n"})
		_, err := start(t, dir, testHello, "client.py")
		expectError(t, err, want)
	}
}

func TestGoHelperYieldsToTheClientsNames(t *testing.T) {
	const module = "module client\ngo 1.21\n"
	// These are all words of the helper, so the test covers the names that it gains.
	words := slices.Compact(slices.Sorted(slices.Values(regexp.MustCompile(`\w+`).FindAllString(goHelper, -1))))
	words = slices.DeleteFunc(words, func(word string) bool {
		return !token.IsIdentifier(word) || types.Universe.Lookup(word) != nil || word == "main" || word == "Serve"
	})
	all := "package main\nvar " + strings.Join(words, ", ") + " int\n"
	for name, c := range map[string]struct {
		consent string
		files   map[string]string
	}{
		"every name":       {"LabConsent", map[string]string{"go.mod": module, "own.go": all}},
		"a copied helper":  {"LabConsent", map[string]string{"own.go": all, "lab.go": goHelper}},
		"the new name too": {"LabLabConsent", map[string]string{"own.go": "package main\ntype Consent int\nfunc LabConsent() {}"}},
		"imports": {"LabConsent", map[string]string{
			"go.mod": module, "model/model.go": "package model\nconst Consent = 1",
			"own.go": `package main; import (. "client/model"; labText "fmt"); var _ = labText.Sprint(Consent)`,
		}},
		"no conflict": {"Consent", map[string]string{
			"go.mod": module, "other.go": "//go:build ignore\n\npackage main\ntype Consent int",
			"own.go": "package main\ntype user int\nfunc (user) Consent() { type Consent int }",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c.files["main.go"] = `package main
func echo(node, key string) (string, error) { return key, nil }
func main() { Serve(map[string]any{"read": echo}, ` + c.consent + `{Boundaries: true}) }`
			pool, err := start(t, writeFiles(t, c.files), testHello, ".")
			if err != nil {
				t.Fatal(err)
			}
			expect(t, pool, read(7, long), `ok "7"`)
			if !pool.Consent().Boundaries {
				t.Error("the consent is missing")
			}
		})
	}
}

func TestPythonHelperYieldsToTheClientsNames(t *testing.T) {
	pool := mustStart(t, "client.py", python(t)+`consent = nodes = "own"
from lab import *
@fails_if_unsent
def read(node, key): return f"{consent} {type(nodes).__name__}"
`)
	expect(t, pool, read(1, long), `ok "own list"`)
}
