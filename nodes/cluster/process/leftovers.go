package process

import (
	"os"

	"faultlab/internal/scratch"
)

// A lab process that is killed leaves its nodes and their working folder behind.

const folderPrefix = "lab-nodes-"

// Clean kills the nodes left behind by lab processes that were killed, and removes their folders. It returns a
// description of each removed item.
func Clean() (removed []string) {
	removed = sweepAbandoned()
	for _, dir := range leftFolders() {
		if os.RemoveAll(dir) == nil {
			removed = append(removed, "folder "+dir)
		}
	}
	return removed
}

// Left returns the number of folders that Clean would remove.
func Left() int { return len(leftFolders()) }

func leftFolders() []string { return scratch.Abandoned("", folderPrefix) }
