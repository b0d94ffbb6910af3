package file

import (
	"os"
	"reflect"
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
		services.*.deploy.endpoint_mode services.*.ports.*.mode services.*.depends_on.*.restart networks.*.attachable
		services.*.deploy.restart_policy.delay services.*.deploy.restart_policy.window
		services.*.deploy.resources.reservations.cpus`,
	"each run has its own networks, volumes and copies": `networks.*.name networks.*.driver volumes.*.name
		configs.*.name secrets.*.name services.*.volumes.*.consistency services.*.volumes.*.bind.selinux
		services.*.volumes.*.bind.propagation services.*.volumes.*.bind.recursive`,
	"it concerns traffic with the outside": `services.*.ports.*.host_ip services.*.ports.*.published
		networks.*.internal services.*.networks.*.gw_priority`,
	"only a graceful stop uses it":          "services.*.stop_signal services.*.stop_grace_period",
	"a simulated machine has one network":   "services.*.networks.*.priority",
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
	t.Setenv("image", "x")
	options := Options{Simulated: true}
	f, err := Load(t.Context(), []string{fieldsFolder + name}, options)
	if err != nil {
		t.Fatal(err)
	}
	for _, service := range f.Project.ServiceNames() {
		harmless, limits := f.Unsimulated(service, true)
		notes = slices.Concat(notes, harmless, limits)
	}
	slices.Sort(notes)
	return tree, slices.Compact(append(notes, f.Ignored...))
}

// hasNote reports whether a note names a field, a key above it, or the key to which simplify moves it.
func hasNote(field string, notes []string) bool {
	name := strings.TrimPrefix(strings.ReplaceAll(field, ".*", ""), "services.")
	name = strings.NewReplacer("deploy.resources.limits.cpus", "cpus", "deploy.resources.limits.pids", "pids_limit",
		"deploy.resources.reservations.memory", "mem_reservation").Replace(name)
	return slices.ContainsFunc(notes, func(note string) bool { return strings.HasPrefix(name+".", note+".") })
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

func TestOnlyKeysThatRestrictAServiceAreLimits(t *testing.T) {
	f := files{"compose.yaml": `services:
  s:
    image: x
    extra_hosts: ["host:host-gateway", "two:192.0.2.1", "two:192.0.2.2"]
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    shm_size: 1m
    pids_limit: -1
`}.load(t, Options{Simulated: true})
	harmless, limits := f.Unsimulated("s", true)
	equal(t, "harmless", harmless, []string{"cap_add", "extra_hosts.host-gateway", "pids_limit"})
	equal(t, "limits", limits, []string{"cap_drop", "extra_hosts.further-addresses", "shm_size"})
}

func TestSeparateNetworksAreRefusedIfAServiceNamesAnUnreachableOne(t *testing.T) {
	for peer, refused := range map[string]bool{"api:80": false, "db:5432": true} {
		f := files{"compose.yaml": `services:
  web: {image: web, networks: [front], environment: {PEER: "` + peer + `"}}
  api: {image: api, networks: [front, back], environment: {PEER: db}}
  db: {image: db, networks: [back]}
networks: {front: {}, back: {}}
`}.load(t, Options{Simulated: true})
		if err := f.CheckNetworks(); (err != nil) != refused {
			t.Errorf("%s: the error is %v", peer, err)
		}
	}
}
