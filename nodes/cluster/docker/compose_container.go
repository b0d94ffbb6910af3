package docker

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// containerOptions translates the configuration of a service for the engine. The settings of the network namespace are
// missing, because they belong to the sidecar: see [Compose.joinNetworks].
func (c *Compose) containerOptions(s *service) (client.ContainerCreateOptions, error) {
	from := s.config
	config := &container.Config{
		Image: s.nextImage, Entrypoint: from.Entrypoint, Cmd: from.Command,
		User: from.User, WorkingDir: from.WorkingDir, Tty: from.Tty, OpenStdin: from.StdinOpen,
		StopSignal: from.StopSignal, Labels: map[string]string{},
		Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
	}
	if from.Entrypoint != nil && len(from.Entrypoint) == 0 {
		config.Entrypoint = []string{""} // removes the image's entry point
	}
	if from.StopGracePeriod != nil {
		config.StopTimeout = ptr(int(time.Duration(*from.StopGracePeriod).Seconds()))
	}
	for _, name := range slices.Sorted(maps.Keys(from.Environment)) {
		if value := from.Environment[name]; value != nil {
			name += "=" + *value
		}
		config.Env = append(config.Env, name) // a name without a value unsets the image's variable
	}
	maps.Copy(config.Labels, from.Labels)
	maps.Copy(config.Labels, labels(c.run, s.id))

	host := &container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + s.sidecar.container), LogConfig: logs,
		CapAdd: from.CapAdd, CapDrop: from.CapDrop, Privileged: from.Privileged, GroupAdd: from.GroupAdd,
		Init: from.Init, ReadonlyRootfs: from.ReadOnly, ShmSize: int64(from.ShmSize), OomScoreAdj: int(from.OomScoreAdj),
		PidMode: container.PidMode(from.Pid), IpcMode: container.IpcMode(from.Ipc),
		Sysctls: sysctls(from.Sysctls, false), Tmpfs: map[string]string{}, Resources: s.resources(),
	}
	for _, a := range s.attachments {
		host.Mounts = append(host.Mounts, c.mountOf(a))
	}
	if c.options.Mailbox != nil {
		host.Mounts = append(host.Mounts, s.mailboxMount())
	}
	for _, entry := range from.Tmpfs {
		target, options, _ := strings.Cut(entry, ":")
		host.Tmpfs[target] = options
	}
	for _, option := range from.SecurityOpt {
		option, err := inlineSeccomp(option, c.project.WorkingDir)
		if err != nil {
			return client.ContainerCreateOptions{}, err
		}
		host.SecurityOpt = append(host.SecurityOpt, option)
	}
	if from.NetworkMode == hostNetwork {
		host.NetworkMode = hostNetwork
		if err := setNames(from, config, host); err != nil {
			return client.ContainerCreateOptions{}, err
		}
	}
	return client.ContainerCreateOptions{Name: c.run + "-svc-" + string(s.id), Config: config, HostConfig: host}, nil
}

func (s *service) resources() container.Resources {
	from := s.config
	r := container.Resources{
		Memory: int64(from.MemLimit), MemorySwap: int64(from.MemSwapLimit), MemoryReservation: int64(from.MemReservation),
		NanoCPUs: int64(float64(from.CPUS)*1000+0.5) * 1e6, CPUShares: from.CPUShares, CpusetCpus: from.CPUSet,
		CPUPeriod: from.CPUPeriod, CPUQuota: from.CPUQuota, DeviceCgroupRules: from.DeviceCgroupRules,
	}
	if from.PidsLimit != 0 {
		r.PidsLimit = &from.PidsLimit
	}
	if from.OomKillDisable {
		r.OomKillDisable = &from.OomKillDisable
	}
	if from.MemSwappiness != 0 {
		r.MemorySwappiness = ptr(int64(from.MemSwappiness))
	}
	for name, limit := range from.Ulimits {
		r.Ulimits = append(r.Ulimits, &container.Ulimit{
			Name: name, Soft: int64(cmp.Or(limit.Single, limit.Soft)), Hard: int64(cmp.Or(limit.Single, limit.Hard)),
		})
	}
	for _, d := range from.Devices {
		r.Devices = append(r.Devices, container.DeviceMapping{
			PathOnHost: d.Source, PathInContainer: cmp.Or(d.Target, d.Source),
			CgroupPermissions: cmp.Or(d.Permissions, "rwm"),
		})
	}
	return r
}

// sysctls returns the sysctls of the network namespace if ofNetwork is true, and otherwise all other sysctls.
func sysctls(all map[string]string, ofNetwork bool) map[string]string {
	some := maps.Clone(all)
	maps.DeleteFunc(some, func(name, _ string) bool { return strings.HasPrefix(name, "net.") != ofNetwork })
	return some
}

// inlineSeccomp replaces the path of a seccomp profile with the profile's content, as the Docker engine expects. It
// returns other security options unchanged.
func inlineSeccomp(option, dir string) (string, error) {
	path, is := strings.CutPrefix(strings.Replace(option, "seccomp:", "seccomp=", 1), "seccomp=")
	if !is || path == "unconfined" || path == "builtin" {
		return option, nil
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	profile, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("read the seccomp profile: %w", err)
	}
	return "seccomp=" + string(profile), nil
}
