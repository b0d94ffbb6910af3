// The server is a set of numbers that every node stores. Its further flags make it misbehave for the tests of package
// compose. A request is a line: "add N", "store N", "list" or "read". So is a reply.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"
)

var (
	peers    = flag.String("peers", "localhost", "all nodes")
	fsync    = flag.Bool("fsync", true, "false is the planted bug")
	show     = flag.String("show", "", "files to print, after the arguments and the environment")
	write    = flag.String("write", "", "a file to create")
	once     = flag.Bool("panic-once", false, "in the first process on a disk")
	delay    = flag.Duration("delay", 0, "before it listens")
	lifetime = flag.Duration("lifetime", time.Hour, "until it exits")
	status   = flag.Int("status", 0, "of that exit; -1 is a panic")
	locked   = flag.String("locked", "", "exit, panic or hang if an earlier process has left its lock")
	warmUp   = flag.Duration("warm-up", 0, "until it answers an HTTP request with status 200")
)

var began = time.Now()

func main() {
	flag.Parse()
	log.SetFlags(0)
	if flag.Arg(0) == "check" { // a health check
		_, err := net.Dial("tcp", "localhost:7000")
		must(err)
		return
	}
	if flag.Arg(0) == "remove" { // a repair
		must(os.RemoveAll(flag.Arg(1)))
		fmt.Println(os.Getenv("RANK"))
		return
	}
	dir, _ := os.Getwd()
	host, _ := os.Hostname()
	log.Printf("started at %d as %q in %s on %s with %q", time.Now().UnixMilli(), os.Args, dir, host, os.Environ())
	for name := range strings.FieldsSeq(*show) {
		text, err := os.ReadFile(name)
		log.Printf("%s has %q, error %v", name, text, err)
	}
	if *write != "" {
		must(os.WriteFile(*write, []byte("from "+host), 0o666))
	}
	if *once && os.Mkdir("/panicked", 0o777) == nil {
		panic("planted panic")
	}
	time.AfterFunc(*lifetime, func() {
		if log.Print("giving up"); *status < 0 {
			panic("planted panic")
		}
		os.Exit(*status)
	})
	time.Sleep(*delay)
	must(os.MkdirAll("/data", 0o777))
	if *locked != "" && os.Mkdir("/data/lock", 0o777) != nil {
		switch *locked {
		case "exit":
			log.Fatal("the lock exists")
		case "panic":
			must(os.Remove("/data/lock"))
			panic("stale lock 17")
		}
		time.Sleep(time.Hour)
	}
	var set storage
	if *repair {
		set = openCheckedLog()
	} else {
		set = openPlainLog()
	}
	listener, err := net.Listen("tcp", ":7000")
	must(err)
	for {
		conn, err := listener.Accept()
		must(err)
		go serve(conn, set)
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

type storage interface {
	add(value string)
	read() string
}

type plainLog struct{ file *os.File }

func openPlainLog() plainLog {
	file, err := os.OpenFile("/data/set", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	must(err)
	folder, err := os.Open("/data")
	must(err)
	must(folder.Sync())
	return plainLog{file}
}

func (l plainLog) add(value string) {
	_, err := fmt.Fprintf(l.file, " <%s> ", value) // the brackets reveal a torn record
	if must(err); *fsync {
		must(l.file.Sync())
	}
}

func (l plainLog) read() string {
	text, err := os.ReadFile(l.file.Name())
	must(err)
	return string(text)
}

func serve(conn net.Conn, set storage) {
	defer conn.Close()
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		reply := "ok"
		switch verb, value, _ := strings.Cut(lines.Text(), " "); verb {
		case "GET":
			status := 200
			if time.Since(began) < *warmUp {
				status = 503
			}
			reply = fmt.Sprintf("HTTP/1.0 %d\r\nContent-Length: 4\r\n\r\n%[1]d", status)
		case "add":
			targets := strings.Split(*peers, ",")
			if *repair { // a repair during the first pass may drop the value
				targets = append(targets, targets...)
			}
			for _, peer := range targets {
				if _, err := call(peer, "store "+value); err != nil {
					return
				}
			}
		case "store":
			set.add(value)
		case "list":
			reply = set.read()
		case "read":
			var err error
			if !*repair {
				reply = set.read()
			} else if reply, err = readCommon(); err != nil {
				return
			}
		}
		fmt.Fprintln(conn, reply)
	}
}

func call(peer, request string) (reply string, err error) {
	conn, err := net.DialTimeout("tcp", peer+":7000", time.Second)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Second))
	fmt.Fprintln(conn, request)
	return bufio.NewReader(conn).ReadString('\n')
}
