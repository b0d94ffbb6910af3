package file

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// accepted has the keys that lab applies, and those that cannot affect a test, by the path of their parent. A star
// stands for any name or list item. Below a path without an entry, every key is accepted. A key that a later version of
// the specification adds is therefore refused.
var accepted = map[string]string{
	"services.*": `image build platform pull_policy pull_refresh_after command entrypoint environment env_file
		user group_add working_dir hostname domainname container_name networks network_mode links extra_hosts
		dns dns_opt dns_search ports volumes tmpfs configs secrets depends_on healthcheck restart profiles scale deploy
		init read_only tty stdin_open stop_signal stop_grace_period cap_add cap_drop security_opt sysctls ulimits
		shm_size mem_limit mem_reservation memswap_limit mem_swappiness oom_score_adj oom_kill_disable pids_limit
		cpus cpu_shares cpu_quota cpu_period cpuset privileged devices pid ipc
		annotations attach develop expose labels label_file logging post_start`,
	"services.*.post_start.*": "command user working_dir environment",
	"services.*.build": `context dockerfile dockerfile_inline args target network extra_hosts shm_size no_cache pull
		labels tags cache_from cache_to platforms provenance sbom`,
	"services.*.deploy": `replicas resources restart_policy mode
		labels placement update_config rollback_config endpoint_mode`,
	"services.*.deploy.resources.limits":       "cpus memory pids",
	"services.*.deploy.resources.reservations": "cpus memory",
	"services.*.networks.*":                    "aliases ipv4_address priority gw_priority",
	"services.*.volumes.*":                     "type source target read_only bind volume tmpfs consistency",
	"services.*.volumes.*.volume":              "nocopy labels",

	"networks.*": "name driver driver_opts ipam external internal attachable " +
		"enable_ipv4 enable_ipv6 labels",
	"networks.*.ipam":          "driver config",
	"networks.*.ipam.config.*": "subnet gateway ip_range",
	"volumes.*":                "name driver driver_opts external labels",
	"configs.*":                "name file environment content labels",
	"secrets.*":                "name file environment labels",
}

// alternatives maps an unsupported key to advice on how to replace it.
var alternatives = map[string]string{
	"volumes_from":   "mount a named volume in both services",
	"external_links": "add the other container as a service, or use extra_hosts",
	"pre_start":      "use a service that the others depend on with service_completed_successfully",
	"external":       `give the content with "file"`,
	"subpath":        "use a separate volume",
}

// checkSupport records a problem for every key and value that the runtime would not apply.
func (l *loading) checkSupport(p *types.Project) {
	for _, d := range l.documents {
		if !d.base && len(d.root.child("jobs").fields()) > 0 {
			l.problems = append(l.problems, d.root.child("jobs").at.errorf("jobs: lab does not support this key"))
		}
	}
	for _, name := range p.ServiceNames() {
		s, field := p.Services[name], "services."+name
		l.checkKeys(s, "services.*", field)
		l.checkValues(s, field)
	}
	for _, name := range p.NetworkNames() {
		l.checkKeys(p.Networks[name], "networks.*", "networks."+name)
		l.checkChoice("networks."+name+".driver", p.Networks[name].Driver, "bridge", "overlay")
	}
	for _, name := range p.VolumeNames() {
		v := p.Volumes[name]
		l.checkKeys(v, "volumes.*", "volumes."+name)
		l.checkChoice("volumes."+name+".driver", v.Driver, "local")
		if len(v.DriverOpts) > 0 && boundFolder(v) == "" {
			l.reject("volumes."+name+".driver_opts", "", "lab supports only the options of a bind mount (o: bind)")
		}
	}
	for _, name := range p.ConfigNames() {
		l.checkKeys(p.Configs[name], "configs.*", "configs."+name)
		l.checkSource(types.FileObjectConfig(p.Configs[name]), "configs."+name, p.Environment)
	}
	for _, name := range p.SecretNames() {
		l.checkKeys(p.Secrets[name], "secrets.*", "secrets."+name)
		l.checkSource(types.FileObjectConfig(p.Secrets[name]), "secrets."+name, p.Environment)
	}
}

