//go:build linux

package sizetest

import (
	"fmt"
	"io"
	"log"
	"net/http"
	_ "net/http/pprof" // registers its handlers
	"os"

	"faultlab/nodes"
)

// pprofVariable names the environment variable that holds the address at which a node serves its profiles.
const pprofVariable = "SIZETEST_PPROF"

func serveProfiles() {
	if address := os.Getenv(pprofVariable); address != "" {
		log.Fatal(http.ListenAndServe(address, nil))
	}
}

// Profile saves a node's profile for "go tool pprof". kind is a path of net/http/pprof, such as "heap?gc=1" or
// "profile?seconds=5". The call blocks while the node samples its CPU.
func (c *Cluster) Profile(id nodes.ID, kind, file string) error {
	reply, err := http.Get("http://" + c.nodes[id].pprofAddress + "/debug/pprof/" + kind)
	if err != nil {
		return err
	}
	defer reply.Body.Close()
	profile, err := io.ReadAll(reply.Body)
	if err != nil {
		return err
	}
	if reply.StatusCode != http.StatusOK {
		return fmt.Errorf("get profile %s of %s: %s", kind, id, profile)
	}
	return os.WriteFile(file, profile, 0o644)
}
