// Package harness finds, schedules and judges the test commands of a harness in the layout of Antithesis.
package harness

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// Root is the folder of the test templates in a container. Each template is a folder of commands.
const Root = "/opt/antithesis/test/v1"

// A Prefix is the start of a command's name, which decides when the command runs.
type Prefix string

// The prefixes of commands.
const (
	First      Prefix = "first_"            // before the other commands, without faults
	Parallel   Prefix = "parallel_driver_"  // repeatedly, beside other parallel drivers
	Serial     Prefix = "serial_driver_"    // repeatedly, while no other driver runs
	Singleton  Prefix = "singleton_driver_" // once, as the only driver of the run
	Anytime    Prefix = "anytime_"          // repeatedly, beside the drivers
	Eventually Prefix = "eventually_"       // after the faults, when the drivers have been killed
	Finally    Prefix = "finally_"          // after the faults, when all commands have ended by themselves
)

var prefixes = []Prefix{First, Parallel, Serial, Singleton, Anytime, Eventually, Finally}

// A Command is an executable file of a test template.
type Command struct {
	Name     string   `json:"name"`     // below Root: "TEMPLATE/FILE"
	Services []string `json:"services"` // those that may run it
}

// Template returns the name of the command's template.
func (c Command) Template() string { return path.Dir(c.Name) }

// Prefix returns the prefix of the command, or "" if it has none.
func (c Command) Prefix() Prefix {
	for _, p := range prefixes {
		if strings.HasPrefix(path.Base(c.Name), string(p)) {
			return p
		}
	}
	return ""
}

// Find returns the commands, sorted by name, among the files that each service has below Root. notes has a sentence for each
// file or template that looks like a part of the test and cannot run.
func Find(files map[string]map[string]fs.FileMode) (commands []Command, notes []string) {
	services, ignored := map[string][]string{}, map[string]string{}
	for _, service := range slices.Sorted(maps.Keys(files)) {
		for name, mode := range files[service] {
			helper := strings.HasPrefix(name, "helper_") || strings.HasPrefix(path.Base(name), "helper_")
			executable := mode&fs.ModeSymlink != 0 || mode.IsRegular() && mode&0o111 != 0
			switch known := (Command{Name: name}).Prefix() != ""; {
			case helper || mode.IsDir():
			case known && executable:
				services[name] = append(services[name], service)
			case known:
				ignored[name] = "it is not executable"
			case executable:
				ignored[name] = "its name has no known prefix, such as " + string(Parallel)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(ignored)) {
		if services[strings.TrimSuffix(name, path.Ext(name))] == nil { // otherwise it is the source of a command
			notes = append(notes, fmt.Sprintf("%s cannot run, because %s", path.Join(Root, name), ignored[name]))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		commands = append(commands, Command{name, services[name]})
	}
	// If no template has a driver, the load comes from a service's main process, which a first command may start.
	// Otherwise only the templates with drivers take turns, so that a saved seed keeps its template.
	loaded := Templates(with(commands, Parallel, Serial, Singleton, Anytime))
	for _, template := range Templates(commands) {
		if len(loaded) > 0 && !slices.Contains(loaded, template) {
			notes = append(notes,
				fmt.Sprintf("the template %s cannot run, because it has no driver and no anytime command", template))
			commands = slices.DeleteFunc(commands, func(c Command) bool { return c.Template() == template })
		}
	}
	return commands, notes
}

// Templates returns the sorted names of the templates of the commands.
func Templates(commands []Command) (names []string) {
	for _, c := range commands {
		names = append(names, c.Template())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func inTemplate(commands []Command, template string) []Command {
	return slices.DeleteFunc(slices.Clone(commands), func(c Command) bool { return c.Template() != template })
}

// with returns the commands that have one of the prefixes.
func with(commands []Command, prefixes ...Prefix) []Command {
	return slices.DeleteFunc(slices.Clone(commands), func(c Command) bool { return !slices.Contains(prefixes, c.Prefix()) })
}

// Clients returns the sorted names of the services that have a test command whose prefix is not "anytime".
func Clients(commands []Command) (services []string) {
	for _, c := range commands {
		if c.Prefix() != Anytime {
			services = append(services, c.Services...)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}
