package labs

import "testing"

func TestSignatureWithoutAnomalyCoversWhatItCoveredBefore(t *testing.T) {
	for signature, want := range map[string]bool{
		"L3": true, "L3/double-charge": true, "Q5/out-of-order": true, "T7/lost-vote": true,
		"Q5/duplicate": false, "O1/permanent": false, "C1/stale-read": false,
	} {
		if known := (Known{{Signature: signatureID(signature)}}); known.Covers([]string{signature}) != want {
			t.Errorf("%v covers %s: %t", known, signature, !want)
		}
	}
	if (Known{{Signature: "L3/forgotten-key"}, {Signature: "L9"}}).Covers([]string{"L3/double-charge"}) {
		t.Error("a double charge is covered by another anomaly or another guarantee")
	}
}
