package queue

import "faultlab/nodes"

// This file holds the inter-node messages of the first release. Nodes now send those of package replicated. These types remain
// so that programs that use them still compile.

// Ask brought a request to the leader of a group.
//
// Deprecated: nodes send replicated.Relay.
type Ask struct {
	Group   string `json:"group"`
	Request uint64 `json:"request"`
	Try     uint64 `json:"try"` // the number of this attempt

	Send        *Send        `json:"send,omitempty"`
	Poll        *Poll        `json:"poll,omitempty"`
	Commit      *Commit      `json:"commit,omitempty"`
	Read        *Read        `json:"read,omitempty"`
	Describe    *Describe    `json:"describe,omitempty"`
	Lead        *Lead        `json:"lead,omitempty"`
	Split       *Split       `json:"split,omitempty"`
	Merge       *Merge       `json:"merge,omitempty"`
	SnapshotNow *SnapshotNow `json:"snapshot_now,omitempty"`
	Locate      *Locate      `json:"locate,omitempty"`
	Finish      *Finish      `json:"finish,omitempty"`
	Wed         *SealRight   `json:"wed,omitempty"` // named as in the first release
	Adopt       *Adopt       `json:"adopt,omitempty"`
	Join        *Join        `json:"join,omitempty"`
	Leave       *Leave       `json:"leave,omitempty"`
	Deliver     *Deliver     `json:"deliver,omitempty"`
	Effects     *Effects     `json:"effects,omitempty"`
	Takeover    *Takeover    `json:"takeover,omitempty"`
	Freeze      *Freeze      `json:"freeze,omitempty"`
	Survey      *Survey      `json:"survey,omitempty"`
	TailOf      *TailOf      `json:"tail_of,omitempty"`
	Stand       *Stand       `json:"stand,omitempty"`
	PutBack     *PutBack     `json:"put_back,omitempty"`
	Compare     *Compare     `json:"compare,omitempty"`
	SumsAt      *SumsAt      `json:"sums_at,omitempty"`
	Progress    *Progress    `json:"progress,omitempty"`
	Flip        *Flip        `json:"flip,omitempty"`
}

// Answer answered Ask.
//
// Deprecated: nodes send replicated.Relayed.
type Answer struct {
	Group      string `json:"group"`
	Request    uint64 `json:"request"`
	Try        uint64 `json:"try"`
	Generation uint64 `json:"generation,omitempty"`

	SendOK     *SendOK     `json:"send_ok,omitempty"`
	Refused    *Refused    `json:"refused,omitempty"`
	NotNow     *NotNow     `json:"not_now,omitempty"`
	Records    *Records    `json:"records,omitempty"`
	Gone       *Gone       `json:"gone,omitempty"`
	Committed  *Committed  `json:"committed,omitempty"`
	Described  *Described  `json:"described,omitempty"`
	Done       *Done       `json:"done,omitempty"`
	NotYet     *NotYet     `json:"not_yet,omitempty"`
	NotLeader  *NotLeader  `json:"not_leader,omitempty"`
	Elsewhere  *Elsewhere  `json:"elsewhere,omitempty"`
	Located    *Located    `json:"located,omitempty"`
	Assigned   *Assigned   `json:"assigned,omitempty"`
	Delivered  *Delivered  `json:"delivered,omitempty"`
	Effected   *Effected   `json:"effected,omitempty"`
	Frozen     *Frozen     `json:"frozen,omitempty"`
	Surveyed   *Surveyed   `json:"surveyed,omitempty"`
	TailHeld   *TailHeld   `json:"tail_held,omitempty"`
	Stands     *Stands     `json:"stands,omitempty"`
	Agreed     *Agreed     `json:"agreed,omitempty"`
	Sums       *Sums       `json:"sums,omitempty"`
	Progressed *Progressed `json:"progressed,omitempty"`
}

// NotLeader was a follower's reply to a request that only the leader of a group can serve.
//
// Deprecated: nodes send replicated.Relayed.
type NotLeader struct {
	Group   string   `json:"group,omitempty"`  // set if the request does not imply it
	Leader  nodes.ID `json:"leader,omitempty"` // as far as is known
	Perhaps bool     `json:"perhaps,omitempty"`
}

// Wed is the name that SealRight had in the first release.
//
// Deprecated: use SealRight.
type Wed = SealRight

// Agreed is the name that Compared had in the first release.
//
// Deprecated: use Compared.
type Agreed = Compared
