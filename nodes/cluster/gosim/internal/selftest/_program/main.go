// This program observes the effects of the overlay. Its argument selects a scenario; see selftest.go in package gosim.
package main

import "os"

func main() {
	if sharing[os.Args[1]] != nil {
		race(os.Args[1])
		return
	}
	map[string]func(){
		"costs": costs, "switches": switches, "machine": machine, "random": random, "panic": crash, "leak": leak,
		"ordered": ordered,
	}[os.Args[1]]()
}

// sink makes a value escape to the heap.
var sink any

func crash() { panic("planted") }

// leak holds more memory than the self-test allows.
func leak() {
	var blocks [][]byte
	for range 256 {
		blocks = append(blocks, make([]byte, 1<<20))
	}
	sink = blocks
}
