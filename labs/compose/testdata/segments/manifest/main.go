// A server that keeps a set in a log, and counts its starts and its segments in a manifest. With -bug, it rewrites the
// manifest in place, so a crash between the truncation and the write leaves a manifest that the next start rejects.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
)

const manifest, recordsPerSegment = "/data/manifest", 40

var (
	bug = flag.Bool("bug", false, "rewrite the manifest in place")

	mu       sync.Mutex
	records  []string
	segments int
	segment  *os.File
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func syncFile(name string) {
	f := must(os.Open(name))
	must(0, f.Sync())
	f.Close()
}

func rotate() {
	segments++
	segment = must(os.Create(fmt.Sprint("/data/", segments, ".log")))
	syncFile("/data")
	name := manifest + ".new"
	if *bug {
		name = manifest
	}
	must(0, os.WriteFile(name, []byte(strconv.Itoa(segments)), 0o666))
	syncFile(name)
	must(0, os.Rename(name, manifest))
	syncFile("/data")
}

func handle(request string) string {
	mu.Lock()
	defer mu.Unlock()
	if request == "" {
		return strings.Join(records, " ")
	}
	must(fmt.Fprintf(segment, "%-16s", request))
	must(0, segment.Sync())
	records = append(records, request)
	if len(records)%recordsPerSegment == 0 {
		rotate()
	}
	return ""
}

func main() {
	flag.Parse()
	if text, err := os.ReadFile(manifest); err == nil {
		segments = must(strconv.Atoi(string(text)))
	}
	for n := 1; n <= segments; n++ {
		name := fmt.Sprint("/data/", n, ".log")
		syncFile(name) // a kill leaves records that are not durable yet
		text := string(must(os.ReadFile(name)))
		records = append(records, strings.Fields(strings.ReplaceAll(text[:len(text)/16*16], "\x00", " "))...)
	}
	rotate()
	for listener := must(net.Listen("tcp", ":7000")); ; {
		conn := must(listener.Accept())
		go func() {
			defer conn.Close()
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				fmt.Fprintln(conn, handle(lines.Text()))
			}
		}()
	}
}
