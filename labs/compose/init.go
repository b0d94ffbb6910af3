package compose

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/goprogram"
	"faultlab/labs/compose/internal/workload"
	"faultlab/labs/examples"
)

// InitOptions select the files that Init writes: an example, or a client to fill in.
type InitOptions struct {
	Example  string // the name of an example; it excludes the other fields
	Workload string // a built-in name or the path of a Starlark file; "": lin-kv
	Client   string // "python" or "go"; "": go in a Go module that needs a compose file, and python elsewhere
}

// An InitResult says what Init has done. Its paths are relative to the folder.
type InitResult struct {
	Written []string
	Compose string   // the file to pass to lab run
	Edit    []string // the files that the user must complete
	// Settings is an x-lab block that the user must add to the compose file, or "" if Init has written it.
	Settings string
}

// Init writes a project into a folder, which it creates if necessary. It never changes an existing file: if a file that
// it would write exists with different content, it writes nothing.
func Init(dir string, o InitOptions) (InitResult, error) {
	var files map[string][]byte
	var result InitResult
	var err error
	if o.Example != "" {
		files, err = exampleFiles(o)
		result.Compose = "compose.yaml"
	} else {
		files, result, err = skeletonFiles(dir, o)
	}
	if err == nil {
		result.Written, err = writeNew(dir, files)
	}
	return result, err
}

func exampleFiles(o InitOptions) (map[string][]byte, error) {
	if o.Workload != "" || o.Client != "" {
		return nil, errors.New("an example has its own workload and client: omit --workload and --client")
	}
	files := examples.Files(strings.ToLower(strings.TrimSpace(o.Example)))
	if files == nil {
		return nil, fmt.Errorf("unknown example %q: use one of %s", o.Example, strings.Join(examples.Names(), ", "))
	}
	for _, name := range slices.Collect(maps.Keys(files)) {
		if base := path.Base(name); strings.HasPrefix(base, "client.") {
			if helper, text := client.Helper(path.Ext(base)); helper != "" {
				files[path.Join(path.Dir(name), helper)] = text
			}
		}
	}
	return files, nil
}

func skeletonFiles(dir string, o InitOptions) (files map[string][]byte, result InitResult, err error) {
	w, name, err := initWorkload(dir, cmp.Or(strings.TrimSpace(o.Workload), "lin-kv"))
	if err != nil {
		return nil, result, err
	}
	existing, override := file.Find(dir)
	own, _ := os.ReadFile(existing)
	language, template := strings.ToLower(strings.TrimSpace(o.Client)), newCompose
	if existing == "" || bytes.HasPrefix(own, []byte(goHeading)) {
		if servers := goServers(dir); len(servers) > 0 && slices.Contains([]string{"", "go", "golang"}, language) {
			language, template = "go", goCompose(servers)
		}
	}
	var command, source, extension string
	var text []byte
	switch language {
	case "", "python", "python3", "py":
		command, source, extension, text = "client.py", "client.py", ".py", pythonSkeleton(w)
	case "go", "golang":
		command, source, extension, text = "./client", "client/client.go", ".go", goSkeleton(w)
	default:
		return nil, result, fmt.Errorf("unknown client language %q: use python or go; "+
			"docs/reference/clients.md has the protocol for other languages", o.Client)
	}
	helper, helperText := client.Helper(extension)
	files = map[string][]byte{source: text, path.Join(path.Dir(source), helper): helperText}
	if extension == ".go" && !client.InModule(filepath.Join(dir, "client")) {
		files["client/go.mod"] = []byte("module client\n\ngo 1.27.0\n")
	}

	scalar, err := yaml.Marshal(strings.ReplaceAll(name, "$", "$$"))
	if err != nil {
		return nil, result, err
	}
	settings := fmt.Sprintf("x-lab:\n  workload: %s  client: %s\n", scalar, command)
	result.Edit = []string{source}
	if existing == "" || string(own) == template+settings+optionalSettings {
		result.Compose, result.Edit = "compose.yaml", []string{"compose.yaml", source}
		files[result.Compose] = []byte(template + settings + optionalSettings)
		return files, result, nil
	}
	result.Compose = filepath.Base(existing)
	var top struct {
		Version  string
		Services map[string]yaml.Node
		Settings yaml.Node `yaml:"x-lab"`
	}
	unreadable := yaml.Unmarshal(own, &top) != nil // lab run reports the line
	overrideText := []byte(overrideFile(result.Compose, top.Version, top.Services) + settings + optionalSettings)
	other, _ := os.ReadFile(override)
	if unreadable || !top.Settings.IsZero() || override != "" && !bytes.Equal(other, overrideText) {
		result.Settings = settings
		return files, result, nil
	}
	extension = filepath.Ext(result.Compose)
	files[strings.TrimSuffix(result.Compose, extension)+".override"+extension] = overrideText
	return files, result, nil
}

// initWorkload returns a workload, and its name in a compose file in dir.
func initWorkload(dir, name string) (workload.Workload, string, error) {
	d := description{Settings: file.Settings{Workload: name}}
	if !isModel(name) {
		w, err := d.findWorkload()
		return w, w.Name, err
	}
	text, err := labs.ReadFile(name)
	if err != nil {
		return workload.Workload{}, "", fmt.Errorf("workload: %w", err)
	}
	d.Model = string(text)
	from, _ := filepath.Abs(dir)
	name, _ = filepath.Abs(name)
	if relative, err := filepath.Rel(from, name); err == nil {
		name = relative
	}
	w, err := d.findWorkload()
	return w, filepath.ToSlash(name), err
}

