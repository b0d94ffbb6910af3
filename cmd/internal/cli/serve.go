package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/serve"
)

// progressEnv is the environment variable that turns on the progress line even without a terminal.
const progressEnv = "LAB_PROGRESS"

// A serveFlags holds the flags of lab serve.
type serveFlags struct {
	store    string
	listen   string
	readOnly bool
	allow    []string
}

func (a *app) serveCommand() *cobra.Command {
	var f serveFlags
	c := &cobra.Command{
		Use:   "serve",
		Short: "Browse saved runs and start new ones in a web browser",
		Long: `serve starts a web server for the runs in a store. It lists the runs, shows the failures of
multi-seed runs and campaigns with the commands that reproduce them, and compares two runs side
by side. You can also start runs, and inject faults by hand into a cluster under load.

Every request needs the token in the printed URL. The environment variable LAB_TOKEN sets the
token. Anyone who has it can start runs on this machine, unless --read-only is given. The server
accepts only local connections, unless --listen names another address, such as :7077.

A request can start built-in nodes and databases. Any other program, program argument or image
must be named with --allow, even to replay a saved run.`,
		Example: `  lab serve
  lab serve --store /var/lib/lab --read-only --listen :7077
  lab serve --allow ./mynode --allow my-store:1`,
		Args: atMost(0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error { return a.doServe(c.Context(), f, c.Flags().Changed("store")) },
	}
	c.Flags().StringVar(&f.store, "store", defaultStore, "the `folder` whose runs are shown")
	c.Flags().StringVar(&f.listen, "listen", "127.0.0.1:7077", "the `address` to listen on; port 0 picks a free port")
	c.Flags().BoolVar(&f.readOnly, "read-only", false, "show runs, but do not allow starting any")
	c.Flags().StringArrayVar(&f.allow, "allow", nil,
		"let requests use the program, argument, image or setting of this `name`; may be given more than once")
	return c
}

func (a *app) doServe(ctx context.Context, f serveFlags, named bool) error {
	if _, err := os.Stat(f.store); err != nil && !named && !f.readOnly {
		err = os.MkdirAll(f.store, 0o777) // a new user has no runs yet
		if err != nil {
			return usage.Errorf("cannot create the store %s: %w", f.store, usage.Cause(err))
		}
	}
	build, err := buildID()
	if err != nil {
		return err
	}
	o := serve.Options{
		Store: f.store, Labs: a.readers(), Typed: a.commandLine, Again: a.commandOfSaved, Allow: withAbsolutePaths(f.allow),
	}
	if !f.readOnly {
		o.Begin = runChild
		for _, p := range runtimes {
			o.Places = append(o.Places, serve.Place{Name: p.name, Real: p.real, Start: p.start, Kind: p.kind})
		}
		o.Save = func(run *labs.Run, lab labs.Lab) (string, error) { return a.saveInteractive(f.store, build, run, lab) }
	}
	l, err := net.Listen("tcp", f.listen)
	if err != nil {
		return usage.Errorf("--listen %s: %w", f.listen, networkCause(err))
	}
	defer l.Close()
	o.Token = cmp.Or(os.Getenv("LAB_TOKEN"), rand.Text())
	s, err := serve.New(o)
	if err != nil {
		return usage.Errorf("--store %s: %w", f.store, usage.Cause(err))
	}
	defer s.Close()
	fmt.Fprintf(a.out, "serving the runs in %s: http://%s/?token=%s\n",
		f.store, publicAddress(l.Addr().(*net.TCPAddr)), url.QueryEscape(o.Token))
	server := newHTTPServer(s)
	ended := context.AfterFunc(ctx, func() { server.Close() })
	defer ended()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve: %w", err)
	}
	return nil
}

func newHTTPServer(h http.Handler) *http.Server {
	return &http.Server{
		Handler: h, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 1 << 16,
	}
}

// publicAddress returns the HOST:PORT at which a browser reaches a listener.
func publicAddress(address *net.TCPAddr) string {
	if name, err := os.Hostname(); err == nil && address.IP.IsUnspecified() {
		return net.JoinHostPort(name, fmt.Sprint(address.Port))
	}
	return address.String()
}

// withAbsolutePaths returns the names of --allow as they were typed and, for files, as the absolute paths that runs
// record.
func withAbsolutePaths(names []string) []string {
	all := slices.Clone(names)
	for _, name := range names {
		path, err := filepath.Abs(lookPath(name))
		if _, missing := os.Stat(path); err == nil && missing == nil {
			all = append(all, path)
		}
	}
	return all
}

// networkCause strips the operation and address from a network error, because the caller's message names them.
func networkCause(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err
	}
	return err
}

// runChild runs a command of this program in a child process, so that its memory is released and its crash does not
// affect the server. When ctx ends, the child is interrupted and gets some time to judge its history so far.
func runChild(ctx context.Context, args []string, out io.Writer) error {
	self, err := executable()
	if err != nil {
		return err
	}
	c := exec.CommandContext(ctx, self, args...)
	c.Env = append(os.Environ(), progressEnv+"=1")
	c.Stdout, c.Stderr = out, out
	c.WaitDelay = 20 * time.Second
	c.Cancel = func() error {
		if err := c.Process.Signal(os.Interrupt); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return c.Process.Kill() // on a system without signals
		}
		return nil
	}
	err = c.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && slices.Contains([]int{Failed, Unknown}, exit.ExitCode()) {
		return nil // a verdict, not an error
	}
	return err
}

// saveInteractive saves a run whose faults were injected by hand, with those faults as a plan. It returns the folder.
func (a *app) saveInteractive(dir, build string, run *labs.Run, lab labs.Lab) (string, error) {
	st := store.Store{Dir: dir, Build: build, Started: time.Now()}
	if err := st.Open(lab.Name); err != nil {
		return "", err
	}
	st.Command = func(uint64, ...uint64) string { return "" }
	folder, err := st.Save(run, lab)
	if err != nil {
		return "", err
	}
	if _, err := labs.SavePlan(folder, run, lab); err != nil {
		return "", err
	}
	// The command that reproduces the run names the folder, which is known only now.
	if err := st.WriteReport(folder, run, a.commandOfSaved(run, folder)); err != nil {
		return "", err
	}
	return folder, st.SetLatest(folder)
}
