package docker

import (
	"fmt"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

func TestFilePortsBindToLoopbackUnlessTheyNameAnAddress(t *testing.T) {
	s := newService("db")
	s.config.Ports = []types.ServicePortConfig{
		{Target: 80, Published: "8080"}, {Target: 81}, {Target: 82, Published: "8082", HostIP: "0.0.0.0"},
	}
	c := &Compose{options: ComposeOptions{FilePorts: true}}
	o := client.ContainerCreateOptions{Config: &container.Config{}, HostConfig: &container.HostConfig{}}
	if err := c.publish(s, &o); err != nil {
		t.Fatal(err)
	}
	const want = "map[80/tcp:[{127.0.0.1 8080}] 81/tcp:[{127.0.0.1 }] 82/tcp:[{0.0.0.0 8082}]]"
	if got := fmt.Sprint(o.HostConfig.PortBindings); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
