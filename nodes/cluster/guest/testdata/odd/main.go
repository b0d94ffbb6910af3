// Command odd is a node that answers init, if at all, and then does what no node may; but for "relays", "syncs" and "hoards",
// which do nothing wrong, and "recovers", which panics and goes on.
package main

import (
	"bufio"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"
)

func main() {
	in := bufio.NewReader(os.Stdin)
	line, _ := in.ReadString('\n')
	_, rest, _ := strings.Cut(line, `"node_id":"`)
	id, _, _ := strings.Cut(rest, `"`)
	if os.Args[1] == "silent" {
		select {
		case <-time.After(time.Hour):
		}
	}
	fmt.Printf(`{"src":"%s","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}`+"\n", id)
	request, _ := in.ReadString('\n')
	switch os.Args[1] {
	case "logs its input":
		fmt.Fprint(os.Stderr, line, request)
		for _, dest := range []string{id, "counter"} {
			fmt.Printf(`{"src":"%s","dest":"%s","id":99,"body":{"type":"hello","msg_id":7}}`+"\n", id, dest)
			line, _ = in.ReadString('\n')
			fmt.Fprint(os.Stderr, line)
		}
		in.ReadString('\n')
	case "relays":
		for {
			fmt.Printf(`{"src":"%s","dest":"counter","body":{"type":"hello","msg_id":7}}`+"\n", id)
			if line, _ := in.ReadString('\n'); !strings.Contains(line, `"in_reply_to":7`) {
				os.Exit(1)
			}
			fmt.Printf(`{"src":"%s","dest":"c1","body":{"type":"hello","in_reply_to":1}}`+"\n", id)
			in.ReadString('\n')
		}
	case "recovers":
		sum := 0
		for i := range 100 {
			sum += recovers(i)
		}
		if sum != 50*1000+49*50+100 { // the odd ones panic; each has a goroutine that ends early
			fmt.Fprintln(os.Stderr, sum)
			os.Exit(1)
		}
		fmt.Printf(`{"src":"%s","dest":"c1","body":{"type":"hello","in_reply_to":1}}`+"\n", id)
		in.ReadString('\n')
	case "syncs": // and exits if that fails
		f, _ := os.Create("file")
		for ; ; in.ReadString('\n') {
			if err := f.Sync(); err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
			fmt.Fprintln(os.Stderr, "synced")
		}
	case "loops":
		for n := 0; ; n++ {
			if n < 0 {
				fmt.Println(n)
			}
		}
	case "hoards":
		all := make([]byte, 100<<20)
		for i := 0; i < len(all); i += 4096 {
			all[i] = 1
		}
		for line != "" {
			line, _ = in.ReadString('\n')
		}
		fmt.Fprintln(os.Stderr, len(all))
	case "grows":
		var all [][]byte
		for {
			all = append(all, make([]byte, 1<<20))
		}
	case "floods":
		for {
			fmt.Printf(`{"src":"%s","dest":"%s","body":{"type":"hello"}}`+"\n", id, id)
		}
	case "forwards":
		for line := `{"dest":"` + id + `","body":{"type":"rumour"}}` + "\n"; line != ""; line, _ = in.ReadString('\n') {
			os.Stdout.WriteString(line + line)
		}
	case "writes one line":
		for {
			os.Stdout.WriteString(strings.Repeat("x", 1<<16))
		}
	case "writes garbage":
		fmt.Println("hello")
	case "exits":
		fmt.Fprintln(os.Stderr, "I have had enough")
		os.Exit(3)
	case "panics":
		var m map[string]int
		m["a"] = 1
	case "reads no more":
		time.Sleep(time.Hour)
	case "looks around":
		_, err := os.ReadFile("/etc/passwd")
		env := os.Environ()
		fmt.Fprintln(os.Stderr, "passwd:", err, "environment:", env)
		os.Exit(0)
	}
	time.Sleep(time.Hour)
}

// recovers has all ways in which a goroutine comes back to a function: from a call, after a panic, with deferred calls of which the
// compiler knows the number and with others, and at its end.
func recovers(i int) (n int) {
	ended := make(chan int)
	go func() {
		defer func() { ended <- 1 }()
		runtime.Goexit()
	}()
	defer func() { n += <-ended }()
	for range i % 3 {
		defer func() { n += 0 * len(os.Args) }()
	}
	defer func() {
		if recover() != nil {
			n = 1000
		}
	}()
	var none map[int]int
	if i%2 == 1 {
		none[i] = i
	}
	time.Sleep(time.Microsecond)
	return i
}
