//go:build !unix

package scratch

import "os"

const hasLocks = false

func lock(*os.File) bool { return false }
