//go:build !linux

package host

import "net"

// limitUnacked does nothing, because this kernel has no such option. Dead connections are detected more slowly.
func limitUnacked(net.Conn) {}
