//go:build linux && (amd64 || arm64)

package sockets

import (
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// The indexes of the interfaces.
const loopbackIndex, ethernetIndex = 1, 2

const loopbackName = "lo"

// A device is a network interface.
type device struct {
	name     string
	index    int32
	kind     uint16 // such as ARPHRD_ETHER
	flags    uint32
	mtu      uint32
	hardware []byte
	address  netip.Prefix // of IPv4
}

func (h *Host) devices() []device {
	const up, loopbackMTU = unix.IFF_UP | unix.IFF_RUNNING | unix.IFF_LOWER_UP, 65536
	return []device{{
		name: loopbackName, index: loopbackIndex, kind: unix.ARPHRD_LOOPBACK, flags: up | unix.IFF_LOOPBACK,
		mtu: loopbackMTU, hardware: make([]byte, 6), address: netip.PrefixFrom(loopback4(), 8),
	}, {
		name: "eth0", index: ethernetIndex, kind: unix.ARPHRD_ETHER, flags: up | unix.IFF_BROADCAST | unix.IFF_MULTICAST,
		mtu: ethernetMTU, hardware: slices.Concat([]byte{0x02, 0x42}, h.machine.Address.AsSlice()), address: h.subnet(),
	}}
}

// A deviceRequest is a struct ifreq.
type deviceRequest struct {
	Name  [unix.IFNAMSIZ]byte
	Value [24]byte
}

const deviceRequestSize = 40

func (d device) request(value []byte) (r deviceRequest) {
	copy(r.Name[:], d.name)
	copy(r.Value[:], value)
	return r
}

func socketAddress4(address []byte) []byte {
	return pack(unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: [4]byte(address)})
}

// property returns the result of an ioctl that reads a property of the interface, or nil for other requests.
func (d device) property(request uint32) []byte {
	const queueLength = 1000
	address, mask := d.address.Addr().AsSlice(), net.CIDRMask(d.address.Bits(), 32)
	switch request {
	case unix.SIOCGIFINDEX, unix.SIOCGIFNAME:
		return pack(d.index)
	case unix.SIOCGIFFLAGS:
		return pack(uint16(d.flags))
	case unix.SIOCGIFMTU:
		return pack(d.mtu)
	case unix.SIOCGIFTXQLEN:
		return pack(int32(queueLength))
	case unix.SIOCGIFMETRIC, unix.SIOCGIFMAP:
		return pack(int32(0))
	case unix.SIOCGIFHWADDR:
		return pack(d.kind, d.hardware)
	case unix.SIOCGIFADDR, unix.SIOCGIFDSTADDR:
		return socketAddress4(address)
	case unix.SIOCGIFNETMASK:
		return socketAddress4(mask)
	case unix.SIOCGIFBRDADDR:
		broadcast := make([]byte, len(address))
		for i := range broadcast {
			if d.flags&unix.IFF_BROADCAST != 0 {
				broadcast[i] = address[i] | ^mask[i]
			}
		}
		return socketAddress4(broadcast)
	}
	return nil
}

// controlDevices handles the ioctls of netdevice(7), with which Java and ifconfig list the interfaces.
func (h *Host) controlDevices(c *kernel.Call) error {
	devices, command := h.devices(), uint32(c.Args[1])
	if command == unix.SIOCGIFCONF {
		listDevices(c, devices)
		return nil
	}
	if devices[0].property(command) == nil {
		return c.Unsupported(unix.ENOTTY, "ioctl %#x on a socket", command)
	}
	var r deviceRequest
	c.Load(c.Args[2], &r)
	for _, d := range devices {
		selected := d.name == unix.ByteSliceToString(r.Name[:])
		if command == unix.SIOCGIFNAME {
			selected = [4]byte(r.Value[:]) == [4]byte(pack(d.index))
		}
		if selected {
			c.Store(c.Args[2], d.request(d.property(command)))
			return nil
		}
	}
	return unix.ENODEV
}

// listDevices handles SIOCGIFCONF. Without a buffer, it returns only the size of the list.
func listDevices(c *kernel.Call, devices []device) {
	var list struct {
		Size, _ int32
		Buffer  uint64
	}
	c.Load(c.Args[2], &list)
	var requests []deviceRequest
	for _, d := range devices {
		if list.Buffer == 0 || (len(requests)+1)*deviceRequestSize <= int(list.Size) {
			requests = append(requests, d.request(d.property(unix.SIOCGIFADDR)))
		}
	}
	c.StoreOptional(list.Buffer, requests)
	c.Store(c.Args[2], int32(len(requests)*deviceRequestSize))
}
