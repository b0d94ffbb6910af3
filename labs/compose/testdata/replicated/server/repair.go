package main

import (
	"flag"
	"fmt"
	"hash/crc32"
	"log"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	repair    = flag.Bool("repair", false, "store checksums, and replace damaged data with that of a peer")
	checkMeta = flag.Bool("check-meta", true, "false is the planted bug of -repair")
)

const (
	metaFile      = "/data/meta"
	recordSize    = 1024 // so that a segment has several pages
	segmentLength = 16   // in records
)

// A checkedLog stores checksummed records in many segments. A small file has the number of committed records, so that a
// missing tail is noticed too.
type checkedLog struct {
	mu     sync.Mutex
	values []string
}

// openCheckedLog reads the committed records. It copies those of a peer if any are damaged.
func openCheckedLog() *checkedLog {
	l := &checkedLog{}
	meta, err := os.ReadFile(metaFile)
	if os.IsNotExist(err) {
		return l
	}
	must(err)
	text, intact := unseal(0, string(meta))
	committed, _ := strconv.Atoi(text)
	if (intact || !*checkMeta) && l.load(committed) {
		return l
	}
	log.Print("repairing the log")
	commit(math.MaxInt) // a crash restarts the repair
	l.values = copyFromPeer()
	for i, value := range l.values {
		writeRecord(i, value)
	}
	syncFiles("/data/*.log")
	commit(len(l.values))
	return l
}

// seal adds a checksum that also covers the position, so that a misdirected write is noticed.
func seal(position int, text string) string {
	return fmt.Sprintf("%s %08x", text, crc32.ChecksumIEEE(fmt.Append(nil, position, " ", text)))
}

func unseal(position int, sealed string) (text string, intact bool) {
	text, _, _ = strings.Cut(sealed, " ")
	return text, sealed == seal(position, text)
}

func segmentOf(i int) string { return fmt.Sprintf("/data/%06d.log", i/segmentLength) }

// load reads the first n records, and reports whether all of them are intact.
func (l *checkedLog) load(n int) bool {
	var rest []byte
	for i := range n {
		if i%segmentLength == 0 {
			rest, _ = os.ReadFile(segmentOf(i))
		}
		if len(rest) < recordSize {
			return false
		}
		value, intact := unseal(i, strings.TrimRight(string(rest[:recordSize]), "."))
		if !intact {
			return false
		}
		l.values, rest = append(l.values, value), rest[recordSize:]
	}
	return true
}

// copyFromPeer waits for the values of any peer. A node listens only when its log is intact.
func copyFromPeer() []string {
	for ; ; time.Sleep(100 * time.Millisecond) {
		for peer := range strings.SplitSeq(*peers, ",") {
			if reply, err := call(peer, "list"); err == nil {
				return strings.Fields(reply)
			}
		}
	}
}

// readCommon returns the values that every node has.
func readCommon() (string, error) {
	var common []string
	for i, peer := range strings.Split(*peers, ",") {
		reply, err := call(peer, "list")
		if err != nil {
			return "", err
		}
		if i == 0 {
			common = strings.Fields(reply)
		}
		common = slices.DeleteFunc(common, func(value string) bool { return !strings.Contains(reply, value) })
	}
	return strings.Join(common, " "), nil
}

func writeRecord(i int, value string) {
	file, err := os.OpenFile(segmentOf(i), os.O_CREATE|os.O_WRONLY, 0o666)
	must(err)
	record := seal(i, value)
	_, err = file.WriteAt([]byte(record+strings.Repeat(".", recordSize-len(record))), int64(i%segmentLength*recordSize))
	must(err)
	must(file.Close())
}

func syncFiles(glob string) {
	names, err := filepath.Glob(glob)
	must(err)
	for _, name := range names {
		file, err := os.Open(name)
		must(err)
		must(file.Sync())
		must(file.Close())
	}
}

// commit atomically stores the number of committed records.
func commit(n int) {
	must(os.WriteFile(metaFile+".new", []byte(seal(0, strconv.Itoa(n))), 0o666))
	syncFiles(metaFile + ".new")
	must(os.Rename(metaFile+".new", metaFile))
	syncFiles("/data")
}

func (l *checkedLog) add(value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	value = "<" + value + ">"
	if slices.Contains(l.values, value) {
		return
	}
	writeRecord(len(l.values), value)
	syncFiles(segmentOf(len(l.values)))
	l.values = append(l.values, value)
	commit(len(l.values))
}

func (l *checkedLog) read() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.values, " ")
}
