// The server is an API that retries its calls, and also the provider, which ignores a repeated key. BUG plants a bug.
package main

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

func main() {
	var charges sync.Map
	http.HandleFunc("/charge/{key}/{value}", func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(3 * time.Millisecond)
		charges.Store(r.PathValue("key"), json.Number(r.PathValue("value")))
		io.WriteString(w, "paid")
	})
	http.HandleFunc("/list", func(w http.ResponseWriter, _ *http.Request) {
		values := []any{}
		for _, value := range charges.Range {
			values = append(values, value)
		}
		json.NewEncoder(w).Encode(values)
	})
	http.HandleFunc("/add/{value}", func(_ http.ResponseWriter, r *http.Request) {
		for key := r.PathValue("value"); !charge(key + "/" + r.PathValue("value")); time.Sleep(100 * time.Millisecond) {
			if os.Getenv("BUG") == "new-key" {
				key += "x"
			}
		}
	})
	stopped, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	var server http.Server
	go server.ListenAndServe()
	<-stopped.Done()
	if os.Getenv("BUG") != "no-drain" {
		server.Shutdown(context.Background())
	}
}

var oneAtATime sync.Mutex

func charge(path string) bool {
	client := &http.Client{Timeout: time.Second}
	if os.Getenv("BUG") == "no-timeout" { // a call that hangs then blocks all others, as in a worker
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		client = http.DefaultClient
	}
	reply, err := client.Post("http://provider/charge/"+path, "", nil)
	if err != nil {
		log.Print(err)
		return false
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	log.Printf("%d %q %v", reply.StatusCode, body, err)
	return string(body) == "paid"
}
