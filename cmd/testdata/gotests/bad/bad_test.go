package bad

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"testing"
)

// TestFlaky assumes that goroutines run in the order in which they were started. FIXED=yes repairs it.
func TestFlaky(t *testing.T) {
	order := make(chan int, 2)
	var all sync.WaitGroup
	for i := range 2 {
		if all.Go(func() { order <- i }); os.Getenv("FIXED") == "yes" {
			all.Wait()
		}
	}
	if first := <-order; first != 0 {
		t.Errorf("goroutine %d was first", first)
	}
	t.Log("this message is not the error")
}

func TestSubtests(t *testing.T) {
	t.Log("this message is not the error")
	t.Run("passes", func(t *testing.T) {})
	t.Run("fails", func(t *testing.T) { t.Fatal("wrong\n::error::<&>") })
}

func TestPanics(t *testing.T) { panic("out of cheese") }

func bystander() { select {} }

func TestHangs(t *testing.T) {
	go bystander()
	<-make(chan int)
}

func TestExits(t *testing.T) { os.Exit(3) }

func TestExecutesItself(t *testing.T) {
	if err := exec.Command(os.Args[0], "-test.run=none").Run(); err != nil {
		t.Fatal(err)
	}
}

func TestRunsGit(t *testing.T) {
	if err := exec.Command("git", "version").Run(); err != nil {
		t.Fatal(err)
	}
}

func TestResolvesPublicName(t *testing.T) {
	if _, err := net.LookupHost("example.com"); err != nil {
		t.Fatal(err)
	}
}

func TestUsesSyslog(t *testing.T) {
	if _, err := net.Dial("unixgram", "/dev/log"); err != nil {
		t.Fatal(err)
	}
}

func TestPassesAfterTheOthers(t *testing.T) {}

func Example() {
	fmt.Println("goodbye")
	// Output: hello
}
