// Package gaps has failing tests that use something that the simulator lacks.
package gaps

import (
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

func TestLogsMissingProgram(t *testing.T) {
	_, err := exec.LookPath("git")
	t.Log(err)
	t.Error("wrong sum")
}

func TestQuotesProgramThatItNeverSought(t *testing.T) {
	t.Error(&exec.Error{Name: "git", Err: exec.ErrNotFound})
}

func TestIgnoresFailedCall(t *testing.T) {
	syscall.Acct("")
	t.Error("wrong sum")
}

func TestIgnoresOutsideServer(t *testing.T) {
	net.LookupHost("example.com")
	t.Error("wrong sum")
}

func TestFailsInAnotherSubtest(t *testing.T) {
	t.Run("git", func(t *testing.T) { t.Error(exec.Command("git").Run()) })
	t.Run("sum", func(t *testing.T) { t.Error("wrong sum") })
}

func TestPassesWithoutItsChild(t *testing.T) {
	exec.Command(os.Args[0]).Run()
	order := make(chan int, 2)
	for i := range 2 {
		go func() { order <- i }()
	}
	if <-order != 0 {
		t.Error("wrong order")
	}
}

func TestDoubtedQuotesFailedCall(t *testing.T) { t.Error(syscall.Acct("")) }

func TestDoubtedLacksItsChild(t *testing.T) {
	if output, _ := exec.Command(os.Args[0]).Output(); len(output) == 0 {
		t.Error("no output")
	}
}
