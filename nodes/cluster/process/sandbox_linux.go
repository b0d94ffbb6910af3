//go:build amd64 || arm64

package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"unsafe"

	"github.com/landlock-lsm/go-landlock/landlock"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"faultlab/nodes/internal/installed"
)

// Confined is the subcommand of this program that enters a sandbox and then executes another program: see [Enter].
const Confined = "confined"

// Sandboxes use user ids that no Linux distribution assigns. In a container only low ids may be available, but a
// container has few users of its own to collide with.
const (
	highUsers = 0x6fff0000
	lowUsers  = 20000
)

// tools lists the paths that sandboxed programs may access: the machine's installed tools, and the files that those
// read.
var tools = append(installed.Folders(), "/opt", "/etc",
	"/proc/cpuinfo", "/proc/meminfo", "/proc/stat", "/proc/version", "/proc/sys", "/sys/kernel/mm", "/sys/devices/system/cpu")

var devices = []string{"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"}

// NewCell creates a sandbox whose programs cannot read the given files and folders, nor their neighbors below /usr and
// /opt. If this machine cannot provide a sandbox, the error is a *Cannot that names the missing feature.
func NewCell(hidden ...string) (*Cell, error) {
	if os.Geteuid() != 0 {
		return nil, &Cannot{"the sandbox needs root, because it runs each untrusted program as a separate user"}
	}
	if _, err := os.Stat("/proc/sys/kernel/seccomp"); err != nil {
		return nil, &Cannot{"this kernel lacks seccomp, which the sandbox needs to block network access"}
	}
	abi, _ := ll.LandlockGetABIVersion()
	for _, path := range hidden {
		path = installed.Real(path)
		for _, path := range []string{installed.Project(path), path} {
			if (abi < 1 || isTool(path)) && public(path) {
				return nil, &Cannot{fmt.Sprintf("an untrusted program could read %s, which is world-readable: run chmod -R o= %s",
					path, path)}
			}
		}
	}
	c := &Cell{first: highUsers + os.Getpid()%(1<<21)*usersMax}
	if !known(c.first + usersMax) {
		c.first = lowUsers + os.Getpid()%256*usersMax
	}
	if !known(c.first + usersMax) {
		return nil, &Cannot{"this container has too few user ids to run each untrusted program as a separate user"}
	}
	return c, nil
}

// isTool reports whether a real path lies in one of the tools.
func isTool(path string) bool {
	return slices.ContainsFunc(tools, func(tool string) bool { return installed.Within(path, tool) })
}

// public reports whether any user can read a file or list a folder.
func public(path string) bool {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&0o004 == 0 {
		return false
	}
	for path != "/" {
		path = filepath.Dir(path)
		if info, err := os.Stat(path); err != nil || info.Mode()&0o001 == 0 {
			return false
		}
	}
	return true
}

// Path returns the search path of this process, without the folders that programs in the cell cannot enter.
func (c *Cell) Path() string {
	return strings.Join(slices.DeleteFunc(filepath.SplitList(os.Getenv("PATH")), func(dir string) bool {
		real, err := filepath.EvalSymlinks(dir)
		return err != nil || !public(real) || !isTool(real)
	}), ":")
}

// known reports whether a user id is mapped in this process's user namespace.
func known(user int) bool {
	text, err := os.ReadFile("/proc/self/uid_map")
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(text)) {
		var from, to, count int
		if _, err := fmt.Sscan(line, &from, &to, &count); err == nil && from <= user && user-from < count {
			return true
		}
	}
	return false
}

// Give makes the sandbox's build user the owner of a folder and its contents. Nodes may read it after [Cell.Lend].
func (c *Cell) Give(folder string) error {
	if c == nil {
		return nil
	}
	return c.give(folder, c.first, 0o750)
}

