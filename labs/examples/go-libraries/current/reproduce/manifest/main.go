// This program shows, without lab, that a kill and a later power loss can leave a Badger database that does not open.
// It needs root, because it mounts an ext4 image. A copy of the mounted image stands for the disk after the power loss.
//
// Usage: go run ./reproduce/manifest across|inside|synced
//
// The kill follows the write of a compaction's record to MANIFEST. The record lies across a 4 KiB boundary, or inside
// one block. With synced, it lies across a boundary, and the program syncs MANIFEST before the restart.
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"syscall"
	_ "unsafe" // for go:linkname

	"github.com/dgraph-io/badger/v4"
)

// syncManifest is Badger's test hook for the fsync that follows each write to MANIFEST.
//
//go:linkname syncManifest github.com/dgraph-io/badger/v4.syncFunc
var syncManifest func(*os.File) error

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: manifest across|inside|synced")
	}
	mode := os.Args[1]
	if len(os.Args) == 3 {
		compactUntilKilled(os.Args[2], mode != "inside")
	}
	dir, err := os.MkdirTemp("", "badger")
	check(err)
	defer os.RemoveAll(dir)
	shell := func(script string) {
		command := exec.Command("sh", "-ec", script)
		command.Dir = dir
		command.Stderr = os.Stderr
		check(command.Run())
	}
	shell("mkdir disk; truncate -s 64M image; mkfs.ext4 -q -b 4096 image; mount -o loop image disk")
	defer shell("umount --lazy disk") // a failed Open leaves files mapped
	data := dir + "/disk/data"

	writer := exec.Command(os.Args[0], mode, data)
	writer.Stderr = os.Stderr
	fmt.Println("the writer ended:", writer.Run())
	if mode == "synced" {
		shell("sync disk/data/MANIFEST")
	}
	fmt.Println("error of Open after the kill:", openAndClose(data))
	shell("cp image copy; umount disk; mount -o loop copy disk")
	for range 2 {
		fmt.Println("error of Open after the power loss:", openAndClose(data))
	}
}

func options(data string) badger.Options {
	return badger.DefaultOptions(data).WithSyncWrites(true).WithLogger(nil).
		WithMemTableSize(8 << 20).WithBlockCacheSize(1 << 20)
}

func openAndClose(data string) error {
	db, err := badger.Open(options(data))
	if err != nil {
		return err
	}
	return db.Close()
}

// compactUntilKilled adds two records to MANIFEST in each round: first a flush, and then a compaction.
func compactUntilKilled(data string, across bool) {
	var records, start int64
	syncManifest = func(file *os.File) error {
		info, err := file.Stat()
		check(err)
		records++
		end := info.Size()
		if records%2 == 0 && end%4096 != 0 && across == (start/4096 != end/4096) {
			log.Printf("kill before the fsync of bytes %d to %d of MANIFEST", start, end)
			check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
		}
		start = end
		return file.Sync()
	}
	for {
		db, err := badger.Open(options(data).WithCompactL0OnClose(true))
		check(err)
		check(db.Update(func(txn *badger.Txn) error { return txn.Set([]byte("key"), []byte("value")) }))
		check(db.Close())
	}
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}
