package analytics

import (
	"bytes"

	"faultlab/nodes"
)

// secretKey is the prefix of each private key on disk. It lets an audit find a key in any log.
const secretKey = "secret key: "

// A keyring holds a node's private keys, oldest first. They are stored only on that node's disk.
type keyring struct {
	log  nodes.Log
	keys []key
}

// open loads the keys from disk, and generates a key if it finds none.
func (k *keyring) open(env nodes.Env) {
	k.log = env.Disk().Log("keys")
	snapshot, first, records, err := k.log.Read()
	if err != nil {
		env.Logf("some of this node's keys are lost: %v", err)
		snapshot = bytes.Join(append([][]byte{snapshot}, records...), nil)
		k.log.Snapshot(first+uint64(len(records))-1, snapshot)
		env.Disk().Sync()
		records = nil
	}
	k.keys = secrets(append([][]byte{snapshot}, records...))
	if len(k.keys) == 0 {
		k.add(env)
	}
}

// secrets returns all private keys that occur in the given byte slices.
func secrets(all [][]byte) (found []key) {
	for _, data := range all {
		for {
			_, rest, more := bytes.Cut(data, []byte(secretKey))
			if !more || len(rest) < 32 {
				break
			}
			found = append(found, newKey(rest[:32]))
			data = rest[32:]
		}
	}
	return found
}

// add generates a new key. It syncs the key to disk before returning, so the node never announces a key that a crash
// could lose.
func (k *keyring) add(env nodes.Env) {
	seed := make([]byte, 32)
	fill(env.Rand(), seed)
	k.keys = append(k.keys, newKey(seed))
	k.log.Append(append([]byte(secretKey), seed...))
	env.Disk().Sync()
}

func (k *keyring) public() (all [][]byte) {
	for _, key := range k.keys {
		all = append(all, key.public)
	}
	return all
}
