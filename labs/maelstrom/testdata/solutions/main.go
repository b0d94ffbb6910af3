// Correct nodes for all ten workloads, each with optional bugs that its lab detects. The tests build them together with
// node.go from ../../start/go.
//
//	solutions [-start 8s] [-pace 5s] WORKLOAD [MISTAKE]
//
// -start delays the reply to init, for which a node has 10 s, and -pace sets the gossip interval. Both flags make a
// node slow but leave it correct.
package main

import (
	"flag"
	"log"
	"os"
	"time"
)

var (
	start = flag.Duration("start", 0, "before it reads its first message")
	pace  = flag.Duration("pace", 100*time.Millisecond, "from one telling to the next, of set and counter")
	burn  = flag.Duration("burn", 0, "be no node, but keep a processor busy for so long")
)

var workloads = map[string]func(n *Node, mistake string){
	"echo":            echo,
	"unique-ids":      uniqueIDs,
	"broadcast":       func(n *Node, mistake string) { set(n, mistake, "broadcast", "message", "messages") },
	"g-set":           func(n *Node, mistake string) { set(n, mistake, "add", "element", "value") },
	"g-counter":       counter,
	"pn-counter":      counter,
	"kafka":           kafka,
	"lin-kv":          linKV,
	"txn-list-append": txn,
	"txn-rw-register": txn,
}

func main() {
	flag.Parse()
	for parent, end := os.Getppid(), time.Now().Add(*burn); *burn > 0; {
		if time.Now().After(end) || os.Getppid() != parent {
			return
		}
	}
	workload, mistake := flag.Arg(0), flag.Arg(1)
	if workloads[workload] == nil {
		log.Fatal("which workload?")
	}
	time.Sleep(*start)
	n := NewNode()
	workloads[workload](n, mistake)
	n.Run()
}
