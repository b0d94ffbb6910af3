package file

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"
)

// Package compose runs compared.yaml on both runtimes.
const fieldsFolder = "../../testdata/fields/"

// unseen has the accepted fields whose effect no starting service can see, by the reason. A field covers those
// below it.
var unseen = map[string]string{
	"both runtimes get their images from the same code": "services.*.build services.*.pull_refresh_after",
	"it describes the project to other tools": `services.*.annotations services.*.attach services.*.develop
		services.*.labels services.*.label_file services.*.logging services.*.volumes.*.volume.labels
		services.*.ports.*.name services.*.ports.*.app_protocol
		networks.*.labels volumes.*.labels configs.*.labels secrets.*.labels`,
	"only Swarm or a command of docker compose uses it": `services.*.deploy.mode services.*.deploy.labels
		services.*.deploy.placement services.*.deploy.update_config services.*.deploy.rollback_config
		services.*.deploy.endpoint_mode services.*.ports.*.mode services.*.depends_on.*.restart networks.*.attachable`,
	"each run has its own networks, volumes and copies": `networks.*.name networks.*.driver volumes.*.name
		configs.*.name secrets.*.name services.*.volumes.*.consistency services.*.volumes.*.bind.selinux
		services.*.volumes.*.bind.propagation services.*.volumes.*.bind.recursive`,
	"it concerns traffic with the outside": `services.*.ports.*.host_ip services.*.ports.*.published
		networks.*.internal`,
	"only a graceful stop uses it":          "services.*.stop_signal services.*.stop_grace_period",
	"several networks get a warning":        "services.*.networks.*.priority",
	"the simulator refuses it":              "volumes.*.external",
	"it is the short form of soft and hard": "services.*.ulimits.*.single",
}

// acceptedFields returns the patterns of the fields that lab accepts in a type of compose-go.
func acceptedFields(t reflect.Type, pattern string) (fields []string) {
	switch t.Kind() {
	case reflect.Pointer:
		return acceptedFields(t.Elem(), pattern)
	case reflect.Slice, reflect.Map:
		if inner := acceptedFields(t.Elem(), pattern+".*"); !slices.Equal(inner, []string{pattern + ".*"}) {
			return inner
		}
	case reflect.Struct:
		keys, limited := accepted[pattern]
		for field := range t.Fields() {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			switch {
			case field.Anonymous:
				fields = append(fields, acceptedFields(field.Type, pattern)...)
			case key != "-" && (!limited || slices.Contains(strings.Fields(keys), key)):
				fields = append(fields, acceptedFields(field.Type, pattern+"."+key)...)
			}
		}
		return fields
	}
	return []string{pattern}
}

// sets reports whether a YAML value has a field.
func sets(value any, pattern string) bool {
	key, rest, _ := strings.Cut(pattern, ".")
	switch value := value.(type) {
	case []any:
		inItem := func(item any) bool { return sets(item, rest) }
		return pattern == "" || key == "*" && slices.ContainsFunc(value, inItem)
	case map[string]any:
		for name, child := range value {
			if (key == "*" || key == name) && sets(child, rest) {
				return true
			}
		}
	}
	return pattern == ""
}

// loadFields returns the YAML of a file in fieldsFolder, and the fields that have a note in the simulator.
func loadFields(t *testing.T, name string) (tree any, notes []string) {
	text, err := os.ReadFile(fieldsFolder + name)
	if err == nil {
		err = yaml.Unmarshal(text, &tree)
	}
	if err != nil {
		t.Fatal(err)
	}
	options := Options{Simulated: true, Set: map[string]string{"image": "x"}}
	f, err := Load(t.Context(), []string{fieldsFolder + name}, options)
	if err != nil {
		t.Fatal(err)
	}
	for _, service := range f.Project.ServiceNames() {
		notes = append(notes, f.IgnoredKeys(service, true)...)
	}
	slices.Sort(notes)
	return tree, slices.Compact(append(notes, f.Warnings...))
}

