package gosim

// A network connects the machines of a cluster, and resolves the names of services.
type network interface {
	// attach gives a machine its sockets.
	attach(m *machine) link
}

// A link is the network interface of a machine.
type link interface {
	powerOff() // forgets all sockets without telling their peers, and drops packets from now on
	powerOn()
	// files returns the files that configure name resolution, such as /etc/hosts.
	files() []Mount
	// listening returns the TCP ports on which the machine accepts connections, in order.
	listening() []uint16
}