// checkKeys records a problem for each unsupported key that is set in a compose-go struct.
func (l *loading) checkKeys(config any, pattern, field string) {
	eachUnlisted(accepted, l.plain(config, field), pattern, field, func(pattern, field, key string) {
		l.refuseKey(field, key, strings.Contains(pattern, "volumes.*") || strings.Contains(pattern, "config.*"))
	})
}

// plain returns the JSON form of a struct of compose-go. It has the keys of the file, without those that have zero values.
func (l *loading) plain(config any, field string) (value any) {
	data, err := json.Marshal(config)
	if err == nil {
		err = json.Unmarshal(data, &value)
	}
	if err != nil {
		l.reject(field, "", "%w", err)
	}
	return value
}

// eachUnlisted calls visit for each key that is set in a value and that a table such as [accepted] does not list.
// pattern and field name the key's parent.
func eachUnlisted(table map[string]string, value any, pattern, field string, visit func(pattern, field, key string)) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			eachUnlisted(table, item, pattern+".*", field, visit)
		}
	case map[string]any:
		keys, limited := table[pattern]
		for _, key := range slices.Sorted(maps.Keys(value)) {
			switch {
			case pattern == "services.*.networks":
				eachUnlisted(table, value[key], pattern+".*", field+"."+key, visit)
			case !limited || slices.Contains(strings.Fields(keys), key):
				eachUnlisted(table, value[key], pattern+"."+key, field+"."+key, visit)
			case value[key] != nil && value[key] != false:
				visit(pattern, field, key)
			}
		}
	}
}

// refuseKey records an unsupported key. inList says that a list item may be between field and the key.
func (l *loading) refuseKey(field, key string, inList bool) {
	advice := "remove it"
	if alternative, ok := alternatives[key]; ok {
		advice = alternative
	}
	if inList {
		l.reject(strings.TrimSuffix(field, ".volume"), key, "lab does not support the key %s: %s", key, advice)
		return
	}
	l.reject(field+"."+key, "", "lab does not support this key: %s", advice)
}

// restartAliases are the values of restart that Docker Compose also accepts as the condition of a restart policy.
var restartAliases = []string{"always", "unless-stopped", "no"}

func (l *loading) checkValues(s types.ServiceConfig, field string) {
	l.checkChoice(field+".network_mode", s.NetworkMode, "bridge", "default", "host")
	l.checkChoice(field+".pid", s.Pid, "host")
	l.checkChoice(field+".ipc", s.Ipc, "private", "shareable", "host")
	if s.Deploy != nil {
		l.checkChoice(field+".deploy.mode", s.Deploy.Mode, "replicated", "global")
		if policy := s.Deploy.RestartPolicy; policy != nil && !slices.Contains(restartAliases, policy.Condition) {
			l.checkChoice(field+".deploy.restart_policy.condition", policy.Condition, "any", "on-failure", "none")
		}
	}
	if s.Build != nil {
		l.checkBuild(s.Build, field+".build")
	}
	for _, v := range s.Volumes {
		if !slices.Contains([]string{types.VolumeTypeVolume, types.VolumeTypeBind, types.VolumeTypeTmpfs}, v.Type) {
			l.reject(field+".volumes", v.Type, "lab does not support the type %q: use volume, bind or tmpfs", v.Type)
		}
	}
	for name, network := range s.Networks {
		if network != nil && network.Ipv4Address != "" && s.GetScale() > 1 {
			l.reject(field+".networks."+name+".ipv4_address", "", "replicas cannot share an address: remove the key")
		}
	}
	if _, ok := s.Extensions[extension]; ok {
		l.reject(field+"."+extension, "", "the key belongs at the top level of the file: remove its indentation")
	}
}

// checkChoice records a problem if value is set and is not one of the supported values.
func (l *loading) checkChoice(field, value string, supported ...string) {
	if value != "" && !slices.Contains(supported, value) {
		l.reject(field, "", "lab does not support %q: remove the key, or use %s", value,
			strings.Join(supported, " or "))
	}
}
