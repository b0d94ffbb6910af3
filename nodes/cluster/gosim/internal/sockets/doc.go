// Package sockets is the network stack of the simulated Linux: TCP, UDP, Unix sockets, netlink and name resolution.
//
// Each machine has the interfaces lo (127.0.0.0/8 and ::1) and eth0 (one IPv4 address), like a container on a default
// Docker network. Packets between machines take a [Route], which may lose, delay, reorder or duplicate them.
//
// TCP follows Linux in what a program can observe: errors, timeouts, retransmission times and buffer sizes. It has no
// congestion control, because routes have no bandwidth limit. Its timers use true time, not the machine's clock.
package sockets
