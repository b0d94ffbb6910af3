package compose

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/examples"
)

// etcdClient uses the JSON gateway of etcd.
const etcdClient = `import base64, http.client, json, lab

@lab.per_node
def db(node): return http.client.HTTPConnection(node, 2379)

def text(value): return base64.b64encode(str(value).encode()).decode()

def post(node, path, **body):
    db(node).request("POST", "/v3/kv/" + path, json.dumps(body).encode())
    response = db(node).getresponse()
    reply = json.load(response)
    if response.status != 200: raise RuntimeError(reply)
    return reply

def read(node, key): return [base64.b64decode(kv["value"]) for kv in post(node, "range", key=text(key)).get("kvs", [])]
def write(node, key, value): post(node, "put", key=text(key), value=text(value))
def cas(node, key, old, new):
    return post(node, "txn", compare=[{"key": text(key), "target": "VALUE", "value": text(old)}],
                success=[{"request_put": {"key": text(key), "value": text(new)}}]).get("succeeded", False)
`

// BenchmarkPythonClientAgainstEtcd reports the operations per second that a Python client completes against the etcd
// example, without faults, when it is offered more. The target is 500.
func BenchmarkPythonClientAgainstEtcd(b *testing.B) {
	needDockerImage(b, "etcd-standin", "etcd-server")
	needPython(b)
	b.Setenv("ETCD_IMAGE", "etcd-standin")
	const length = 20 * time.Second
	s, err := Load(b.Context(), []string{folderWith(b, map[string]string{
		"compose.yaml":          string(examples.Files("etcd")["compose.yaml"]),
		"compose.override.yaml": "x-lab: {client: client.py, concurrency: 12, rate: 2000}",
		"client.py":             etcdClient,
	})}, Options{})
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	completed := 0
	for b.Loop() {
		run, err := runClient(b, s, labs.Options{Time: length, Nemesis: []string{"none"}})
		if err != nil {
			b.Fatal(err)
		}
		if run.Verdict != history.Pass {
			b.Fatalf("the verdict is %v", run.Verdict)
		}
		for _, op := range run.History.Ops {
			if op.Phase == history.Safety && op.Outcome != history.Unknown {
				completed++
			}
		}
	}
	b.ReportMetric(float64(completed)/length.Seconds()/float64(b.N), "ops/s")
}