// Share creates a folder at the path "to" for the sandbox's build user, with copies of all files in the folder "from".
// That user cannot change the originals. If "from" is empty, so is the new folder.
func (c *Cell) Share(from, to string) error {
	if c == nil {
		return nil
	}
	if from == "" {
		return errors.Join(os.Mkdir(to, 0o755), os.Lchown(to, c.first, c.first))
	}
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		name = filepath.Join(to, name)
		switch {
		case d.IsDir():
			return errors.Join(os.Mkdir(name, 0o755), os.Lchown(name, c.first, c.first))
		case !d.Type().IsRegular():
			return nil
		}
		return c.shareFile(path, name)
	})
}

// shareFile gives the build user a file. A hard link takes no space, but the user must be able to read the original, and
// unable to write it. A small file is always copied, because tools rewrite their own records.
func (c *Cell) shareFile(from, to string) error {
	const small = 64
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	if info.Size() > small && info.Mode()&0o006 == 0o004 && os.Link(from, to) == nil {
		return nil
	}
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(to, text, info.Mode().Perm()), os.Lchown(to, c.first, c.first))
}

// makePrivate makes a folder private to the nth node.
func (c *Cell) makePrivate(folder string, n int) error {
	if c == nil {
		return nil
	}
	if err := os.Chmod(filepath.Dir(folder), 0o711); err != nil { // the node can traverse the parent, but not list it
		return err
	}
	return c.give(folder, c.first+1+n%(usersMax-1), 0o700)
}

func (c *Cell) give(folder string, user int, mode fs.FileMode) error {
	err := filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err == nil {
			err = os.Lchown(path, user, c.first)
		}
		return err
	})
	return errors.Join(err, os.Chmod(folder, mode))
}

// owner returns the user id that owns a folder, or -1.
func owner(folder string) int {
	var s unix.Stat_t
	if err := unix.Stat(folder, &s); err != nil {
		return -1
	}
	return int(s.Uid)
}

// A confinement holds the parameters of Enter.
type confinement struct {
	User  int      `json:"user"`
	Group int      `json:"group"`
	Reads []string `json:"reads"`
}

// confine changes a command so that it starts in the sandbox, as the user who owns its working folder.
func (c *Cell) confine(cmd *exec.Cmd) error {
	if c == nil {
		return nil
	}
	if cmd.Err != nil {
		return &Unrunnable{cmd.Path, cmd.Err}
	}
	user := owner(cmd.Dir)
	if user < c.first || user >= c.first+usersMax {
		return fmt.Errorf("process: the folder %s is not in the sandbox", cmd.Dir)
	}
	self, err := executable()
	if err != nil {
		return err
	}
	text, err := json.Marshal(confinement{user, c.first, c.lent})
	if err != nil {
		return err
	}
	cmd.Args = append([]string{self, Confined, string(text), cmd.Path}, cmd.Args[1:]...)
	cmd.Path = self
	return nil
}

// clear kills all processes of the user who owns the folder. It kills them in one call, so that none can fork in between.
func (c *Cell) clear(folder string) {
	if c == nil {
		return
	}
	user := owner(folder)
	if user < c.first || user >= c.first+usersMax {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked: the thread changes its user, and must end with this goroutine
		id := uintptr(user)
		if _, _, err := syscall.RawSyscall(unix.SYS_SETRESUID, id, id, id); err == 0 {
			syscall.Kill(-1, syscall.SIGKILL)
		}
	}()
	<-done
}

// forbidden lists the system calls by which a program could reach other programs: through a network, through shared
// memory, or by accessing their memory directly. Socket pairs, which many programs use internally, are allowed.
var forbidden = []uint32{
	unix.SYS_SOCKET, unix.SYS_IO_URING_SETUP, unix.SYS_PTRACE, unix.SYS_PROCESS_VM_READV, unix.SYS_PROCESS_VM_WRITEV, unix.SYS_PIDFD_GETFD,
	unix.SYS_SHMGET, unix.SYS_MSGGET, unix.SYS_SEMGET, unix.SYS_MQ_OPEN, unix.SYS_ADD_KEY, unix.SYS_KEYCTL, unix.SYS_REQUEST_KEY,
	unix.SYS_BPF, unix.SYS_PERF_EVENT_OPEN, unix.SYS_USERFAULTFD, unix.SYS_UNSHARE, unix.SYS_MOUNT, unix.SYS_SETNS,
}

