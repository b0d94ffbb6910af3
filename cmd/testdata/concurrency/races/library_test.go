package races

import (
	"bytes"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"
)

func TestTimerCallback(t *testing.T) {
	expired := false
	fired := make(chan struct{})
	time.AfterFunc(10*time.Millisecond, func() {
		expired = true
		close(fired)
	})
	use(expired)
	<-fired
}

func TestHTTPHandlerState(t *testing.T) {
	visits := 0
	var arrived sync.WaitGroup
	arrived.Add(2)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		arrived.Done()
		arrived.Wait()
		visits++
		time.Sleep(20 * time.Millisecond)
	}))
	defer server.Close()
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			if resp, err := server.Client().Get(server.URL); err == nil {
				resp.Body.Close()
			}
		})
	}
	wg.Wait()
}

// A pool may drop any object, so the test makes several attempts.
func TestUseAfterPoolPut(t *testing.T) {
	pool := sync.Pool{New: func() any { return new(replica) }}
	var wg sync.WaitGroup
	for id := range 20 {
		wg.Go(func() {
			r := pool.Get().(*replica)
			r.id = id
			pool.Put(r)
			use(r.id)
		})
	}
	wg.Wait()
}

func TestSharedBytesBuffer(t *testing.T) {
	var output bytes.Buffer
	output.Grow(64)
	var wg sync.WaitGroup
	wg.Go(func() { output.WriteString("stdout\n") })
	wg.Go(func() { output.WriteString("stderr\n") })
	wg.Wait()
}

func TestSharedRandomGenerator(t *testing.T) {
	jitter := rand.New(rand.NewPCG(1, 2))
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { use(jitter.IntN(100)) })
	}
	wg.Wait()
}

func TestParallelSubtestsShareVariable(t *testing.T) {
	current := ""
	for _, name := range []string{"read", "write"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			current = name
			time.Sleep(20 * time.Millisecond)
			use(current)
		})
	}
}
