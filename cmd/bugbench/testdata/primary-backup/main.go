// A key-value store with a primary, a backup and idle servers. A view service assigns the roles. The primary replies
// only after its backup has confirmed the operation, and a backup rejects the primary of an old view.
package main

import (
	"os"
	"time"
)

const (
	viewHost  = "views"
	pingEvery = 200 * time.Millisecond
	deadAfter = 5 * pingEvery
)

// A view assigns the roles. Backup is empty until an idle server takes that role.
type view struct {
	Number          int
	Primary, Backup string
}

type ping struct {
	From  string
	Acked int // the latest view in which the sender, as primary, has copied its state to the backup
}

func main() {
	if name := os.Getenv("HOSTNAME"); name == viewHost {
		runViewService()
	} else {
		runServer(name)
	}
}
