package client

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/labs/compose/internal/client/launch"
)

// A Host starts programs on this machine that connect to the services by name. The programs and their children end with
// the current process.
type Host struct {
	// Unresolved says why the programs cannot resolve the names of services, or is nil if they can.
	Unresolved error

	guard     *launch.Guard
	addresses map[string]string
}

// NewHost returns a host for services with these addresses, by name. The caller calls Close.
func NewHost(addresses map[string]string) (*Host, error) {
	guard, err := launch.NewGuard()
	if err != nil {
		return nil, err
	}
	h := &Host{guard: guard, addresses: addresses}
	if len(addresses) > 0 {
		if err := writeEtc(guard.Dir, addresses); err != nil {
			guard.Close()
			return nil, fmt.Errorf("write the client's /etc/hosts: %w", err)
		}
		h.Unresolved = guard.OverlayEtc()
	}
	return h, nil
}

// Redirect applies a route to the connections of the programs. It must be called before Start. The error says why this
// machine does not permit that.
func (h *Host) Redirect(route launch.Route) error { return h.guard.Redirect(route) }

// Start starts a command as the leader of a new process group, which signals from the terminal do not reach. The caller
// calls Wait.
func (h *Host) Start(c *exec.Cmd) error {
	c.Env = append(c.Environ(), noProxy(h.addresses, os.Getenv)...)
	c.WaitDelay = time.Second // a process that it started may keep its output open
	return h.guard.Start(c)
}

// Wait waits for a command to exit, and kills the rest of its process group.
func (h *Host) Wait(c *exec.Cmd) error {
	defer h.guard.Release(c)
	if err := c.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// Close kills all programs that are still running. On Linux that includes processes that have left their group.
func (h *Host) Close() { h.guard.Close() }

// noProxy returns the environment variables that exempt the services from proxies.
func noProxy(addresses map[string]string, getenv func(string) string) []string {
	direct := slices.Concat(slices.Collect(maps.Keys(addresses)), slices.Collect(maps.Values(addresses)))
	direct = append(direct, "localhost", "127.0.0.1")
	for _, name := range []string{"no_proxy", "NO_PROXY"} {
		direct = append(direct, strings.FieldsFunc(getenv(name), func(r rune) bool { return r == ',' || r == ' ' })...)
	}
	slices.Sort(direct)
	list := strings.Join(slices.Compact(direct), ",")
	if slices.Contains(direct, "*") { // most programs accept the wildcard only on its own
		list = "*"
	}
	return []string{"no_proxy=" + list, "NO_PROXY=" + list}
}

var hostsSources = regexp.MustCompile(`(?m)^hosts:[ \t]*(.*)$`)

// writeEtc writes the files that replace those in /etc for a client.
func writeEtc(dir string, addresses map[string]string) error {
	machine, _ := os.ReadFile("/etc/hosts")
	err := os.WriteFile(filepath.Join(dir, "hosts"), []byte(hosts(addresses, string(machine))), 0o644)
	// Some distributions query systemd-resolved first, which would not see the new file.
	nsswitch, _ := os.ReadFile("/etc/nsswitch.conf")
	if sources := hostsSources.FindSubmatch(nsswitch); sources != nil && !strings.HasPrefix(string(sources[1]), "files") {
		nsswitch = hostsSources.ReplaceAll(nsswitch, []byte("hosts: files $1"))
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, "nsswitch.conf"), nsswitch, 0o644))
	}
	return err
}

// hosts returns a hosts file with the services, and with the machine's entries for all other names.
func hosts(addresses map[string]string, machine string) string {
	var text strings.Builder
	taken := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		if !strings.EqualFold(name, "localhost") {
			taken[strings.ToLower(name)] = true
			fmt.Fprintln(&text, addresses[name], name)
		}
	}
	for line := range strings.Lines(machine) {
		line, _, _ = strings.Cut(line, "#")
		words := slices.DeleteFunc(strings.Fields(line), func(name string) bool { return taken[strings.ToLower(name)] })
		if len(words) > 1 {
			fmt.Fprintln(&text, strings.Join(words, " "))
		}
	}
	return text.String()
}
