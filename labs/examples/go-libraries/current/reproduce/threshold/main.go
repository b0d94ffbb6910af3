// This program shows, without lab, that Badger loses synced commits after a kill if its ValueThreshold N is small.
//
// Usage: go run ./reproduce/threshold N
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"github.com/dgraph-io/badger/v4"
)

const commits = 200

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: threshold N")
	}
	threshold, err := strconv.ParseInt(os.Args[1], 10, 64)
	check(err)
	if len(os.Args) == 3 {
		commitAndDie(open(os.Args[2], threshold))
	}
	dir, err := os.MkdirTemp("", "badger")
	check(err)
	defer os.RemoveAll(dir)
	writer := exec.Command(os.Args[0], os.Args[1], dir)
	writer.Stdout = os.Stdout
	writer.Stderr = os.Stderr
	fmt.Println("the writer ended:", writer.Run())

	db := open(dir, threshold)
	defer db.Close()
	txn := db.NewTransaction(false)
	defer txn.Discard()
	lost := 0
	for i := range commits {
		_, err := txn.Get([]byte(strconv.Itoa(i)))
		if err == badger.ErrKeyNotFound {
			lost++
		} else {
			check(err)
		}
	}
	fmt.Println(lost, "commits are lost")
}

func open(dir string, threshold int64) *badger.DB {
	db, err := badger.Open(badger.DefaultOptions(dir).
		WithSyncWrites(true).WithValueThreshold(threshold).WithLoggingLevel(badger.WARNING))
	check(err)
	return db
}

func commitAndDie(db *badger.DB) {
	for i := range commits {
		check(db.Update(func(txn *badger.Txn) error { return txn.Set([]byte(strconv.Itoa(i)), []byte("value")) }))
	}
	fmt.Println(commits, "commits were acknowledged")
	check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
