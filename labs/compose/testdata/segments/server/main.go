// A server that keeps a set in a log of segments. With -bug, it loses the record that fills a segment.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

var (
	segment = flag.Int("segment", 0, "records per segment")
	bug     = flag.Bool("bug", false, "lose the last record of each segment")
	format  = flag.String("format", "", "how to create the format file: in-place, atomic or misplaced; by default not at all")

	mu      sync.Mutex
	written int
)

func main() {
	flag.Parse()
	config, _ := os.ReadFile("/db.conf")
	fmt.Printf("segment %d, cache %s, %s\n", *segment, os.Getenv("CACHE"), config)
	if *format != "" {
		checkFormat()
	}
	listener, err := net.Listen("tcp", ":7000")
	for err == nil {
		var conn net.Conn
		if conn, err = listener.Accept(); err == nil {
			go serve(conn)
		}
	}
	log.Fatal(err)
}

// checkFormat creates the format file if it is missing, and exits unless the file is complete.
func checkFormat() {
	const name, version = "/data/format", "version 1"
	if _, err := os.Stat(name); err != nil {
		f, _ := os.Create(map[string]string{"in-place": name, "atomic": name + ".new", "misplaced": name + ".old"}[*format])
		fmt.Fprint(f, version)
		f.Sync()
		os.Rename(name+".new", name)
	}
	if text, _ := os.ReadFile(name); string(text) != version {
		log.Fatalf("unknown format %q", text)
	}
}

// serve adds each line to the set, and replies to an empty line with the whole set.
func serve(conn net.Conn) {
	defer conn.Close()
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		mu.Lock()
		var reply []string
		if lines.Text() != "" {
			add(lines.Text())
		} else {
			reply = read()
		}
		mu.Unlock()
		fmt.Fprintln(conn, strings.Join(reply, " "))
	}
}

func add(record string) {
	name := fmt.Sprint("/data/", written / *segment)
	written++
	if *bug && written%*segment == 0 {
		return
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
	if err != nil {
		log.Fatal(err)
	}
	defer f.Close()
	fmt.Fprintln(f, record)
}

func read() (records []string) {
	names, _ := filepath.Glob("/data/[0-9]*")
	for _, name := range names {
		text, _ := os.ReadFile(name)
		records = append(records, strings.Fields(string(text))...)
	}
	return records
}
