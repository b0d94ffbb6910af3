package crashtest

import (
	"testing"
)

// setup is the script that runs before each rule. It creates a durable file "a" and a durable directory "d".
const setup = "mkdir d; append a old; fsync a; fsync ."

// rules lists test scripts, each with the files expected in both modes after a power loss drops all changes that are
// not durable.
var rules = []struct{ name, script, ext4, strict string }{
	{"an unsynced append is lost", "append a +", "a=old d/", "a=old d/"},
	{"an unsynced overwrite is lost", "overwrite a new", "a=old d/", "a=old d/"},
	{"an unsynced truncation is lost", "truncate a 1", "a=old d/", "a=old d/"},
	{"an unsynced extension is lost", "truncate a 9", "a=old d/", "a=old d/"},
	{"fsync keeps writes", "overwrite a N; append a +; fsync a; append a -", "a=Nld+ d/", "a=Nld+ d/"},
	{"fsync keeps a truncation", "truncate a 1; append a +; fsync a", "a=o+ d/", "a=o+ d/"},
	{"only ext4 journals an extension", "truncate a 4; mkdir e; fsync .", "a=old\x00 d/ e/", "a=old d/ e/"},
	{"a truncation flushes nothing", "append b xyz; truncate b 2; fsync .", "a=old b=\x00\x00 d/", "a=old b= d/"},
	{"O_SYNC keeps a write", "append-sync a +", "a=old+ d/", "a=old+ d/"},
	{"fsync of another file keeps no data", "append a +; append b x; fsync b", "a=old b=x d/", "a=old d/"},
	{"fsync of the directory keeps no data", "append a +; append b x; fsync .", "a=old b= d/", "a=old b= d/"},

	{"an unsynced new file is lost", "append b x", "a=old d/", "a=old d/"},
	{"only ext4 keeps the entry of a synced file", "append b x; fsync b", "a=old b=x d/", "a=old d/"},
	{"only ext4 keeps the entry of an O_SYNC file", "append-sync b x", "a=old b=x d/", "a=old d/"},
	{"two fsyncs keep a new file", "append b x; fsync b; fsync .", "a=old b=x d/", "a=old b=x d/"},
	{"the parent does not stand in for a directory", "append d/b x; fsync d/b; fsync .", "a=old d/ d/b=x", "a=old d/"},
	{"a new directory needs an fsync of its parent", "mkdir e; append-sync e/b x; fsync e", "a=old d/ e/ e/b=x", "a=old d/"},
	{"an unsynced unlink is undone", "remove a; remove d", "a=old d/", "a=old d/"},
	{"a directory fsync keeps an unlink", "remove a; fsync .", "d/", "d/"},
	{"an unsynced link is undone", "link a d/b", "a=old d/", "a=old d/"},
	{"a directory fsync keeps a link", "link a d/b; fsync d", "a=old d/ d/b=old", "a=old d/ d/b=old"},
	{"only ext4 orders directories", "remove a; mkdir d/e; fsync d", "d/ d/e/", "a=old d/ d/e/"},
	{"a removed directory stays empty", "append d/b x; fsync d; remove d/b; remove d; fsync .", "a=old", "a=old"},

	{"an unsynced rename is undone", "append t new; fsync t; fsync .; rename t a", "a=old d/ t=new", "a=old d/ t=new"},
	{"atomic replacement works", "append t new; fsync t; rename t a; fsync .", "a=new d/", "a=new d/"},
	{"replace-by-rename awaits no data", "append t new; rename t a; fsync .", "a=\x00\x00\x00 d/", "a= d/"},
	{"a rename to a new name flushes nothing", "append t new; rename t b; fsync .", "a=old b= d/", "a=old b= d/"},
	{"only ext4 keeps a rename with the file's fsync", "rename a b; fsync b", "b=old d/", "a=old d/"},
	{"a move is atomic", "rename a d/a; fsync d", "d/ d/a=old", "d/ d/a=old"},
	{"a move never orphans a file", "mkdir e; rename a e/a; fsync e", "d/ e/ e/a=old", "d/ e/ e/a=old"},
	{"a synced entry follows its directory back", "rename d e; append-sync e/b x; fsync e", "a=old e/ e/b=x", "a=old d/ d/b=x"},
	{"only ext4 orders a rename before a later append", "rename d e; append-sync a +", "a=old+ e/", "a=old+ d/"},

	{"replace-by-truncate alone is lost", "replace a new", "a=old d/", "a=old d/"},
	{"replace-by-truncate awaits no data", "replace a new; mkdir e; fsync .", "a=\x00\x00\x00 d/ e/", "a=old d/ e/"},
	{"a rename does not flush an overwrite", "append-sync t 1; overwrite t 2; rename t a; fsync .", "a=1 d/", "a=1 d/"},
	{"O_TRUNC of a new file flushes nothing", "replace b new; fsync .", "a=old b= d/", "a=old b= d/"},

	{"a retried fsync writes nothing", "overwrite a new; failed-fsync a; fsync a", "a=old d/", "a=old d/"},
	{"a failed fsync leaves zeros", "append a +; failed-fsync a; fsync a", "a=old\x00 d/", "a=old\x00 d/"},
	{"a page that changes again is written", "overwrite a new; failed-fsync a; append-sync a +", "a=new+ d/", "a=new+ d/"},
	{"a failed directory fsync keeps nothing", "remove a; failed-fsync .", "a=old d/", "a=old d/"},
}

// CheckRules checks every rule in both modes. The function open returns an empty file system with the named model.
func CheckRules(t *testing.T, open func(t *testing.T, model string) FS) {
	for _, rule := range rules {
		for _, mode := range [][2]string{{"ext4", rule.ext4}, {"strict", rule.strict}} {
			t.Run(mode[0]+"/"+rule.name, func(t *testing.T) {
				t.Parallel()
				fs := open(t, mode[0])
				Play(t, fs, setup+";"+rule.script)
				if err := fs.PowerLoss(nil); err != nil {
					t.Fatal(err)
				}
				if got := Read(t, fs).String(); got != mode[1] {
					t.Errorf("after %s: got %q, want %q", rule.script, got, mode[1])
				}
			})
		}
	}
}
