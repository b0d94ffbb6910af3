package machine

import (
	"crypto/sha512"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"
)

// No test has started this goroutine, so it is no leak.
func init() { go func() { time.Sleep(time.Millisecond); go func() { select {} }() }() }

func TestSameSecond(t *testing.T) {
	first := time.Now().Second()
	if time.Sleep(400 * time.Millisecond); time.Now().Second() != first {
		t.Error("another second")
	}
}

func TestOneCPU(t *testing.T) {
	if runtime.GOMAXPROCS(0) > 1 {
		t.Error("several CPUs")
	}
}

func TestShortSleep(t *testing.T) {
	done := make(chan bool, 1)
	go func() { done <- true }()
	if time.Sleep(2 * time.Millisecond); len(done) == 0 {
		t.Error("not done")
	}
}

func TestUnfinishedLine(t *testing.T) {
	fmt.Print("checking: ")
	t.Error("the reason")
}

func TestLostUpdate(t *testing.T) {
	var all sync.WaitGroup
	total := 0
	for range 4 {
		all.Go(func() {
			for range 5 {
				total++
			}
		})
	}
	if all.Wait(); total != 20 {
		t.Error("an update was lost")
	}
}

func TestCorrectUseOfItsOwnFile(t *testing.T) {
	_, file, _, _ := runtime.Caller(0)
	if dir, _ := os.Getwd(); filepath.Dir(file) != dir {
		t.Errorf("%s is not in %s", file, dir)
	}
	if !strings.Contains(string(debug.Stack()), file) {
		t.Errorf("the stack lacks %s", file)
	}
	t.Log(describe(runtime.NumCPU()))
}

func TestCorrectMeasurementOfAHash(t *testing.T) {
	start := time.Now()
	if sha512.Sum512(make([]byte, 2<<20)); time.Since(start) < time.Millisecond {
		t.Error("too fast")
	}
}

// Go exits before this goroutine panics.
func TestCorrectDespiteALatePanic(t *testing.T) {
	go func() {
		time.Sleep(time.Second)
		panic("late")
	}()
}

func TestLeakBesideManyTickers(t *testing.T) {
	go func() { make(chan int) <- 1 }()
	time.Sleep(5 * time.Millisecond)
	for range 2000 {
		go func() {
			for range time.Tick(time.Millisecond) {
			}
		}()
	}
}

func TestCorrectCopiesDuringCollections(t *testing.T) {
	type large struct{ pointers [12]*int }
	var all sync.WaitGroup
	for range 3 {
		all.Go(func() {
			for _, element := range []*large{{}, {[12]*int{new(1)}}, {}, {}} {
				copied := *element
				runtime.GC()
				t.Log(copied.pointers[0] != nil)
			}
		})
	}
	all.Wait()
}

func TestLeakInTheStandardLibrary(t *testing.T) {
	var never sync.WaitGroup
	never.Add(1)
	go never.Wait()
}

func TestLateLeakBesideATicker(t *testing.T) {
	go func() {
		for range time.Tick(time.Millisecond) {
		}
	}()
	go func() { time.Sleep(time.Second); select {} }()
}

func TestDeadlock(t *testing.T) { select {} }

func TestRoundTrip(t *testing.T) {
	listener, _ := net.Listen("tcp", "127.0.0.1:0")
	client, _ := net.Dial("tcp", listener.Addr().String())
	server, _ := listener.Accept()
	go io.Copy(server, server)
	defer client.Close()
	start, data := time.Now(), []byte{1}
	for range 20 {
		client.Write(data)
		client.Read(data)
	}
	if time.Since(start) > 20*100*time.Microsecond || os.Getenv("BREAK") != "" {
		t.Error("too slow")
	}
}
