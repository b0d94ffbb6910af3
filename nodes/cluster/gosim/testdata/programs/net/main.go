// This program exercises the simulated network. Its first argument selects a scenario.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

func main() {
	map[string]func(){
		"serve": serve, "fetch": fetch, "twice": twice, "watch": watch, "names": names, "gossip": gossip,
		"tcp": tcp, "udp": udp, "unix": unixSockets, "blocking": blocking,
	}[os.Args[1]]()
	fmt.Println("done")
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func fails(err, want error) {
	if !errors.Is(err, want) {
		panic(fmt.Sprintf("got error %v, want %v", err, want))
	}
}

func equal(got any, want string) {
	if fmt.Sprint(got) != want {
		panic(fmt.Sprintf("got %v, want %s", got, want))
	}
}

// serve echoes the bodies of HTTP requests and UDP datagrams.
func serve() {
	packets := must(net.ListenMulticastUDP("udp4", nil, &net.UDPAddr{IP: net.IPv4(239, 0, 0, 1), Port: 7}))
	go func() {
		for b := make([]byte, 100); ; {
			n, from, err := packets.ReadFrom(b)
			check(err)
			must(packets.WriteTo(b[:n], from))
		}
	}()
	defer must(net.Listen("tcp", "localhost:81")).Close()
	listener := must((&net.ListenConfig{KeepAlive: -1}).Listen(context.Background(), "tcp", ":80"))
	check(http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Write(must(io.ReadAll(r.Body)))
	})))
}

func fetch() {
	time.Sleep(time.Second)
	for i := range 30 {
		body := bytes.Repeat([]byte(fmt.Sprint(i, " ")), i*i*100)
		response := must(http.Post("http://server/", "text/plain", bytes.NewReader(body)))
		equal(bytes.Equal(must(io.ReadAll(response.Body)), body), "true")
		if i%5 == 0 {
			http.DefaultClient.CloseIdleConnections()
		}
	}
}

// twice sends two requests on one connection, after 1 s and after 2 s.
func twice() {
	for i := range 2 {
		time.Sleep(time.Second)
		if response, err := http.Post("http://server/", "text/plain", strings.NewReader(fmt.Sprint(i, i, i))); err == nil {
			must(io.ReadAll(response.Body))
		}
	}
}

// watch reports how an idle connection ends, and the result of the next attempt to connect.
func watch() {
	time.Sleep(time.Second)
	c, start := must(net.Dial("tcp", "server:80")), time.Now()
	_, err := c.Read(make([]byte, 1))
	fmt.Println("after", time.Since(start).Round(time.Second), strings.TrimPrefix(err.Error(), prefix(c)))
	fmt.Println("dial:", errorOf(net.DialTimeout("tcp", "server:80", 5*time.Second)))
}

func prefix(c net.Conn) string {
	return fmt.Sprintf("read tcp %v->%v: ", c.LocalAddr(), c.RemoteAddr())
}

func names() {
	sorted := func(names []string, err error) []string { return slices.Sorted(slices.Values(must(names, err))) }
	overTCP := &net.Resolver{PreferGo: true, Dial: func(_ context.Context, _, server string) (net.Conn, error) {
		return net.Dial("tcp", server)
	}}
	defer must(net.Listen("tcp", ":53")).Close() // the DNS server does not take the port
	for _, resolver := range []*net.Resolver{net.DefaultResolver, overTCP} {
		equal(sorted(resolver.LookupHost(context.Background(), "Pool")), "[10.0.0.2 10.0.0.3]")
		var missing *net.DNSError
		_, err := resolver.LookupHost(context.Background(), "absent")
		equal(errors.As(err, &missing) && missing.IsNotFound, "true")
	}
	equal(sorted(net.LookupHost("second")), "[10.0.0.3]")
	equal(sorted(net.LookupHost("one")), "[10.9.9.9]") // an extra host
	equal(sorted(net.LookupAddr("10.0.0.2")), "[one.]")
	equal(sorted(net.LookupHost(must(os.Hostname()))), "[10.0.0.4]")

	equal(must(net.InterfaceAddrs()), "[127.0.0.1/8 10.0.0.4/16 ::1/128]")
	equal(*must(net.InterfaceByName("eth0")), "{2 1500 eth0 02:42:0a:00:00:04 up|broadcast|multicast|running}")
	routes := must(syscall.ParseNetlinkMessage(must(syscall.NetlinkRIB(syscall.RTM_GETROUTE, syscall.AF_UNSPEC))))
	equal(must(syscall.ParseNetlinkRouteAttr(&routes[0]))[1:], "[{{8 5} [10 0 0 1]} {{8 4} [2 0 0 0]}]") // gateway, eth0
	equal(errorOf(net.Dial("tcp", "10.9.9.9:80")), "dial tcp 10.9.9.9:80: connect: network is unreachable")
	equal(must(net.Dial("udp", "10.9.9.9:80")).LocalAddr().(*net.UDPAddr).IP, "10.0.0.4")
	for listen, dials := range map[string][]string{
		":80": {":80", "[::]:80", "[::1]:80", "localhost:80", "client:80"}, "[::]:81": {"127.0.0.1:81"},
		"localhost:82": {"localhost:82"}, "client:83": {"10.0.0.4:83"},
	} {
		defer must(net.Listen("tcp", listen)).Close()
		for _, address := range dials {
			must(net.Dial("tcp", address))
		}
	}
}

// gossip counts the replies to datagrams.
func gossip() {
	time.Sleep(time.Second)
	c := must(net.ListenPacket("udp4", ":0"))
	for _, to := range []string{"server:7", "10.0.255.255:7", "239.0.0.1:7", "239.0.0.2:7"} {
		for range 100 {
			must(c.WriteTo([]byte("hello"), must(net.ResolveUDPAddr("udp", to))))
		}
		check(c.SetDeadline(time.Now().Add(time.Second)))
		replies := 0
		for ; errorOf(c.(net.Conn).Read(make([]byte, 10))) == nil; replies++ {
		}
		check(c.SetDeadline(time.Time{}))
		fmt.Println(replies, "replies from", to)
	}
}
