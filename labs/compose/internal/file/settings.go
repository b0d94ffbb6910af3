package file

import (
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"

	"faultlab/nemesis"
	"faultlab/nodes/cluster/gosim"
)

const (
	extension = "x-lab"  // the top-level key of the settings
	leader    = "leader" // the target that the client's leader function resolves

	maxConcurrency = 256
	maxRate        = 100_000
	maxSteps       = 32
)

// A settingsReader parses the x-lab section. It reads the YAML nodes instead of the result of compose-go, to keep the
// line numbers.
type settingsReader struct {
	*loading
	root      value
	variables types.Mapping
	set       map[string]string
	declared  []string // the names in x-lab.set
	project   *types.Project
	roles     map[string][]string
}

// newSettingsReader merges x-lab of the given documents. It adds the values of x-lab.set to variables.
func newSettingsReader(l *loading, roots []*node, variables types.Mapping) *settingsReader {
	r := &settingsReader{loading: l, variables: variables, set: map[string]string{}}
	r.root = value{field: extension, reader: r}
	for _, root := range roots {
		r.root.node = overlay(r.root.node, root.child(extension))
	}
	for _, e := range r.root.get("set").entries() {
		r.declared = append(r.declared, e.key)
		if _, given := l.options.Set[e.key]; !given {
			r.set[e.key] = e.string()
		}
	}
	maps.Copy(r.set, l.options.Set)
	maps.Copy(variables, r.set)
	// An empty knob is not set, so a new knob with an empty default changes no byte that the client receives.
	// Neither does an override that removes the knob with null.
	knobs := r.root.get("knobs")
	maps.DeleteFunc(r.set, func(name, value string) bool { return value == "" && knobs.child(name) != nil })
	return r
}

// overlay applies an override. Mappings are merged by key; any other value replaces the earlier one.
func overlay(base, over *node) *node {
	if over == nil {
		return base
	}
	if base.fields() == nil || over.kind != yaml.MappingNode || over.tag == "!override" || over.tag == "!reset" {
		return over
	}
	merged := *over
	merged.children = slices.Clone(base.children)
	for _, c := range over.children {
		switch i := slices.Index(merged.children, base.child(c.key)); {
		case i < 0:
			merged.children = append(merged.children, c)
		case c.tag == "!reset":
			merged.children = slices.Delete(merged.children, i, i+1)
		default:
			merged.children[i] = overlay(merged.children[i], c)
		}
	}
	return &merged
}

func (r *settingsReader) profiles() []string {
	if profiles := slices.Concat(r.options.Profiles, r.root.get("profiles").words()); len(profiles) > 0 {
		return profiles
	}
	return splitNames(r.variables["COMPOSE_PROFILES"])
}

func (r *settingsReader) clientService() string { return r.root.get("client").get("service").string() }

// settingNames has the fields of x-lab.
var settingNames = strings.Fields(`workload options client set consistency concurrency rate timeout start_within exits repairs
	dependencies drains recover_within every_node profiles nodes roles spare quorums nemesis faults events upgrade preemption
	durable_start failover_within assertions tolerates date knobs max_outage max_clock_offset ignore`)

