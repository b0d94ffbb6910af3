package kernel

import "hash/crc32"

// A digest is a running hash for detecting that two runs have diverged. It is not meant to resist deliberate
// collisions.
type digest uint64

func (d *digest) add(word uint64) {
	*d = (*d ^ digest(word)) * 0x9e3779b97f4a7c15
	*d ^= *d >> 29
}

func (d *digest) addBytes(b []byte) { d.add(uint64(len(b))<<32 | uint64(crc32.ChecksumIEEE(b))) }
