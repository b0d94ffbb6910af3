package file

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// This file finds the accepted keys that a runtime does not apply.

// Ignores reports whether x-lab.ignore has a name, so that lab may test the system without that setting.
func (f *File) Ignores(name string) bool { return slices.Contains(f.waived, name) }

// CannotApply returns the error for a field that lab cannot apply, or nil if x-lab.ignore has the name. The message must end
// with a remedy in the imperative.
func (f *File) CannotApply(field, name, format string, args ...any) error {
	if f.Ignores(name) {
		return nil
	}
	return f.Errorf(field, "%s, or add %s to x-lab.ignore", fmt.Sprintf(format, args...), name)
}

// simulatedAlike has the keys that the simulator applies, or that make no difference there, in the form of [accepted].
var simulatedAlike = map[string]string{
	"services.*": `image build platform pull_policy pull_refresh_after command entrypoint environment env_file
		working_dir hostname container_name networks network_mode links extra_hosts ports volumes tmpfs configs secrets
		depends_on healthcheck restart profiles scale deploy init stop_signal stop_grace_period mem_limit ulimits
		user post_start annotations attach develop expose labels label_file logging`,
	"services.*.volumes.*.tmpfs": "mode",
	"networks.*.ipam":            "driver",
}

// harmlessKeys has the keys whose absence in the simulator cannot hide a violation. They grant something, so that a service
// that needs them fails visibly. Or they change only its speed, or its view of the world outside the project.
var harmlessKeys = strings.Fields(`cap_add group_add privileged devices pid ipc security_opt tty stdin_open platform
	cpus cpu_shares cpu_quota cpu_period cpuset mem_reservation memswap_limit mem_swappiness oom_score_adj oom_kill_disable
	dns dns_opt dns_search domainname extra_hosts.host-gateway`)

// harmlessSysctl matches the kernel settings that files raise so that a server can start or accept more connections.
var harmlessSysctl = regexp.MustCompile(`somaxconn|syn_backlog|syncookies|unprivileged_port|ip_forward|^net\.ipv6\.|^kernel\.shm`)

// isHarmless reports whether the simulator may drop a key of a service.
func isHarmless(s types.ServiceConfig, key string) bool {
	const usualShm = 64 << 20 // bytes
	switch key {
	case "shm_size":
		return s.ShmSize >= usualShm
	case "pids_limit":
		return s.PidsLimit < 0
	case "user":
		return slices.Contains([]string{"root", "0"}, strings.Split(s.User, ":")[0])
	case "sysctls":
		return len(slices.DeleteFunc(slices.Collect(maps.Keys(s.Sysctls)), harmlessSysctl.MatchString)) == 0
	}
	return slices.Contains(harmlessKeys, key) || strings.HasPrefix(key, "networks.") // see checkNetworkOptions
}

// Unsimulated returns the sorted keys of a service and of its networks that the simulator does not apply. Without those in
// limits, a service could pass that fails on containers. A key below another has the form volumes.tmpfs.size.
func (f *File) Unsimulated(service string, runsImage bool) (harmless, limits []string) {
	var ignored []string
	s := f.Project.Services[service]
	add := func(applies bool, key string) {
		if applies {
			ignored = append(ignored, key)
		}
	}
	addUnlisted := func(config any, pattern string) {
		var tree any
		text, _ := json.Marshal(config) // checkKeys has reported any error
		_ = json.Unmarshal(text, &tree)
		eachUnlisted(simulatedAlike, tree, pattern, "", func(pattern, _, key string) {
			ignored = append(ignored, strings.TrimPrefix(strings.ReplaceAll(pattern+"."+key, ".*", ""), "services."))
		})
	}
	addUnlisted(s, "services.*")
	for name := range s.Networks {
		addUnlisted(f.Project.Networks[name], "networks.*")
	}
	add(!runsImage && s.User != "", "user")
	add(!runsImage && len(s.PostStart) > 0, "post_start")
	add(s.Platform != "" && !strings.HasPrefix(s.Platform+"/", "linux/"+runtime.GOARCH+"/"), "platform")
	for _, addresses := range s.ExtraHosts {
		add(slices.Contains(addresses, "host-gateway"), "extra_hosts.host-gateway")
		add(len(addresses) > 1, "extra_hosts.further-addresses")
	}
	slices.Sort(ignored)
	for _, key := range slices.Compact(ignored) {
		if isHarmless(s, key) {
			harmless = append(harmless, key)
		} else {
			limits = append(limits, key)
		}
	}
	return harmless, limits
}

// checkNetworkOptions handles the keys of networks that neither runtime applies. It records a problem for those that would
// keep services from reaching each other, and adds the others to File.Ignored.
func (l *loading) checkNetworkOptions(f *File) {
	for _, name := range f.Project.NetworkNames() {
		n := f.Project.Networks[name]
		ignore := func(set bool, key string) {
			if set {
				f.Ignored = append(f.Ignored, "networks."+key)
			}
		}
		refuse := func(set bool, key string) {
			err := f.CannotApply("networks."+name+"."+key, "networks."+key, "lab connects the services over IPv4: remove the key")
			if set && err != nil {
				l.problems = append(l.problems, err)
			}
			ignore(set, key)
		}
		refuse(n.EnableIPv4 != nil && !*n.EnableIPv4, "enable_ipv4")
		refuse(n.DriverOpts["com.docker.network.bridge.enable_icc"] == "false", "driver_opts")
		ignore(len(n.DriverOpts) > 0, "driver_opts")
		ignore(bool(n.External), "external")
		ignore(n.EnableIPv6 != nil && *n.EnableIPv6, "enable_ipv6")
		ignore(n.Ipam.Driver != "" && n.Ipam.Driver != "default", "ipam.driver")
	}
}

// CheckNetworks returns an error if a service may try to reach another with which it shares no network, because that
// would succeed in the simulator. A service may try that if its settings name the other, or if both run the same program
// of the user.
func (f *File) CheckNetworks() error {
	names := f.Project.ServiceNames()
	for _, name := range names {
		a := f.Project.Services[name]
		settings := strings.Join(slices.Concat(a.Entrypoint, a.Command, f.Programs[name].Args), " ")
		for _, value := range a.Environment.ToMapping() {
			settings += " " + value
		}
		for _, other := range names {
			b := f.Project.Services[other]
			shared := func(network string) bool { _, has := b.Networks[network]; return has }
			if other == name || slices.ContainsFunc(slices.Collect(maps.Keys(a.Networks)), shared) {
				continue
			}
			sameImage := a.Image == b.Image && reflect.DeepEqual(a.Build, b.Build)
			own := a.Image == "" || a.Build != nil || f.Programs[name].Package != "" // so it may know its peers' names
			peers := own && sameImage && f.Programs[name].Package == f.Programs[other].Package
			if peers || hasWord(settings, other) {
				return f.CannotApply(f.Field(name, "networks"), "networks", "%s and %s share no network, but the simulator "+
					"connects all services;\nuse --on docker", name, other)
			}
		}
	}
	return nil
}
