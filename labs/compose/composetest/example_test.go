package composetest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"

	"faultlab/labs/compose/composetest"
)

// composeFile describes a key-value store of three nodes. With BUG=true in the environment it has a planted bug.
const composeFile = "../../examples/http-service/compose.yaml"

// This example is a whole test. Three clients read and write for 12 s while nodes are cut off and killed.
func TestComposeExample(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" {
		t.Skip("SKIPPED: set LAB_DOCKER=1 to run the example, which starts containers")
	}
	c := composetest.Start(t, composeFile, &composetest.Options{Set: map[string]string{"bug": os.Getenv("BUG")}})
	c.Nemesis("partition:one-node:for=5s", "kill:one")

	var clients sync.WaitGroup
	end := time.Now().Add(12 * time.Second)
	for client, node := range []string{"n1", "n2", "n3"} {
		url := "http://" + c.Addr(node, 8000) + "/kv/x"
		clients.Go(func() {
			for i := 0; time.Now().Before(end); i++ {
				op, method := composetest.Op{F: "read", Key: "x", Node: node}, "GET"
				if i%4 == 0 {
					op.F, op.Value, method = "write", i+client, "PUT" // no value is written twice
				}
				call := c.Call(client, op)
				call.End(send(method, url, op.Value))
				time.Sleep(50 * time.Millisecond)
			}
		})
	}
	clients.Wait()
	c.Check("kv")
}

// send sends a value as JSON, and returns the value of the reply.
func send(method, url string, value any) (result any, err error) {
	body, _ := json.Marshal(value)
	request, err := http.NewRequest(method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	// The transport uses no proxy and no idle connection, on which Go might repeat a request.
	client := http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("status %s", reply.Status)
	}
	err = json.NewDecoder(reply.Body).Decode(&result)
	return result, err
}
