// This program shows, without lab, that a bbolt reader can see a commit that a power loss then undoes. It needs root,
// because it mounts an ext4 image. A copy of the mounted image stands for the disk after the power loss.
//
// Usage: strace -f -o /dev/null -e trace=fdatasync -e inject=fdatasync:delay_enter=1s PROGRAM
//
// strace delays each fdatasync, so that the copy is complete before the commit is.
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"time"

	"go.etcd.io/bbolt"
)

func main() {
	dir, err := os.MkdirTemp("", "bbolt")
	check(err)
	defer os.RemoveAll(dir)
	check(os.Chdir(dir))
	shell("mkdir disk; truncate -s 64M image; mkfs.ext4 -q -b 4096 image; mount -o loop image disk")
	defer shell("umount --lazy disk")

	db, err := bbolt.Open("disk/db", 0o600, nil)
	check(err)
	write(db, "old")
	go write(db, "new")
	for read(db) != "new" {
		time.Sleep(time.Millisecond)
	}
	fmt.Println("read before the power loss:", read(db))
	shell("cp image copy")
	check(db.Close())

	shell("umount disk; mount -o loop copy disk")
	db, err = bbolt.Open("disk/db", 0o600, nil)
	check(err)
	fmt.Println("read after the power loss:", read(db))
	check(db.Close())
}

func write(db *bbolt.DB, value string) {
	check(db.Update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists([]byte("values"))
		if err != nil {
			return err
		}
		return bucket.Put([]byte("key"), []byte(value))
	}))
}

func read(db *bbolt.DB) (value string) {
	check(db.View(func(tx *bbolt.Tx) error {
		value = string(tx.Bucket([]byte("values")).Get([]byte("key")))
		return nil
	}))
	return value
}

func shell(script string) {
	command := exec.Command("sh", "-ec", script)
	command.Stderr = os.Stderr
	check(command.Run())
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}
