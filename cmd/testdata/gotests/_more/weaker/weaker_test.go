// Package weaker has tests that go test fails, and that would pass or skip themselves in the plain simulator.
package weaker

import (
	"os"
	"os/exec"
	"sync"
	"testing"
)

func TestLostUpdate(t *testing.T) {
	total := 0
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 20_000 {
				total++
			}
		})
	}
	wg.Wait()
	if total != 160_000 {
		t.Fatal("an update was lost")
	}
}

func TestSkipWithoutGo(t *testing.T) {
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("go is not installed")
	}
	t.Fatal("a bug")
}

func TestSkipWithoutVariables(t *testing.T) {
	if os.Getenv("INTEGRATION") == "" || os.Getenv("DATABASE") == "" {
		t.Skip("this is an integration test")
	}
	t.Fatal("a bug")
}

func TestSkipEverywhere(t *testing.T) {
	if _, err := exec.LookPath("no-machine-has-this"); err != nil {
		t.Skip("a program is missing")
	}
}

func TestNothing(*testing.T) {}
