package correct

import (
	"net"
	"testing"
	"time"
)

// These tests end while a goroutine that is not leaked is still alive.

func TestAliveOnTicker(t *testing.T) {
	var ticker *time.Ticker
	started := make(chan struct{})
	go func() {
		ticker = time.NewTicker(50 * time.Millisecond)
		close(started)
		for range ticker.C {
		}
	}()
	<-started
	expect(t, ticker != nil, true)
}

func TestAliveInAccept(t *testing.T) {
	var listener net.Listener
	listening := make(chan struct{})
	go func() {
		listener = must(net.Listen("tcp", "127.0.0.1:0"))
		close(listening)
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	<-listening
	expect(t, listener.Addr().Network(), "tcp")
}

func TestAliveOnChannelFedByTicker(t *testing.T) {
	beats, started := make(chan time.Time), make(chan struct{})
	var first time.Time
	go func() {
		for now := range time.Tick(50 * time.Millisecond) {
			beats <- now
		}
	}()
	go func() {
		first = <-beats
		close(started)
		for range beats {
		}
	}()
	<-started
	expect(t, first.IsZero(), false)
}

func TestAliveForOneMoreSecond(t *testing.T) {
	pending := []string{"record"}
	flush := make(chan struct{})
	go func() {
		<-flush
		pending = nil
	}()
	expect(t, len(pending), 1)
	time.AfterFunc(time.Second, func() { close(flush) })
}
