// Package disk stores an append-only log of checksummed JSON records. An I/O error ends the process.
package disk

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"os"

	"textbook/internal/bug"
)

// Dir is the data directory. A program may change it before it calls Open.
var Dir = "/data"

// A Log is a file with one record per line.
type Log[T any] struct{ file *os.File }

// Open opens or creates the log, and calls replay for each record before the first damaged one.
func Open[T any](replay func(T)) Log[T] {
	file, err := os.OpenFile(Dir+"/log", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	Check(err)
	data, err := io.ReadAll(file)
	Check(err)
	intact := 0
	for line := range bytes.Lines(data) {
		_, body, _ := bytes.Cut(line[:len(line)-1], []byte(" "))
		if !bytes.Equal(line, frame(body)) {
			break
		}
		var record T
		Check(json.Unmarshal(body, &record))
		replay(record)
		intact += len(line)
	}
	if intact < len(data) && !bug.On("torn-tail-not-truncated") {
		Check(file.Truncate(int64(intact)))
	}
	// A killed process may have left changes that are readable but not yet durable.
	Check(file.Sync())
	SyncDir()
	log.Printf("recovered %d bytes of the log", intact)
	return Log[T]{file}
}

func frame(body []byte) []byte { return fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE(body), body) }

// Append writes a record without making it durable.
func (l Log[T]) Append(record T) {
	body, err := json.Marshal(record)
	Check(err)
	_, err = l.file.Write(frame(body))
	Check(err)
}

// Sync makes all records durable.
func (l Log[T]) Sync() { Check(l.file.Sync()) }

// Commit writes a record and makes it durable.
func (l Log[T]) Commit(record T) {
	l.Append(record)
	l.Sync()
}

// Clear durably removes all records.
func (l Log[T]) Clear() {
	Check(l.file.Truncate(0))
	l.Sync()
}

// SyncDir makes the names in the data directory durable.
func SyncDir() {
	dir, err := os.Open(Dir)
	Check(err)
	Check(dir.Sync())
	Check(dir.Close())
}

// Check ends the process if err is not nil.
func Check(err error) {
	if err != nil {
		log.Fatalf("storage: %v", err)
	}
}
