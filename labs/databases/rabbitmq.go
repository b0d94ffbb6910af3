package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/server"
	"faultlab/nodes/wire"
)

const (
	erlang   = "/usr/lib/erlang"
	rabbit   = "/usr/lib/rabbitmq/lib/rabbitmq_server-*"
	elements = "elements" // the stream's name
	talksAt  = "25672"    // the port for traffic between nodes
)

// Rabbitmq returns the lab of RabbitMQ's streams: a set on three servers, whose elements are the messages of one stream.
func Rabbitmq() labs.Lab {
	return database{
		name:     "rabbitmq",
		about:    "the installed RabbitMQ: a grow-only set, stored as a stream with three replicas",
		workload: maelstrom.GSet(), nodes: 3,
		server: nodes.Server{
			Program: erlang + "/erts-*/bin/erlexec", Package: "rabbitmq-server", Needs: []string{erlang, rabbit, "/bin/sh"},
			New: func(map[string]string) nodes.Adapter { return &broker{address: "127.0.0.1:5672"} },
		},
		faults: []string{"partition", "kill", "pause", "slow"},
		promises: func(of map[string]labs.Guarantee, _ map[string]string) []labs.Guarantee {
			faults := []string{"partition", "slow", "loss", "reorder", "pause", "kill", "lost-reply", "clog", "client-crash", "disk:slow"}
			return []labs.Guarantee{
				under(of["S1"], "Every confirmed message is in the stream exactly once, and the stream holds no message that no client sent.", faults...),
				under(of["S2"], "", faults...),
				under(of["R1"], "", faults...),
			}
		},
	}.lab()
}

// A broker is the adapter of RabbitMQ. It talks AMQP to the local server, which forwards requests to the leader.
type broker struct {
	address string
	at      nodes.Place

	mu   sync.Mutex
	conn *amqp.Connection
	last uint64 // number of the last end mark that a read published
}

// findRabbit returns the folder of Erlang's emulator (ROOT/erts-VERSION/bin) and RabbitMQ's home folder.
func findRabbit() (emulator, home string, err error) {
	const erlexec, plugin = "/erts-*/bin/erlexec", "/plugins/rabbit-*"
	emulator = newest(filepath.Dir(installedIn("erl"))+erlexec, erlang+erlexec, "/usr/lib64/erlang"+erlexec,
		"/usr/local/lib/erlang"+erlexec, "/opt/*/lib/erlang"+erlexec)
	home = newest(filepath.Dir(installedIn("rabbitmq-server"))+plugin, rabbit+plugin, "/opt/rabbitmq*"+plugin,
		"/opt/*/rabbitmq"+plugin)
	switch {
	case home == "":
		return "", "", errors.New("RabbitMQ (plugins/rabbit-VERSION) is neither beside rabbitmq-server in PATH nor in a usual folder")
	case emulator == "":
		return "", "", errors.New("the runtime of Erlang (erts-VERSION) is neither beside erl in PATH nor in a usual folder")
	}
	return filepath.Dir(emulator), filepath.Dir(filepath.Dir(home)), nil
}

// Prepare checks that the image has RabbitMQ and Erlang.
func (*broker) Prepare(context.Context) error {
	_, _, err := findRabbit()
	return err
}

func (b *broker) Start(at nodes.Place) (*exec.Cmd, error) {
	b.at = at
	data, _, err := server.Data(at, "rabbitmq")
	if err != nil {
		return nil, err
	}
	emulator, installed, err := findRabbit()
	if err != nil {
		return nil, err
	}
	name := func(id nodes.ID) string { return "rabbit@" + at.Hosts[id] }
	config := "listeners.tcp.default = 5672\nlog.console = true\nlog.file = false\ncluster_formation.peer_discovery_backend = classic_config\n"
	for i, id := range at.Members {
		config += fmt.Sprintf("cluster_formation.classic_config.nodes.%d = %s\n", i+1, name(id))
	}
	const home = "/tmp"
	err = cmp.Or(
		os.WriteFile(home+"/rabbitmq.conf", []byte(config), 0o600),
		os.WriteFile(home+"/plugins", []byte("[].\n"), 0o600),
		os.WriteFile(home+"/.erlang.cookie", []byte("LAB"), 0o600))
	if err != nil {
		return nil, err
	}
	env := append(os.Environ(), "ROOTDIR="+filepath.Dir(filepath.Dir(emulator)), "BINDIR="+emulator, "EMU=beam", "PROGNAME=erl", "HOME="+home, "ERL_LIBS="+installed+"/plugins", "SYS_PREFIX=",
		"RABBITMQ_HOME="+installed, "RABBITMQ_PLUGINS_DIR="+installed+"/plugins", "RABBITMQ_ENABLED_PLUGINS_FILE="+home+"/plugins",
		"RABBITMQ_NODENAME="+name(at.ID), "RABBITMQ_USE_LONGNAME=true", "RABBITMQ_MNESIA_BASE="+data, "RABBITMQ_LOGS=-", "RABBITMQ_LOG_BASE="+home, "RABBITMQ_CONFIG_FILE="+home+"/rabbitmq")
	names := exec.Command(emulator+"/epmd", "-daemon") // other nodes look up the port there
	names.Env = env
	if err := names.Run(); err != nil {
		return nil, fmt.Errorf("start epmd: %w", err)
	}
	cmd := exec.Command(emulator+"/erlexec", "-noinput", "-boot", "start_sasl", "-s", "rabbit", "boot", "+W", "w", "+sbwt", "none",
		"-syslog", "logger", "[]", "-syslog", "syslog_error_logger", "false", "-kernel", "prevent_overlapping_partitions", "false",
		"-kernel", "inet_dist_listen_min", talksAt, "-kernel", "inet_dist_listen_max", talksAt)
	cmd.Env = env
	return cmd, nil
}

