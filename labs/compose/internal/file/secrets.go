package file

import (
	"maps"
	"slices"
	"strings"

	"faultlab/internal/secret"
)

// This file finds the values that the environment, or an env file, puts into the commands of a project.

// The fields that hold a command, or something that a command may expand.
var (
	serviceCommandKeys = []string{"command", "entrypoint", "healthcheck", "post_start", "pre_stop", "environment"}
	labCommandKeys     = []string{"client", "faults", "repairs", "set"}
)

// Secrets returns the values from the environment that the commands of the file may contain. The values of --set and
// x-lab.set are not among them.
func (f *File) Secrets() secret.Values {
	if f == nil {
		return nil
	}
	variables := f.documents.secretVariables(f.options.Set)
	for _, d := range f.documents {
		for _, service := range d.root.child("services").fields() {
			f.addEnvFileSecrets(service, variables)
		}
	}
	return f.documents.secrets(variables)
}

// addEnvFileSecrets adds the variables of a service's env files that a shell in its container expands.
func (f *File) addEnvFileSecrets(service *node, variables map[string]string) {
	if service.child("env_file") == nil {
		return
	}
	name := service.key
	if replicas := f.replicas[name]; len(replicas) > 0 {
		name = replicas[0]
	}
	environment := f.Project.Services[name].Environment
	service.walk(func(n *node) {
		for _, variable := range mentioned(n.text) {
			if value := environment[variable]; value != nil && strings.Contains(n.text, "$$") {
				variables[variable] = *value
			}
		}
	})
}

// mentioned returns the variables in a text, whether Compose or a shell expands them.
func mentioned(text string) (names []string) {
	if strings.Contains(text, "$") {
		for _, m := range referenced.FindAllStringSubmatch(text, -1) {
			names = append(names, m[1])
		}
	}
	return names
}

// secretVariables returns the variables that the commands mention or inherit, except those of --set and x-lab.set.
func (ds documents) secretVariables(set map[string]string) map[string]string {
	variables := map[string]string{}
	isSet := func(name string) bool {
		_, given := set[name]
		return given || slices.ContainsFunc(ds, func(d document) bool {
			return d.root.child(extension).child("set").child(name) != nil
		})
	}
	for _, d := range ds {
		add := func(names ...string) {
			for _, name := range names {
				if value := d.variables[name]; value != "" && !isSet(name) {
					variables[name] = value
				}
			}
		}
		addFields := func(parent *node, keys []string) {
			for _, field := range parent.fields() {
				if slices.Contains(keys, field.key) {
					field.walk(func(n *node) { add(mentioned(n.text)...) })
				}
			}
		}
		addFields(d.root.child(extension), labCommandKeys)
		for _, service := range d.root.child("services").fields() {
			addFields(service, serviceCommandKeys)
			if environment := service.child("environment"); environment != nil {
				for _, entry := range environment.children {
					if entry.isNull() { // NAME:
						add(entry.key)
					} else if entry.key == "" { // - NAME
						add(entry.text)
					}
				}
			}
		}
	}
	return variables
}

// secrets returns the Values of some variables. The name of a service is no secret, and hiding it would change which
// service a message is about.
func (ds documents) secrets(variables map[string]string) secret.Values {
	for _, d := range ds {
		maps.DeleteFunc(variables, func(_, value string) bool { return d.root.child("services").child(value) != nil })
	}
	return secret.New(variables)
}

// withoutSecrets hides the values from the environment in an error of loading the files.
func (l *loading) withoutSecrets(err error) error {
	return l.documents.secrets(l.documents.secretVariables(l.options.Set)).Error(err)
}
