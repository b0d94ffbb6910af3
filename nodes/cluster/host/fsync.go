package host

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"faultlab/nodes/internal/rawio"
)

// A job describes the work of one fsync.
type job struct {
	dir    string
	names  bool // file names must be made durable too
	files  []generation
	mark   func() error
	remove []generation
	fail   bool
	slow   time.Duration
	quick  bool // use syncInTurn
}

func (j job) do() error {
	if j.slow > 0 {
		time.Sleep(j.slow)
	}
	if j.fail {
		return syscall.EIO
	}
	syncFiles := syncAll
	if j.quick {
		syncFiles = syncInTurn
	}
	for files := range slices.Chunk(j.files, syncsMax) {
		if err := syncFiles(files); err != nil {
			return err
		}
	}
	if j.names {
		if err := syncDir(j.dir); err != nil {
			return err
		}
	}
	if err := j.mark(); err != nil {
		return err
	}
	for _, g := range j.remove {
		if err := g.remove(); err != nil {
			return err
		}
	}
	return nil
}

// syncAll syncs files concurrently.
func syncAll(files []generation) error {
	errs := make([]error, len(files))
	var all sync.WaitGroup
	for i, g := range files[1:] {
		all.Go(func() { errs[i+1] = g.sync((*os.File).Sync) })
	}
	errs[0] = files[0].sync((*os.File).Sync)
	all.Wait()
	return errors.Join(errs...)
}

// Limits of the disk operations that keep the processor.
const (
	quickTime     = 3 * time.Millisecond // of the last fsync
	quickFilesMax = 4
	quickBytesMax = 64 << 10
)

// quick reports whether a disk operation should keep the process's only processor. Handing that to another thread costs as
// much CPU time as a fast fsync. The node loses little by waiting, because its messages wait for the fsync anyway. If the
// disk stalls, one operation pauses the whole process.
func (d *disk) quick() bool {
	recent := d.SyncTime()
	return d.frugal && 0 < recent && recent < quickTime && runtime.GOMAXPROCS(0) == 1
}

func writeAt(quick bool, file *os.File, data []byte, offset int64) (int, error) {
	if quick && len(data) <= quickBytesMax {
		return rawio.WriteAt(file, data, offset)
	}
	return file.WriteAt(data, offset)
}

// syncInTurn syncs files without releasing the processor.
func syncInTurn(files []generation) error {
	runtime.Gosched() // earlier messages leave first
	for _, g := range files {
		if err := g.sync(rawio.Sync); err != nil {
			return err
		}
	}
	return nil
}

func (g generation) sync(fsync func(*os.File) error) error {
	if g.file != nil {
		return fsync(g.file)
	}
	file, err := os.OpenFile(g.name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(fsync(file), file.Close())
}

// remove deletes the file. Freeing the blocks of a large file is slow, and happens when it is closed, so remove does
// not wait for that.
func (g generation) remove() error {
	if os.Remove(g.name) == nil {
		go g.file.Close()
		return nil
	}
	g.file.Close() // Windows does not delete an open file
	return os.Remove(g.name)
}
