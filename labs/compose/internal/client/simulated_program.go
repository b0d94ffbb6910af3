package client

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim"
)

// helperFolder has lab's helper on the machine of a simulated client.
const helperFolder = "/.lab-client"

// A Simulated is a client that is ready to run on simulated machines.
type Simulated struct {
	Program gosim.Program
	Root    *gosim.Root // nil for a program from lab build
	Mounts  []gosim.Mount
	// SharesMachine is true if all processes run on one machine; see [SimulatedPool.Forking].
	SharesMachine bool

	interpreter string // of a Python client on this machine
}

// Installed returns a client that runs with the interpreters and libraries of this machine, and a hash of its files. The
// relative paths of the command start at dir.
func Installed(command []string, dir string) (client Simulated, digest string, err error) {
	p := &Program{command: slices.Clone(command), dir: dir}
	script := p.absolute(command[0])
	if _, err := os.Stat(script); err != nil && isPath(command[0]) {
		return client, "", cannotRead(script, err)
	}
	if isPython(script) {
		p.command = slices.Concat(p.python(script), []string{script}, command[1:])
	} else if interpreter := shebang(script); len(interpreter) > 0 && !onPath(script) { // it lacks the executable bit
		p.command = slices.Concat(interpreter, []string{script}, command[1:])
	}
	if i := pythonScript(p.command); i > 0 {
		if _, err := os.Stat(p.absolute(p.command[i])); err != nil {
			return client, "", cannotRead(p.absolute(p.command[i]), err)
		}
	}
	host, err := gosim.FromHost(p.command, gosim.HostOptions{Dir: dir})
	if err != nil {
		return client, "", &Error{
			Problem: fmt.Sprintf("cannot run the client: %v", err),
			Advice:  "If the client cannot run on this machine, run it in an image:\n" + ServiceForm,
		}
	}
	client = Simulated{Program: host.Program, Root: host.Root}
	if pythonScript(client.Program.Args) > 0 {
		client.interpreter = p.command[0]
	}
	client.addHelper()
	return client, host.Digest, nil
}

// InImage returns a client that runs a command with the files, the environment and the user of a service.
func InImage(service gosim.Service, command []string) Simulated {
	client := Simulated{Program: service.Program, Root: service.Root, Mounts: slices.Clone(service.Mounts)}
	if client.Program.Args = slices.Clone(command); isPython(command[0]) {
		client.Program.Args = slices.Insert(client.Program.Args, 0, "python3")
	}
	client.addHelper()
	return client
}

// addHelper provides lab.py, and makes it the main program of a Python script.
func (c *Simulated) addHelper() {
	helper := path.Join(helperFolder, pythonHelperName)
	c.Mounts = append(c.Mounts, gosim.Mount{Target: helper, Content: []byte(pythonHelper), ReadOnly: true})
	c.Program.Env = append(appendToPath(c.Program.Env, "PYTHONPATH", helperFolder), Marker)
	if script := pythonScript(c.Program.Args); script > 0 {
		c.Program.Args = slices.Insert(c.Program.Args, script, helper)
	}
}

// appendToPath returns a copy of an environment in which a list of folders ends with dir.
func appendToPath(env []string, name, dir string) []string {
	env = slices.Clone(env)
	i := slices.IndexFunc(env, func(variable string) bool { return strings.HasPrefix(variable, name+"=") })
	if i < 0 {
		return append(env, name+"="+dir)
	}
	env[i] += ":" + dir
	return env
}

func isPython(name string) bool { return strings.EqualFold(filepath.Ext(name), ".py") }