// read returns the settings. replicas has the names of the replicas of each service that has several.
func (r *settingsReader) read(p *types.Project, replicas map[string][]string) Settings {
	r.project, r.roles = p, replicas
	x := r.root
	x.only(settingNames...)
	r.readRoles(x.get("roles"))
	s := Settings{
		Workload:      strings.TrimSpace(x.get("workload").string()),
		Options:       mapOf(x.get("options"), value.json),
		Client:        r.readClient(x.get("client")),
		Consistency:   strings.TrimSpace(x.get("consistency").string()),
		Concurrency:   x.get("concurrency").count(maxConcurrency),
		Rate:          x.get("rate").count(maxRate),
		Timeout:       x.get("timeout").duration(time.Millisecond),
		StartWithin:   x.get("start_within").duration(time.Second),
		RecoverWithin: x.get("recover_within").duration(time.Second),
		Nodes:         x.get("nodes").services(),
		Quorums:       readQuorums(x.get("quorums")),
		Nemesis:       x.get("nemesis").strings(),
		Faults:        mapOf(x.get("faults"), r.readFault),
		Events:        mapOf(x.get("events"), readEvent),
		Preemption:    readPreemption(x.get("preemption")),
		DurableStart:  x.get("durable_start").bool(),
		Date:          readDate(x.get("date")),
	}
	s.Exits = readExits(x.get("exits"))
	s.Repairs = readRepairs(x.get("repairs"))
	s.FailoverWithin = x.get("failover_within").duration(time.Second)
	s.MaxOutage = x.get("max_outage").duration(time.Second)
	s.MaxClockOffset = x.get("max_clock_offset").durationIn(time.Second, maxClockOffset)
	s.Tolerated = readTolerated(x.get("tolerates"))
	if len(r.set) > 0 {
		s.Set = r.set
	}
	if len(r.roles) > 0 {
		s.Roles = r.roles
	}
	if strings.HasSuffix(strings.ToLower(s.Workload), ".star") {
		s.Workload = absolute(r.dir, s.Workload)
	}
	if v := x.get("every_node"); v.string() != "" {
		s.EveryNode = new(v.bool())
	}
	if v := x.get("assertions"); !v.isNull() {
		s.Assertions = new(v.bool())
	}
	spare := x.get("spare")
	if spare.fields() != nil {
		s.Exempt, spare = readExempt(spare), spare.get("all")
	}
	s.Spare = r.readSpare(spare, s)
	s.Dependencies = readTargets(x.get("dependencies"), s, "http", nemesis.NodeFaults)
	s.Drains = readTargets(x.get("drains"), s, "rolling-restart", nemesis.NetworkFaults)
	s.Upgrade = r.readUpgrade(x.get("upgrade"), s.Spare)
	return s
}

// mapOf reads each value of a mapping. It returns nil if the mapping is absent or empty.
func mapOf[T json.RawMessage | []Step | Event](v value, read func(value) T) (all map[string]T) {
	for _, e := range v.entries() {
		if all == nil {
			all = map[string]T{}
		}
		all[e.key] = read(e)
	}
	return all
}

