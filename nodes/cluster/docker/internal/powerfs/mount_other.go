//go:build !linux

package powerfs

import (
	"errors"
	"math/rand/v2"
)

var errSystem = errors.New("powerfs: mounting needs Linux")

// A FS is a mounted file system. Only Linux supports it.
type FS struct{}

// MountModel returns an error.
func MountModel(string, string, string) (*FS, error) { return nil, errSystem }

// SeesSyncfs returns false.
func (*FS) SeesSyncfs() bool { return false }

// Unmount does nothing.
func Unmount(string) error { return nil }

// Close does nothing.
func (*FS) Close() error { return nil }

// Lose returns an error.
func (*FS) Lose(*rand.Rand) ([]Loss, error) { return nil, errSystem }

// Wipe returns an error.
func (*FS) Wipe() error { return errSystem }

// Reset returns an error.
func (*FS) Reset(func(string) error) error { return errSystem }

// Dir returns "".
func (*FS) Dir() string { return "" }

// Damage returns an error.
func (*FS) Damage(string, uint64) (string, error) { return "", errSystem }

// DamageByFile returns an error.
func (*FS) DamageByFile(string, uint64) (string, error) { return "", errSystem }

// Settle returns an error.
func (*FS) Settle() error { return errSystem }

// Written returns false.
func (*FS) Written() bool { return false }

// Ail does nothing.
func (*FS) Ail(Faults) {}

// Intercept does nothing.
func (*FS) Intercept(Hook) {}
