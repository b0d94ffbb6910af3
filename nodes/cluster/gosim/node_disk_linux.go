//go:build amd64 || arm64

package gosim

import "faultlab/nodes"

// DiskSize returns the total size, in bytes, of the files in a node's working directory and of the other files that it
// has synced. Their names count too, unless no file has data. ok is false if id is not a node.
func (c *NodeCluster) DiskSize(id nodes.ID) (bytes int64, ok bool) {
	m := c.services[id]
	if m == nil {
		return 0, false
	}
	data, names := m.disk.(*fileSystem).Size(nodeFolder)
	if data == 0 {
		return 0, true
	}
	return data + names, true
}
