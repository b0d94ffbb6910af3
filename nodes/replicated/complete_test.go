package replicated

import "testing"

type emptyState struct{ State }

func (emptyState) Complete() bool { return true }

func TestStoppedReplicaIsNotComplete(t *testing.T) {
	if (copyingMember{&member{state: emptyState{}, stopped: new(stopped)}}).Complete() {
		t.Error("a replica that has dropped its state may be promoted")
	}
}
