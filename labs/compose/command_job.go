package compose

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/client/launch"
	"faultlab/nodes"
)

// How long the command may take to exit after SIGTERM, before it is killed.
const (
	stopWithin  = 30 * time.Second // when its time is over; it may have results to check
	abortWithin = 2 * time.Second  // when the run is interrupted
)

// A commandJob is the user's command while it runs.
type commandJob struct {
	*healEndpoint
	host    *client.Host
	process *exec.Cmd
	output  *jobOutput
	exited  chan struct{} // closed when the command has exited and its output has been read
	stopped atomic.Bool
	aborted bool // Close has ended the command, so its exit status is no result; it belongs to the loop
	ended   bool // the event of its exit has been reported; it belongs to the loop
	closing sync.Once
}

// startCommand starts the command of a system. The cluster comes from [System.Start].
func startCommand(running labs.Cluster, observer nodes.Observer) (job labs.Job, err error) {
	c := running.(*cluster)
	// The event loop's clock advances while the command starts, so fault times count from the moment at which the
	// command is running.
	err = c.Slowly(time.Minute, func(context.Context) (err error) {
		job, err = c.startJob(observer)
		return err
	})
	return job, err
}

func (c *cluster) startJob(observer nodes.Observer) (labs.Job, error) {
	words, options := c.system.about.Command, c.system.options
	host, err := client.NewHost(c.addresses())
	if err != nil {
		return nil, err
	}
	if why := host.Unresolved; why != nil {
		options.Note(fmt.Sprintf("the command cannot resolve service names on this machine (%v); "+
			"it can use the published ports and the LAB_ variables, see docs/guides/faults-only.md", why))
	}
	j := &commandJob{
		host: host, process: exec.Command(words[0], words[1:]...),
		output: &jobOutput{shown: options.Output}, exited: make(chan struct{}),
	}
	from, to, err := os.Pipe()
	if err != nil {
		host.Close()
		return nil, err
	}
	defer to.Close()
	if j.healEndpoint, err = newHealEndpoint(c.awaitServices); err != nil {
		from.Close()
		host.Close()
		return nil, err
	}
	j.process.Env, j.process.Stdout, j.process.Stderr = append(os.Environ(), c.environment()...), to, to
	j.process.Env = append(j.process.Env, "LAB_HEAL_URL="+j.url)
	if err := host.Start(j.process); err != nil {
		j.server.Close()
		from.Close()
		host.Close()
		return nil, &labs.Invalid{Err: fmt.Errorf("cannot start the command %q: %w", words[0], err)}
	}
	go func() {
		defer close(j.exited)
		exit := j.wait(from, c.Elapsed)
		c.Post(c.Elapsed(), func() {
			if !j.aborted {
				observer.Event(c.Now(), "", exit)
			}
			j.ended = true
		})
	}()
	return j, nil
}

// wait copies the command's output until the command has exited.
func (j *commandJob) wait(output *os.File, now func() time.Duration) commandExit {
	var copying sync.WaitGroup
	copying.Go(func() { io.Copy(j.output, output) })
	_ = j.host.Wait(j.process) // ProcessState has the result
	exit := commandExit{At: now(), Status: j.process.ProcessState.ExitCode(), Stopped: j.stopped.Load()}
	if exit.Status < 0 {
		exit.Signal = strings.TrimPrefix(j.process.ProcessState.String(), "signal: ")
	}
	// A process that could not be killed may still hold the pipe.
	late := time.AfterFunc(5*time.Second, func() { output.Close() })
	copying.Wait()
	late.Stop()
	output.Close()
	j.output.finish()
	exit.Tail = j.output.tail()
	return exit
}

func (j *commandJob) Ended() bool { return j.ended }

func (j *commandJob) Stop() {
	j.stopped.Store(true)
	go j.terminate(stopWithin)
}

func (j *commandJob) Close() []byte {
	j.closing.Do(func() {
		j.aborted = true
		j.terminate(abortWithin)
		j.host.Close()
		j.server.Close()
		<-j.exited
	})
	return j.output.text()
}

// terminate sends SIGTERM to the command's process group, and SIGKILL if the command has not exited in time.
func (j *commandJob) terminate(within time.Duration) {
	select {
	case <-j.exited:
		return
	default:
		launch.Terminate(j.process.Process.Pid)
	}
	select {
	case <-j.exited:
	case <-time.After(within):
		launch.Kill(j.process.Process.Pid)
	}
}

// environment returns the variables that give the command the addresses of the services.
func (c *cluster) environment() []string {
	services, hosts := c.system.about.Services, c.Hosts()
	variables := []string{"LAB_SERVICES=" + strings.Join(services, ",")}
	for _, service := range services {
		if address, ok := hosts[service]; ok {
			variables = append(variables, "LAB_HOST_"+variableName(service)+"="+address.String())
		}
		ports := c.Published(nodes.ID(service))
		for _, port := range slices.Sorted(maps.Keys(ports)) {
			name := variableName(service + "_" + strings.TrimSuffix(port, "/tcp"))
			variables = append(variables, "LAB_ADDR_"+name+"="+ports[port].String())
		}
	}
	return variables
}

// variableName returns text in upper case, with _ for each character that a shell does not permit in a name.
func variableName(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToUpper(text))
}
