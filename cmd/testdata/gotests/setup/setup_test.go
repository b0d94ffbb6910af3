package setup

import (
	"testing"
	"time"
)

func waitForDatabase() { time.Sleep(1000 * time.Hour) }

func TestMain(m *testing.M) {
	waitForDatabase()
	m.Run()
}

func TestNeverStarts(t *testing.T) {}
