// Package flaky has a test of a counter. The file settings has the name of the bug, followed by the changes.
package flaky

import (
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"textbook/internal/bug"
	"textbook/internal/changes"
)

type counter struct {
	mu    sync.Mutex
	value int
}

func (c *counter) increment() {
	c.mu.Lock()
	defer c.mu.Unlock()
	value := c.value
	switch {
	case bug.On("panics"):
		panic("the counter is closed")
	case bug.On("lost-update"):
		c.mu.Unlock()
		time.Sleep(time.Millisecond)
		c.mu.Lock()
	}
	c.value = value + 1
}

func TestCounter(t *testing.T) {
	text, err := os.ReadFile("settings")
	if err != nil {
		t.Fatal(err)
	}
	settings := strings.Fields(string(text))
	t.Setenv("BUG", settings[0])
	changes.Start(settings[1:])
	delays := []time.Duration{rand.N(10 * time.Millisecond), rand.N(10 * time.Millisecond)}
	if slices.Contains(settings, "mostly-skipped") && (delays[0]-delays[1]).Abs() < 7*time.Millisecond {
		t.Skip("the increments might overlap")
	}
	var c counter
	var clients sync.WaitGroup
	for _, delay := range delays {
		clients.Go(func() {
			time.Sleep(delay)
			c.increment()
		})
	}
	clients.Wait()
	if c.value != 2 {
		t.Errorf("the counter is %d after 2 increments", c.value)
	}
}
