// Package scale reads the time scale of an application: the length of its lease, its session or a similar timeout.
package scale

import (
	"log"
	"os"
	"time"
)

// Duration returns the value of the environment variable SCALE. An invalid value ends the process.
func Duration() time.Duration {
	scale, err := time.ParseDuration(os.Getenv("SCALE"))
	if err != nil || scale <= 0 {
		log.Fatalf("read SCALE: %q is not a positive duration", os.Getenv("SCALE"))
	}
	return scale
}
