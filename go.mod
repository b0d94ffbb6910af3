module faultlab

go 1.27.0

require (
	github.com/anishathalye/porcupine v1.3.1 // draws a failure of linearizability, races long searches, and checks checker/linear in tests
	github.com/beevik/etree v1.8.1 // parses the XML of identity's SAML responses, in the form that goxmldsig verifies
	github.com/cloudflare/circl v1.7.0 // Prio3 for private-analytics, and HPKE with caller-supplied randomness
	github.com/cockroachdb/datadriven v1.0.3 // reads and regenerates the test scripts of nodes/nodestest
	github.com/compose-spec/compose-go/v2 v2.18.0 // reads compose files as docker compose does
	github.com/containerd/errdefs v1.0.0 // classifies the Docker client's errors, such as not found
	github.com/coreos/go-oidc/v3 v3.22.0 // in tests, an independent verifier of identity's ID tokens
	github.com/cpuguy83/dockercfg v0.3.2 // the logins of docker login, for pulls
	github.com/crewjam/saml v0.6.5 // in tests, an independent verifier of identity's SAML responses
	github.com/distribution/reference v0.7.0 // validates the name in --image without contacting Docker
	github.com/docker/go-units v0.5.0 // sizes as people write them: 512MiB, 2GiB
	github.com/florianl/go-nfqueue/v2 v2.1.0 // delays packets one by one where the kernel has no netem
	github.com/fxamacker/cbor/v2 v2.10.0 // snapshots of the store: compact, and the same value gives the same bytes
	github.com/go-jose/go-jose/v4 v4.1.9 // identity's tokens: signed JSON, with keys of Ed25519
	github.com/gomodule/redigo v1.9.3 // the Redis adapter's client: it never retries, and compiles much faster than go-redis
	github.com/google/btree v1.1.3 // ordered maps of the designs; a snapshot clones one in constant time
	github.com/google/go-containerregistry v0.22.1 // reads image archives, and pulls images for the simulator without Docker
	github.com/google/nftables v0.4.0 // cuts and loses packets in a node's network namespace
	github.com/hanwen/go-fuse/v2 v2.12.1 // nodes/cluster/docker/internal/powerfs, a disk that can lose power under any program
	github.com/hashicorp/golang-lru/v2 v2.0.7 // the baseline cache in cdn's figures
	github.com/hashicorp/memberlist v0.7.0 // gossip among real nodes, a hint for nodes.Watcher
	github.com/jackc/pgx/v5 v5.14.1 // the PostgreSQL adapter's client; its package pgconn never retries
	github.com/landlock-lsm/go-landlock v0.11.3 // confines untrusted programs to their own files
	github.com/mattn/go-shellwords v1.0.17 // splits commands, also for compose-go; held at the release of Docker Compose 5.8.1, which reads "a \<newline> b" as three words, where v1.0.19 reads two
	github.com/moby/buildkit v0.35.2 // parses the Dockerfile of a simulated Go service, and expands its variables
	github.com/moby/go-archive v0.3.3 // build contexts and copies of volumes, with owners and links as Docker keeps them
	github.com/moby/moby/api v1.57.1 // the types of the engine's client
	github.com/moby/moby/client v0.6.4 // Docker calls that testcontainers-go lacks: pause, signals, volumes, labels
	github.com/moby/patternmatcher v0.6.1 // reads .dockerignore
	github.com/nats-io/jwt/v2 v2.9.1 // issues NATS credentials in tests; held, because v2.10.0 needs nkeys v1
	github.com/nats-io/nats-server/v2 v2.15.4 // the embedded server of lab nats, and the baseline in the queue's benchmark
	github.com/nats-io/nats.go v1.56.0 // hands out the seeds of campaigns over JetStream
	github.com/nats-io/nkeys v0.5.1 // the keys of those credentials; held, because nats-server v2.15.4 calls CreatePairWithAlg, which v1.0.0 has removed
	github.com/ncruces/go-sqlite3 v0.39.1 // the lakehouse's SQL engine, and the oracle for its query results
	github.com/opencontainers/image-spec v1.1.1 // names the platform of a pull or a build
	github.com/parquet-go/parquet-go v0.34.3 // the files in which the lakehouse keeps rows
	github.com/rabbitmq/amqp091-go v1.17.0 // the RabbitMQ adapter's client
	github.com/russellhaering/goxmldsig v1.6.2 // signatures in XML, with a clock that can be set
	github.com/santhosh-tekuri/jsonschema/v6 v6.0.3 // tests validate the generated schemas of protocols
	github.com/shirou/gopsutil/v4 v4.26.12 // the machine's CPU utilization in lab scale; testcontainers-go needs it too
	github.com/sirupsen/logrus v1.10.3 // the logger of compose-go, which is silenced while a compose file is read
	github.com/spf13/cobra v1.10.2 // commands, help and shell completion
	github.com/spf13/pflag v1.1.0 // cobra's flags, imported for its error types
	github.com/testcontainers/testcontainers-go v0.45.0 // makes containers
	github.com/tetratelabs/wazero v1.12.0 // runs programs compiled to WebAssembly as nodes of the simulator
	github.com/vishvananda/netlink v1.3.1 // delays packets by netem where the kernel has it
	go.etcd.io/etcd/api/v3 v3.7.5 // etcd's gRPC stub and its typed errors, which tell a rejected request from an unknown outcome
	go.etcd.io/etcd/client/v3 v3.7.5 // the etcd adapter's client
	go.etcd.io/raft/v3 v3.6.0 // Raft without input or output of its own; held, because v3.7.0 allocates each field of a message, and three seeds with partitions then take 17% more CPU time for queue, 12% for multi-master and 10% for settlement
	go.starlark.net v0.0.0-20261021141710-4f4267fb140d // users' models, and the programs that rollout ships: the same input gives the same result, in bounded steps
	go.yaml.in/yaml/v4 v4.0.0 // all YAML, with the line and column of each error; compose-go uses it too
	golang.org/x/mod v0.44.0 // sumdb/tlog, the Merkle tree of the ledger's nodes; it also checks checker/merkle in tests; modfile reads students' go.mod
	golang.org/x/net v0.65.0 // dns/dnsmessage, the wire format of the simulator's DNS server
	golang.org/x/sys v0.51.0 // TCP_USER_TIMEOUT, the lock on a data folder, whether a process still lives
	golang.org/x/term v0.49.0 // whether output is a terminal, and how wide
	golang.org/x/text v0.45.0 // files in UTF-16, as PowerShell writes them; the spellings of students' names
	golang.org/x/tools v0.54.0 // go/packages, which reads the code to mutate
	gonum.org/v1/gonum v0.18.0 // in tests, the distributions that tell how often an experiment of the recommender is decided wrongly
	google.golang.org/grpc v1.86.0 // the etcd adapter's connection, without the retry interceptor of clientv3
	google.golang.org/protobuf v1.36.12 // protowire, for a BuildKit session and for the payloads in traces
)