const newCompose = `# An ordinary compose file. docker compose ignores the x-lab block.
x-node: &node
  image: ${IMAGE:?write the image of your server here}
  # command: ...
  # environment: {}

# The volumes are the disks that lose power: mount them where the server keeps its data.
` + newServices

const newServices = `services:
  n1: {<<: *node, hostname: n1, volumes: ["n1:/data"]}
  n2: {<<: *node, hostname: n2, volumes: ["n2:/data"]}
  n3: {<<: *node, hostname: n3, volumes: ["n3:/data"]}

volumes: {n1: {}, n2: {}, n3: {}}

`

const goHeading = "# A compose file whose services run in lab's simulator.\n"

// goServers returns the main packages of the module whose root is dir, except the client. Those with "server" in their
// path come first.
func goServers(dir string) (packages []string) {
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err != nil {
		return nil
	}
	var others []string
	for _, folder := range goprogram.MainPackages(dir) {
		if name := goprogram.Relative(dir, folder); strings.Contains(name, "server") {
			packages = append(packages, name)
		} else if name != "./client" {
			others = append(others, name)
		}
	}
	return append(packages, others...)
}

// goCompose is like [newCompose], but generates the compose file for the main packages of a Go module.
func goCompose(packages []string) string {
	alternatives := ""
	if len(packages) > 1 {
		alternatives = " # or " + client.Shorten(strings.Join(packages[1:], ", "), 80)
	}
	return goHeading + fmt.Sprintf(`x-node: &node
  x-lab-go: %q%s
  # build: .     # to run the same file on containers too
  # command: ... # the arguments
  # environment: {}

# Each service has its own disk. Its name resolves to its address.
`, strings.ReplaceAll(packages[0], "$", "$$"), alternatives) + newServices
}

const optionalSettings = `  # quorums: [n1, n2, n3] # the services of which the system needs a majority
  # failover_within: 10s # with quorums, a healthy majority must serve requests within this time
  # tolerates: [clock, corruption, wipe] # further faults for --nemesis all
  # dependencies: [payments] # APIs and databases whose callers must survive a 5xx, a 429 or no answer
  # drains: [api]    # HTTP services that must answer their accepted requests after SIGTERM
  # nodes: [n1, n2]  # the services that receive operations; default: all
  # timeout: 2s      # of one operation
  # set: {snapshot_count: 10000} # variables for the services, as in ${snapshot_count}, and for the client
  # knobs:           # the seeds vary these variables: declare the server's snapshot, segment, batch and cache sizes
  #   snapshot_count: {min: 10, max: 10000}
`

// overrideFile returns the first lines of a compose override file. docker-compose 1.x requires it to have the version
// of the base file and at least one service.
func overrideFile(base, version string, services map[string]yaml.Node) string {
	text := "# lab's settings for " + base + ". docker compose ignores them.\n"
	if version != "" {
		text += fmt.Sprintf("version: %q\n", version)
	}
	if names := slices.Sorted(maps.Keys(services)); len(names) > 0 {
		text += fmt.Sprintf("services: {%q: {}}\n", names[0])
	}
	return text
}

// writeNew creates all the files that dir lacks, or none. It returns their names.
func writeNew(dir string, files map[string][]byte) (written []string, err error) {
	var missing, conflicts []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		to := filepath.Join(dir, filepath.FromSlash(name))
		switch info, err := os.Lstat(to); {
		case errors.Is(err, fs.ErrNotExist):
			missing = append(missing, name)
		case err != nil:
			return nil, fmt.Errorf("cannot write %s: %w", to, errors.Unwrap(err))
		case !info.Mode().IsRegular() || !hasContent(to, files[name]):
			conflicts = append(conflicts, to)
		}
	}
	if len(conflicts) > 0 {
		return nil, fmt.Errorf("nothing was written, because lab init never overwrites %s; move it away, or name "+
			"another folder", strings.Join(conflicts, " or "))
	}
	var created []string
	for _, name := range missing {
		to := filepath.Join(dir, filepath.FromSlash(name))
		if err = createFolders(filepath.Dir(to), &created); err == nil {
			err = createFile(to, files[name])
		}
		if err != nil {
			for _, path := range slices.Backward(created) {
				os.Remove(path)
			}
			return nil, fmt.Errorf("cannot write %s: %w", to, cmp.Or(errors.Unwrap(err), err))
		}
		created = append(created, to)
	}
	return missing, nil
}

func hasContent(path string, want []byte) bool {
	got, err := os.ReadFile(path)
	return err == nil && bytes.Equal(got, want)
}

// createFolders is like os.MkdirAll, and appends the new folders to created.
func createFolders(dir string, created *[]string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || filepath.Dir(dir) == dir {
		return err
	}
	if err := createFolders(filepath.Dir(dir), created); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o777); err != nil {
		return err
	}
	*created = append(*created, dir)
	return nil
}

// createFile creates a file atomically, so that it never appears with partial content.
func createFile(path string, text []byte) error {
	unfinished := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".lab-init")
	defer os.Remove(unfinished)
	mode := fs.FileMode(0o666)
	if bytes.HasPrefix(text, []byte("#!")) {
		mode = 0o777
	}
	if err := os.WriteFile(unfinished, text, mode); err != nil {
		return err
	}
	if err := os.Link(unfinished, path); err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	return os.Rename(unfinished, path) // the file system has no hard links
}

// GoHelper returns the text of lab.go, the file that connects a Go client to lab.
func GoHelper() []byte {
	_, text := client.Helper(".go")
	return text
}
