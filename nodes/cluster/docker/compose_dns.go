package docker

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// This file corrects the answers of the engine's DNS server. The engine knows a service by its sidecar, which has
// another name than under Docker Compose and outlives the service. Each sidecar therefore relays its service's queries.

const (
	engineResolver = "127.0.0.11:53"
	queryTimeout   = 30 * time.Second
	downPoll       = 20 * time.Millisecond // between checks of which services are down
)

// A dnsCorrection says how a sidecar changes the engine's answers.
type dnsCorrection struct {
	Reverse map[string]string `json:"reverse,omitempty"` // Docker Compose's reverse names, by those of the engine
	Down    []netip.Addr      `json:"down,omitempty"`    // the addresses of the services whose process has ended
}

// apply returns a corrected DNS reply. A name keeps its addresses if all of them are down.
func (d dnsCorrection) apply(packet []byte) []byte {
	var reply dnsmessage.Message
	if reply.Unpack(packet) != nil {
		return packet
	}
	changed := false
	for _, answer := range reply.Answers {
		if record, is := answer.Body.(*dnsmessage.PTRResource); is {
			name, known := d.Reverse[strings.ToLower(record.PTR.String())]
			if corrected, err := dnsmessage.NewName(name); known && err == nil {
				record.PTR, changed = corrected, true
			}
		}
	}
	up := slices.DeleteFunc(slices.Clone(reply.Answers), func(answer dnsmessage.Resource) bool {
		record, is := answer.Body.(*dnsmessage.AResource)
		return is && slices.Contains(d.Down, netip.AddrFrom4(record.A))
	})
	if len(up) > 0 && len(up) < len(reply.Answers) {
		reply.Answers, changed = up, true
	}
	if corrected, err := reply.Pack(); changed && err == nil {
		return corrected
	}
	return packet
}

// networkName returns the name that Docker Compose gives to a network.
func (c *Compose) networkName(key string) string {
	if name := c.project.Networks[key].Name; name != "" {
		return name
	}
	return c.project.Name + "_" + key
}

// sidecarName returns the name of the container that has the network of a service.
func (c *Compose) sidecarName(s *service) string { return c.run + "-net-" + string(s.id) }

// reverseNames returns the value of dnsCorrection.Reverse. A reverse name has the form CONTAINER.NETWORK.
func (c *Compose) reverseNames() map[string]string {
	names := map[string]string{}
	for _, s := range c.services {
		for _, network := range s.networks() {
			container := c.project.Name + "-" + string(s.id)
			if s.config.ContainerName != "" {
				container = s.config.ContainerName
			} else if !slices.Contains(valueOf(s.config.Networks[network]).Aliases, container) { // it is no replica
				container += "-1"
			}
			engines := strings.ToLower(c.sidecarName(s) + "." + c.run + "-" + network + ".")
			names[engines] = container + "." + c.networkName(network) + "."
		}
	}
	return names
}

// downAddresses returns the value of dnsCorrection.Down.
func (c *Compose) downAddresses() (down []netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.services {
		if s.process != nil && !s.process.running() {
			down = slices.AppendSeq(down, maps.Values(s.place.addresses))
		}
	}
	slices.SortFunc(down, netip.Addr.Compare)
	return down
}

// correctDNS makes the sidecar of a service relay DNS queries, and keeps its correction up to date until Close.
func (c *Compose) correctDNS(ctx context.Context, s *service, sidecar *sidecarConn) {
	if len(s.networks()) == 0 || s.node != "" {
		return
	}
	correction := dnsCorrection{Reverse: c.reverseNames()}
	if err := sidecar.extra(ctx, sidecarRequest{DNS: &correction}, nil); err != nil {
		c.log(s, fmt.Sprintf("lab: killed replicas stay in DNS, and reverse names are those of the sidecars: %v", err))
		return
	}
	c.background.Go(func() {
		for sleep(c.lifetime, downPoll) == nil {
			if down := c.downAddresses(); !slices.Equal(down, correction.Down) {
				correction.Down = down
				// The failure of a sidecar is reported elsewhere.
				_ = sidecar.extra(c.lifetime, sidecarRequest{DNS: &correction}, nil)
			}
		}
	})
}

// A dnsRelay runs in a sidecar. It passes the service's UDP queries to the engine, and corrects the replies.
type dnsRelay struct {
	mu         sync.Mutex
	started    bool
	correction dnsCorrection
}

// set replaces the correction. The first call starts the relay.
func (r *dnsRelay) set(correction dnsCorrection) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.correction = correction
	if r.started {
		return nil
	}
	queries, upstream, err := interceptDNS()
	if err != nil {
		return fmt.Errorf("intercept DNS queries: %w", err)
	}
	r.started = true
	go func() {
		buffer := make([]byte, 1<<16)
		for {
			n, from, err := queries.ReadFrom(buffer)
			if err != nil {
				return
			}
			query := slices.Clone(buffer[:n])
			go func() {
				if reply, err := r.resolve(upstream, query); err == nil { // otherwise the service repeats its query
					_, _ = queries.WriteTo(reply, from)
				}
			}()
		}
	}()
	return nil
}

// resolve returns the corrected reply to a query.
func (r *dnsRelay) resolve(upstream *net.Dialer, query []byte) ([]byte, error) {
	conn, err := upstream.Dial("udp4", engineResolver)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(queryTimeout))
	if _, err := conn.Write(query); err != nil {
		return nil, err
	}
	reply := make([]byte, 1<<16)
	n, err := conn.Read(reply)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.correction.apply(reply[:n]), nil
}