// channel opens a new channel. Channels are not reused, because the first error closes one.
func (b *broker) channel() (*amqp.Channel, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.conn == nil || b.conn.IsClosed() {
		conn, err := amqp.DialConfig("amqp://guest:guest@"+b.address+"/", amqp.Config{Dial: amqp.DefaultDial(time.Second), Heartbeat: 5 * time.Second})
		if err != nil {
			return nil, err
		}
		b.conn = conn
	}
	return b.conn.Channel()
}

// Ready fails until all servers listen, because a stream gets no replicas on servers that join later. It then declares the
// stream.
func (b *broker) Ready(ctx context.Context) error {
	for _, id := range b.at.Members {
		there, err := new(net.Dialer).DialContext(ctx, "tcp", b.at.At(id, "5672"))
		if err != nil {
			return err
		}
		there.Close()
	}
	c, err := b.channel()
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.QueueDeclare(elements, true, false, false, false, amqp.Table{"x-queue-type": "stream", "x-initial-cluster-size": 3})
	return err
}

func (b *broker) Do(ctx context.Context, request any) (any, error) {
	c, err := b.channel()
	if err != nil {
		return outcome(nil, noEffect{err})
	}
	defer c.Close()
	switch in := request.(type) {
	case maelstrom.Add:
		return outcome(maelstrom.AddOK{}, publish(ctx, c, string(in.Element)))
	case maelstrom.Read:
		all, err := b.read(ctx, c)
		if err != nil {
			return outcome(nil, noEffect{err}) // a read adds no element
		}
		return maelstrom.ReadOK{Value: maelstrom.JSON("[" + strings.Join(all, ",") + "]")}, nil
	}
	return wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("a stream has nothing like %T", request)}, nil
}

// publish returns nil once the message has been routed to the stream and confirmed. The channel must be new.
func publish(ctx context.Context, c *amqp.Channel, text string) error {
	if err := c.Confirm(false); err != nil {
		return noEffect{err}
	}
	returned := c.NotifyReturn(make(chan amqp.Return, 1))
	sent, err := c.PublishWithDeferredConfirmWithContext(ctx, "", elements, true, false, amqp.Publishing{DeliveryMode: amqp.Persistent, Body: []byte(text)})
	if err != nil {
		return err
	}
	switch ok, err := sent.WaitContext(ctx); {
	case err != nil:
		return err
	case !ok:
		return errors.New("the server did not confirm it") // the message may still be in the stream
	}
	// The server also confirms a message that it could not route, but it returns that message first.
	select {
	case r, open := <-returned:
		if open {
			return noEffect{fmt.Errorf("the server returned the message: %s (%d)", r.ReplyText, r.ReplyCode)}
		}
	default:
	}
	return nil
}

// read reads the whole stream. A stream does not signal its end, so read first publishes a mark and stops there.
func (b *broker) read(ctx context.Context, c *amqp.Channel) (all []string, err error) {
	b.mu.Lock()
	b.last++
	mark := fmt.Sprintf("mark %d of %d", b.last, time.Now().UnixNano())
	b.mu.Unlock()
	if err := publish(ctx, c, mark); err != nil {
		return nil, err
	}
	if err := c.Qos(1000, 0, false); err != nil {
		return nil, err
	}
	messages, err := c.ConsumeWithContext(ctx, elements, "", false, false, false, false, amqp.Table{"x-stream-offset": "first"})
	if err != nil {
		return nil, err
	}
	for m := range messages {
		text := string(m.Body)
		if text == mark {
			return all, nil
		}
		if !strings.HasPrefix(text, "mark ") {
			all = append(all, text)
		}
		if err := m.Ack(false); err != nil {
			return nil, err
		}
	}
	return nil, cmp.Or(ctx.Err(), errors.New("the stream ended early"))
}