// validName matches the names that can be part of a --nemesis word.
var validName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_-]{0,62}$`)

func (v value) checkName() {
	if !validName.MatchString(v.key) {
		v.rejectf(`a name starts with a letter, and has at most 63 letters, digits, "-" and "_"`)
	}
}

func (r *settingsReader) readRoles(v value) {
	for _, e := range v.entries() {
		e.checkName()
		before := len(r.problems)
		members := e.services()
		switch _, isService := r.project.Services[e.key]; {
		case isService || r.roles[e.key] != nil:
			e.rejectf("a service has this name: rename the role")
		case e.key == leader:
			e.rejectf("this name is reserved for the node that the client reports as leader: rename the role")
		case len(members) == 0 && len(r.problems) == before:
			e.rejectf("the role has no services")
		default:
			r.roles[e.key] = members
		}
	}
}

func (r *settingsReader) readClient(v value) Client {
	if v.isNull() {
		return Client{}
	}
	c, command := Client{Dir: r.dir}, v
	if v.kind == yaml.MappingNode {
		v.only("command", "service")
		if command = v.get("command"); command.isNull() {
			v.rejectf(`the client needs "command"`)
			return c
		}
		switch services := v.get("service").services(); {
		case len(services) > 1:
			v.get("service").rejectf("the client runs in one container, but this field names %d services", len(services))
		case len(services) == 1:
			c.Service = services[0]
		}
	}
	if name, _ := interpolate(command.text, r.variables); c.Service == "" && isFile(absolute(r.dir, name)) {
		c.Command = []string{name} // a file name may have spaces
	} else {
		c.Command = command.command()
	}
	return c
}

// readSpare returns the services that are exempt from faults: those in x-lab.spare, the client's service, and those
// that other services expect to exit.
func (r *settingsReader) readSpare(v value, s Settings) []string {
	spare := v.services()
	if s.Client.Service != "" {
		spare = append(spare, s.Client.Service)
	}
	for _, service := range r.project.Services {
		for name, dependency := range service.DependsOn {
			if dependency.Condition == types.ServiceConditionCompletedSuccessfully {
				spare = append(spare, name)
			}
		}
	}
	slices.Sort(spare)
	if spare = slices.Compact(spare); len(spare) == len(r.project.Services) {
		r.reject(extension+".spare", "", "every service is exempt from faults, so no fault has a target")
	}
	return spare
}

func (r *settingsReader) sparesNone() bool {
	v := r.root.get("spare")
	return !v.isNull() && v.kind == yaml.SequenceNode && len(v.children) == 0
}

// readExempt reads the services that are exempt from some kinds of fault only. It returns them by kind.
func readExempt(v value) map[string][]string {
	exempt := map[string][]string{}
	for _, e := range v.entries() {
		kinds := nemesis.KindsOf(e.key)
		if kinds == nil && e.key != "all" {
			e.rejectf("use all, %s, %s, or a kind of fault such as kill", nemesis.NetworkFaults, nemesis.NodeFaults)
		}
		if kinds == nil {
			continue
		}
		services := e.services()
		for _, kind := range kinds {
			exempt[kind] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(exempt[kind], services))))
		}
	}
	return exempt
}

// readTargets reads the services that a built-in kind of fault must be able to hit. They may be spared from a class of
// other faults.
func readTargets(v value, s Settings, kind, otherClass string) []string {
	services := v.services()
	if len(services) > 0 && s.Faults[kind] != nil {
		v.rejectf("this field needs the built-in fault %s: rename x-lab.faults.%[1]s", kind)
	}
	for _, name := range services {
		if slices.Contains(s.Spare, name) {
			v.rejectf("%s is spared from all faults, including %s: write spare: {%s: [%[1]s]}", name, kind, otherClass)
		}
	}
	return services
}

// readQuorums reads a list of quorum groups. Each group is a role or a list of services. A flat list of services counts
// as one group.
func readQuorums(v value) (groups [][]string) {
	var flat []string
	for _, item := range v.list() {
		if group := item.services(); item.kind == yaml.ScalarNode && len(group) == 1 {
			flat = append(flat, group...)
		} else if len(group) > 0 {
			groups = append(groups, group)
		}
	}
	if flat != nil && groups != nil {
		v.rejectf("the list mixes services and groups: write each group as a role or in brackets")
	}
	if flat != nil {
		return [][]string{flat}
	}
	return groups
}

// readUpgrade reads images by service or role. A single image is for all services that are not exempt from faults.
func (r *settingsReader) readUpgrade(v value, spare []string) map[string]string {
	if v.isNull() {
		return nil
	}
	images := map[string]string{}
	assign := func(v value, services []string) {
		image := v.string()
		if !r.simulated && len(r.programs) == 0 && !IsImage(image) { // with programs, package compose checks it
			v.rejectf("%q is not a valid image name", image)
		}
		for _, name := range services {
			images[name] = image
		}
	}
	if v.kind == yaml.ScalarNode {
		assign(v, slices.DeleteFunc(r.project.ServiceNames(), func(s string) bool { return slices.Contains(spare, s) }))
		return images
	}
	for _, e := range v.entries() {
		assign(e, v.servicesOfKey(e))
	}
	return images
}

// RedefinableFaults returns the built-in faults that are younger than x-lab.faults, which may therefore use their names.
func RedefinableFaults() []string {
	return []string{"reset", "stall", "half-open", "rolling-restart", "http"}
}

// readTolerated returns the faults that the words of x-lab.tolerates stand for.
func readTolerated(v value) (specs []string) {
	for _, word := range v.words() {
		switch strings.ToLower(word) {
		case "clock":
			specs = append(specs, "clock")
		case "corruption":
			specs = append(specs, "disk:bit-flip", "disk:torn", "disk:truncate", "disk:misdirect")
		case "wipe":
			specs = append(specs, "wipe")
		default:
			v.rejectf("%q is not a class of fault: use clock, corruption or wipe", word)
		}
	}
	return specs
}

// reserved are the words of --nemesis that are not faults.
var reserved = []string{"all", "none", "swarm", "steps", "plan"}

func (r *settingsReader) readFault(v value) (steps []Step) {
	v.checkName()
	_, builtIn := nemesis.Find(v.key)
	if builtIn && !slices.Contains(RedefinableFaults(), v.key) || slices.Contains(reserved, v.key) {
		v.rejectf("--nemesis already has a meaning for this name: rename the fault")
	}
	items := v.list()
	if len(items) == 0 || len(items) > maxSteps {
		v.rejectf("a fault must have from 1 to %d actions", maxSteps)
		return nil
	}
	for _, item := range items {
		if item.kind != yaml.MappingNode {
			item.rejectf("an action is a mapping, such as {fault: kill, on: db} or {exec: COMMAND, on: db}")
			continue
		}
		steps = append(steps, r.readStep(item))
	}
	return steps
}

func (r *settingsReader) readStep(v value) Step {
	before := len(r.problems)
	v.only("after", "on", "nodes", "fault", "kind", "for", "permanent", "once", "exec", "undo", "user", "call", "timeout")
	s := Step{
		After:     v.get("after").duration(0),
		Fault:     strings.TrimSpace(v.either("fault", "kind").string()),
		On:        v.either("on", "nodes").services(leader, nemesis.Follower, nemesis.Any),
		Once:      v.get("once").bool(),
		Permanent: v.get("permanent").bool(),
		For:       v.get("for").duration(time.Millisecond),
		Exec:      v.get("exec").command(),
		User:      v.get("user").string(),
		Call:      v.get("call").function(),
		Timeout:   v.get("timeout").duration(time.Millisecond),
	}
	if s.Call != "" {
		s.UndoCall = v.get("undo").function()
	} else {
		s.Undo = v.get("undo").command()
	}
	switch {
	case len(r.problems) > before:
	case s.Call != "" && (s.Fault != "" || s.Exec != nil || s.User != "" || s.Permanent || s.For > 0):
		v.rejectf(`an action with "call" cannot have "fault", "exec", "user", "for" or "permanent"`)
	case s.Call != "" && s.On == nil:
		v.rejectf(`"call" needs "on": services, leader, follower or any`)
	case s.Call != "":
	case s.Timeout > 0:
		v.rejectf(`"timeout" applies only to an action with "call"`)
	case (s.Fault == "") == (s.Exec == nil):
		v.rejectf(`an action needs either "fault" or "exec", or else "call"`)
	case s.Exec != nil && s.On == nil:
		v.rejectf(`"exec" needs "on": the services in which the command runs`)
	case s.Exec == nil && (s.Undo != nil || s.User != ""):
		v.rejectf(`"undo" and "user" apply only to an action with "exec"`)
	case s.Permanent && (s.Exec != nil || s.For > 0):
		v.rejectf(`"permanent" applies only to an action with "fault" and without "for"`)
	}
	return s
}

// function reads the name of a function of the client.
func (v value) function() string {
	name := strings.TrimSpace(v.string())
	if !v.isNull() && !validName.MatchString(name) {
		v.rejectf("%q is not the name of a function of the client", name)
	}
	return name
}

func readPreemption(v value) int {
	const most = 1_000_000
	text := strings.TrimSpace(v.string())
	n, err := strconv.Atoi(text)
	switch {
	case text == "off":
		return -1
	case text == "" || text == "random":
		return 0
	case err != nil || n < 1 || n > most:
		v.rejectf("%q must be off, random, or a number of steps from 1 to %d", text, most)
	}
	return n
}

func readDate(v value) time.Time {
	text := strings.TrimSpace(v.string())
	date, err := gosim.ParseDate(text)
	if err != nil && text != "" {
		v.rejectf("%v", err)
	}
	return date
}

func readEvent(v value) Event {
	v.checkName()
	before := len(v.reader.problems)
	v.only("on", "log", "fsync", "rename", "call", "path")
	e := Event{
		On:     v.get("on").services(),
		Log:    v.get("log").string(),
		Fsync:  v.get("fsync").string(),
		Rename: v.get("rename").string(),
		Call:   v.get("call").string(),
		Path:   v.get("path").string(),
	}
	if _, err := regexp.Compile(e.Log); err != nil {
		v.get("log").rejectf("%v", err)
	}
	for _, glob := range [][2]string{{"fsync", e.Fsync}, {"rename", e.Rename}, {"path", e.Path}} {
		if _, err := path.Match(glob[1], ""); err != nil {
			v.get(glob[0]).rejectf("%q is not a valid glob", glob[1])
		}
	}
	kinds := slices.DeleteFunc([]string{e.Log, e.Fsync, e.Rename, e.Call}, func(s string) bool { return s == "" })
	if len(kinds) != 1 && len(v.reader.problems) == before {
		v.rejectf(`an event needs exactly one of "log", "fsync", "rename" and "call"`)
	}
	if e.Path != "" && e.Call == "" && len(v.reader.problems) == before {
		v.get("path").rejectf(`"path" applies only to an event with "call"`)
	}
	return e
}
