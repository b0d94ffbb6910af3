package identity

import (
	"bytes"
	"crypto/ed25519"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/designs/identity"
)

var (
	seedHead = []byte{0x58, ed25519.SeedSize} // the CBOR header of a 32-byte string
	// rsaHead is the byte sequence that precedes an RSA private key in PKCS #8, and occurs nowhere else on a disk.
	rsaHead = []byte("\x02\x01\x00\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00\x04\x82")
)

// keysStay returns the audit F1, which checks that no group can sign for another. It searches every disk for RSA
// private keys, and tries every 32-byte CBOR string as an Ed25519 seed.
func keysStay() labs.Audit {
	return labs.Audit{
		ID: "F1", Name: "keys-stay-home", Statement: "No organisation's private key is on another organisation's disk.",
		Check: func(run *labs.Run, disks []labs.Disk) history.Result {
			owner := map[string]string{} // group names, by public key
			for i := range run.History.Events {
				if b, ok := run.History.Events[i].Event.(identity.Signs); ok && len(b.X) > 0 {
					owner[string(b.X)] = b.Org
				}
			}
			found := map[string]bool{}
			for _, d := range disks {
				org := identity.OrgOf(run.Topology, d.Node)
				for _, l := range d.Logs {
					for _, data := range append(l.Records, l.Snapshot) {
						for _, whose := range keysIn(data, owner) {
							if whose != org {
								return history.Refuted(nil, "a private key of group %s is on the disk of %s, a node of group %s", whose, d.Node, org)
							}
							found[whose] = true
						}
					}
				}
			}
			if len(found) < 4 {
				return history.Scarce("the disks hold private keys of only %d of the 4 groups", len(found))
			}
			return history.Passed("each group's private keys are only on its own disks")
		},
	}
}

// keysIn returns the groups whose private keys occur in data. owner maps Ed25519 public keys to their groups.
func keysIn(data []byte, owner map[string]string) (whose []string) {
	if bytes.Contains(data, rsaHead) {
		whose = append(whose, identity.SAMLOrg)
	}
	for {
		i := bytes.Index(data, seedHead)
		if i < 0 || len(data) < i+2+ed25519.SeedSize {
			return whose
		}
		seed := data[i+2 : i+2+ed25519.SeedSize]
		if org := owner[string(ed25519.NewKeyFromSeed(seed).Public().(ed25519.PublicKey))]; org != "" {
			whose = append(whose, org)
		}
		data = data[i+1:]
	}
}
