package file

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"faultlab/internal/spelling"
)

// A loading is the state of one call of Load.
type loading struct {
	options   Options
	dir       string // of the first file
	documents documents
	files     []string        // read so far
	bases     map[string]bool // the files that were read for extends
	unset     map[string]bool // the variables that have a warning
	inEnv     []string        // the variables that env files refer to
	expanded  int64           // the bytes that the substitution of variables has handled
	warnings  []string
	problems  []error
	simulated bool
	programs  map[string]Program // by service

	texts        map[string]string // the compose files and env files that were read, by path
	inProjectEnv []string          // the part of inEnv that is from .env and from the env files of included projects
	repeated     bool              // the files have been loaded before, with other values; see File.With
}

func newLoading(options Options) *loading {
	return &loading{options: options, bases: map[string]bool{}, unset: map[string]bool{}, texts: map[string]string{}}
}

// readText is like [ReadText], but reads each file only once.
func (l *loading) readText(path string) (string, error) {
	if text, read := l.texts[path]; read {
		return text, nil
	}
	text, err := ReadText(path)
	if err == nil {
		l.texts[path] = text
	}
	return text, err
}

// Load reads a compose file and its overrides. A folder stands for the compose file in it. A single file with a
// standard name also gets the standard override file. Each line of the error names a file and a line.
func Load(ctx context.Context, paths []string, options Options) (*File, error) {
	l := newLoading(options)
	paths, err := l.findFiles(paths)
	if err != nil {
		return nil, err
	}
	f, err := l.load(ctx, paths)
	return f, l.withoutSecrets(err)
}

// load reads the compose files at these absolute paths.
func (l *loading) load(ctx context.Context, paths []string) (_ *File, err error) {
	defer silenceLogrus()()
	l.dir = filepath.Dir(paths[0])
	details := types.ConfigDetails{WorkingDir: l.dir}
	var roots []*node
	for _, path := range paths {
		text, more, err := l.read(path)
		if err != nil {
			return nil, err
		}
		if roots = append(roots, more...); len(more) > 0 {
			details.ConfigFiles = append(details.ConfigFiles, types.ConfigFile{Filename: path, Content: []byte(text)})
		}
	}
	if len(roots) == 0 {
		return nil, position{paths[0], 1}.errorf(`the file is empty: a compose file needs the key "services"`)
	}
	if details.Environment, err = l.environment(); err != nil {
		return nil, err
	}
	for _, root := range roots {
		if set := root.child(extension).child("set"); set != nil {
			if err := l.checkExpansion(set, details.Environment); err != nil {
				return nil, err
			}
		}
	}
	settings := newSettingsReader(l, roots, details.Environment)
	for _, root := range roots {
		if err := l.follow(document{root: root, variables: details.Environment}, l.dir, nil); err != nil {
			return nil, err
		}
	}
	l.inProjectEnv = slices.Clone(l.inEnv)
	project, err := l.loadProject(ctx, details, settings)
	if err != nil {
		return nil, err
	}
	replicas := l.expandReplicas(project)
	if len(l.problems) > 0 {
		return nil, l.err()
	}
	f := &File{
		Paths: paths, Sources: l.files, Project: project, Simulated: l.simulated, Programs: l.programs,
		documents: l.documents, replicas: maps.Clone(replicas), options: l.options, texts: l.texts,
	}
	f.Settings, f.SparesNone = settings.read(project, replicas), settings.sparesNone()
	f.waived = settings.root.get("ignore").words()
	if len(l.problems) > 0 {
		return nil, l.err()
	}
	if l.repeated {
		return f, nil
	}
	f.Knobs, f.KnobNames = settings.readKnobs(f.Settings.Client)
	if len(l.problems) > 0 {
		return nil, l.err()
	}
	l.checkText()
	l.checkSetNames(f.Settings.Client, settings)
	l.checkNetworkOptions(f)
	l.checkIncludedSettings(f, roots)
	if f.Settings.FailoverWithin > 0 && len(f.Settings.Quorums) == 0 {
		settings.root.get("failover_within").rejectf("lab can check a failover only with x-lab.quorums: " +
			"list the services that need a majority there, or remove failover_within")
	}
	if len(l.problems) > 0 {
		return nil, l.err()
	}
	f.Warnings = l.warnings
	return f, nil
}

// logrusMu serializes the changes to the output of the standard logger of logrus.
var logrusMu sync.Mutex

// silenceLogrus discards the log of compose-go until restore is called. compose-go has no logger of its own.
func silenceLogrus() (restore func()) {
	logrusMu.Lock()
	out := logrus.StandardLogger().Out
	logrus.SetOutput(io.Discard)
	return func() {
		logrus.SetOutput(out)
		logrusMu.Unlock()
	}
}

