// The server over Badger.
package main

import (
	"log"
	"time"

	"github.com/dgraph-io/badger/v4"

	"libraries/server"
)

func main() {
	memtable := int64(server.Setting("MEMTABLE_BYTES"))
	db, err := badger.Open(badger.DefaultOptions("/data").
		WithSyncWrites(true).
		WithMemTableSize(memtable).
		WithBaseTableSize(int64(server.Setting("TABLE_BYTES"))).
		WithNumLevelZeroTables(server.Setting("LEVEL_ZERO_TABLES")).
		WithValueLogMaxEntries(uint32(server.Setting("VLOG_ENTRIES"))).
		WithValueLogFileSize(int64(server.Setting("VLOG_BYTES"))).
		WithValueThreshold(min(int64(server.Setting("VALUE_THRESHOLD")), memtable/16))) // a value must fit in a batch
	if err != nil {
		log.Fatal(err)
	}
	stop := make(chan bool)
	go collectGarbage(db, stop)
	server.ServeStore(func(writable bool, body func(server.Tx) error) error {
		transact := db.View
		if writable {
			transact = db.Update
		}
		for {
			if err := transact(func(txn *badger.Txn) error { return body(tx{txn}) }); err != badger.ErrConflict {
				return err
			}
		}
	})
	stop <- true
	if err := db.Close(); err != nil {
		log.Fatal(err)
	}
}

// collectGarbage rewrites the value log periodically, as Badger's manual requires.
func collectGarbage(db *badger.DB, stop chan bool) {
	for {
		select {
		case <-stop:
			return
		case <-time.After(time.Second):
			for db.RunValueLogGC(0.5) == nil {
			}
		}
	}
}

type tx struct{ *badger.Txn }

func (t tx) Put(key, value []byte) error { return t.Set(key, value) }

func (t tx) Get(key []byte) (value []byte) {
	item, err := t.Txn.Get(key)
	if err == nil {
		value, err = item.ValueCopy(nil)
	}
	if err != nil && err != badger.ErrKeyNotFound {
		log.Panic(err) // net/http ends the request
	}
	return value
}

func (t tx) First() []byte {
	keys := t.NewIterator(badger.IteratorOptions{})
	defer keys.Close()
	keys.Rewind()
	if !keys.Valid() {
		return nil
	}
	return keys.Item().KeyCopy(nil)
}