// filter returns the seccomp program that rejects the forbidden calls, and all calls of another architecture or a 32-bit ABI.
func filter() []unix.SockFilter {
	const (
		load, equal, above, end = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, unix.BPF_RET | unix.BPF_K
		refuse                  = unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)
		number, processor, x32  = 0, 4, 1 << 30
	)
	words := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	code := []unix.SockFilter{
		{Code: load, K: processor}, {Code: equal, K: words, Jt: 1}, {Code: end, K: refuse},
		{Code: load, K: number}, {Code: above, K: x32, Jf: 1}, {Code: end, K: refuse},
	}
	for _, call := range forbidden {
		code = append(code, unix.SockFilter{Code: equal, K: call, Jf: 1}, unix.SockFilter{Code: end, K: refuse})
	}
	return append(code, unix.SockFilter{Code: end, K: unix.SECCOMP_RET_ALLOW})
}

// most lists the resource limits of one user. The memory limit is per process, and core dumps are disabled. A node gets fewer
// processes and threads than a compiler needs, because a fork bomb would also take processor time from the grader.
var most = []struct {
	what int
	most uint64
}{
	{unix.RLIMIT_CORE, 0}, {unix.RLIMIT_FSIZE, 1 << 30}, {unix.RLIMIT_NOFILE, 4096}, {unix.RLIMIT_NPROC, 1024}, {unix.RLIMIT_DATA, 4 << 30},
}

const nodeProcesses = 256

// Enter moves this process into a sandbox, and then executes the command. The first argument holds the settings that
// [Cell.confine] encoded. Enter returns only on failure.
func Enter(told string, command []string) error {
	var s confinement
	if err := json.Unmarshal([]byte(told), &s); err != nil {
		return err
	}
	runtime.LockOSThread()
	unix.CloseRange(3, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC)
	// Separate network and IPC namespaces are a second barrier. Errors are ignored, because most containers do not allow
	// them.
	unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWIPC)
	for _, l := range most {
		if err := syscall.Setrlimit(l.what, &syscall.Rlimit{Cur: l.most, Max: l.most}); err != nil {
			return fmt.Errorf("set the resource limits of a program: %w", err)
		}
	}
	if s.User != s.Group { // the build user's id equals the group id
		if err := syscall.Setrlimit(unix.RLIMIT_NPROC, &syscall.Rlimit{Cur: nodeProcesses, Max: nodeProcesses}); err != nil {
			return fmt.Errorf("set the resource limits of a node: %w", err)
		}
	}
	unix.Umask(0o022)
	if err := errors.Join(syscall.Setgroups([]int{}), syscall.Setresgid(s.Group, s.Group, s.Group), syscall.Setresuid(s.User, s.User, s.User)); err != nil {
		return fmt.Errorf("switch to the sandbox user: %w", err)
	}
	if abi, _ := ll.LandlockGetABIVersion(); abi > 0 {
		own := landlock.RWDirs(".")
		if abi > 1 { // older kernels never allow moves between folders
			own = own.WithRefer()
		}
		var readable []string
		for _, path := range slices.Concat(tools, s.Reads) {
			if _, err := os.Stat(path); err == nil {
				readable = append(readable, path)
			}
		}
		var folders, files []string
		for _, path := range readable {
			if info, err := os.Stat(path); err == nil && info.IsDir() {
				folders = append(folders, path)
			} else {
				files = append(files, path)
			}
		}
		rules := []landlock.Rule{own, landlock.RODirs(folders...), landlock.ROFiles(files...), landlock.RWFiles(devices...).IgnoreIfMissing()}
		if err := landlock.V5.BestEffort().RestrictPaths(rules...); err != nil {
			return fmt.Errorf("hide files: %w", err)
		}
	}
	code := filter()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("prevent the program from gaining privileges: %w", err)
	}
	if err := unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]})), 0, 0); err != nil {
		return fmt.Errorf("block network access: %w", err)
	}
	return explainStartError(cause(syscall.Exec(command[0], command, os.Environ())))
}