// hasNote reports whether a note names a field, a key above it, or the key to which simplify moves it.
func hasNote(field string, notes []string) bool {
	name := strings.TrimPrefix(strings.ReplaceAll(field, ".*", ""), "services.")
	name = strings.NewReplacer("deploy.resources.limits.cpus", "cpus", "deploy.resources.limits.pids", "pids_limit",
		"deploy.resources.reservations.memory", "mem_reservation").Replace(name)
	warning := regexp.MustCompile(" " + strings.ReplaceAll(field, "*", `\w+`) + ": ")
	return slices.ContainsFunc(notes, func(note string) bool {
		return strings.HasPrefix(name+".", note+".") || warning.MatchString(note)
	})
}

func TestEachAcceptedFieldIsComparedOnBothRuntimesOrHasANote(t *testing.T) {
	compared, comparedNotes := loadFields(t, "compared.yaml")
	noted, notes := loadFields(t, "noted.yaml")
	equal(t, "the notes of compared.yaml", comparedNotes, []string{"networks.ipam.config"}) // for its static address
	fields := slices.Concat(
		acceptedFields(reflect.TypeFor[types.Services](), "services"),
		acceptedFields(reflect.TypeFor[types.Networks](), "networks"),
		acceptedFields(reflect.TypeFor[types.Volumes](), "volumes"),
		acceptedFields(reflect.TypeFor[types.Configs](), "configs"),
		acceptedFields(reflect.TypeFor[types.Secrets](), "secrets"),
	)
	for _, patterns := range unseen {
		for pattern := range strings.FieldsSeq(patterns) {
			before := len(fields)
			covered := func(field string) bool { return strings.HasPrefix(field+".", pattern+".") }
			fields = slices.DeleteFunc(fields, covered)
			if len(fields) == before {
				t.Errorf("%s is not an accepted field", pattern)
			}
		}
	}
	for _, field := range fields {
		if isNoted := sets(noted, field) && hasNote(field, notes); !isNoted && !sets(compared, field) {
			t.Errorf("%s is not in compared.yaml, and has no note in noted.yaml", field)
		}
	}
}

func TestValuesThatARuntimeDropsHaveANote(t *testing.T) {
	project := files{"key": "", "compose.yaml": `services:
  s:
    image: x
    secrets: [{source: key, mode: 0400}]
    extra_hosts: ["host:host-gateway", "two:192.0.2.1", "two:192.0.2.2"]
secrets: {key: {file: key}}
`}
	for _, simulated := range []bool{false, true} {
		f := project.load(t, Options{Simulated: simulated})
		notes := fmt.Sprint(f.Warnings, f.IgnoredKeys("s", true))
		for _, want := range []string{"compose.yaml:4: services.s.secrets: ", "host-gateway", "further addresses"} {
			if !strings.Contains(notes, want) {
				t.Errorf("%q is missing from %s", want, notes)
			}
		}
	}
}

func TestDroppedPartsOfARestartPolicyAreNamed(t *testing.T) {
	for settings, want := range map[string]string{
		"deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}":  "",
		"deploy: {restart_policy: {condition: any}}, restart: unless-stopped": "",
		"deploy: {restart_policy: {max_attempts: 2}}":                         "deploy.restart_policy.max_attempts",
		"deploy: {restart_policy: {condition: any, max_attempts: 2}}":         "deploy.restart_policy.max_attempts",
		"deploy: {restart_policy: {condition: on_failure}}":                   "an invalid deploy.restart_policy.condition",
		"deploy: {update_config: {order: start-first}}":                       "deploy.update_config",
	} {
		f := files{"compose.yaml": "services:\n  s: {image: x, " + settings + "}\n"}.load(t, Options{})
		if got := strings.Join(f.Ignored, ", "); got != want || len(f.Warnings) != len(f.Ignored) {
			t.Errorf("%s: lab ignores %q, with the warnings %q", settings, got, f.Warnings)
		}
		for _, warning := range f.Warnings {
			if !strings.Contains(warning, "compose.yaml:2: services.s.") {
				t.Errorf("%s: the warning %q lacks the line or the service", settings, warning)
			}
		}
	}
}
