package file

import (
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// This file finds the accepted keys that a runtime does not apply, so that the user gets a note.

// simulatedAlike has the keys that the simulator applies, or that make no difference there, in the form of [accepted].
var simulatedAlike = map[string]string{
	"services.*": `image build platform pull_policy pull_refresh_after command entrypoint environment env_file
		working_dir hostname container_name networks network_mode links extra_hosts ports volumes tmpfs configs secrets
		depends_on healthcheck restart profiles scale deploy init stop_signal stop_grace_period mem_limit ulimits
		user post_start annotations attach develop expose labels label_file logging`,
	"services.*.volumes.*.tmpfs": "mode",
	"networks.*.ipam":            "driver",
}

// IgnoredKeys returns the keys of a service and of its networks that the simulator does not apply, in no particular
// order. A key below another has the form volumes.tmpfs.size.
func (f *File) IgnoredKeys(service string, runsImage bool) (ignored []string) {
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
		add(slices.Contains(addresses, "host-gateway"), "host-gateway in extra_hosts")
		add(len(addresses) > 1, "further addresses of a name in extra_hosts")
	}
	return ignored
}

// warnWithoutEffect warns of each key that would change what a service sees, but that neither runtime applies.
func (l *loading) warnWithoutEffect(p *types.Project) {
	for _, name := range p.ServiceNames() {
		s, field := p.Services[name], "services."+name
		warn := func(set bool, key string) {
			if set {
				l.ignore(field+"."+key, key, "lab ignores this key")
			}
		}
		if d := s.Deploy; d != nil {
			l.warnRestartPolicy(s, field)
			warn(d.UpdateConfig != nil, "deploy.update_config")
			warn(d.Resources.Reservations != nil && d.Resources.Reservations.NanoCPUs != 0, "deploy.resources.reservations.cpus")
		}
		for _, key := range slices.Sorted(maps.Keys(s.Networks)) {
			warn(s.Networks[key] != nil && s.Networks[key].GatewayPriority != 0, "networks."+key+".gw_priority")
		}
		for _, ref := range s.Configs {
			l.warnFileAccess(types.FileReferenceConfig(ref), p.Configs[ref.Source].File, field+".configs")
		}
		for _, ref := range s.Secrets {
			l.warnFileAccess(types.FileReferenceConfig(ref), p.Secrets[ref.Source].File, field+".secrets")
		}
	}
	for _, name := range p.NetworkNames() {
		n := p.Networks[name]
		warn := func(set bool, key string) {
			if set {
				l.ignore("networks."+name+"."+key, "networks."+key, "lab ignores this key")
			}
		}
		warn(len(n.DriverOpts) > 0, "driver_opts")
		warn(bool(n.External), "external")
		warn(n.EnableIPv4 != nil && !*n.EnableIPv4, "enable_ipv4")
		warn(n.EnableIPv6 != nil && *n.EnableIPv6, "enable_ipv6")
		warn(n.Ipam.Driver != "" && n.Ipam.Driver != "default", "ipam.driver")
	}
}

// ignore warns of a field, and adds a name for it to File.Ignored.
func (l *loading) ignore(field, name, why string) {
	l.addIgnored(name, l.documents.locate(field, "").errorf("%s: %s", field, why).Error())
}

// addIgnored adds a name to File.Ignored, and its warning to File.Warnings.
func (l *loading) addIgnored(name, warning string) {
	l.ignored = append(l.ignored, name)
	if !slices.Contains(l.warnings, warning) {
		l.warnings, l.ignoredWarnings = append(l.warnings, warning), append(l.ignoredWarnings, warning)
	}
}

// warnRestartPolicy warns of the settings that [applyDeploy] drops when it translates a service's restart policy.
func (l *loading) warnRestartPolicy(s types.ServiceConfig, field string) {
	const parent = "deploy.restart_policy."
	policy := s.Deploy.RestartPolicy
	if policy == nil {
		return
	}
	warn := func(set bool, key, why string) {
		if set {
			l.ignore(field+"."+key, key, why)
		}
	}
	warn(policy.Delay != nil, parent+"delay", "lab ignores this key")
	warn(policy.Window != nil, parent+"window", "lab ignores this key")
	warn(policy.MaxAttempts != nil && policy.Condition != types.RestartPolicyOnFailure, parent+"max_attempts",
		"lab ignores this key unless the condition is on-failure")
	valid := []string{"", "any", "on-failure", "none", "always", "unless-stopped", "no"}
	if !slices.Contains(valid, policy.Condition) {
		l.ignore(field+"."+parent+"condition", "an invalid "+parent+"condition", fmt.Sprintf(
			"%q is invalid, so lab always restarts the service: use any, on-failure or none", policy.Condition))
	}
}

// warnFileAccess warns if a service sets the mode or the owner of a config or secret that is a file of the host.
func (l *loading) warnFileAccess(ref types.FileReferenceConfig, file, field string) {
	if file != "" && (ref.Mode != nil || ref.UID != "" || ref.GID != "") {
		warning := l.documents.locate(field, ref.Source).errorf(
			"%s: as in Docker Compose, mode, uid and gid do not apply to %s, which comes from a file", field, ref.Source)
		l.addIgnored("the mode and owner of a config or secret from a file", warning.Error())
	}
}
