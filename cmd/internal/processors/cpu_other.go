//go:build !unix

package processors

import "time"

func cpuTime() (d time.Duration, ok bool) { return 0, false }
