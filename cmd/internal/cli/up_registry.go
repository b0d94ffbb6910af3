package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"faultlab/cmd/internal/usage"
)

// A registration records the address of a running "lab up", for control commands such as "lab fault". It is stored in a
// file that only its owner can read.
type registration struct {
	Name    string `json:"name"` // of the lab
	PID     int    `json:"pid"`
	Dir     string `json:"dir"`     // the working directory
	Address string `json:"address"` // HOST:PORT
	Token   string `json:"token"`

	path string // of the file; "" if the user gave the address
}

// registry returns the folder of this user's registrations.
func registry() (string, error) {
	cache, err := os.UserCacheDir()
	return filepath.Join(cache, "faultlab", "up"), err
}

// registerCluster writes the registration of this process. remove is never nil, and may be called more than once.
func registerCluster(name string, address *net.TCPAddr, token string) (remove func(), err error) {
	remove = func() {}
	r := registration{Name: name, PID: os.Getpid(), Address: address.String(), Token: token}
	if address.IP.IsUnspecified() {
		r.Address = net.JoinHostPort("127.0.0.1", strconv.Itoa(address.Port))
	}
	r.Dir, _ = os.Getwd() // without it, the cluster is only not preferred to others
	dir, err := registry()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return remove, err
	}
	file, err := os.CreateTemp(dir, "") // mode 0600
	if err != nil {
		return remove, err
	}
	path := file.Name() + ".json"
	if err := errors.Join(json.NewEncoder(file).Encode(r), file.Close(), os.Rename(file.Name(), path)); err != nil {
		os.Remove(file.Name())
		os.Remove(path)
		return remove, err
	}
	return func() { os.Remove(path) }, nil
}

// registrations returns this user's running clusters. It removes the files of processes that were killed.
func registrations() (all []registration) {
	dir, err := registry()
	if err != nil {
		return nil
	}
	files, _ := os.ReadDir(dir)
	for _, file := range files {
		r := registration{path: filepath.Join(dir, file.Name())}
		text, err := os.ReadFile(r.path)
		if err != nil || filepath.Ext(r.path) != ".json" || json.Unmarshal(text, &r) != nil {
			continue
		}
		if p, err := os.FindProcess(r.PID); err != nil || errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone) {
			os.Remove(r.path)
			continue
		}
		all = append(all, r)
	}
	return all
}

// errNoCluster is returned when a command needs a running "lab up" and finds none.
var errNoCluster = errors.New("no cluster is up: start one with lab up compose.yaml or lab up LAB")

// findCluster returns the cluster that the value of --cluster selects. Without a value, that is the only cluster, or
// the only one that was started in the working directory.
func findCluster(selector string) (registration, error) {
	if strings.Contains(selector, "://") {
		u, err := url.Parse(selector)
		if err != nil || u.Scheme != "http" || u.Query().Get("token") == "" {
			return registration{}, usage.Errorf("--cluster: give the whole address that lab up printed, with its token")
		}
		return registration{Address: u.Host, Token: u.Query().Get("token")}, nil
	}
	all := registrations()
	if len(all) == 0 {
		return registration{}, &statusError{Usage, errNoCluster}
	}
	here, _ := os.Getwd()
	chosen := slices.DeleteFunc(slices.Clone(all), func(r registration) bool {
		if selector == "" {
			return len(all) > 1 && r.Dir != here
		}
		return !slices.Contains([]string{r.Name, strings.TrimPrefix(r.Name, "compose-"), strconv.Itoa(r.PID)}, selector)
	})
	if len(chosen) == 1 {
		return chosen[0], nil
	}
	var list strings.Builder
	for _, r := range all {
		fmt.Fprintf(&list, "\n  %s, process %d, in %s", r.Name, r.PID, r.Dir)
	}
	if selector != "" && len(chosen) == 0 {
		return registration{}, usage.Errorf("--cluster %s: %w; these have other names:%s", selector, errNoCluster, &list)
	}
	return registration{}, usage.Errorf("several clusters are up; give --cluster with a name or a process id:%s", &list)
}
