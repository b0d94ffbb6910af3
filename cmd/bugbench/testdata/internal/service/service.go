// Package service has the settings and the background loop that some of the programs in the folders app-* share.
package service

import (
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"textbook/internal/rpc"
	"textbook/internal/scale"
)

// Name returns the host name of this server.
func Name() string {
	name, err := os.Hostname()
	if err != nil {
		log.Fatalf("read the host name: %v", err)
	}
	return name
}

// Hosts returns the comma-separated host names in an environment variable.
func Hosts(variable string) []string { return strings.Split(os.Getenv(variable), ",") }

// Repeat calls step four times per time scale, but at least once per second. It logs errors, and does not return.
func Repeat(task string, step func() error) {
	for range time.Tick(min(scale.Duration()/4, time.Second)) {
		if err := step(); err != nil {
			log.Printf("%s: %v", task, err)
		}
	}
}

// Locked returns a handler that calls f with the mutex held.
func Locked[In, Out any](mu *sync.Mutex, f func(In) (Out, error)) rpc.Handler {
	return rpc.Handle(func(in In) (Out, error) {
		mu.Lock()
		defer mu.Unlock()
		return f(in)
	})
}
