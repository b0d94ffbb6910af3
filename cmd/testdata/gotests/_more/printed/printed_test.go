// Package printed has a test that prints its failure, which is the variable MESSAGE.
package printed

import (
	"fmt"
	"log"
	"math/rand"
	"os"
	"runtime/debug"
	"testing"
)

func TestPrints(t *testing.T) {
	if message := os.Getenv("MESSAGE"); message != "" {
		fmt.Println("electing a leader")
		log.Println(message, rand.Int())
		debug.PrintStack()
		fmt.Printf("wrote /tmp/history-%d.html\n", rand.Int())
	}
	if os.Getenv("LOST") != "" {
		t.FailNow()
	}
	t.FailNow()
}
