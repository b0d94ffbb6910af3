package compose

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
)

// greeter returns the address of a server that sends its name to each client.
func greeter(t *testing.T, name string) netip.AddrPort {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			io.WriteString(conn, name)
			conn.Close()
		}
	}()
	return listener.Addr().(*net.TCPAddr).AddrPort()
}

func TestLocalhostReachesOnlyTheServiceOfTheRun(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("*** SKIPPED, A TEST OF PUBLISHED PORTS: ", err)
	}
	stack, other := greeter(t, "stack").Port(), greeter(t, "other").Port()
	ports := []hostPort{{service: "db", protocol: "tcp", number: stack, target: 6379}}
	for want, to := range map[string]netip.AddrPort{"one": greeter(t, "one"), "two": greeter(t, "two"), "": {}} {
		host, err := client.NewHost(map[string]string{"db": "127.0.0.7"})
		if err != nil {
			t.Fatal(err)
		}
		defer host.Close()
		published := func(nodes.ID) map[string]netip.AddrPort { return map[string]netip.AddrPort{"6379/tcp": to} }
		if err := host.Redirect(routeHostPorts(ports, published)); err != nil {
			t.Skip("*** SKIPPED, A TEST OF PUBLISHED PORTS: ", err)
		}
		var got strings.Builder
		c := exec.Command("bash", "-c", fmt.Sprintf("for h in localhost 127.0.0.1 127.0.1.1 0.0.0.0 ::1; "+
			"do cat </dev/tcp/$h/%d; done; cat </dev/tcp/127.0.0.1/%d", stack, other))
		c.Stdout = &got
		if err := host.Start(c); err != nil {
			t.Fatal(err)
		}
		if err := host.Wait(c); err != nil || got.String() != strings.Repeat(want, 5)+"other" {
			t.Errorf("the client of service %q reached %q (%v)", want, &got, err)
		}
	}
}

func TestAPublishedPortThatIsInUseIsRefused(t *testing.T) {
	ports := []hostPort{{service: "db", protocol: "tcp", number: greeter(t, "stack").Port()}}
	if err := checkHostPorts(ports); !errors.As(err, new(*labs.Invalid)) {
		t.Errorf("got %v", err)
	}
}
