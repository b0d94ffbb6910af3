//go:build !linux

package docker

import (
	"errors"
	"net"
)

func interceptDNS() (net.PacketConn, *net.Dialer, error) { return nil, nil, errors.ErrUnsupported }