// environment returns the variables of .env, overridden by those of the process, overridden by --set.
func (l *loading) environment() (types.Mapping, error) {
	variables, outer := types.Mapping{}, types.NewMapping(os.Environ())
	maps.Copy(outer, l.options.Set)
	if path := dotEnv(l.dir); path != "" {
		if err := l.readEnv(path, variables, outer); err != nil {
			return nil, err
		}
	}
	maps.Copy(variables, outer)
	return variables, nil
}

// loadProject returns the enabled services and the resources that they use.
func (l *loading) loadProject(
	ctx context.Context, details types.ConfigDetails, settings *settingsReader,
) (*types.Project, error) {
	name := loader.NormalizeProjectName(details.Environment["COMPOSE_PROJECT_NAME"])
	project, err := compile(ctx, details, func(o *loader.Options) {
		o.SetProjectName(cmp.Or(name, loader.NormalizeProjectName(filepath.Base(l.dir)), "compose"), name != "")
		o.Profiles = settings.profiles()
		o.SkipValidation = l.repeated // which takes most of the time, and does not depend on the values of knobs
	})
	if err != nil {
		l.diagnose(ctx, err)
		return nil, cmp.Or(ctx.Err(), l.err())
	}
	if client, ok := project.DisabledServices[settings.clientService()]; ok {
		project.Services[client.Name] = client
		delete(project.DisabledServices, client.Name)
	}
	for name, s := range project.Services {
		repairShortVolumeNames(s)
		if s.GetScale() == 0 {
			project.DisabledServices[name] = s
			delete(project.Services, name)
		}
	}
	l.checkProfiles(project, settings)
	l.readPrograms(project)
	l.checkReferences(project)
	if len(l.problems) > 0 {
		return nil, l.err()
	}
	project = project.WithoutUnnecessaryResources()
	l.checkSupport(project)
	l.simplify(project)
	if l.simulated {
		l.checkSimulation(project)
	} else if !l.options.AllowHostAccess {
		l.checkHostAccess(project)
	}
	return project, l.err()
}

// compile loads the project with compose-go. It skips some steps of compose-go, which this package does itself so that
// their errors have line numbers.
func compile(
	ctx context.Context, details types.ConfigDetails, set func(*loader.Options),
) (p *types.Project, err error) {
	defer func() {
		// compose-go can panic, because it type-asserts some values before it validates them.
		if recover() != nil {
			p, err = nil, errors.New("the value has the wrong form")
		}
	}()
	return loader.LoadWithContext(ctx, details, set, func(o *loader.Options) {
		o.SkipConsistencyCheck, o.SkipResolveEnvironment, o.SkipResolveLabels = true, true, true
	})
}

// checkText reports text that is valid but probably not intended. A misspelt x-lab is a problem, because lab would
// drop its settings.
func (l *loading) checkText() {
	for _, d := range l.documents {
		d.root.walk(func(n *node) {
			l.warnUnset(n.at, n.text, func(name string) bool {
				_, ok := d.variables[name]
				return !ok && name != "COMPOSE_PROJECT_NAME"
			})
			if strings.IndexAny(n.text, "“”„‘’") == 0 {
				l.warn(n.at, "the typographic quotes are part of the value %q", n.text)
			}
		})
		for _, n := range d.root.fields() {
			near := n.key != extension && spelling.Distance(strings.ToLower(n.key), extension) <= 1
			if near && slices.ContainsFunc(settingNames, func(name string) bool { return n.child(name) != nil }) {
				l.problems = append(l.problems, n.at.errorf("lab would ignore %s: did you mean %s?", n.key, extension))
			}
		}
	}
}

func (l *loading) warn(at position, format string, args ...any) {
	if text := at.errorf(format, args...).Error(); !slices.Contains(l.warnings, text) {
		l.warnings = append(l.warnings, text)
	}
}

// maxProblems is the number of problems that one error lists.
const maxProblems = 10

// reject records a problem with a dotted field; see documents.errorf.
func (l *loading) reject(field, hint, format string, args ...any) {
	if len(l.problems) <= maxProblems {
		l.problems = append(l.problems, l.documents.errorf(field, hint, format, args...))
	}
}

// err returns the recorded problems, one on each line, or nil.
func (l *loading) err() error {
	if len(l.problems) > maxProblems {
		return errors.Join(append(l.problems[:maxProblems:maxProblems],
			errors.New("further problems are not shown"))...)
	}
	return errors.Join(l.problems...)
}
