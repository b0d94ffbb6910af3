//go:build unix

package client

import (
	"slices"
	"testing"
)

func TestPoolNamesTheFunctionsThatNothingCalls(t *testing.T) {
	dir := writeFiles(t, map[string]string{
		"client.py": python(t) + `import lab
def fetch(node): return 1
def _private(node): pass
def read(node, key): return fetch(node)
@lab.always
def declared(node): pass
def undeclared(node): return fetch(node) and undeclared(node)
async def raed(node, key): pass
`,
		"client/go.mod": "module client\ngo 1.21\n",
		"client/client.go": `package main
func main() { Serve(Functions{"read": read, "declared": Always(check), "undeclared": check, "raed": read}) }
func read(node, key string) (string, error) { return key, nil }
func check(node string) error { return nil }
`,
	})
	for _, command := range []string{"client.py", "./client"} {
		pool, err := start(t, dir, testHello, command)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := pool.Uncalled(), []string{"raed", "undeclared"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
