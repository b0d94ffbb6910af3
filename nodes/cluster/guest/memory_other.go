//go:build !unix

package guest

func reserve(size int) []byte { return make([]byte, size) }

func release([]byte) {}
