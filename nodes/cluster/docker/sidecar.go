package docker

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/pflag"

	"faultlab/internal/tracetext"
	"faultlab/internal/unsynced"
	"faultlab/nodes/cluster/docker/internal/holder"
	"faultlab/nodes/cluster/docker/internal/powerfs"
	"faultlab/nodes/cluster/host"
)

// sidecar is the command node-net: a sidecar that takes its requests over TCP, as in docker/compose.yaml.
func sidecar(ctx context.Context, args []string) error {
	flags := pflag.NewFlagSet(sidecarCommand, pflag.ContinueOnError)
	listen := flags.String("listen", fmt.Sprintf(":%d", holder.Port), "the address to listen on")
	data := flags.String("data", "/data", "the node's data folder")
	unmount := flags.Bool("unmount", false, "unmount the disk that a killed sidecar left behind, and exit")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	if *unmount {
		return errors.Join(powerfs.Unmount(*data), powerfs.Unmount(sinkPath))
	}
	return holder.Serve(ctx, *listen, *data, plainDisk)
}

// plainDisk holds the disk operations that a sidecar applies to the files of a built-in node.
var plainDisk = holder.Disk{Tear: host.Tear, Wipe: host.Wipe, Damage: host.Spoil, Save: host.Save}

// poweredDisk returns the disk operations that a sidecar applies to the files of an external program. Each operation is
// logged to out.
func poweredDisk(f *powerfs.FS, out io.Writer) holder.Disk {
	logged := func(damage func(string, uint64) (string, error)) func(string, string, uint64) error {
		return func(_, kind string, seed uint64) error {
			did, err := damage(kind, seed)
			if err == nil {
				fmt.Fprintf(out, "%s: %s\n", kind, did)
			}
			return err
		}
	}
	return holder.Disk{
		Tear: func(_ string, seed uint64) error {
			all, err := f.Lose(unsynced.Random(seed))
			fmt.Fprintf(out, "%schanges to %d files or directory entries were lost\n", tracetext.PowerLossNote, len(all))
			for _, l := range all {
				fmt.Fprintf(out, "%s%s\n", tracetext.PowerLossNote, l)
			}
			return err
		},
		Damage:       logged(f.Damage),
		DamageByFile: logged(f.DamageByFile),
		Save:         func(string) error { return f.Settle() },
		Ail:          f.Ail,

		NoSyncfs: !f.SeesSyncfs(),
	}
}
