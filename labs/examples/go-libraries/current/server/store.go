package server

import "context"

// A Tx is a transaction of an embedded store. Get and First return nil if there is no such key.
type Tx interface {
	Get(key []byte) []byte
	First() (key []byte)
	Put(key, value []byte) error
	Delete(key []byte) error
}

// ServeStore runs each request in one transaction, and replies with the value that the key had before.
func ServeStore(transact func(writable bool, body func(Tx) error) error) {
	Serve(func(_ context.Context, r Request) (found string, err error) {
		err = transact(r.Op != "read", func(tx Tx) error {
			key := []byte(r.Key)
			if r.Op == "pop" {
				key = tx.First()
			}
			if key == nil {
				found = ""
				return nil
			}
			found = string(tx.Get(key))
			switch {
			case r.Op == "pop":
				return tx.Delete(key)
			case r.Op == "write", r.Op == "cas" && found == r.Old:
				return tx.Put(key, []byte(r.Value))
			}
			return nil
		})
		return found, err
	})
}
