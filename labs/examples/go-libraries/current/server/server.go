// Package server is the HTTP server in front of each library.
package server

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
)

// A Request is the JSON body of an HTTP request.
type Request struct{ Op, Key, Old, Value string }

// Setting returns the number in an environment variable.
func Setting(name string) int {
	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil {
		log.Fatalf("%s: %v", name, err)
	}
	return n
}

// Serve replies to each request with the result of handle. It returns after SIGTERM, when the last request has ended.
func Serve(handle func(context.Context, Request) (string, error)) {
	handler := func(w http.ResponseWriter, r *http.Request) {
		var request Request
		var reply string
		err := json.NewDecoder(r.Body).Decode(&request)
		if err == nil {
			reply, err = handle(r.Context(), request)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Write([]byte(reply))
	}
	stopped, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	server := &http.Server{Addr: ":8000", Handler: http.HandlerFunc(handler)}
	go func() {
		if err := server.ListenAndServe(); err != http.ErrServerClosed {
			log.Fatal(err)
		}
	}()
	<-stopped.Done()
	server.Shutdown(context.Background())
}
