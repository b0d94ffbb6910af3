package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/host"
	"faultlab/nodes/powerfs"
)

// sidecar is the command node-net. It runs in the container beside a node, owns the node's network and disk, and injects
// the faults that the lab requests.
func sidecar(ctx context.Context, args []string, out io.Writer) error {
	flags := pflag.NewFlagSet(sidecarCommand, pflag.ContinueOnError)
	listen := flags.String("listen", fmt.Sprintf(":%d", holder.Port), "the address to listen on")
	data := flags.String("data", "/data", "the node's data folder")
	open := flags.Bool("open", false, "let the node write its data as any user")
	power := flags.Bool("power", false, "like -open, and mount a disk that can lose power on the data folder")
	model := flags.String("disk-model", "", "the crash-consistency model of that disk: ext4 or strict")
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
	disk := plainDisk
	if *power {
		if err := os.MkdirAll(*data, 0o777); err != nil {
			return err
		}
		clearUmask()
		f, err := powerfs.MountModel(filepath.Join(filepath.Dir(*data), "back"), *data, *model)
		if err == nil {
			defer f.Close()
			disk = poweredDisk(f, out)
		} else {
			disk = holder.Disk{Wipe: host.Wipe, NoPower: err.Error()}
		}
	}
	if *open || *power {
		if err := os.Chmod(*data, 0o777); err != nil {
			return err
		}
	}
	return holder.Serve(ctx, *listen, *data, disk)
}

// plainDisk holds the disk operations that a sidecar applies to the files of a built-in node.
var plainDisk = holder.Disk{Tear: host.Tear, Wipe: host.Wipe, Damage: host.Spoil, Save: host.Save}

// poweredDisk returns the disk operations that a sidecar applies to the files of an external program. Each operation is
// logged to out.
func poweredDisk(f *powerfs.FS, out io.Writer) holder.Disk {
	return holder.Disk{
		Tear: func(_ string, seed uint64) error {
			draw := rand.New(rand.NewPCG(seed, 1))
			if draw.IntN(2) == 0 {
				draw = nil // half the time nothing unsynced has reached the disk
			}
			all, err := f.Lose(draw)
			fmt.Fprintf(out, "power loss: changes to %d files or directory entries were lost\n", len(all))
			for _, l := range all {
				fmt.Fprintf(out, "power loss: %s\n", l)
			}
			return err
		},
		Wipe: func(string) error { return f.Wipe() },
		Damage: func(_, kind string, seed uint64) error {
			did, err := f.Damage(kind, seed)
			if err == nil {
				fmt.Fprintf(out, "%s: %s\n", kind, did)
			}
			return err
		},
		Save: func(string) error { return f.Settle() },
		Ail:  f.Ail,

		NoSyncfs: !f.SeesSyncfs(),
	}
}
