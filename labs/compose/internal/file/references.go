package file

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/distribution/reference"
)

// maxContainers is the limit of containers in a project, with replicas.
const maxContainers = 64

var restartPolicy = regexp.MustCompile(`^(|no|always|unless-stopped|on-failure(:\d+)?)$`)

// checkReferences records a problem for each undefined name that an enabled service uses, and for keys that conflict.
func (l *loading) checkReferences(p *types.Project) {
	containers := 0
	for _, name := range p.ServiceNames() {
		s, field := p.Services[name], "services."+name
		if containers += max(0, min(s.GetScale(), maxContainers+1)); containers > maxContainers {
			l.reject(field, "", "the project has more than the limit of %d containers", maxContainers)
			return
		}
		l.checkService(s, field)
		l.checkDependencies(p, s, field)
		declared := func(kind, used string, known []string) {
			if !slices.Contains(known, used) {
				l.reject(field+"."+kind, used, "%q is not declared under the top-level key %q%s",
					used, kind, didYouMean(used, known))
			}
		}
		for _, network := range slices.Sorted(maps.Keys(s.Networks)) {
			declared("networks", network, p.NetworkNames())
		}
		for _, v := range s.Volumes {
			if v.Type == types.VolumeTypeVolume && v.Source != "" {
				declared("volumes", v.Source, p.VolumeNames())
			}
		}
		for _, c := range s.Configs {
			declared("configs", c.Source, p.ConfigNames())
		}
		for _, c := range s.Secrets {
			declared("secrets", c.Source, p.SecretNames())
		}
	}
	switch {
	case len(p.Services) > 0:
		l.checkCycles(p)
	case len(p.DisabledServices) > 0:
		l.reject("services", "", "no service is enabled: name a profile in x-lab.profiles or COMPOSE_PROFILES")
	default:
		l.problems = append(l.problems, l.documents[len(l.documents)-1].root.at.errorf("the file has no services"))
	}
}

func (l *loading) checkService(s types.ServiceConfig, field string) {
	switch _, hasProgram := l.programs[s.Name]; {
	case l.simulated, s.Image == "" && s.Build == nil && hasProgram:
	case s.Image == "" && s.Build == nil && s.Provider == nil:
		l.reject(field, "", `the service needs "image" or "build"%s`, l.unsetInImage(s.Name))
	case IsArchive(s.Image):
		l.reject(field+".image", "", "only the simulator reads an archive: add --on sim, or use docker load")
	case s.Image != "" && !IsImage(s.Image):
		l.reject(field+".image", "", "%q is not a valid image name%s", s.Image, l.unsetInImage(s.Name))
	}
	if s.Build != nil && s.Build.Dockerfile != "" && s.Build.DockerfileInline != "" {
		l.reject(field+".build.dockerfile_inline", "", `remove either this key or "dockerfile"`)
	}
	if s.NetworkMode != "" && len(s.Networks) > 0 {
		l.reject(field+".network_mode", "", `remove either this key or "networks"`)
	}
	if !restartPolicy.MatchString(s.Restart) {
		l.reject(field+".restart", "", "%s",
			unknown("policy", s.Restart, []string{"no", "always", "on-failure", "unless-stopped"}))
	}
	if h := s.HealthCheck; h != nil && len(h.Test) > 0 &&
		!slices.Contains([]string{"CMD", "CMD-SHELL", "NONE"}, h.Test[0]) {
		l.reject(field+".healthcheck.test", "", "the list must start with CMD, CMD-SHELL or NONE")
	}
	switch scale := s.GetScale(); {
	case scale < 0:
		l.reject(field, "", "the number of replicas is negative")
	case s.Deploy != nil && s.Deploy.Replicas != nil && *s.Deploy.Replicas != scale:
		l.reject(field+".scale", "", "the value differs from deploy.replicas: remove one of them")
	case scale > 1 && s.ContainerName != "":
		l.reject(field+".container_name", "", "%d replicas cannot have one name: remove the key", scale)
	}
	for _, v := range s.Volumes {
		if !strings.HasPrefix(v.Target, "/") || v.Target == "/" {
			l.reject(field+".volumes", v.Target, "the target %q must be an absolute path below /", v.Target)
		}
		if slices.ContainsFunc(s.Tmpfs, func(t string) bool { return strings.HasPrefix(t+":", v.Target+":") }) {
			l.reject(field+".tmpfs", v.Target, "%q is also the target of a volume", v.Target)
		}
	}
}