require (
	code.dny.dev/ssrf v0.3.0 // indirect
	dario.cat/mergo v1.1.0 // indirect
	github.com/Azure/go-ansiterm v0.0.0-20261013165250-51075c6ea6bc // indirect
	github.com/BurntSushi/toml v1.6.0 // indirect
	github.com/Microsoft/go-winio v0.6.4 // indirect
	github.com/andybalholm/brotli v1.4.0 // indirect
	github.com/antithesishq/antithesis-sdk-go v0.9.0-default-no-op // indirect; v0.9.0 with the assertions of nats-server turned off
	github.com/cenkalti/backoff/v4 v4.3.0 // indirect
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/containerd/errdefs/pkg v0.3.0 // indirect
	github.com/containerd/log v0.2.0 // indirect
	github.com/containerd/platforms v1.0.0-rc.5 // indirect
	github.com/containerd/typeurl/v2 v2.3.0 // indirect
	github.com/coreos/go-semver v0.3.1 // indirect
	github.com/coreos/go-systemd/v22 v22.8.0 // indirect
	github.com/docker/cli v29.10.2+incompatible // indirect
	github.com/docker/docker-credential-helpers v0.9.14 // indirect
	github.com/docker/go-connections v0.8.2 // indirect
	github.com/ebitengine/purego v0.11.3 // indirect
	github.com/felixge/httpsnoop v1.1.0 // indirect
	github.com/go-logr/logr v1.4.4 // indirect
	github.com/go-logr/stdr v1.2.2 // indirect
	github.com/go-ole/go-ole v1.3.0 // indirect
	github.com/go-viper/mapstructure/v2 v2.6.0 // indirect
	github.com/gogo/protobuf v1.3.2 // indirect
	github.com/golang/protobuf v1.5.4 // indirect
	github.com/google/go-cmp v0.7.0 // indirect
	github.com/google/go-tpm v0.9.8 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/grpc-ecosystem/grpc-gateway/v2 v2.35.0 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-metrics v0.7.0 // indirect
	github.com/hashicorp/go-msgpack/v2 v2.1.5 // indirect
	github.com/hashicorp/go-multierror v1.1.1 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/inconshreveable/mousetrap v1.1.0 // indirect
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/jonboulle/clockwork v0.5.0 // indirect
	github.com/klauspost/compress v1.21.1 // indirect
	github.com/lufia/plan9stats v0.0.0-20261101121723-be84dd9509a0 // indirect
	github.com/magiconair/properties v1.19.0 // indirect
	github.com/mdlayher/netlink v1.11.2 // indirect
	github.com/mdlayher/socket v0.8.0 // indirect
	github.com/miekg/dns v1.1.76 // indirect
	github.com/minio/highwayhash v1.0.4 // indirect
	github.com/moby/docker-image-spec v1.3.1 // indirect
	github.com/moby/sys/sequential v0.8.0 // indirect
	github.com/moby/sys/user v0.5.1 // indirect
	github.com/moby/sys/userns v0.2.1 // indirect
	github.com/moby/term v0.5.2 // indirect
	github.com/nats-io/nuid v1.0.1 // indirect
	github.com/ncruces/go-sqlite3-wasm/v6 v6.9.35500 // indirect
	github.com/ncruces/julianday v1.0.0 // indirect
	github.com/opencontainers/go-digest v1.0.0 // indirect
	github.com/parquet-go/bitpack v1.1.1 // indirect
	github.com/parquet-go/jsonlite v1.5.7 // indirect
	github.com/pierrec/lz4/v4 v4.2.1 // indirect
	github.com/pkg/errors v0.9.1 // indirect
	github.com/planetscale/vtprotobuf v0.6.2 // indirect
	github.com/pmezard/go-difflib v1.0.0 // indirect
	github.com/power-devops/perfstat v0.0.0-20260916203055-22a1a467d9f0 // indirect
	github.com/sean-/seed v0.0.0-20170313163322-e2103e2c3529 // indirect
	github.com/stretchr/testify v1.12.1 // indirect
	github.com/tklauser/go-sysconf v0.4.0 // indirect
	github.com/tklauser/numcpus v0.12.0 // indirect
	github.com/twpayne/go-geom v1.7.0 // indirect
	github.com/vishvananda/netns v0.0.5 // indirect
	github.com/x448/float16 v0.8.4 // indirect
	github.com/xhit/go-str2duration/v2 v2.2.0 // indirect
	github.com/yusufpapurcu/wmi v1.2.4 // indirect
	go.etcd.io/etcd/client/pkg/v3 v3.7.5 // indirect
	go.opentelemetry.io/auto/sdk v1.2.2 // indirect
	go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp v0.73.0 // indirect
	go.opentelemetry.io/otel v1.48.0 // indirect
	go.opentelemetry.io/otel/log v1.48.0 // indirect
	go.opentelemetry.io/otel/metric v1.48.0 // indirect
	go.opentelemetry.io/otel/trace v1.48.0 // indirect
	go.uber.org/multierr v1.11.0 // indirect
	go.uber.org/zap v1.28.0 // indirect
	go.yaml.in/yaml/v3 v3.0.6 // indirect
	golang.org/x/crypto v0.62.0 // indirect
	golang.org/x/exp/typeparams v0.0.0-20261113113407-e3970619a1a4 // indirect
	golang.org/x/oauth2 v0.38.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
	golang.org/x/time v0.16.0 // indirect
	google.golang.org/genproto/googleapis/api v0.0.0-20261221170044-6871568f69e5 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20261221170044-6871568f69e5 // indirect
	honnef.co/go/tools v0.8.2 // indirect
	kernel.org/pub/linux/libs/security/libcap/psx v1.2.78 // indirect
)

tool (
	faultlab/cmd/mutants
	honnef.co/go/tools/cmd/staticcheck
)
