package file

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// confined lists the Linux capabilities that give no control of the host: Docker's defaults, and those that databases
// add.
var confined = strings.Fields(`AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP
	SETGID SETPCAP SETUID SYS_CHROOT IPC_LOCK NET_ADMIN NET_BROADCAST SYS_NICE SYS_RESOURCE`)

// checkHostAccess records a problem for each setting that lets a container act on the host.
func (l *loading) checkHostAccess(p *types.Project) {
	refuse := func(field, hint, what string) {
		l.reject(field, hint,
			"%s gives the container access to this machine: remove it, or pass --allow-host-access", what)
	}
	sockets := engineSockets()
	for _, name := range p.ServiceNames() {
		s, field := p.Services[name], "services."+name
		if s.Privileged {
			refuse(field+".privileged", "", "this key")
		}
		if len(s.Devices) > 0 {
			refuse(field+".devices", "", "this key")
		}
		modes := [][2]string{{"network_mode", s.NetworkMode}, {"pid", s.Pid}, {"ipc", s.Ipc}}
		if s.Build != nil {
			modes = append(modes, [2]string{"build.network", s.Build.Network})
		}
		for _, mode := range modes {
			if mode[1] == "host" {
				refuse(field+"."+mode[0], "", `"host"`)
			}
		}
		for _, capability := range s.CapAdd {
			if !slices.Contains(confined, strings.TrimPrefix(strings.ToUpper(capability), "CAP_")) {
				refuse(field+".cap_add", capability, capability)
			}
		}
		for _, option := range s.SecurityOpt {
			if !strings.HasPrefix(option, "no-new-privileges") {
				refuse(field+".security_opt", option, option)
			}
		}
		for _, v := range s.Volumes {
			if what := exposes(v.Source, sockets); v.Type == types.VolumeTypeBind && what != "" {
				refuse(field+".volumes", v.Target, what)
			}
		}
	}
	for _, name := range p.ConfigNames() {
		if what := exposes(p.Configs[name].File, sockets); what != "" {
			refuse("configs."+name+".file", "", what)
		}
	}
	for _, name := range p.SecretNames() {
		if what := exposes(p.Secrets[name].File, sockets); what != "" {
			refuse("secrets."+name+".file", "", what)
		}
	}
}

// engineSockets returns the sockets of container engines that exist on this machine, with symbolic links resolved.
func engineSockets() (sockets []string) {
	home, _ := os.UserHomeDir()
	candidates := []string{strings.TrimPrefix(os.Getenv("DOCKER_HOST"), "unix://")}
	for _, dir := range []string{"/var/run", "/run", os.Getenv("XDG_RUNTIME_DIR")} {
		for _, name := range []string{"docker.sock", "containerd/containerd.sock", "podman/podman.sock"} {
			candidates = append(candidates, filepath.Join(dir, name))
		}
	}
	for _, dir := range []string{".docker/run", ".docker/desktop", ".colima/default", ".orbstack/run", ".rd"} {
		candidates = append(candidates, filepath.Join(home, dir, "docker.sock"))
	}
	for _, path := range candidates {
		if resolved, err := filepath.EvalSymlinks(path); err == nil && filepath.IsAbs(path) {
			sockets = append(sockets, resolved)
		}
	}
	return sockets
}

// exposes describes a mount of a host path that gives access to the host. It returns "" for ordinary files and folders.
func exposes(source string, sockets []string) string {
	if !filepath.IsAbs(source) {
		return ""
	}
	path, err := filepath.EvalSymlinks(source)
	if err != nil {
		path = filepath.Clean(source)
	}
	var mode fs.FileMode
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode()
	}
	switch {
	case filepath.Base(path) == "docker.sock", slices.Contains(sockets, path):
		return "the Docker socket"
	case slices.ContainsFunc(sockets, func(socket string) bool { return inside(path, socket) }):
		return "the folder " + shortPath(source) + ", which contains the Docker socket,"
	case slices.Contains([]string{"/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"}, path):
		return ""
	case mode&(fs.ModeSocket|fs.ModeDevice) != 0:
		return "the socket or device " + shortPath(source)
	case path == "/", inside("/proc", path), inside("/sys", path), path == "/dev":
		return "a mount of " + path
	}
	return ""
}

// inside reports whether path is dir or is below dir.
func inside(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}
