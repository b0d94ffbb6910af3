// Package changes adds behaviour to a program that must not change lab's verdict on it.
package changes

import (
	"fmt"
	"log"
	"net"
	"os"
	"slices"
	"strings"
	"time"
)

// Apply starts the changes that the arguments or the variable CHANGES name. With the argument probe or migrate, the
// program is a health check or an init job, and Apply does not return. The result lets a declaration call Apply.
func Apply() bool {
	words := append(strings.Fields(os.Getenv("CHANGES")), os.Args[1:]...)
	Start(words)
	switch {
	case slices.Contains(words, "probe"):
		makeHarmlessCalls() // as the diagnostic tools of real servers do
		conn, err := net.Dial("tcp4", "127.0.0.1:7000")
		if err != nil {
			log.Fatal(err)
		}
		conn.Close()
		os.Exit(0)
	case slices.Contains(words, "migrate"):
		log.Print("the schema is up to date")
		os.Exit(0)
	}
	return true
}

// Start starts the named changes.
func Start(names []string) {
	if slices.Contains(names, "calls") {
		makeHarmlessCalls()
	}
	if slices.Contains(names, "noise") {
		logNoise(0)
		go func() {
			for round := 1; ; round++ {
				time.Sleep(100 * time.Millisecond)
				logNoise(round)
			}
		}()
	}
}

// logNoise writes lines that look like the causes of a failure.
func logNoise(round int) {
	fmt.Fprintf(os.Stderr, `WARN metrics %d: exec: "collector": executable file not found in $PATH
ERROR tracing %[1]d: function not implemented
ERROR plugin %[1]d: open /etc/plugin.conf: no such file or directory
DEBUG cache %[1]d: %s
`, round, strings.Repeat("miss ", 40))
}
