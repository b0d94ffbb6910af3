// The server over bbolt.
package main

import (
	"log"
	"os"

	"go.etcd.io/bbolt"

	"libraries/server"
)

func main() {
	db, err := bbolt.Open("/data/db", 0o600, &bbolt.Options{
		PageSize:       server.Setting("PAGE_BYTES"),
		FreelistType:   bbolt.FreelistType(os.Getenv("FREELIST")),
		NoFreelistSync: os.Getenv("FREELIST_SYNC") == "false",
	})
	if err != nil {
		log.Fatal(err)
	}
	db.AllocSize = server.Setting("ALLOC_BYTES")
	bucket := []byte("values")
	err = db.Update(func(t *bbolt.Tx) error {
		_, err := t.CreateBucketIfNotExists(bucket)
		return err
	})
	if err != nil {
		log.Fatal(err)
	}
	server.ServeStore(func(writable bool, body func(server.Tx) error) error {
		transact := db.View
		if writable {
			transact = db.Update
		}
		return transact(func(t *bbolt.Tx) error { return body(tx{t.Bucket(bucket)}) })
	})
	if err := db.Close(); err != nil {
		log.Fatal(err)
	}
}

type tx struct{ *bbolt.Bucket }

func (t tx) First() []byte {
	key, _ := t.Cursor().First()
	return key
}
