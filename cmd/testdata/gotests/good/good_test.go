package good

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	word  = flag.String("word", "default", "a flag of the tests")
	setUp bool
)

func TestMain(m *testing.M) {
	fmt.Print("TestNoise without a line end")
	setUp = true
	os.Exit(m.Run())
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestSleeps(t *testing.T) {
	if time.Sleep(5 * time.Minute); !setUp {
		t.Error("TestMain did not run")
	}
}

func TestFiles(t *testing.T) {
	_, file, _, _ := runtime.Caller(0)
	for _, dir := range []string{".", filepath.Dir(file), "../good"} {
		if text := must(os.ReadFile(filepath.Join(dir, "testdata/greeting.txt"))); string(text) != "hello\n" {
			t.Errorf("read %q", text)
		}
	}
	secret := filepath.Join(t.TempDir(), "secret")
	for _, name := range []string{"testdata/greeting.txt", "new.txt", filepath.Join(must(os.UserHomeDir()), "x"), secret} {
		if err := os.WriteFile(name, nil, 0); err != nil {
			t.Error(err)
		}
	}
	if _, err := os.ReadFile(secret); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("reading a file without permission: %v", err)
	}
}

func TestLatency(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.7:0"))
	go func() {
		server := must(listener.Accept())
		io.Copy(server, server)
	}()
	client, start := must(net.Dial("tcp", listener.Addr().String())), time.Now()
	for range 100 {
		must(client.Write([]byte{1}))
		must(client.Read(make([]byte, 1)))
	}
	t.Log("round trip:", time.Since(start)/100)
	file, start := must(os.Create(filepath.Join(t.TempDir(), "log"))), time.Now()
	for range 100 {
		file.Sync()
	}
	t.Log("fsync:", time.Since(start)/100)
}

func TestParallelSubtestsMeet(t *testing.T) {
	var all sync.WaitGroup
	for _, name := range []string{"a", "b"} {
		all.Add(1)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all.Done()
			all.Wait()
		})
	}
}

func TestSpinsOnAnAtomic(t *testing.T) {
	var ready atomic.Bool
	go ready.Store(true)
	for !ready.Load() {
	}
}

func TestSettings(t *testing.T) {
	t.Logf("word=%s short=%t variable=%s", *word, testing.Short(), os.Getenv("VARIABLE"))
}

func TestSkips(t *testing.T) { t.Skip("not today") }

func FuzzCorpus(f *testing.F) {
	f.Add("from code")
	f.Fuzz(func(t *testing.T, text string) { t.Log(text) })
}

func Testament() {}
