package gosim

type unplugged struct{}

func (c *Cluster) newNetwork([]Service) network { return unplugged{} }

func (unplugged) attach(*machine) link { return unplugged{} }
func (unplugged) powerOff()            {}
func (unplugged) powerOn()             {}
func (unplugged) files() []Mount       { return nil }
func (unplugged) listening() []uint16  { return nil }
