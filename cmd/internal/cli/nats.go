package cli

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/spf13/cobra"

	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs/tools/campaign"
)

func (a *app) natsCommand() *cobra.Command {
	listen, dir, token := "", "", ""
	c := &cobra.Command{
		Use:   "nats",
		Short: "Run a NATS server for campaigns",
		Long: `nats runs a NATS server with JetStream, which connects lab run --workers to lab worker. Any
other NATS server with JetStream also works. The server runs until it is interrupted, and keeps
its state across restarts.`,
		Example: `  lab nats
  lab nats --listen 0.0.0.0:4222 --token SECRET`,
		Args: atMost(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			host, port, err := net.SplitHostPort(listen)
			free, wrong := strconv.ParseUint(port, 10, 16)
			number := int(free)
			if number == 0 { // any free port
				number = server.RANDOM_PORT
			}
			if err != nil || wrong != nil {
				return usage.Errorf("--listen %s: expected an address such as 127.0.0.1:4222", listen)
			}
			if !c.Flags().Changed("dir") {
				dir = defaultNATSDir()
			}
			if err := os.MkdirAll(dir, 0o777); err != nil {
				return usage.Errorf("--dir %s: %w", dir, usage.Cause(err))
			}
			o := &server.Options{
				ServerName: "lab", Host: host, Port: number, JetStream: true, StoreDir: dir, Authorization: token,
				NoSigs: true, DisableJetStreamBanner: true,
				JetStreamLimits: server.JSLimitOpts{DefaultMaxConsumers: -1}, // each build of the workers leaves a consumer
			}
			s, err := server.NewServer(o)
			if err != nil {
				return usage.Errorf("cannot create the NATS server: %w", err)
			}
			go s.Start()
			defer func() {
				s.Shutdown()
				s.WaitForShutdown()
			}()
			if !s.ReadyForConnections(10*time.Second) || !s.JetStreamEnabled() {
				return &statusError{
					Cannot, fmt.Errorf("cannot start a NATS server on %s with its files in %s: "+
						"is another one already running?", listen, dir),
				}
			}
			if warning := openWarning(s.Addr(), token); warning != "" {
				fmt.Fprintf(a.err, "lab: warning: %s\n", warning)
			}
			fmt.Fprintf(a.out, "NATS server listening at nats://%s\n", s.Addr())
			<-c.Context().Done()
			return nil
		},
	}
	c.Flags().StringVar(&listen, "listen", "127.0.0.1:4222", "the `address` to listen on")
	c.Flags().StringVar(&dir, "dir", filepath.Join(defaultStore, natsFolder), "the `folder` for the server's files")
	c.Flags().StringVar(&token, "token", "", "require clients to connect as nats://`TOKEN`@HOST:4222; "+
		"without a token, anyone who can reach the address can use the server")
	return c
}

// natsFolder is the folder in the results directory that has the server's files.
const natsFolder = ".nats"

// defaultNATSDir returns the server's folder in the default results directory; see [store.Default]. A folder in which an
// earlier version has kept the server's state stays in use.
func defaultNATSDir() string {
	usual := filepath.Join(store.UsualDir, natsFolder)
	if _, err := os.Stat(usual); err == nil {
		return usual
	}
	return filepath.Join(store.Default(), natsFolder)
}

// credentialFlags adds the flags with which a client of a NATS server authenticates.
func credentialFlags(c *cobra.Command, cr *campaign.Credentials) {
	c.Flags().StringVar(&cr.File, "nats-creds", "", "a NATS credentials `file`, with a user's JWT and seed")
	c.Flags().StringVar(&cr.Cert, "nats-cert", "", "a PEM `file` with the client certificate for the NATS server")
	c.Flags().StringVar(&cr.Key, "nats-key", "", "a PEM `file` with the key of --nats-cert (default: the same file)")
	c.Flags().StringVar(&cr.CA, "nats-ca", "",
		"a PEM `file` with the authority of the NATS server's certificate (default: those of the system)")
}

// openWarning returns a warning if other machines can use a server at this address without a token, and otherwise "".
func openWarning(address net.Addr, token string) string {
	if tcp, ok := address.(*net.TCPAddr); token != "" || ok && tcp.IP.IsLoopback() {
		return ""
	}
	return fmt.Sprintf("%s is open to other machines without a token. Anyone who can connect can read and forge "+
		"results, and send work to your workers. Set --token.", address)
}
