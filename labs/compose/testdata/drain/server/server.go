// The server keeps a set in memory, and needs WORK to add a value. After SIGTERM, it serves for LINGER, waits up to
// DRAIN for its requests, and saves the set.
package main

import (
	"context"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

func setting(name string) time.Duration {
	d, _ := time.ParseDuration(os.Getenv(name))
	return d
}

func main() {
	stopped, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	var mu sync.Mutex
	set, _ := os.ReadFile("/data/set")
	http.HandleFunc("/add/{value}", func(_ http.ResponseWriter, r *http.Request) {
		time.Sleep(setting("WORK"))
		mu.Lock()
		defer mu.Unlock()
		set = append(set, r.PathValue("value")+" "...)
	})
	http.HandleFunc("/list", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		w.Write(set)
	})
	var server http.Server
	go server.ListenAndServe()
	<-stopped.Done()
	time.Sleep(setting("LINGER"))
	ctx, cancel := context.WithTimeout(context.Background(), setting("DRAIN"))
	defer cancel()
	server.Shutdown(ctx)
	mu.Lock()
	os.WriteFile("/data/set", set, 0o644)
}
