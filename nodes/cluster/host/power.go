package host

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"faultlab/internal/unsynced"
	"faultlab/nodes"
)

// This file has the faults on the data folder of a stopped node. All functions except Save fail if a process uses the folder.
// The same seed has the same effect on the same folder.

// Tear simulates a power loss. Each log keeps a random prefix of its unsynced data, which may end within a record. In about
// 50% of cases the prefix is empty.
func Tear(dir string, seed uint64) error {
	return stopped(dir, "tear", func() error {
		known, _, err := readMarks(dir)
		if err != nil {
			return err
		}
		found, err := generations(dir)
		if err != nil {
			return err
		}
		draw := nodes.Generator(seed, "tear")
		for _, stem := range slices.Sorted(maps.Keys(found)) {
			gens := found[stem]
			m, marked := known[stem]
			if !marked {
				m.gen = gens[0]
			}
			for _, gen := range gens {
				name := logName(dir, stem, gen)
				switch {
				case gen > m.gen: // a snapshot that was not durable
					err = os.Remove(name)
				case gen == m.gen:
					err = tear(name, m.size, draw, seed == unsynced.DropAllSeed)
				}
				if err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func tear(name string, synced int64, draw *rand.PCG, dropAll bool) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	loose := info.Size() - synced
	if loose <= 0 {
		return nil
	}
	keep := int64(0)
	if below(draw, 2) == 1 && !dropAll {
		keep = below(draw, loose+1)
	}
	return os.Truncate(name, synced+keep)
}

// A damage is one of the kinds of corruption that [Damage] can apply.
type damage struct {
	name string
	do   func(draw *rand.PCG, target area, all []area) (did string, err error)
}

var damages = []damage{
	{"bit-flip", flip},
	{"torn", torn},
	{"truncate", truncate},
	{"misdirect", misdirect},
}

// Damages returns the kinds that Damage accepts.
func Damages() []string {
	var names []string
	for _, d := range damages {
		names = append(names, d.name)
	}
	return names
}

// Damage corrupts synced data, and returns a description of the damage. The kinds are:
//   - "bit-flip": one bit is flipped;
//   - "torn": the last frame of a log is half written;
//   - "truncate": the end of a log is lost;
//   - "misdirect": data meant for another position overwrites part of a log.
func Damage(dir, kind string, seed uint64) (did string, err error) {
	k := slices.IndexFunc(damages, func(d damage) bool { return d.name == kind })
	if k < 0 {
		return "", fmt.Errorf("host: unknown disk fault %q: choose from %v", kind, Damages())
	}
	err = stopped(dir, "damage", func() error {
		known, _, err := readMarks(dir)
		if err != nil {
			return err
		}
		var all []area
		for _, stem := range slices.Sorted(maps.Keys(known)) {
			m := known[stem]
			name := logName(dir, stem, m.gen)
			if info, err := os.Stat(name); err == nil && min(info.Size(), m.size) > 0 {
				all = append(all, area{name, min(info.Size(), m.size)})
			}
		}
		if len(all) == 0 {
			return fmt.Errorf("the disk has no synced data to corrupt")
		}
		draw := nodes.Generator(seed, kind)
		did, err = damages[k].do(draw, all[below(draw, int64(len(all)))], all)
		return err
	})
	return did, err
}

// An area is the part of a log's file that is known to be durable.
type area struct {
	name string
	size int64
}

// Spoil calls Rollback or Damage, according to form, which is a nodes.DamageForm that corrupts stored data.
func Spoil(dir, form string, seed uint64) error {
	if nodes.DamageForm(form) == nodes.Rollback {
		return Rollback(dir)
	}
	_, err := Damage(dir, form, seed)
	return err
}

func flip(draw *rand.PCG, x area, _ []area) (string, error) {
	bit := below(draw, 8*x.size)
	b, err := x.read(bit/8, 1)
	if err != nil {
		return "", err
	}
	b[0] ^= 1 << (bit % 8)
	return fmt.Sprintf("flipped bit %d of byte %d of %s", bit%8, bit/8, filepath.Base(x.name)), x.write(b, bit/8)
}

func torn(draw *rand.PCG, x area, _ []area) (string, error) {
	file, err := x.read(0, x.size)
	if err != nil {
		return "", err
	}
	last := int64(0)
	for at := int64(0); at < x.size; { // a damaged frame counts as the last one
		last = at
		if x.size-at < frameSize {
			break
		}
		at += frameSize + int64(binary.LittleEndian.Uint32(file[at:]))
	}
	size := last
	if half := x.size - last; half > 1 {
		size += 1 + below(draw, half-1)
	}
	return fmt.Sprintf("tore the last frame of %s, at %d, to end at %d", filepath.Base(x.name), last, size), os.Truncate(x.name, size)
}

func truncate(draw *rand.PCG, x area, _ []area) (string, error) {
	size := below(draw, x.size)
	return fmt.Sprintf("cut %s from %d bytes to %d", filepath.Base(x.name), x.size, size), os.Truncate(x.name, size)
}

func misdirect(draw *rand.PCG, x area, all []area) (string, error) {
	for range 1000 {
		from := all[below(draw, int64(len(all)))]
		n := min(1+below(draw, 512), x.size, from.size)
		at, to := below(draw, from.size-n+1), below(draw, x.size-n+1)
		new, err := from.read(at, n)
		if err != nil {
			return "", err
		}
		old, err := x.read(to, n)
		if err != nil {
			return "", err
		}
		if !slices.Equal(old, new) {
			return fmt.Sprintf("wrote %d bytes of %s over those at %d of %s", n, filepath.Base(from.name), to, filepath.Base(x.name)), x.write(new, to)
		}
	}
	return "", fmt.Errorf("found no misdirected write that would change the synced data")
}

func (x area) read(at, n int64) ([]byte, error) {
	file, err := os.Open(x.name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	b := make([]byte, n)
	_, err = file.ReadAt(b, at)
	return b, err
}

func (x area) write(b []byte, at int64) error {
	file, err := os.OpenFile(x.name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(b, at)
	if e := file.Close(); err == nil {
		err = e
	}
	return err
}

// Save copies the current logs to a subfolder of dir. The node may be running.
func Save(dir string) error {
	saved := filepath.Join(dir, Saved)
	for tries := 0; ; tries++ {
		err := os.RemoveAll(saved)
		if err == nil {
			err = os.Mkdir(saved, 0o777)
		}
		if err == nil {
			err = copyLogs(dir, saved)
		}
		switch {
		case err == nil:
			return nil
		case tries < 20 && errors.Is(err, fs.ErrNotExist): // a generation was deleted after it was listed
		default:
			return fmt.Errorf("host: save %s: %w", dir, err)
		}
	}
}

// Rollback restores the logs that Save copied. It keeps the current sync marks (the recorded durable lengths), so a
// node that reads such a log detects the loss.
func Rollback(dir string) error {
	return stopped(dir, "rollback", func() error {
		saved := filepath.Join(dir, Saved)
		then, err := generations(saved)
		if err != nil {
			return err
		}
		now, err := generations(dir)
		if err != nil {
			return err
		}
		for stem := range then {
			for _, gen := range now[stem] {
				if err := os.Remove(logName(dir, stem, gen)); err != nil {
					return err
				}
			}
		}
		return copyLogs(saved, dir)
	})
}

func copyLogs(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) != logSuffix {
			continue
		}
		src, err := os.Open(filepath.Join(from, e.Name()))
		if err != nil {
			return err
		}
		dst, err := os.Create(filepath.Join(to, e.Name()))
		if err == nil {
			_, err = io.Copy(dst, src)
			if e := dst.Close(); err == nil {
				err = e
			}
		}
		src.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// Wipe empties the folder, as if the disk were lost. The next node to boot in it must be told that it is a replacement.
func Wipe(dir string) error {
	return stopped(dir, "wipe", func() error {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
		return nil
	})
}

// stopped locks a folder and calls do. It fails if a process uses the folder.
func stopped(dir, doing string, do func() error) error {
	held, err := lock(dir)
	if err != nil {
		return err
	}
	defer held.Close()
	if err := do(); err != nil {
		return fmt.Errorf("host: %s %s: %w", doing, dir, err)
	}
	return nil
}
