package launch

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// Constants of Linux that package syscall lacks.
const (
	capSysAdmin          = 21
	prCapAmbient         = 47
	prCapAmbientClearAll = 4
)

// executable returns a path of this program that stays valid when its file is replaced.
func executable() (string, error) { return "/proc/self/exe", nil }

// Overlay returns a function that changes a command so that it sees the files of dir in place of those in /etc. Other
// processes are not affected. The error says why this machine does not permit that.
func Overlay(dir string) (func(*exec.Cmd), error) {
	self, _ := executable()
	plain := func(c *exec.Cmd) {
		c.Args = append([]string{self, enterCommand, dir, c.Path}, c.Args[1:]...)
		c.Path = self
	}
	unprivileged := func(c *exec.Cmd) {
		plain(c)
		c.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER,
			UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}},
			AmbientCaps: []uintptr{capSysAdmin},
		}
	}
	ways := []func(*exec.Cmd){unprivileged}
	if os.Geteuid() == 0 {
		ways = []func(*exec.Cmd){plain, unprivileged}
	}
	var err error
	for _, way := range ways {
		trial := &exec.Cmd{Args: []string{""}}
		way(trial)
		detach(trial)
		var out []byte
		if out, err = trial.CombinedOutput(); err == nil {
			return way, nil
		}
		if len(out) > 0 {
			err = errors.New(strings.TrimSpace(string(out)))
		} else if cause := errors.Unwrap(err); cause != nil {
			err = fmt.Errorf("create a user namespace: %w", cause)
		}
	}
	return nil, err
}

// enter moves this thread to a new mount namespace, mounts the files of dir in /etc, and executes the command. It
// returns nil if the command's path is empty.
func enter(dir string, command []string) error {
	runtime.LockOSThread()
	if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	// Without this, the mounts below would propagate to the machine's namespace.
	if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("make the mount namespace private: %w", err)
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := syscall.Mount(filepath.Join(dir, f.Name()), "/etc/"+f.Name(), "", syscall.MS_BIND, ""); err != nil {
			return fmt.Errorf("mount /etc/%s: %w", f.Name(), err)
		}
	}
	if len(command) == 0 || command[0] == "" {
		return nil
	}
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PRCTL, prCapAmbient, prCapAmbientClearAll, 0, 0, 0, 0)
	return fmt.Errorf("run %s: %w", command[0], syscall.Exec(command[0], command, os.Environ()))
}
