package launch

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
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

// OverlayEtc makes the commands that are started from now on see the files of g.Dir in place of those in /etc. Other
// processes are not affected. The error says why this machine does not permit that.
func (g *Guard) OverlayEtc() error {
	if os.Geteuid() == 0 && g.try(func(*exec.Cmd) {}) == nil {
		return nil
	}
	err := g.try(inUserNamespace)
	if cause := errors.Unwrap(err); cause != nil {
		return fmt.Errorf("create a user namespace: %w", cause)
	}
	return err
}

// try tests one method of entering a mount namespace. If the method works, later commands use it.
func (g *Guard) try(overlay func(*exec.Cmd)) error {
	g.overlay = overlay
	trial := &exec.Cmd{}
	err := g.Start(trial)
	if err == nil {
		err = trial.Wait()
		g.Release(trial)
	}
	if err != nil {
		g.overlay = nil
	}
	return err
}

// inUserNamespace lets a command mount files. Its user and group stay the same.
func inUserNamespace(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}},
		AmbientCaps: []uintptr{capSysAdmin},
	}
}

// enter moves this thread to a new mount namespace, mounts the files of dir in /etc, and executes a program. It returns
// nil if the program's path is empty.
func enter(status *os.File, dir, path string, args []string) error {
	syscall.CloseOnExec(int(status.Fd()))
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
	if path == "" {
		return nil
	}
	_, _, _ = syscall.RawSyscall6(syscall.SYS_PRCTL, prCapAmbient, prCapAmbientClearAll, 0, 0, 0, 0)
	return fmt.Errorf("run %s: %w", path, syscall.Exec(path, args, os.Environ()))
}

// killMarked kills the processes that have a variable in their environment, and those that they start meanwhile.
func killMarked(variable string) {
	killed := map[int]bool{}
	for found := true; found; {
		found = false
		entries, _ := os.ReadDir("/proc")
		for _, entry := range entries {
			pid, err := strconv.Atoi(entry.Name())
			if err != nil || killed[pid] {
				continue
			}
			environment, _ := os.ReadFile("/proc/" + entry.Name() + "/environ")
			if slices.Contains(strings.Split(string(environment), "\x00"), variable) {
				killed[pid], found = true, true
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	}
}
