package host

import (
	"errors"
	"strings"
	"testing"
)

func TestAPacketThatIsDamagedIsDroppedAndTheNextIsRead(t *testing.T) {
	whole := appendPacket(nil, []byte("one"))
	for bit := range 8 * len(whole) {
		bad := append([]byte(nil), whole...)
		bad[bit/8] ^= 1 << (bit % 8)
		r := strings.NewReader(string(bad) + string(whole))
		data, err := readPacket(r)
		switch {
		case err == nil:
			t.Fatalf("bit %d: %q", bit, data)
		case errors.Is(err, errCorrupt):
			if data, err := readPacket(r); err != nil || string(data) != "one" {
				t.Errorf("bit %d: then %q, %v", bit, data, err)
			}
		case bit >= 8*8:
			t.Errorf("bit %d ends the stream: %v", bit, err)
		}
	}
}
