//go:build linux && (amd64 || arm64)

package gosim

import (
	"os/exec"
	"strings"
	"testing"
)

func TestIPAndSSDescribeTheMachine(t *testing.T) {
	if _, err := exec.LookPath("ss"); err != nil {
		t.Skip("*** SKIPPED: the package iproute2 is not installed")
	}
	c := start(t, 1, ordinary("n1", "sh", "-ec", `
		perl -MIO::Socket -e '$s = IO::Socket::INET->new(LocalPort => 7000, Listen => 1); sleep' &
		sleep 1
		{ ip addr show eth0; ip link show lo; ip route; ip route get 192.0.2.1; ip neigh
		ss -ltnp; ss -as; } | tr -s ' '`))
	c.runToExit("n1")
	for _, text := range []string{
		"state UP", "inet 10.0.0.2/16 brd 10.0.255.255 scope global eth0", "default via 10.0.0.1 dev eth0",
		"192.0.2.1 via 10.0.0.1 dev eth0 src 10.0.0.2", `0.0.0.0:7000 0.0.0.0:* users:(("perl",pid=`,
		"1: lo: <LOOPBACK,UP,LOWER_UP>", "TCP: 1 (estab 0, closed 0, orphaned 0, timewait 0)",
	} {
		c.expect("n1", text)
	}
	if output := c.output("n1"); strings.Contains(output, "does not support") || strings.Contains(output, "ss: ") {
		t.Errorf("a tool has missed a feature:\n%s", output)
	}
}
