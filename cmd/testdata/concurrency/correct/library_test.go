package correct

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// must stays clear of testing.T, whose methods synchronize.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestIOPipe(t *testing.T) {
	r, w := io.Pipe()
	written := 0
	go func() {
		defer w.Close()
		written = must(io.WriteString(w, "hello"))
	}()
	data := must(io.ReadAll(r))
	expect(t, len(data), written)
}

// The memory model does not promise that I/O orders memory accesses, but Go's
// race detector treats it so. This test and the next two rely on that.
func TestOSPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	state := ""
	go func() {
		defer w.Close()
		state = "ready"
		must(w.Write([]byte{1}))
	}()
	must(r.Read(make([]byte, 1)))
	expect(t, state, "ready")
}

func TestLoopbackTCP(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	state := ""
	go func() {
		conn := must(listener.Accept())
		defer conn.Close()
		state = "accepted"
		must(conn.Write([]byte{1}))
	}()
	conn := must(net.Dial("tcp", listener.Addr().String()))
	defer conn.Close()
	must(conn.Read(make([]byte, 1)))
	expect(t, state, "accepted")
}

func TestSequentialHTTPRequests(t *testing.T) {
	visits := 0
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		visits++
	}))
	defer server.Close()
	for n := range 3 {
		must(server.Client().Get(server.URL)).Body.Close()
		expect(t, visits, n+1)
	}
}

func TestSynctestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		expired := false
		go func() {
			time.Sleep(time.Hour)
			expired = true
		}()
		time.Sleep(time.Hour)
		synctest.Wait()
		expect(t, expired, true)
	})
}

func TestParallelSubtestsWithCleanup(t *testing.T) {
	var results [3]int
	factor := 0
	t.Cleanup(func() { expect(t, results, [3]int{0, 10, 20}) })
	for i, name := range []string{"first", "second", "third"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			results[i] = i * factor
		})
	}
	factor = 10 // parallel subtests resume after this function returns
}
