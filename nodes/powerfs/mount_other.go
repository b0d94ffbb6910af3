//go:build !linux

package powerfs

import (
	"errors"
	"math/rand/v2"
)

var errSystem = errors.New("powerfs: only Linux can mount it")

// A FS is a mounted file system. There is none but on Linux.
type FS struct{}

// Mount says that it cannot.
func Mount(string, string) (*FS, error) { return nil, errSystem }

// MountModel returns an error.
func MountModel(string, string, string) (*FS, error) { return nil, errSystem }

// SeesSyncfs returns false.
func (*FS) SeesSyncfs() bool { return false }

// Unmount has nothing to do.
func Unmount(string) error { return nil }

// Close has nothing to do.
func (*FS) Close() error { return nil }

// Lose cannot be called, nor can the others.
func (*FS) Lose(*rand.Rand) ([]Loss, error) { return nil, errSystem }

// Wipe says that it cannot.
func (*FS) Wipe() error { return errSystem }

// Reset returns an error.
func (*FS) Reset(func(string) error) error { return errSystem }

// Dir returns "".
func (*FS) Dir() string { return "" }

// Damage says that it cannot.
func (*FS) Damage(string, uint64) (string, error) { return "", errSystem }

// Settle says that it cannot.
func (*FS) Settle() error { return errSystem }

// Written returns false.
func (*FS) Written() bool { return false }

// Ail does nothing.
func (*FS) Ail(Faults) {}

// Intercept does nothing.
func (*FS) Intercept(Hook) {}
