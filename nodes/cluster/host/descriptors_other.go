//go:build !unix

package host

import "math"

// openFilesMax returns the number of files that this process may open.
func openFilesMax() uint64 { return math.MaxUint64 }