// unsetInImage returns the end of an error message that names the unset variables in the image of a service, or "".
func (l *loading) unsetInImage(service string) (text string) {
	at := l.documents.locate("services."+service+".image", "")
	for _, d := range l.documents {
		d.root.walk(func(n *node) {
			if n.at != at || n.key != "image" {
				return
			}
			for _, m := range variable.FindAllStringSubmatch(n.text, -1) {
				name := m[1] + m[2]
				clause := "the variable " + name + " is not set"
				if _, set := d.variables[name]; name != "" && !set && !strings.Contains(text, clause) {
					text += ", and " + clause
				}
			}
		})
	}
	return strings.Replace(text, ", and", ":", 1)
}

// IsArchive reports whether the name of an image is oci-archive:PATH or docker-archive:PATH, as Podman writes them.
func IsArchive(name string) bool {
	return strings.HasPrefix(name, "oci-archive:") || strings.HasPrefix(name, "docker-archive:")
}

// IsImage reports whether name has the syntax of an image reference.
func IsImage(name string) bool {
	_, err := reference.ParseAnyReference(name)
	return err == nil
}

// checkDependencies validates the dependencies of a service, and removes its optional dependencies on disabled
// services.
func (l *loading) checkDependencies(p *types.Project, s types.ServiceConfig, field string) {
	for _, name := range slices.Sorted(maps.Keys(s.DependsOn)) {
		if _, ok := p.Services[name]; ok {
			continue
		}
		key := ".depends_on"
		if slices.ContainsFunc(s.Links, func(link string) bool { return strings.HasPrefix(link+":", name+":") }) {
			key = ".links"
		}
		switch other, disabled := p.DisabledServices[name]; {
		case !disabled:
			l.reject(field+key, name, "%s", unknown("service", name, p.ServiceNames()))
		case s.DependsOn[name].Required && other.GetScale() != 0:
			l.reject(field+key, name, "%s", needsProfile(other))
		default:
			delete(s.DependsOn, name)
		}
	}
}

func needsProfile(s types.ServiceConfig) string {
	if s.GetScale() == 0 {
		return "the service " + s.Name + " has no replicas"
	}
	return "the service " + s.Name + " is disabled: add " + strings.Join(s.Profiles, " or ") + " to x-lab.profiles"
}

func (l *loading) checkCycles(p *types.Project) {
	done := map[string]bool{}
	var visit func(path []string)
	visit = func(path []string) {
		name := path[len(path)-1]
		for _, next := range slices.Sorted(maps.Keys(p.Services[name].DependsOn)) {
			if i := slices.Index(path, next); i >= 0 {
				l.reject("services."+name+".depends_on", next, "the dependencies form a cycle: %s -> %s",
					strings.Join(path[i:], " -> "), next)
			} else if !done[next] {
				visit(append(path, next))
			}
		}
		done[name] = true
	}
	for _, name := range p.ServiceNames() {
		if !done[name] {
			visit([]string{name})
		}
	}
}

// checkBuild records a problem if a build context or a Dockerfile does not exist on this machine.
func (l *loading) checkBuild(b *types.BuildConfig, field string) {
	info, err := os.Stat(b.Context)
	switch {
	case !filepath.IsAbs(b.Context):
		l.reject(field+".context", "", "lab does not support the remote context %q: use a local folder", b.Context)
	case err != nil || !info.IsDir():
		l.reject(field+".context", "", "there is no folder %q", shortPath(b.Context))
	case l.simulated && b.Dockerfile == "Dockerfile": // a Go program needs none
	case b.DockerfileInline == "" && !isFile(absolute(b.Context, b.Dockerfile)):
		l.reject(field+".dockerfile", "", "there is no file %q", shortPath(absolute(b.Context, b.Dockerfile)))
	}
}

// checkSource records a problem if the file or variable of a config or secret does not exist.
func (l *loading) checkSource(source types.FileObjectConfig, field string, variables types.Mapping) {
	if _, err := os.Stat(source.File); source.File != "" && err != nil {
		l.reject(field+".file", "", "there is no file %q", shortPath(source.File))
	}
	if _, ok := variables[source.Environment]; source.Environment != "" && source.Content == "" && !ok {
		l.reject(field+".environment", "", "the variable %s is not set", source.Environment)
	}
}
